/* exporter.Exporter: each subscriber walks the indexes one by one. It wants pre-blocks ahead of what it
 * sends, as far as the tip allows, so history flows without a gap into what is live. Subscribers at the
 * same place share one want and the bytes of its answer.
 *
 * How far ahead: a want takes its way through three threads, so small pre-blocks need many wants under way
 * to keep the reader busy, and large ones only few. The size of a pre-block is not known before it is
 * read: what is wanted is reckoned with as much as the largest answer lately (`expected_bytes`: the newest
 * answer, or the expectation before it less a sixteenth), and before the first answer only one is wanted.
 * A subscriber wants more while it is less than API_EXPORT_AHEAD_MAX ahead, has less than its share of
 * API_WANTS_MAX unanswered, and what it holds and expects fits in API_EXPORT_AHEAD_BYTES_MAX. Shares are
 * equal, among those that have not wanted all up to the tip: who waits for the tip to move has none.
 *
 * An expectation can be wrong, the bound is not: an answer that does not fit is dropped, unless it is the
 * very next to be sent, and wanted again later. So a stream never holds more than
 * API_EXPORT_AHEAD_BYTES_MAX and one pre-block, beside the one that gRPC has in hand; and no more than
 * API_WANTS_MAX pre-blocks are between disk and streams. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "consensus/api/internal.h"
#include "proto/proto.h"

/* Field numbers of exporter.proto. */
enum {
    REQUEST_FROM_ID = 1,
    REQUEST_CERTIFIED = 2,
    REQUEST_KNOWN_EPOCH = 4,
    REQUEST_HANDOVER_PAGES = 5,
    SUBDAG_HANDOVERS = 7,
};

/* A page ends with the handover that reaches this size, so it has less than 1 MiB. */
#define HANDOVER_PAGE_BYTES (512u * 1024u)

/* Invariants: begin <= next_want <= begin + API_EXPORT_AHEAD_MAX, where begin is `next_send`, the
 * lowest index not given to gRPC; places of [next_send, next_want) are at index % AHEAD, NULL where the
 * want was not answered yet: `unanswered` of them. */
struct exported {
    struct call *call;
    struct link link; /* in api->exports */
    bool certified;
    bool opened; /* the request was read */
    bool takes_pages;
    uint64_t known_epoch;
    uint64_t next_send;
    uint64_t next_want;
    uint64_t hole;       /* the lowest wanted index that is not here; 0: none */
    uint64_t after_hole; /* the next one that is */
    bool was_fetching;   /* when the hole was found: it may be filled by now */
    uint32_t unanswered;
    uint32_t handovers;    /* sent or skipped */
    size_t held_bytes;     /* in places */
    size_t expected_bytes; /* of the next answers, each; 0: nothing was answered yet */
    uint64_t cut_us;       /* when gRPC has had the message in its hand for too long */
    struct rope *places[API_EXPORT_AHEAD_MAX];
};

static uint64_t tip_of(const struct api_chain *chain, bool certified)
{
    return certified ? chain->certified : chain->made;
}

/* ---- wants ----------------------------------------------------------------------------------- */

/* Asks the loop, unless it was asked already. False when the table is full, which wants may cause whose
 * subscribers left, or had larger shares then: it is made up for when an answer comes. */
static bool want(struct api *api, uint64_t index, bool certified)
{
    struct want *free_entry = NULL;
    for (size_t i = 0; i < API_WANTS_MAX; i++) {
        struct want *entry = &api->wants[i];
        if (entry->index == index && entry->certified == certified) return true;
        if (entry->index == 0) free_entry = entry;
    }
    if (free_entry == NULL ||
        !share_allows(&api->wants_share, api->served, tagged_namespace(index), 1, API_WANTS_MAX)) {
        api->wants_missed = true;
        return false;
    }
    api->wants_share.used[tagged_namespace(index)]++;
    *free_entry = (struct want){index, certified};
    struct api_request *request = calloc(1, sizeof *request);
    CHECK(request != NULL);
    request->kind = API_REQUEST_WANT;
    request->index = index;
    request->certified = certified;
    api_request(api, request);
    return true;
}

static void want_answered(struct api *api, uint64_t index, bool certified)
{
    for (size_t i = 0; i < API_WANTS_MAX; i++) {
        struct want *entry = &api->wants[i];
        if (entry->index != index || entry->certified != certified) continue;
        entry->index = 0;
        api->wants_share.used[tagged_namespace(index)]--;
    }
}

/* ---- one subscriber -------------------------------------------------------------------------- */

static struct rope **place_of(struct exported *export, uint64_t index)
{
    return &export->places[index % API_EXPORT_AHEAD_MAX];
}

