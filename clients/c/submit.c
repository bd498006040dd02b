#include <poll.h>
#include <stdio.h>

#include "clients/c/internal.h"
#include "common/wallet/wallet.h"
#include "proto/proto.h"

/* Between two looks for answers about handovers. */
#define LOOK_MS 5

void dsn_hash(uint8_t ret_hash[DSN_HASH_BYTES], const void *transaction, size_t len)
{
    struct digest digest;

    crypto_hash_one(&digest, transaction, len);
    memcpy(ret_hash, digest.bytes, sizeof digest.bytes);
}

static enum dsn_result report_failure(const struct retry *retry, struct dsn_error *error)
{
    static const enum dsn_result results[] = {
        [RETRY_UNREACHABLE] = DSN_UNREACHABLE,
        [RETRY_DENIED] = DSN_REFUSED,
        [RETRY_BUSY] = DSN_BUSY,
        [RETRY_REJECTED] = DSN_REFUSED,
        [RETRY_UNCERTAIN] = DSN_UNCERTAIN,
    };
    const bool is_invalid = retry->code == CLIENT_INVALID_ARGUMENT ||
                            retry->code == CLIENT_UNIMPLEMENTED || retry->code == CLIENT_NOT_FOUND;

    return fail(error, is_invalid ? DSN_INVALID : results[retry->outcome], "%s: %s: %s", retry->url,
                client_code_text(retry->code), retry->text);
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

/* Finds the handovers up to the receipt's epoch. Members tell them at their mesh ports; for who does not reach those, they
 * come with the receipt's pre-block. */
static void learn_epoch(struct dsn *client, const struct receipt *receipt, uint64_t deadline_us)
{
    struct link *link = &client->link;
    struct dsn_stream *stream = NULL;
    struct dsn_preblock preblock;

    while (lineage_newest(link->lineage)->epoch < receipt->epoch && link_left_ms(deadline_us) > 0) {
        roster_ask(link->roster, ROSTER_ASK_US);
        if (stream == NULL && receipt->index > 0 && link_may_read(client))
            (void)dsn_follow(&stream, client, receipt->index - 1, NULL);
        (void)poll(NULL, 0, LOOK_MS);
        if (stream != NULL) (void)dsn_next(stream, &preblock, 0, NULL);
        (void)roster_hear(link->roster);
        link_share(link, client);
    }
    dsn_stream_close(stream);
}

/* When nobody takes transactions: true if that is because there are other members, or network keys, by now. */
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

static struct dsn_receipt public_receipt(const struct receipt *receipt, enum dsn_level level)
{
    struct dsn_receipt filled = {.offset = receipt->offset};

    memcpy(filled.hash, receipt->hash.bytes, sizeof filled.hash);
    memcpy(filled.batch, receipt->digest.bytes, sizeof filled.batch);
    if (level == DSN_COMMITTED) {
        filled.preblock = receipt->index;
        filled.position = receipt->position;
    }
    return filled;
}

/* Whether a member has signed it for this transaction. */
static bool is_promise(const struct receipt *receipt,
                       const struct lineage *lineage,
                       struct bytes transaction)
{
    struct digest hash;

    crypto_hash_one(&hash, transaction.data, transaction.len);
    return digest_equal(&hash, &receipt->hash) && receipt_is_signed(receipt, lineage);
}

/* A key promises nothing if it was retired before `epoch`, the newest at the submission, or before the pre-block. */
static bool is_retired(const struct receipt *receipt, const struct lineage *lineage, uint64_t epoch)
{
    const struct handover *end = receipt_key_retirement(receipt, lineage);

    return end != NULL && (end->last.epoch < epoch || end->last.namespace != receipt->namespace ||
                           receipt->index >= end->last.index);
}

static struct doubt *find_doubt(struct dsn *client, struct bytes transaction)
{
    struct digest hash;

