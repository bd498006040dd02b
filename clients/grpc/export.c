#include "clients/grpc/export.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "proto/proto.h"

static void start(struct client_export *export,
                  const grpc_op *ops,
                  size_t count,
                  struct queue_tag *tag)
{
    export->pending++;
    client_start(export->client, export->call, ops, count, tag);
}

struct event *export_make_event(struct client_export *export, enum client_event_kind kind)
{
    struct event *event = client_event_new(kind, export->user);
    event->export = export;
    event->generation = export->generation_sent;
    event->event.channel = export->current;
    return event;
}

void export_cut(struct client_export *export, const char *text)
{
    (void)snprintf(export->cut_text, sizeof export->cut_text, "%s", text);
    if (export->call != NULL) (void)grpc_call_cancel(export->call, NULL);
}

/* Codes of a node that will not give this reader anything: another one may. */
static bool is_refusal(int code)
{
    return code == CLIENT_OUT_OF_RANGE || code == CLIENT_UNAUTHENTICATED ||
           code == CLIENT_PERMISSION_DENIED || code == CLIENT_INVALID_ARGUMENT ||
           code == CLIENT_UNIMPLEMENTED || code == CLIENT_NOT_FOUND;
}

static uint32_t count_of(uint64_t places)
{
    return (uint32_t)__builtin_popcountll(places);
}

static uint64_t places_of(const struct route *route)
{
    uint64_t places = 0;

    for (uint32_t i = 0; i < EXPORT_PLACES; i++)
        places |= (uint64_t)(route->channels[i] != NULL) << i;
    return places;
}

static bool are_most(uint64_t some, uint64_t all)
{
    return 2 * count_of(some & all) > count_of(all);
}

/* All refuse; or most do, round after round, and the others cannot be reached. */
static bool is_refused(const struct client_export *export)
{
    const struct route *route = &export->route;

    if ((places_of(route) & ~export->refusers) == 0) return true;
    return export->refused > PATIENT_ROUNDS * count_of(export->refusers) &&
           (are_most(export->refusers, route->given) || are_most(export->lacking, route->present));
}

static void forget_refusals(struct client_export *export)
{
    export->refusers = 0;
    export->lacking = 0;
    export->refused = 0;
    memset(export->offers, 0, sizeof export->offers);
}

static bool is_final(const struct client_export *export, int code)
{
    if (export->ending || export->client->closing) return true;
    if (export->cut_text[0] != '\0' && !export->ignores_namespace) return false;
    if (code == CLIENT_NOT_FOUND &&
        export->refused <= NAMESPACE_ROUNDS * count_of(export->refusers))
        return false;
    return is_refusal(code) && is_refused(export);
}

/* Counts refusals in a row, and keeps the id that a node has to offer instead. An id that is no higher than what it was asked
 * for is no offer. Once a node says that what comes next is pruned, only a sub-DAG from an elected member contradicts that. */
static void note_refusal(struct client_export *export, const struct client_event *result)
{
    const bool is_elected = (export->route.elected >> export->current & 1) != 0;

    if (!is_refusal(result->code)) {
        if (result->code != CLIENT_UNAVAILABLE && !(is_elected && export->lacking != 0))
            forget_refusals(export);
        return;
    }
    export->refusers |= (uint64_t)1 << export->current;
    export->lacking |= (uint64_t)(result->code == CLIENT_OUT_OF_RANGE) << export->current;
    export->refused++;
    uint64_t *offer = &export->offers[export->current];
    if (result->oldest_id > export->last_id + 1 && (*offer == 0 || result->oldest_id < *offer))
        *offer = result->oldest_id;
}

static int compare_ids(const void *a, const void *b)
{
    const uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;

    return (left > right) - (left < right);
}

/* The lowest offer. An elected member could lead a reader through the gap one id at a time, so their offers count only if there
 * is no other, and then by their median. */