static void hold(struct exported *export, const struct rope *subdag)
{
    export->held_bytes += subdag->len;
    export->call->api->counters.exports_held_bytes += subdag->len;
}

static void let_go(struct exported *export, const struct rope *subdag)
{
    CHECK(export->held_bytes >= subdag->len);
    export->held_bytes -= subdag->len;
    export->call->api->counters.exports_held_bytes -= subdag->len;
}

/* False before the request was read, too: `next_want` is 0. */
static bool has_more_to_want(const struct exported *export)
{
    const struct api_chain *chain = call_chain(export->call);
    return export->next_want >= chain->oldest &&
           export->next_want <= tip_of(chain, export->certified);
}

/* Whether one more unanswered want is in its share. Sharers are counted anew, as a tip changes many at
 * once, and only as far as decides: not at all while every stream there is could have that much. */
static bool is_below_share(const struct exported *export)
{
    const struct api *api = export->call->api;
    const unsigned sharers_max = API_WANTS_MAX / (export->unanswered + 1);
    if (api->exports_count <= sharers_max) return true;
    unsigned sharers = 0;
    for (struct link *link = api->exports.next; link != &api->exports; link = link->next) {
        if (has_more_to_want(LINK_ITEM(link, struct exported, link))) sharers++;
        if (sharers > sharers_max) return false;
    }
    return true;
}

static bool has_room(const struct exported *export)
{
    const uint64_t ahead = export->next_want - export->next_send;
    const uint64_t unanswered = export->unanswered;
    if (ahead == 0) return true;
    if (ahead == API_EXPORT_AHEAD_MAX || export->expected_bytes == 0) return false;
    if (export->held_bytes + (unanswered + 1) * export->expected_bytes > API_EXPORT_AHEAD_BYTES_MAX)
        return false;
    return is_below_share(export);
}

static void refuse_below(struct exported *export, uint64_t oldest)
{
    char text[TEXT_BYTES];
    if (export->was_fetching || export->next_send < call_chain(export->call)->fetching_end) {
        (void)snprintf(text, sizeof text, "pre-block %" PRIu64 " is still being fetched from peers",
                       export->next_send);
        call_finish(export->call, GRPC_STATUS_UNAVAILABLE, text, NULL);
        return;
    }
    (void)snprintf(text, sizeof text,
                   "pre-block %" PRIu64 " is not kept any more: the oldest id is %" PRIu64,
                   export->next_send, oldest);
    export->call->oldest_id = oldest;
    call_finish(export->call, GRPC_STATUS_OUT_OF_RANGE, text, NULL);
}

/* Wants what it may. */
static void want_more(struct exported *export)
{
    struct api *api = export->call->api;
    while (has_more_to_want(export) && has_room(export)) {
        if (!want(api, tagged(export->call->namespace, export->next_want), export->certified))
            return;
        *place_of(export, export->next_want) = NULL;
        export->next_want++;
        export->unanswered++;
    }
}

/* Wants nothing from `index` on any more. */
static void give_back(struct exported *export, uint64_t index)
{
    for (uint64_t i = index; i < export->next_want; i++) {
        struct rope **place = place_of(export, i);
        if (*place == NULL) export->unanswered--;
        if (*place != NULL) let_go(export, *place);
        rope_unref(*place);
        *place = NULL;
    }
    export->next_want = index;
}

/* Takes an answer, unless that would be too much. */
static void take(struct exported *export, uint64_t index, struct rope *subdag)
{
    const size_t faded = export->expected_bytes - export->expected_bytes / 16;
    export->expected_bytes = subdag->len > faded ? subdag->len : faded;
    if (index != export->next_send &&
        export->held_bytes + subdag->len > API_EXPORT_AHEAD_BYTES_MAX) {
        give_back(export, index);
        return;
    }
    *place_of(export, index) = rope_ref(subdag);
    hold(export, subdag);
    export->unanswered--;
}

static void unref_piece(void *buffer)
{
    HANDOVER_TAKE(buffer);
    buffer_unref(buffer);
}

static grpc_slice slice_of(const struct rope_piece *piece)
{
    HANDOVER_GIVE(piece->buffer);
    return grpc_slice_new_with_user_data(piece->buffer->data + piece->begin, piece->len,
                                         unref_piece, buffer_ref(piece->buffer));
}

/* Adds the handovers that this subscriber needs for the next sub-DAG. False: they fill a page, and more are due. All
 * streams share the bytes of a handover, which outlive the API. */