    if (client->doubts_end == 0) return NULL;
    crypto_hash_one(&hash, transaction.data, transaction.len);
    for (struct doubt *doubt = client->doubts; doubt < client->doubts + client->doubts_end; doubt++)
        if (doubt->url[0] != '\0' && digest_equal(&doubt->hash, &hash)) return doubt;
    return NULL;
}

static void add_doubt(struct dsn *client,
                      const struct retry *retry,
                      const struct recoverable *recoverable,
                      uint64_t epoch)
{
    struct doubt *doubt = client->doubts;

    for (struct doubt *other = doubt; other < client->doubts + DOUBTS_MAX && doubt->url[0] != '\0';
         other++)
        if (other->url[0] == '\0' || other->recoverable.sent_us < doubt->recoverable.sent_us)
            doubt = other;
    client->doubts_end =
        (uint32_t)u64_max(client->doubts_end, (uint64_t)(doubt - client->doubts) + 1);
    *doubt = (struct doubt){.recoverable = *recoverable, .epoch = epoch};
    crypto_hash_one(&doubt->hash, retry->transaction.data, retry->transaction.len);
    (void)snprintf(doubt->url, sizeof doubt->url, "%s", roster_url(retry->roster, retry->place));
}

/* Asks one server. True if another attempt may follow. */
static bool attempt(struct dsn *client,
                    struct retry *retry,
                    struct receipt *ret_receipt,
                    enum dsn_level level,
                    uint64_t deadline_us)
{
    const struct link *link = &client->link;
    struct client_channel *channel = retry_channel(retry);
    const int left_ms = link_left_ms(deadline_us); /* to client_submit, 0 means no limit */

    const uint32_t timeout_ms = left_ms > 0 ? (uint32_t)left_ms : 1;
    const uint64_t epoch = lineage_newest(link->lineage)->epoch;
    const struct recoverable recoverable = recoverable_new();

    /* An elected member's word about an earlier call would prove nothing. */
    CHECK((retry->needs_check
               ? client_submit(channel, CLIENT_LEVEL_COMMITTED, retry->transaction.data,
                               retry->transaction.len, timeout_ms, NULL)
               : client_submit_with_id(channel, (enum client_level)level, retry->transaction,
                                       &recoverable, timeout_ms, NULL)) == OK);
    struct client_event *answer = wait_for_answer(link->client);
    const bool is_taken = answer->code == CLIENT_OK;

    if (!retry->needs_check && retry_classify(answer) == RETRY_UNCERTAIN)
        add_doubt(client, retry, &recoverable, epoch);
    *ret_receipt = answer->receipt;
    if (is_taken && !retry->needs_check) {
        /* The handovers up to the receipt's epoch may show that its server is elected. */
        learn_epoch(client, ret_receipt, deadline_us);
        (void)roster_count(link->roster);
        retry->needs_check =
            level == DSN_COMMITTED && roster_record(link->roster, retry->place)->is_elected;
    }
    const bool may_retry =
        is_taken && retry->needs_check
            ? retry_judge_receipt(
                  retry, confirm_receipt(client, ret_receipt, retry->transaction, deadline_us))
            : retry_judge(retry, answer);
    client_event_free(link->client, answer);
    return may_retry;
}

/* `retry` names the server, and whether a pre-block has confirmed the receipt. */
static enum dsn_result take_receipt(const struct dsn *client,
                                    struct dsn_receipt *ret_receipt,
                                    const struct retry *retry,
                                    const struct receipt *receipt,
                                    enum dsn_level level,
                                    uint64_t epoch,
                                    struct dsn_error *error)
{
    const struct lineage *lineage = client->link.lineage;

    if (receipt->namespace != lineage_namespace(lineage))
        return fail(error, DSN_UNCERTAIN,
                    "%s: the receipt is of namespace %u; expected namespace %u", retry->url,
                    receipt->namespace, lineage_namespace(lineage));
    if (!retry->needs_check && is_retired(receipt, lineage, epoch))
        return fail(error, DSN_UNCERTAIN, "%s: the receipt is of a retired key", retry->url);
    if (!retry->needs_check && !is_promise(receipt, lineage, retry->transaction))
        return fail(error, DSN_UNCERTAIN, "%s: the receipt is %s", retry->url,
                    lineage_committee(lineage, receipt->epoch) == NULL
                        ? "of an epoch that nobody tells of"
                        : "not signed for this transaction");
    *ret_receipt = public_receipt(receipt, retry->needs_check ? level : DSN_COMMITTED);
    return DSN_OK;
}

/* NULL: that server is no longer a member's. */
static struct client_channel *find_server(uint32_t *ret_place,
                                          struct roster *roster,
                                          const char *url)
{
    *ret_place = 0;
    for (uint32_t left = roster_count(roster); left > 0; left--, ++*ret_place) {
        struct client_channel *channel = roster_channel(roster, ret_place);

        if (strcmp(roster_url(roster, *ret_place), url) == 0) return channel;
    }
    return NULL;
}

/* Asks the member that may have the transaction. DSN_UNREACHABLE: it has not, so it can be submitted again. */
static enum dsn_result settle_doubt(struct dsn *client,
                                    struct dsn_receipt *ret_receipt,
                                    struct doubt *doubt,
                                    struct bytes transaction,
                                    enum dsn_level level,
                                    uint64_t deadline_us,
                                    struct dsn_error *error)
{
    const struct link *link = &client->link;
    const struct doubt asked = *doubt;
    struct retry retry = {.transaction = transaction, .url = asked.url};
    struct client_channel *channel = find_server(&retry.place, link->roster, asked.url);
    struct client_event *answer;
    const enum recovery recovery =
        channel == NULL
            ? RECOVERY_UNKNOWN
            : recover_submission(&answer, link->client, channel, (enum client_level)level,
                                 &asked.recoverable, deadline_us);

