/* Checks an elected member's receipt against the certified pre-block that it names. */
#include <poll.h>

#include "clients/c/internal.h"

static void close_stream(struct confirmation *confirmation)
{
    dsn_stream_close(confirmation->stream);
    confirmation->stream = NULL;
}

/* From one server, unless that fails. */
static bool read_until(struct dsn *client, uint64_t index, uint64_t deadline_us)
{
    struct confirmation *confirmation = &client->confirmation;
    struct dsn_preblock preblock = {0};

    if (index - confirmation->last > RECEIPT_READ_AHEAD_MAX) close_stream(confirmation);
    if (confirmation->stream == NULL &&
        stream_open(&confirmation->stream, client, &(struct dsn_position){.index = index - 1}, true,
                    NULL) != DSN_OK)
        return false;
    while (preblock.index < index) {
        if (dsn_next(confirmation->stream, &preblock, (uint32_t)link_left_ms(deadline_us), NULL) !=
            DSN_OK)
            return false;
        confirmation->last = preblock.index;
    }
    return true;
}

enum receipt_verdict confirm_receipt(struct dsn *client,
                                     struct receipt *receipt,
                                     struct bytes transaction,
                                     uint64_t deadline_us)
{
    struct confirmation *confirmation = &client->confirmation;

    if (!receipt_check_is_possible(receipt, confirmation->last)) return RECEIPT_FALSE;
    for (uint32_t tries = 1;; tries++) {
        const uint64_t turn_us =
            u64_min(deadline_us, link_deadline_us(tries * RECEIPT_PATIENCE_MS));

        if (read_until(client, receipt->index, turn_us)) break;
        close_stream(confirmation);
        confirmation->skip++;
        (void)poll(NULL, 0, link_left_ms(turn_us)); /* if the servers refused at once */
        if (turn_us == deadline_us) return RECEIPT_UNCONFIRMED;
    }
    struct receipt_check *check = stream_receipt_check(confirmation->stream);
    link_share(&client->link, client);
    const enum receipt_verdict verdict =
        receipt_check_judge(check, receipt, transaction, client->link.lineage);

    receipt_check_free(check);
    return verdict;
}
