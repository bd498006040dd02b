#include "consensus/worker/tickets.h"

#include <stdlib.h>

#include "common/clock.h"
#include "common/digest_index.h"

struct ticket {
    uint64_t number; /* the API's */
    uint64_t sealed_us;
    uint64_t accepted_us; /* 0: not yet */
    uint64_t certified_us;
};

struct tickets {
    struct api *api;
    struct digest_index *all; /* malloc'ed struct ticket: of each batch */
    struct ticket_times times;
};

struct tickets *tickets_open(struct api *api)
{
    struct tickets *tickets = calloc(1, sizeof *tickets);
    CHECK(tickets != NULL);
    tickets->api = api;
    tickets->all = digest_index_new();
    return tickets;
}

static void ticket_free(void *context, void *value)
{
    (void)context;
    free(value);
}

void tickets_close(struct tickets *tickets)
{
    if (tickets == NULL) return;
    digest_index_each(tickets->all, ticket_free, NULL);
    digest_index_free(tickets->all);
    free(tickets);
}

void tickets_add(struct tickets *tickets, uint64_t ticket, const struct digest *digest)
{
    struct ticket *entry = malloc(sizeof *entry);
    CHECK(entry != NULL);
    *entry = (struct ticket){.number = ticket, .sealed_us = clock_now_us()};
    digest_index_add(tickets->all, digest, entry);
}

void tickets_move(struct tickets *tickets, const struct digest *from, const struct digest *to)
{
    struct ticket *ticket = digest_index_remove(tickets->all, from);

    if (ticket != NULL) digest_index_add(tickets->all, to, ticket);
}

/* The step that began at `since_us` ends now, unless it has ended before. Steps can be passed over: then `since_us` is
 * 0, and there is nothing to measure. */
static void note_step(struct latency *latency, uint64_t *at_us, uint64_t since_us)
{
    if (*at_us != 0) return;
    *at_us = clock_now_us();
    if (since_us != 0) latency_add(latency, *at_us - since_us);
}

void tickets_accepted(struct tickets *tickets, const struct digest *digest)
{
    struct ticket *ticket = digest_index_get(tickets->all, digest);
    if (ticket == NULL || ticket->accepted_us != 0) return;
    note_step(&tickets->times.accepted, &ticket->accepted_us, ticket->sealed_us);
    if (tickets->api != NULL) api_post_accepted(tickets->api, ticket->number, digest);
}

void tickets_certified(struct tickets *tickets, const struct digest *digest)
{
    struct ticket *ticket = digest_index_get(tickets->all, digest);
    if (ticket == NULL) return;
    note_step(&tickets->times.certified, &ticket->certified_us, ticket->accepted_us);
    if (tickets->api != NULL) api_post_certified(tickets->api, ticket->number, digest);
}

void tickets_committed(struct tickets *tickets,
                       const struct digest *digest,
                       uint64_t index,
                       uint32_t position)
{
    struct ticket *ticket = digest_index_remove(tickets->all, digest);
    if (ticket == NULL) return;
    uint64_t committed_us = 0;
    note_step(&tickets->times.committed, &committed_us, ticket->certified_us);
    latency_add(&tickets->times.all, committed_us - ticket->sealed_us);
    if (tickets->api != NULL)
        api_post_committed(tickets->api, ticket->number, digest, index, position);
    free(ticket);
}

void tickets_failed(struct tickets *tickets, const struct digest *digest, const char *reason)
{
    struct ticket *ticket = digest_index_remove(tickets->all, digest);
    if (ticket != NULL && tickets->api != NULL)
        api_post_failed(tickets->api, ticket->number, reason);
    free(ticket);
}

static void fail_at_stop(void *context, void *value)
{
    const struct tickets *tickets = context;
    const struct ticket *ticket = value;
    if (tickets->api != NULL) api_post_failed(tickets->api, ticket->number, "the node is stopping");
}

void tickets_stop(struct tickets *tickets)
{
    digest_index_each(tickets->all, fail_at_stop, tickets);
}

struct ticket_times tickets_times(const struct tickets *tickets)
{
    return tickets->times;
}

size_t tickets_count(const struct tickets *tickets)
{
    return digest_index_count(tickets->all);
}
