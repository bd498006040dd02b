#include <poll.h>

#include "clients/c/internal.h"
#include "proto/proto.h"

/* Between two looks for answers about handovers. */
#define LOOK_MS 5

void dsn_hash(uint8_t ret_hash[DSN_HASH_BYTES], const void *transaction, size_t len)
{
    struct digest digest;

    crypto_hash_one(&digest, transaction, len);
    memcpy(ret_hash, digest.bytes, sizeof digest.bytes);
}

/* What an answer other than OK means for the transaction. */
static enum dsn_result judge(const struct client_event *answer)
{
    switch (answer->code) {
    case CLIENT_INVALID_ARGUMENT:
    case CLIENT_UNIMPLEMENTED:
        return DSN_INVALID;
    case CLIENT_UNAUTHENTICATED:
    case CLIENT_PERMISSION_DENIED:
    case CLIENT_FAILED_PRECONDITION:
    case CLIENT_ALREADY_EXISTS:
        return DSN_REFUSED;
    case CLIENT_RESOURCE_EXHAUSTED:
        return DSN_BUSY;
    default:
        return client_is_uncertain(answer) ? DSN_UNCERTAIN : DSN_UNREACHABLE;
    }
}

/* No other server is to be asked: it would judge the same, or this one may have taken the transaction. */
static bool is_final(const struct client_event *answer, enum dsn_result result)
{
    return result == DSN_UNCERTAIN || answer->code == CLIENT_INVALID_ARGUMENT ||
           answer->code == CLIENT_FAILED_PRECONDITION || answer->code == CLIENT_ALREADY_EXISTS;
}

static struct client_event *wait_for_answer(struct client *client)
{
    struct client_event *answer;

    /* It comes at the call's deadline at the latest. NULL: a signal came. */
    do {
        answer = client_wait(client, -1);
    } while (answer == NULL);
    return answer;
}

/* A token that is meant for named servers is not shown to members unasked. */
static bool may_read(const struct dsn *client)
{
    return client->token[0] == '\0' || client->preblocks.count > 0 ||
           client->transactions.count == 0;
}

/* Finds the handovers up to the receipt's epoch. Members tell them at their mesh ports; for who does not reach those, they
 * come with the receipt's pre-block. */
static void learn_epoch(struct dsn *client, const struct receipt *receipt, uint64_t deadline_us)
{
    struct link *link = &client->link;
    struct dsn_stream *stream = NULL;
    struct dsn_preblock preblock;

    while (lineage_newest(link->lineage)->epoch < receipt->epoch && link_left_ms(deadline_us) > 0) {
        roster_ask(link->roster, SCOUT_US);
        if (stream == NULL && receipt->index > 0 && may_read(client))
            (void)dsn_follow(&stream, client, receipt->index - 1, NULL);
        (void)poll(NULL, 0, LOOK_MS);
        if (stream != NULL) (void)dsn_next(stream, &preblock, 0, NULL);
        (void)roster_hear(link->roster);
        link_share(link, client);
    }
    dsn_stream_close(stream);
}

/* When nobody takes transactions: true if that is because there are other members by now. */
static bool find_successors(struct dsn *client, uint64_t deadline_us)
{
    struct link *link = &client->link;
    const struct committee *known = lineage_newest(link->lineage);

    for (uint32_t i = 0; i < known->count; i++)
        roster_ask(link->roster, 0);
    while (roster_hear(link->roster) && lineage_newest(link->lineage) == known &&
           link_left_ms(deadline_us) > 0)
        (void)poll(NULL, 0, LOOK_MS);
    link_share(link, client);
    return lineage_newest(link->lineage) != known;
}

/* False: it is no promise of a member for this transaction. */
static bool fill_receipt(struct dsn_receipt *ret,
                         const struct dsn *client,
                         const struct receipt *receipt,
                         struct bytes transaction)
{
    struct dsn_receipt filled = {
        .offset = receipt->offset, .preblock = receipt->index, .position = receipt->position};

    dsn_hash(filled.hash, transaction.data, transaction.len);
    memcpy(filled.batch, receipt->digest.bytes, sizeof filled.batch);
    if (!receipt_is_signed(receipt, client->link.lineage)) return false;
    if (memcmp(filled.hash, receipt->hash.bytes, sizeof filled.hash) != 0) return false;
    *ret = filled;
    return true;
}

/* A key promises nothing if it was retired before `epoch`, the newest at the submission, or before the pre-block. */
static bool is_retired(const struct receipt *receipt, const struct lineage *lineage, uint64_t epoch)
{
    const struct handover *end = receipt_key_retirement(receipt, lineage);

    return end != NULL && (end->last.epoch < epoch || receipt->index >= end->last.index);
}