static uint64_t best_offer(const struct client_export *export)
{
    uint64_t elected[EXPORT_PLACES] = {0}, lowest = 0;
    size_t count = 0;

    for (uint32_t i = 0; i < EXPORT_PLACES; i++) {
        if (export->offers[i] == 0) continue;
        if ((export->route.elected >> i & 1) != 0)
            elected[count++] = export->offers[i];
        else if (lowest == 0 || export->offers[i] < lowest)
            lowest = export->offers[i];
    }
    qsort(elected, count, sizeof elected[0], compare_ids);
    return lowest != 0 || count == 0 ? lowest : elected[(count - 1) / 2];
}

void export_set_route(struct client_export *export, const struct route *route)
{
    if (memcmp(&export->route, route, sizeof *route) == 0) return;
    export->route = *route;
    export->pause_us = RETRY_US_MIN;
    forget_refusals(export);
}

void export_wait(struct client_export *export)
{
    const uint64_t count = u64_max(count_of(places_of(&export->route)), 1);

    export->state = EXPORT_WAITING;
    export->retry_us = clock_now_us() + export->pause_us / count;
    if (++export->failures < count) return;
    export->failures = 0;
    export->pause_us = u64_min(2 * export->pause_us, RETRY_US_MAX);
}

static void next_channel(struct client_export *export)
{
    export->current = (export->current + 1) % EXPORT_PLACES;
}

static void leave_channel(struct client_export *export, bool skips_reserve)
{
    const uint64_t others = places_of(&export->route) & ~export->route.reserve;

    next_channel(export);
    while (skips_reserve && others != 0 && (others >> export->current & 1) == 0)
        next_channel(export);
}

/* The connection is over and nothing of it is in gRPC's hands. */
static void finish_connection(struct client_export *export)
{
    struct client_event result = {.code = CLIENT_OK};
    ending_take(&result, &export->ending_data);
    grpc_metadata_array_destroy(&export->initial);
    grpc_byte_buffer_destroy(export->request);
    grpc_call_unref(export->call);
    export->call = NULL;
    if (export->ignores_namespace) result.code = CLIENT_NOT_FOUND;
    const bool skips_reserve = export->skips_reserve && export->refusers == 0;
    note_refusal(export, &result);
    bool final = is_final(export, result.code);
    struct event *event =
        export_make_event(export, final ? CLIENT_EVENT_EXPORT_DONE : CLIENT_EVENT_EXPORT_DOWN);
    event->event.code = result.code;
    event->event.is_foreign = result.is_foreign;
    if (final) {
        const struct route *route = &export->route;
        const uint64_t needed = places_of(route) & ~route->optional & ~route->reserve;

        event->event.oldest_id = best_offer(export);
        event->event.is_pruned_by_all = export->lacking != 0 && (needed & ~export->lacking) == 0;
    }
    memcpy(event->event.text, result.text, sizeof result.text);
    if (export->cut_text[0] != '\0') {
        (void)snprintf(event->event.text, sizeof event->event.text, "%s", export->cut_text);
    } else if (result.code == CLIENT_OK) {
        (void)snprintf(event->event.text, sizeof event->event.text, "the server ended the stream");
    }
    export->cut_text[0] = '\0';
    export->state = final ? EXPORT_ENDED : EXPORT_HELD;
    leave_channel(export, skips_reserve);
    client_event_post(export->client, event);
}

static void ended(struct client_export *export)
{
    CHECK(export->pending >= 1);
    export->pending--;
    client_operation_ended(export->client);
    if (export->status_came && export->pending == 0) finish_connection(export);
}

void export_receive(struct client_export *export)
{
    if (export->state != EXPORT_RUNNING || export->receiving || export->status_came) return;
    if (export->out >= CLIENT_EXPORT_AHEAD || export->cut_text[0] != '\0') return;
    export->receiving = true;
    grpc_op op = {.op = GRPC_OP_RECV_MESSAGE};
    op.data.recv_message.recv_message = &export->message;
    start(export, &op, 1, &export->receive_tag);
}