    /* A wallet call runs once, so its next copy may go to another member. */
    if (recovery != RECOVERY_UNKNOWN || wallet_is_call(transaction)) doubt->url[0] = '\0';
    if (recovery == RECOVERY_UNTAKEN) return DSN_UNREACHABLE;
    if (recovery != RECOVERY_RECEIPT) return DSN_UNCERTAIN;
    struct receipt receipt = answer->receipt;
    client_event_free(link->client, answer);
    learn_epoch(client, &receipt, deadline_us);
    (void)roster_count(link->roster);
    const bool is_believed =
        level != DSN_COMMITTED || !roster_record(link->roster, retry.place)->is_elected ||
        confirm_receipt(client, &receipt, transaction, deadline_us) == RECEIPT_TRUE;
    const enum dsn_result result =
        is_believed
            ? take_receipt(client, ret_receipt, &retry, &receipt, level, asked.epoch, error)
            : fail(error, DSN_UNCERTAIN, "%s: no pre-block confirms the receipt", asked.url);
    if (result != DSN_OK) *doubt = asked;
    return result;
}

/* One round through the servers. */
static enum dsn_result try_servers(struct dsn *client,
                                   struct dsn_receipt *ret_receipt,
                                   struct bytes transaction,
                                   enum dsn_level level,
                                   uint64_t deadline_us,
                                   struct dsn_error *error)
{
    const struct link *link = &client->link;
    const uint64_t epoch = lineage_newest(link->lineage)->epoch;
    struct retry retry = {
        .roster = link->roster, .transaction = transaction, .place = client->current};
    struct receipt receipt;

    while (attempt(client, &retry, &receipt, level, deadline_us) && link_left_ms(deadline_us) > 0)
        continue;
    client->current = retry.place;
    client->retry_ms = retry.retry_ms;
    client->lacks_namespace = retry.code == CLIENT_NOT_FOUND;
    if (retry.outcome != RETRY_ACCEPTED) return report_failure(&retry, error);
    return take_receipt(client, ret_receipt, &retry, &receipt, level, epoch, error);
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
    enum dsn_result result;

    client->retry_ms = 0;
    if (len == 0 || len > TRANSACTION_BYTES_MAX)
        return fail(error, DSN_INVALID, "a transaction of %zu bytes: expected 1 to %u", len,
                    TRANSACTION_BYTES_MAX);
    if (level < DSN_ACCEPTED || level > DSN_COMMITTED)
        return fail(error, DSN_INVALID, "level %d: expected DSN_ACCEPTED to DSN_COMMITTED",
                    (int)level);
    if (timeout_ms == 0) return fail(error, DSN_INVALID, "a timeout of 0 ms");
    link_share(&client->link, client);
    struct doubt *doubt = find_doubt(client, bytes);
    if (doubt != NULL)
        (void)fail(error, DSN_UNCERTAIN, "%s: no answer about the earlier copy of this transaction",
                   doubt->url);
    do {
        if (doubt != NULL) {
            result = settle_doubt(client, ret_receipt, doubt, bytes, level, deadline_us, error);
            if (result != DSN_UNREACHABLE) return result;
        }
        result = try_servers(client, ret_receipt, bytes, level, deadline_us, error);
        if (result != DSN_OK) client->current++;
        doubt = find_doubt(client, bytes);
    } while (doubt != NULL ||
             ((result == DSN_UNREACHABLE || client->lacks_namespace ||
               (result == DSN_REFUSED && client->access.has_key)) &&
              find_successors(client, deadline_us) && link_left_ms(deadline_us) > 0));
    return result;
}

uint32_t dsn_retry_after_ms(const struct dsn *client)
{
    return client->retry_ms;
}
