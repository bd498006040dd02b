#include "clients/c/internal.h"
#include "proto/proto.h"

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
    if (!receipt_is_signed(receipt, &client->committee)) return false;
    if (memcmp(filled.hash, receipt->hash.bytes, sizeof filled.hash) != 0) return false;
    *ret = filled;
    return true;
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
    enum dsn_result result = DSN_OK;

    CHECK(client_submit(client->link.channels[client->current], (enum client_level)level,
                        transaction.data, transaction.len, (uint32_t)left_ms, NULL) == OK);
    struct client_event *answer = wait_for_answer(client->link.client);
    if (answer->code == CLIENT_OK) {
        *ret_final = true;
        if (!fill_receipt(ret_receipt, client, &answer->receipt, transaction))
            result =
                fail(error, DSN_UNCERTAIN, "%s: the receipt is not signed for this transaction",
                     client->transactions.urls[client->current]);
    } else {
        result = judge(answer);
        *ret_final = is_final(answer, result);
        (void)fail(error, result, "%s: %s: %s", client->transactions.urls[client->current],
                   client_code_text(answer->code), answer->text);
    }
    client_event_free(client->link.client, answer);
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
    for (uint32_t tried = 0; tried < client->link.count && !final; tried++) {
        const int left_ms = link_left_ms(deadline_us);
        if (left_ms == 0) break;
        result = try_server(client, ret_receipt, &final, bytes, level, left_ms, error);
        if (result != DSN_OK) client->current = (client->current + 1) % client->link.count;
    }
    return result;
}