/* Only items of namespace 0 have a leader. */
static bool ignores_namespace(const struct client_export *export, const struct subdag *subdag)
{
    return subdag->leader.len > 0 &&
           !client_namespace_is_confirmed(export->client, &export->initial);
}

/* An honest server's page has at least one handover, and less than this. */
#define HANDOVER_PAGE_BYTES_MAX (1024u * 1024u)

static bool is_page(const struct client_export *export, const struct subdag *subdag)
{
    return export->client->skips_handovers && subdag->id == 0 &&
           subdag->bytes.len < HANDOVER_PAGE_BYTES_MAX && export->pages < LINEAGE_HANDOVERS_MAX;
}

/* Hands a sub-DAG to the program, if it is the one that follows, or a page of handovers. */
static void take_subdag(struct client_export *export, grpc_slice slice)
{
    struct subdag subdag;
    struct bytes bytes = {GRPC_SLICE_START_PTR(slice), GRPC_SLICE_LENGTH(slice)};
    if (subdag_open(&subdag, bytes) != OK) {
        export_cut(export, "the server sent a malformed sub-DAG");
    } else if (ignores_namespace(export, &subdag)) {
        char text[TEXT_BYTES];
        (void)snprintf(text, sizeof text,
                       "the server ignored namespace %u and sent namespace 0; upgrade it",
                       export->client->namespace);
        export->ignores_namespace = true;
        export_cut(export, text);
    } else if (subdag.id != export->last_id + 1 && !is_page(export, &subdag)) {
        char text[TEXT_BYTES];
        (void)snprintf(text, sizeof text, "the server sent sub-DAG %" PRIu64 " after %" PRIu64,
                       subdag.id, export->last_id);
        export_cut(export, text);
    } else {
        if (subdag.id == 0) {
            export->pages++;
        } else {
            export->last_id = subdag.id;
            export->pause_us = RETRY_US_MIN;
            forget_refusals(export);
        }
        export->out++;
        struct event *event = export_make_event(export, CLIENT_EVENT_SUBDAG);
        event->event.id = subdag.id;
        event->event.subdag = bytes;
        event->slice = slice;
        event->has_slice = true;
        client_event_post(export->client, event);
        return;
    }
    grpc_slice_unref(slice);
}

static void on_received(struct queue_tag *tag, bool ok)
{
    struct client_export *export = QUEUE_ITEM(tag, struct client_export, receive_tag);
    export->receiving = false;
    grpc_byte_buffer *message = export->message;
    export->message = NULL;
    if (ok && message != NULL && export->cut_text[0] == '\0' && !export->ending) {
        grpc_slice slice = client_read_message(message);
        /* A slice of few bytes lives in the slice itself: give it memory that stays. */
        if (slice.refcount == NULL) {
            grpc_slice copy = grpc_slice_malloc_large(GRPC_SLICE_LENGTH(slice));
            memcpy(GRPC_SLICE_START_PTR(copy), GRPC_SLICE_START_PTR(slice),
                   GRPC_SLICE_LENGTH(slice));
            slice = copy;
        }
        take_subdag(export, slice);
        grpc_byte_buffer_destroy(message);
        export_receive(export);
    } else {
        grpc_byte_buffer_destroy(message); /* the end: the status follows */
    }
    ended(export);
}

static void on_greeted(struct queue_tag *tag, bool ok)
{
    struct client_export *export = QUEUE_ITEM(tag, struct client_export, greet_tag);
    if (ok) client_peers_note(&export->client->peers, export->call);
    /* A call that fails at once has no metadata from a server. */
    if (ok && !export->status_came &&
        client_namespace_is_confirmed(export->client, &export->initial)) {
        struct event *event = export_make_event(export, CLIENT_EVENT_EXPORT_UP);
        client_read_tip(&event->event, &export->initial);
        client_event_post(export->client, event);
    }
    ended(export);
}

static void on_sent(struct queue_tag *tag, bool ok)
{
    (void)ok;
    ended(QUEUE_ITEM(tag, struct client_export, send_tag));
}

