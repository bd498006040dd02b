#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "clients/c/internal.h"
#include "common/clock.h"
#include "proto/proto.h"

/* gRPC's client would set them at the first dsn_open, when other threads may be reading the environment. */
__attribute__((constructor)) static void configure_grpc(void)
{
    CHECK(setenv("GRPC_DNS_RESOLVER", "native", 0) == 0);
    CHECK(setenv("GRPC_VERBOSITY", "NONE", 0) == 0);
}

enum dsn_result fail(struct dsn_error *error, enum dsn_result result, const char *format, ...)
{
    char text[sizeof error->text];
    struct error_line line;
    va_list arguments;

    if (error == NULL) return result;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    (void)error_line_set(&line, OK, "%s", text);
    (void)snprintf(error->text, sizeof error->text, "%s", line.text);
    return result;
}

static void copy_handovers(struct lineage *to, const struct lineage *from)
{
    const struct handover *next;

    while ((next = lineage_end(from, lineage_newest(to)->epoch)) != NULL)
        if (lineage_add(to, next->bytes) != OK) return;
}

void link_share(struct link *link, struct dsn *dsn)
{
    CHECK(pthread_mutex_lock(&dsn->lock) == 0);
    copy_handovers(link->lineage, dsn->network.lineage);
    copy_handovers(dsn->network.lineage, link->lineage);
    CHECK(pthread_mutex_unlock(&dsn->lock) == 0);
}

bool link_may_read(const struct dsn *dsn)
{
    return dsn->access.token[0] == '\0' || dsn->preblocks.count > 0 || dsn->transactions.count == 0;
}

enum dsn_result link_open(struct link *ret_link,
                          struct dsn *dsn,
                          enum roster_port port,
                          bool is_for_receipts,
                          struct dsn_error *error)
{
    struct link link = {0};
    struct error_line line;

    if (client_open(&link.client, 0) != OK)
        return fail(error, DSN_INVALID, "no thread or descriptor is to be had");
    struct client_access access = dsn->access;
    if (is_for_receipts && !link_may_read(dsn)) access.token[0] = '\0';
    client_secure(link.client, &access);
    explicit_bzero(&access, sizeof access);
    client_expect(link.client, &dsn->network.first.committee);
    link.lineage = lineage_new(&dsn->network.first.committee);
    lineage_set_namespace(link.lineage, lineage_namespace(dsn->network.lineage));
    link_share(&link, dsn);
    const struct roster_options options = {
        .client = link.client,
        .port = port,
        .urls = port == ROSTER_PREBLOCKS ? &dsn->preblocks : &dsn->transactions,
        .lineage = link.lineage,
        .first = &dsn->network.first,
        .same_order = is_for_receipts ? dsn->link.roster : NULL,
        .tls = dsn->tls,
        .skips_handovers = true,
    };
    if (roster_open(&link.roster, &options, &line) != OK) {
        link_close(&link);
        return fail(error, DSN_INVALID, "%s", line.text);
    }
    *ret_link = link;
    return DSN_OK;
}

void link_close(struct link *link)
{
    roster_close(link->roster);
    client_close(link->client);
    lineage_free(link->lineage);
}

uint64_t link_deadline_us(uint32_t timeout_ms)
{
    return clock_now_us() + (uint64_t)timeout_ms * 1000;
}

int link_left_ms(uint64_t deadline_us)
{
    return (int)u64_min((u64_minus(deadline_us, clock_now_us()) + 999) / 1000, INT_MAX);
}