static bool add_handovers(struct exported *export, grpc_slice_buffer *message)
{
    const struct api *api = export->call->api;
    const struct handover *due;

    for (; (due = epoch_ends_due(&api->ends, export->call->namespace, export->handovers,
                                 export->next_send)) != NULL;
         export->handovers++) {
        uint8_t memory[16];
        struct writer head = writer_make(memory, sizeof memory);

        if (due->last.epoch < export->known_epoch) continue;
        if (export->takes_pages && message->length >= HANDOVER_PAGE_BYTES) return false;
        pb_write_head(&head, SUBDAG_HANDOVERS, due->bytes.len);
        grpc_slice_buffer_add(message, grpc_slice_from_copied_buffer((char *)memory, head.len));
        grpc_slice_buffer_add(message,
                              grpc_slice_from_static_buffer(due->bytes.data, due->bytes.len));
    }
    return true;
}

/* Sends the sub-DAG with its handovers behind it, or else a page of those. */
static void send_subdag(struct exported *export, struct rope **place)
{
    struct api *api = export->call->api;
    struct rope *subdag = *place;
    grpc_slice_buffer message, handovers;

    grpc_slice_buffer_init(&message);
    grpc_slice_buffer_init(&handovers);
    if (add_handovers(export, &handovers)) {
        *place = NULL;
        export->next_send++;
        for (size_t i = 0; i < subdag->count; i++)
            grpc_slice_buffer_add(&message, slice_of(&subdag->pieces[i]));
        let_go(export, subdag);
        rope_unref(subdag);
        api->counters.exported++;
    }
    grpc_slice_buffer_move_into(&handovers, &message);
    grpc_slice_buffer_destroy(&handovers);
    export->cut_us = api->now_us + api->options.export_stall_us;
    api->exports_due_us = u64_min(api->exports_due_us, export->cut_us);
    api->counters.exported_bytes += message.length;
    call_send(export->call, message.slices, message.count);
    grpc_slice_buffer_destroy(&message);
}

/* Otherwise the reader could not tell a replaced committee from an idle one. A reader beyond the tip knows more than we do. */
static bool has_read_replaced_chain(const struct exported *export)
{
    const struct api_chain *chain = call_chain(export->call);
    return chain->pressure.view.is_replaced &&
           export->next_send == tip_of(chain, export->certified) + 1;
}

/* Gives gRPC the next pre-block when it is there and gRPC is free; wants more. May end the call. */
static void send_next(struct exported *export)
{
    if (!export->opened) return;
    if (!export->call->sending) {
        struct rope **place = place_of(export, export->next_send);
        if (export->next_send < export->next_want && *place != NULL) {
            send_subdag(export, place);
        } else if (export->next_send < call_chain(export->call)->oldest) {
            refuse_below(export, call_chain(export->call)->oldest);
            return;
        } else if (export->next_send == export->hole) {
            refuse_below(export, export->after_hole);
            return;
        } else if (export->next_send > call_chain(export->call)->last) {
            call_finish(export->call, GRPC_STATUS_UNAVAILABLE,
                        "this node is no member of the present committee", NULL);
            return;
        } else if (has_read_replaced_chain(export)) {
            call_finish(export->call, GRPC_STATUS_UNAVAILABLE, ANSWER_REPLACED, NULL);
            return;
        }
    }
    want_more(export);
}

static void on_sent(struct call *call)
{
    send_next(call->state);
}

static void on_request(struct call *call, grpc_byte_buffer *message)
{
    struct exported *export = call->state;
    if (message == NULL) {
        call_finish(call, GRPC_STATUS_INVALID_ARGUMENT, "the call carries no message", NULL);
        return;
    }
    uint8_t memory[256];
    struct reader reader = call_read_small(memory, sizeof memory, message);
    uint64_t from_id = 0;
    struct pb_field field;
    while (pb_next(&field, &reader)) {
        if (field.kind != PB_VARINT) continue;
        if (field.number == REQUEST_FROM_ID) from_id = field.value;
        if (field.number == REQUEST_CERTIFIED) export->certified = field.value != 0;
        if (field.number == REQUEST_KNOWN_EPOCH) export->known_epoch = field.value;
        if (field.number == REQUEST_HANDOVER_PAGES) export->takes_pages = field.value != 0;
    }
    if (!reader_done(&reader) || from_id == UINT64_MAX) {
        call_finish(call, GRPC_STATUS_INVALID_ARGUMENT, "the request is malformed", NULL);
        return;
    }
    export->opened = true;
    export->next_send = from_id + 1;
    export->next_want = from_id + 1;
    if (export->next_send >= call_chain(call)->oldest &&
        export->next_send <= call_chain(call)->last)
        call_greet(call);
    send_next(export);
}

