/* The contract's messages: what it sends to the inbox, and what it takes from the outbox. */
#include "devnet/l1/contract.h"

#define ENTRYPOINT "withdraw"

/* Behind the Micheline of a transfer: sender, source and destination. */
#define ROUTE_BYTES (L1_HASH_BYTES + L1_ACCOUNT_BYTES + L1_HASH_BYTES)

/* An internal message that is a transfer. */
#define TRANSFER 0u

static void write_route(struct writer *writer,
                        const struct contract *contract,
                        const uint8_t *source)
{
    writer_copy(writer, contract->hash, sizeof contract->hash);
    writer_copy(writer, source, L1_ACCOUNT_BYTES);
    writer_copy(writer, contract->rollup, sizeof contract->rollup);
    CHECK(!writer->failed);
}

static const char *check_deposit(const struct contract *contract,
                                 const struct contract_deposit *deposit)
{
    const struct funds *funds = &deposit->funds;
    const uint32_t version = contract->version;
    uint8_t self[L1_ADDRESS_BYTES];

    micheline_contract(self, contract->hash);
    if (version > 2 && memcmp(deposit->refund, self, sizeof self) == 0)
        return "the refund address is the bridge";
    if (version < 3 && funds->is_token) return "tokens need --bridge-version 3";
    if (version < 2 && (deposit->refund[0] != 0 ||
                        memcmp(deposit->refund + 1, deposit->source, L1_ACCOUNT_BYTES) != 0))
        return "a refund address needs --bridge-version 2";
    if (deposit->receiver.len > BRIDGE_RECEIVER_BYTES_MAX)
        return "a receiver has at most 256 bytes";
    if (funds->is_token && funds->amount >= TOKEN_AMOUNT_LIMIT)
        return "the rollup holds less than 2^120 of a token";
    if (funds->is_token) return funds->amount == 0 ? "the amount is at least 1" : NULL;
    if (funds->amount < BRIDGE_MUTEZ_MIN) return "a deposit is at least 1 tez";
    return funds->amount > 1ull << 50 ? "there are not so many tez" : NULL;
}

const char *contract_write_deposit(const struct contract *contract,
                                   struct writer *writer,
                                   const struct contract_deposit *deposit)
{
    const char *refusal = check_deposit(contract, deposit);

    if (refusal != NULL) return refusal;
    writer_u16(writer, TRANSFER);
    writer_u16(writer, MICHELINE_RIGHT);
    if (contract->version > 1) {
        writer_u16(writer, MICHELINE_LEFT);
        writer_u16(writer, MICHELINE_PAIR);
        micheline_write_list(writer, MICHELINE_BYTES, deposit->refund, L1_ADDRESS_BYTES);
    }
    writer_u16(writer, MICHELINE_PAIR);
    micheline_write_list(writer, MICHELINE_BYTES, deposit->receiver.data, deposit->receiver.len);
    bridge_write_funds(writer, contract->hash, &deposit->funds, true);
    write_route(writer, contract, deposit->source);
    return NULL;
}

const char *contract_write_force(const struct contract *contract,
                                 struct writer *writer,
                                 const uint8_t source[L1_ACCOUNT_BYTES],
                                 struct bytes transaction)
{
    if (transaction.len == 0 || transaction.len > BRIDGE_TRANSACTION_BYTES_MAX)
        return "a transaction has 1 to 4000 bytes";
    writer_u16(writer, TRANSFER);
    writer_u16(writer, MICHELINE_LEFT);
    micheline_write_list(writer, MICHELINE_BYTES, transaction.data, transaction.len);
    write_route(writer, contract, source);
    return NULL;
}

void contract_write_acknowledgement(const struct contract *contract,
                                    struct writer *writer,
                                    uint64_t first)
{
    static const uint8_t executor[L1_ACCOUNT_BYTES];

    writer_u16(writer, TRANSFER);
    writer_u16(writer, MICHELINE_RIGHT);
    writer_u16(writer, MICHELINE_RIGHT);
    micheline_write_nat(writer, first);
    write_route(writer, contract, executor);
}

bool contract_read_token_deposit(const struct contract *contract,
                                 struct funds *ret_funds,
                                 struct bytes message)
{
    struct reader reader = reader_make(message.data, message.len);

    (void)reader_u16(&reader);
    micheline_expect(&reader, MICHELINE_RIGHT);
    micheline_expect(&reader, MICHELINE_LEFT);
    for (int field = 0; field < 2; field++) { /* the refund address and the receiver */
        micheline_expect(&reader, MICHELINE_PAIR);
        (void)micheline_read_list(&reader, MICHELINE_BYTES);
    }
    const struct funds funds = bridge_read_funds(&reader, contract->hash);
    if (reader.failed || !funds.is_token || reader.left != ROUTE_BYTES ||
        memcmp(reader.next, contract->hash, sizeof contract->hash) != 0)
        return false;
    *ret_funds = funds;
    return true;
}

/* parameters | destination | entrypoint */
static struct contract_call read_call(struct reader *reader, const struct contract *contract)
{
    uint8_t destination[L1_ADDRESS_BYTES];
    struct contract_call call;

    micheline_expect(reader, MICHELINE_PAIR);
    call.funds = bridge_read_funds(reader, contract->hash);
    micheline_expect(reader, MICHELINE_PAIR);
    call.first = micheline_read_nat(reader);
    call.receivers = micheline_read_list(reader, MICHELINE_SEQUENCE);

    micheline_contract(destination, contract->hash);
    const struct bytes target = reader_view(reader, sizeof destination);
    const struct bytes entrypoint = reader_view(reader, reader_u32_be(reader));
    if (reader->failed || memcmp(target.data, destination, sizeof destination) != 0 ||
        entrypoint.len != strlen(ENTRYPOINT) ||
        memcmp(entrypoint.data, ENTRYPOINT, entrypoint.len) != 0)
        reader_fail(reader);
    return call;
}

bool contract_read_batch(const struct contract *contract,
                         struct contract_batch *ret_batch,
                         struct bytes message)
{
    struct reader reader = reader_make(message.data, message.len);
    const uint8_t kind = reader_u8(&reader);
    const uint32_t len = reader_u32_be(&reader);

    if (kind != 0 || len == 0 || len != reader.left) return false;
    ret_batch->count = 0;
    while (!reader.failed && reader.left > 0 && ret_batch->count < CONTRACT_CALLS_MAX)
        ret_batch->calls[ret_batch->count++] = read_call(&reader, contract);
    return reader_done(&reader);
}

bool contract_read_receiver(struct dsn_address *ret_address,
                            dsn_amount *ret_amount,
                            struct reader *reader)
{
    if (reader->left == 0) return false;
    micheline_expect(reader, MICHELINE_PAIR);
    const struct bytes address = micheline_read_list(reader, MICHELINE_BYTES);
    const dsn_amount amount = bridge_read_amount(reader);
    if (address.len != sizeof *ret_address) reader_fail(reader);
    if (reader->failed) return false;
    memcpy(ret_address->bytes, address.data, address.len);
    *ret_amount = amount;
    return true;
}