static void on_status(struct queue_tag *tag, bool ok)
{
    (void)ok;
    struct client_export *export = QUEUE_ITEM(tag, struct client_export, status_tag);
    export->status_came = true;
    ended(export);
}

static grpc_byte_buffer *make_request(const struct client_export *export)
{
    uint8_t memory[32];
    struct writer writer = writer_make(memory, sizeof memory);
    pb_write_uint(&writer, 1, export->last_id);
    pb_write_uint(&writer, 2, export->certified ? 1 : 0);
    pb_write_uint(&writer, 3, SUBDAG_FORMAT);
    pb_write_uint(&writer, 4, export->client->known_epoch);
    pb_write_uint(&writer, 5, export->client->skips_handovers);
    CHECK(!writer.failed);
    grpc_slice slice = grpc_slice_from_copied_buffer((const char *)memory, writer.len);
    grpc_byte_buffer *request = grpc_raw_byte_buffer_create(&slice, 1);
    grpc_slice_unref(slice);
    return request;
}

void export_connect(struct client_export *export)
{
    export->state = EXPORT_WAITING;
    if (places_of(&export->route) == 0) return;
    while (export->route.channels[export->current] == NULL)
        next_channel(export);
    export->state = EXPORT_RUNNING;
    export->status_came = false;
    export->ignores_namespace = false;
    export->skips_reserve = false;
    export->pages = 0;
    export->call =
        client_make_call(export->route.channels[export->current], "/exporter.Exporter/Export", 0);
    export->request = make_request(export);
    grpc_metadata_array_init(&export->initial);
    ending_init(&export->ending_data);
    grpc_metadata metadata[GREETING_ENTRIES];
    grpc_op sends[3] = {client_greeting(export->route.channels[export->current], metadata),
                        {.op = GRPC_OP_SEND_MESSAGE},
                        {.op = GRPC_OP_SEND_CLOSE_FROM_CLIENT}};
    sends[1].data.send_message.send_message = export->request;
    start(export, sends, 3, &export->send_tag);
    grpc_op greet = {.op = GRPC_OP_RECV_INITIAL_METADATA};
    greet.data.recv_initial_metadata.recv_initial_metadata = &export->initial;
    start(export, &greet, 1, &export->greet_tag);
    grpc_op status = ending_op(&export->ending_data);
    start(export, &status, 1, &export->status_tag);
    export_receive(export);
}

/* Waits to connect, and has a channel for it. */
static bool is_waiting(const struct client_export *export)
{
    return export->state == EXPORT_WAITING && places_of(&export->route) != 0;
}

void client_exports_leave(struct client *client, const struct client_channel *channel)
{
    for (struct client_export *export = client->exports; export != NULL; export = export->next)
        for (uint32_t i = 0; i < EXPORT_PLACES; i++)
            if (export->route.channels[i] == channel) export->route.channels[i] = NULL;
}

void client_exports_tick(struct client *client, uint64_t now_us)
{
    for (struct client_export *export = client->exports; export != NULL; export = export->next)
        if (is_waiting(export) && export->retry_us <= now_us) export_connect(export);
}

uint64_t client_exports_deadline_us(const struct client *client)
{
    uint64_t deadline_us = UINT64_MAX;
    for (struct client_export *export = client->exports; export != NULL; export = export->next)
        if (is_waiting(export)) deadline_us = u64_min(deadline_us, export->retry_us);
    return deadline_us;
}

void client_exports_cancel(struct client *client)
{
    for (struct client_export *export = client->exports; export != NULL; export = export->next)
        if (export->state == EXPORT_RUNNING) (void)grpc_call_cancel(export->call, NULL);
}

void client_exports_free(struct client *client)
{
    while (client->exports != NULL) {
        struct client_export *export = client->exports;
        client->exports = export->next;
        CHECK(export->pending == 0);
        free(export);
    }
}

void export_init_tags(struct client_export *export)
{
    export->greet_tag.run = on_greeted;
    export->send_tag.run = on_sent;
    export->receive_tag.run = on_received;
    export->status_tag.run = on_status;
}
