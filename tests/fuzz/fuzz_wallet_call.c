#include "tests/fuzz/fuzz.h"

#include "rollup-kernel/kernel/wallets/wallets.h"
#include "rollup-kernel/kernel/work.h"

static struct wallet_call value;

void dsn_charge(uint32_t instructions)
{
    (void)instructions;
}

/* Any key and signature that decode must reach a verdict. */
static void decode(struct reader *reader)
{
    struct dsn_address sender;
    struct digest digest;

    if (!wallet_call_decode(&value, reader_view(reader, reader->left))) {
        reader_fail(reader);
        return;
    }
    wallets_sender(&sender, &value);
    wallets_digest(&digest, &value, "sr1Ghq66tYK9y3r8CC1Tf8i8m5nxh8nTvZEf");
    (void)wallets_verify(&value, &digest);
}

static void encode(struct writer *writer)
{
    wallet_call_encode(writer, &value);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    fuzz_round_trip(data, size, WALLET_CALL_BYTES_MAX, decode, encode);
    return 0;
}
