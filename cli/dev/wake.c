#include "cli/dev/wake.h"

#include <event2/event.h>
#include <stdlib.h>

#include "clients/grpc/members/members.h"
#include "common/wallet/wallet.h"
#include "common/wrapped/wrapped.h"

struct wake {
    struct event_base *base;
    struct network network;
    uint64_t index; /* 0: it was not ordered */
    bool is_done, is_refused;
    struct error_line *error;
};

static void on_done(void *context,
                    enum submitted result,
                    const struct receipt *receipt,
                    const char *text)
{
    struct wake *wake = context;

    if (result == SUBMITTED_OK)
        wake->index = receipt->index;
    else
        (void)error_line_set(wake->error, ERR_IO, "%s", text);
    wake->is_done = true;
    wake->is_refused = result == SUBMITTED_REFUSED;
    event_base_loopbreak(wake->base);
}

static enum status submit(struct wake *wake, struct bytes transaction)
{
    static const struct config_list no_urls;
    static const struct client_access no_access;
    const struct members_options options = {.primaries = &no_urls,
                                            .workers = &no_urls,
                                            .network = &wake->network,
                                            .access = &no_access};
    struct members *members;
    const enum status status = members_open(&members, wake->base, &options, wake->error);

    if (status != OK) return status;
    members_submit(members, transaction.data, transaction.len,
                   &(struct submission){.done = on_done, .context = wake, .committed = true});
    if (!wake->is_done) event_base_dispatch(wake->base);
    members_close(members);
    return wake->index > 0 ? OK : wake->is_refused ? ERR_CONFIG : ERR_IO;
}

/* Empty for any other kernel, which gives every transaction to its application. */
static struct bytes unseen_transaction(const struct running *running)
{
    static const uint8_t empty_list[] = WRAPPED_LIST_PREFIX;
    struct error_line ignored; /* the file has the answer too, unless it is being replaced */
    json_t *rollup = ask(&running->sequencer, "/v1/rollup", NULL, &ignored);
    const bool has_guest = rollup != NULL ? json_is_true(json_object_get(rollup, "wrapped"))
                                          : plan_has_guest(running->plan);
    const bool has_outcomes = json_is_true(json_object_get(rollup, "outcomes"));

    json_decref(rollup);
    if (has_guest) return (struct bytes){empty_list, WRAPPED_LIST_PREFIX_BYTES};
    return text_view(has_outcomes || plan_has_application(running->plan) ? TIMERS_WAKEUP : "");
}

enum status wake_order(uint64_t *ret_index, const struct running *running, struct error_line *error)
{
    const struct bytes transaction = unseen_transaction(running);

    if (transaction.len == 0) return ERR_MISSING;
    struct wake *wake = calloc(1, sizeof *wake);

    CHECK(wake != NULL);
    wake->base = event_base_new();
    CHECK(wake->base != NULL);
    wake->error = error;
    enum status status = handovers_load_network(&wake->network, running->workspace->committee_path,
                                                running->plan->namespace, error);

    if (status == OK) status = submit(wake, transaction);
    if (status == OK) *ret_index = wake->index;
    network_close(&wake->network);
    event_base_free(wake->base);
    free(wake);
    return status == ERR_MISSING ? ERR_IO : status;
}