/* Asks one server. `ret_final`: it is the last to be asked. */
static enum dsn_result try_server(struct dsn *client,
                                  struct dsn_receipt *ret_receipt,
                                  bool *ret_final,
                                  struct bytes transaction,
                                  enum dsn_level level,
                                  int left_ms,
                                  struct dsn_error *error)
{
    const uint64_t deadline_us = link_deadline_us((uint32_t)left_ms);
    struct client_channel *channel = roster_channel(client->link.roster, &client->current);
    const char *url = roster_url(client->link.roster, client->current);
    const uint64_t epoch = lineage_newest(client->link.lineage)->epoch;
    enum dsn_result result = DSN_OK;

    CHECK(client_submit(channel, (enum client_level)level, transaction.data, transaction.len,
                        (uint32_t)left_ms, NULL) == OK);
    struct client_event *answer = wait_for_answer(client->link.client);
    if (answer->code == CLIENT_OK) {
        *ret_final = true;
        learn_epoch(client, &answer->receipt, deadline_us);
        if (is_retired(&answer->receipt, client->link.lineage, epoch))
            result = fail(error, DSN_UNCERTAIN, "%s: the receipt is of a retired key", url);
        else if (!fill_receipt(ret_receipt, client, &answer->receipt, transaction))
            result = fail(error, DSN_UNCERTAIN, "%s: the receipt is %s", url,
                          lineage_committee(client->link.lineage, answer->receipt.epoch) == NULL
                              ? "of an epoch that nobody tells of"
                              : "not signed for this transaction");
    } else {
        result = judge(answer);
        *ret_final = is_final(answer, result);
        if (result == DSN_REFUSED && !*ret_final &&
            roster_is_extra(client->link.roster, client->current))
            result = DSN_UNREACHABLE;
        (void)fail(error, result, "%s: %s: %s", url, client_code_text(answer->code), answer->text);
        if (result == DSN_BUSY &&
            (client->busy.text[0] == '\0' || answer->retry_ms < client->retry_ms)) {
            (void)fail(&client->busy, result, "%s: %s: %s", url, client_code_text(answer->code),
                       answer->text);
            client->retry_ms = answer->retry_ms;
        }
    }
    client_event_free(client->link.client, answer);
    return result;
}

static enum dsn_result try_servers(struct dsn *client,
                                   struct dsn_receipt *ret_receipt,
                                   const void *transaction,
                                   size_t len,
                                   enum dsn_level level,
                                   uint32_t timeout_ms,
                                   struct dsn_error *error)
{
    const uint64_t deadline_us = link_deadline_us(timeout_ms);
    const struct bytes bytes = {transaction, len};
    enum dsn_result result = DSN_UNREACHABLE;
    bool final = false;

    if (len == 0 || len > TRANSACTION_BYTES_MAX)
        return fail(error, DSN_INVALID, "a transaction of %zu bytes: expected 1 to %u", len,
                    TRANSACTION_BYTES_MAX);
    if (level < DSN_ACCEPTED || level > DSN_COMMITTED)
        return fail(error, DSN_INVALID, "level %d: expected DSN_ACCEPTED to DSN_COMMITTED",
                    (int)level);
    if (timeout_ms == 0) return fail(error, DSN_INVALID, "a timeout of 0 ms");
    link_share(&client->link, client);
    do {
        for (uint32_t left = roster_count(client->link.roster); left > 0 && !final; left--) {
            const int left_ms = link_left_ms(deadline_us);
            if (left_ms == 0) return result;
            result = try_server(client, ret_receipt, &final, bytes, level, left_ms, error);
            if (result != DSN_OK) client->current++;
        }
    } while (result == DSN_UNREACHABLE && client->busy.text[0] == '\0' &&
             find_successors(client, deadline_us));
    return result;
}

enum dsn_result dsn_submit(struct dsn *client,
                           struct dsn_receipt *ret_receipt,
                           const void *transaction,
                           size_t len,
                           enum dsn_level level,
                           uint32_t timeout_ms,
                           struct dsn_error *error)
{
    client->busy.text[0] = '\0';
    const enum dsn_result result =
        try_servers(client, ret_receipt, transaction, len, level, timeout_ms, error);

    /* A server that is down must not hide that the others are busy. */
    if ((result == DSN_BUSY || result == DSN_UNREACHABLE) && client->busy.text[0] != '\0')
        return fail(error, DSN_BUSY, "%s", client->busy.text);
    client->retry_ms = 0;
    return result;
}

uint32_t dsn_retry_after_ms(const struct dsn *client)
{
    return client->retry_ms;
}
