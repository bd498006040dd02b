#include "cli/call/submit_check.h"

#include <event2/event.h>
#include <inttypes.h>

#include "clients/grpc/members/members.h"
#include "common/election/election.h"
#include "common/log.h"

struct reading {
    const struct network *network;
    struct event_base *base;
    struct members_stream *stream;
    struct bytes transaction;
    struct receipt receipt;
    enum receipt_verdict verdict;
};

static bool is_elected(const struct submit_check *check, const struct network *network)
{
    const struct roster_options options = {.client = check->client,
                                           .port = ROSTER_TRANSACTIONS,
                                           .urls = &(struct config_list){{check->url}, 1},
                                           .lineage = network->lineage,
                                           .first = &network->first,
                                           .named_only = true};
    struct roster *roster;
    struct error_line unused;

    CHECK(roster_open(&roster, &options, &unused) == OK); /* the URL has just answered */
    const bool result = roster_record(roster, 0)->is_elected;
    roster_close(roster);
    return result;
}

static bool on_item(void *context, const struct verify_item *item, struct bytes subdag)
{
    struct reading *reading = context;
    struct receipt_check *check = receipt_check_new(&item->preblock, subdag);

    reading->verdict = receipt_check_judge(check, &reading->receipt, reading->transaction,
                                           reading->network->lineage);
    receipt_check_free(check);
    members_pause(reading->stream, true);
    event_base_loopbreak(reading->base);
    return true;
}

static enum status read_preblock(struct reading *reading,
                                 const struct submit_check *check,
                                 struct error_line *error)
{
    const struct timeval timeout = {(time_t)(check->timeout_us / 1000000),
                                    (suseconds_t)(check->timeout_us % 1000000)};
    const struct connect_flags flags = check->flags;
    struct client_access access;
    struct members *members;

    enum status status = connect_access(&access, &flags, error);
    if (status != OK) return status;
    access.token[0] = '\0'; /* it is only for the URL */
    reading->base = event_base_new();
    CHECK(reading->base != NULL);
    const struct members_options options = {.primaries = &(struct config_list){.count = 0},
                                            .network = reading->network,
                                            .contents_only = true,
                                            .skips_handovers = true,
                                            .tls = flags.tls,
                                            .access = &access};
    status = members_open(&members, reading->base, &options, error);
    if (status == OK) {
        reading->stream =
            members_follow(members, &(struct members_follow){.from = reading->receipt.index - 1,
                                                             .is_auxiliary = true,
                                                             .on_item = on_item,
                                                             .context = reading});
        event_base_loopexit(reading->base, &timeout);
        event_base_dispatch(reading->base);
        members_close(members);
    }
    event_base_free(reading->base);
    client_access_clear(&access);
    return status;
}

static enum status judge(const struct submit_check *check,
                         const struct network *network,
                         struct error_line *error)
{
    const bool is_possible = receipt_check_is_possible(&check->receipt, 0);
    struct reading reading = {.network = network,
                              .transaction = check->transaction,
                              .receipt = check->receipt,
                              .verdict = is_possible ? RECEIPT_UNCONFIRMED : RECEIPT_FALSE};
    const enum status status = is_possible ? read_preblock(&reading, check, error) : OK;

    if (status != OK || reading.verdict == RECEIPT_TRUE) return status;
    if (reading.verdict == RECEIPT_MISSTATED)
        return error_line_set(error, ERR_CONFLICT,
                              "%s: the receipt is wrong, but the transaction is ordered in "
                              "pre-block %" PRIu64 " at position %" PRIu32,
                              check->url, reading.receipt.index, reading.receipt.position);
    if (reading.verdict == RECEIPT_FALSE)
        return error_line_set(error, ERR_CONFLICT, "%s: the receipt is false; use another member",
                              check->url);
    return error_line_set(error, ERR_IO,
                          "%s: no member has sent the receipt's pre-block %" PRIu64
                          "; the transaction may be ordered all the same",
                          check->url, reading.receipt.index);
}

enum status submit_check_receipt(const struct submit_check *check, struct error_line *error)
{
    static struct network network; /* large */
    struct error_line line;
    enum status status = OK;

    if (check->flags.committee[0] == '\0') return OK;
    const enum status loaded =
        handovers_load_network(&network, check->flags.committee, check->flags.namespace, &line);
    const struct authority_set elected = terms_elected(&network.newest);
    if (committee_stake(&network.newest.committee, &elected) > 0) {
        if (loaded != OK)
            status = error_line_set(error, ERR_IO,
                                    "the transaction was sent, but its receipt is not checked: %s",
                                    line.text);
        else if (is_elected(check, &network))
            status = judge(check, &network, error);
    }
    network_close(&network);
    return status;
}
