#include "rollup-kernel/kernel/withdrawal_message.h"

#include "rollup-kernel/kernel/bridge_format.h"

#define ENTRYPOINT         "withdraw"
#define RECEIVER_BYTES_MAX 48u

static bool is_same_asset(const struct funds *a, const struct funds *b)
{
    return a->is_token == b->is_token && memcmp(&a->token, &b->token, sizeof a->token) == 0;
}

/* For the asset of the first record. */
static void write_call(struct writer *writer,
                       const uint8_t contract[L1_HASH_BYTES],
                       uint64_t first,
                       const struct withdrawal_record *records,
                       uint32_t count)
{
    uint8_t memory[RECEIVER_BYTES_MAX * WITHDRAWALS_PER_MESSAGE], destination[L1_ADDRESS_BYTES];
    struct writer receivers = writer_make(memory, sizeof memory);
    struct funds sum = records[0].funds;

    sum.amount = 0;
    for (const struct withdrawal_record *record = records; record < records + count; record++) {
        if (!is_same_asset(&record->funds, &sum)) continue;
        writer_u16(&receivers, MICHELINE_PAIR);
        micheline_write_list(&receivers, MICHELINE_BYTES, &record->to, sizeof record->to);
        bridge_write_amount(&receivers, record->funds.amount);
        sum.amount += record->funds.amount;
    }
    writer_u16(writer, MICHELINE_PAIR);
    bridge_write_funds(writer, contract, &sum, false);
    writer_u16(writer, MICHELINE_PAIR);
    micheline_write_nat(writer, first);
    micheline_write_list(writer, MICHELINE_SEQUENCE, receivers.data, receivers.len);
    micheline_contract(destination, contract);
    writer_copy(writer, destination, sizeof destination);
    writer_u32_be(writer, sizeof ENTRYPOINT - 1);
    writer_copy(writer, ENTRYPOINT, sizeof ENTRYPOINT - 1);
}

static void write_part(struct writer *calls,
                       const uint8_t contract[L1_HASH_BYTES],
                       uint64_t first,
                       const struct withdrawal_record *records,
                       uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        uint32_t earliest = 0;

        while (!is_same_asset(&records[earliest].funds, &records[i].funds))
            earliest++;
        if (earliest == i) write_call(calls, contract, first + i, records + i, count - i);
    }
}

void withdrawal_message_write(struct writer *writer,
                              const uint8_t contract[L1_HASH_BYTES],
                              const struct withdrawal_message *message)
{
    uint8_t memory[WITHDRAWAL_MESSAGE_BYTES_MAX];
    struct writer calls = writer_make(memory, sizeof memory);

    for (uint32_t i = 0; i < WITHDRAWALS_PER_MESSAGE; i++) {
        CHECK(message->parts[i] <= WITHDRAWALS_PER_MESSAGE - i);
        write_part(&calls, contract, message->first + i, message->records + i, message->parts[i]);
    }
    writer_u8(writer, 0);
    writer_u32_be(writer, (uint32_t)calls.len);
    writer_copy(writer, calls.data, calls.len);
}