static void on_end(struct call *call)
{
    struct exported *export = call->state;
    give_back(export, export->next_send);
    CHECK(export->held_bytes == 0);
    CHECK(export->unanswered == 0);
    link_remove(&export->link);
    call->api->exports_count--;
    call->api->exports_share.used[call->namespace]--;
    free(export);
}

static void start_export(struct call *call)
{
    struct api *api = call->api;
    if (!share_allows(&api->exports_share, api->served, call->namespace, 1,
                      api->options.exports_max)) {
        api->counters.refused_exhausted++;
        call_finish(call, GRPC_STATUS_RESOURCE_EXHAUSTED, "too many export streams are open", NULL);
        return;
    }
    struct exported *export = calloc(1, sizeof *export);
    CHECK(export != NULL);
    export->call = call;
    link_init(&export->link);
    link_append(&api->exports, &export->link);
    api->exports_count++;
    api->exports_share.used[call->namespace]++;
    call->state = export;
    call->end = on_end;
    call->received = on_request;
    call->sent = on_sent;
    call_watch(call);
    call_receive(call);
}

/* ---- all subscribers ------------------------------------------------------------------------- */

void exports_init(struct api *api)
{
    link_init(&api->exports);
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        api->chains[ns].oldest = 1;
        api->chains[ns].last = UINT64_MAX;
    }
}

/* Runs for each subscriber; it may end its own call, and no other. */
static void for_each(struct api *api,
                     void (*run)(struct exported *export, const void *argument),
                     const void *argument)
{
    struct link *next;
    for (struct link *link = api->exports.next; link != &api->exports; link = next) {
        next = link->next;
        run(LINK_ITEM(link, struct exported, link), argument);
    }
}

static void wake(struct exported *export, const void *unused)
{
    (void)unused;
    send_next(export);
}

void exports_on_tip(struct api *api)
{
    for_each(api, wake, NULL);
}

struct answer {
    namespace_t ns;
    uint64_t index;
    bool certified;
    struct rope *subdag; /* NULL: gone */
    uint64_t after_hole; /* above `index` when that is not kept */
};

static void give(struct exported *export, const void *argument)
{
    const struct answer *answer = argument;
    if (export->call->namespace != answer->ns || export->certified != answer->certified) return;
    if (answer->index < export->next_send || answer->index >= export->next_want) return;
    if (export->hole > 0 && answer->index >= export->hole) return;
    if (*place_of(export, answer->index) != NULL) return;
    if (answer->after_hole > answer->index) { /* send_next ends it in its turn */
        export->hole = answer->index;
        export->after_hole = answer->after_hole;
        export->was_fetching = answer->index < call_chain(export->call)->fetching_end;
        return;
    }
    if (answer->subdag == NULL) {
        char text[TEXT_BYTES];
        (void)snprintf(text, sizeof text, "pre-block %" PRIu64 " cannot be read", answer->index);
        call_finish(export->call, GRPC_STATUS_INTERNAL, text, NULL);
        return;
    }
    take(export, answer->index, answer->subdag);
    send_next(export);
}

void exports_on_item(struct api *api, uint64_t index, bool certified, struct rope *subdag)
{
    want_answered(api, index, certified);
    struct answer answer = {tagged_namespace(index), tagged_number(index), certified, subdag, 0};
    for_each(api, give, &answer);
    if (!api->wants_missed) return;
    api->wants_missed = false;
    for_each(api, wake, NULL);
}

void exports_on_gone(struct api *api, uint64_t index, bool certified, uint64_t next)
{
    want_answered(api, index, certified);
    struct answer answer = {tagged_namespace(index), tagged_number(index), certified, NULL, next};
    for_each(api, give, &answer);
    for_each(api, wake, NULL);
}

static void cut_stalled(struct exported *export, const void *unused)
{
    (void)unused;
    struct api *api = export->call->api;
    if (!export->call->sending) return;
    if (api->now_us < export->cut_us) {
        api->exports_due_us = u64_min(api->exports_due_us, export->cut_us);
        return;
    }
    char text[TEXT_BYTES];
    (void)snprintf(text, sizeof text,
                   "the reader took nothing for %" PRIu64
                   " ms and was cut; the last id sent is %" PRIu64,
                   api->options.export_stall_us / 1000, export->next_send - 1);
    api->counters.exports_cut++;
    call_cut(export->call, GRPC_STATUS_RESOURCE_EXHAUSTED, text);
}

void exports_tick(struct api *api)
{
    if (api->now_us < api->exports_due_us) return;
    api->exports_due_us = UINT64_MAX;
    for_each(api, cut_stalled, NULL);
}

const struct method exporter_methods[] = {
    {"/exporter.Exporter/Export", start_export, TOKEN_READ},
    {NULL, NULL, TOKEN_ADMIN},
};
