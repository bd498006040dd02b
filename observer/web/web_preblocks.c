#include <stdlib.h>

#include "observer/web/json.h"
#include "observer/web/web_internal.h"

/* The pre-block that the path names, by index or digest; 0 with the reply made. */
static uint64_t path_preblock(const struct web *web, struct http_request *request)
{
    static const char prefix[] = "/v1/preblocks/";
    const char *text = request->path + sizeof prefix - 1;
    const uint64_t first = archive_first(web->archive), last = archive_last(web->archive);
    struct digest digest;
    uint64_t index;
    char *end;

    if (web_path_digest(&digest, request, prefix)) {
        index = archive_by_digest(web->archive, &digest);
        if (web_fail_on_read_error(web, request, NULL)) return 0;
    } else {
        index = strtoull(text, &end, 10);
        if (text[0] < '0' || text[0] > '9' || (*end != '\0' && *end != '/')) {
            http_fail(request, 400, "bad_request",
                      "expected an index, or a digest of 64 hex digits");
            return 0;
        }
    }
    if (index >= first && index <= last && index > 0) return index;
    http_fail(request, 404, "not_found", "pre-blocks %llu to %llu are here",
              (unsigned long long)first, (unsigned long long)last);
    return 0;
}

static json_t *preblock_json(const struct web *web, uint64_t index)
{
    struct archive_block block;

    if (!archive_block(web->archive, &block, index)) return NULL;
    json_t *json = json_preblock(&block.header, &block.digest, block.learnt_ms);
    json_object_set_new(json, "payload", json_digest(&block.header.payload));
    web_add_stages(web, json, index);
    return json;
}

/* ---- lists ----------------------------------------------------------------------------------- */

/* The ones after `after`, the oldest first. */
static void reply_after(const struct web *web,
                        struct http_request *request,
                        uint64_t after,
                        uint64_t limit)
{
    const uint64_t first = archive_first(web->archive), last = archive_last(web->archive);
    json_t *items = json_array();
    uint64_t index = after;

    if (after + 1 < first) {
        json_decref(items);
        http_fail(request, 404, "not_found", "pre-blocks %llu to %llu are here",
                  (unsigned long long)first, (unsigned long long)last);
        return;
    }
    while (index < last && json_array_size(items) < limit && !archive_read_failed(web->archive))
        json_array_append_new(items, preblock_json(web, ++index));
    if (web_fail_on_read_error(web, request, items)) return;
    http_reply_json(request, 200, web_page(items, index < last && limit > 0, index));
}

/* The ones before `before`, the newest first. */
static void reply_before(const struct web *web,
                         struct http_request *request,
                         uint64_t before,
                         uint64_t limit)
{
    const uint64_t first = archive_first(web->archive);
    json_t *items = json_array();
    uint64_t index = before;

    while (index > first && index > 1 && json_array_size(items) < limit &&
           !archive_read_failed(web->archive))
        json_array_append_new(items, preblock_json(web, --index));
    if (web_fail_on_read_error(web, request, items)) return;
    http_reply_json(request, 200, web_page(items, index > first && limit > 0, index));
}

void web_get_preblocks(void *context, struct http_request *request)
{
    const struct web *web = context;
    const uint64_t end = archive_last(web->archive) + 1;
    uint64_t before, after, limit, time;

    if (!web_query_number(&before, request, "before", end, INT64_MAX) ||
        !web_query_number(&after, request, "after", 0, INT64_MAX) ||
        !web_query_number(&limit, request, "limit", 20, LIST_MAX) ||
        !web_query_number(&time, request, "time", 0, INT64_MAX))
        return;
    if (http_query(request, "after") != NULL) {
        reply_after(web, request, after, limit);
        return;
    }
    if (time > 0) {
        const uint64_t at = archive_by_time(web->archive, time);
        before = at == 0 ? end : at + 1;
    }
    reply_before(web, request, u64_min(before, end), limit);
}

/* ---- one of them ----------------------------------------------------------------------------- */

struct vertices {
    json_t *list;
    uint64_t parents[AUTHORITIES_MAX * 64]; /* of the first ones; what is over has none here */
    uint32_t parents_count;
    uint32_t count;
    bool is_event;
};

static void add_vertex(void *context,
                       const struct certificate *certificate,
                       uint32_t batches,
                       uint32_t transactions,
                       uint64_t bytes)
{
    static const char event[] = "[I,i,I,I,i,i,I]";
    static const char object[] = "{s:I, s:i, s:I, s:I, s:i, s:i, s:I}";
    struct vertices *vertices = context;
    const struct header *header = &certificate->header;
    const uint32_t at = vertices->count++;
    const json_int_t round = (json_int_t)header->round, created = (json_int_t)header->created_at,
                     parents =
                         (json_int_t)(at < vertices->parents_count ? vertices->parents[at] : 0);

    json_array_append_new(vertices->list,
                          vertices->is_event
                              ? json_pack(event, round, (int)header->author, created, parents,
                                          (int)batches, (int)transactions, (json_int_t)bytes)
                              : json_pack(object, "round", round, "author", (int)header->author,
                                          "created", created, "parents", parents, "batches",
                                          (int)batches, "transactions", (int)transactions, "bytes",
                                          (json_int_t)bytes));
}

/* False: the pre-block is gone. */
static bool set_vertices(const struct web *web, json_t *json, uint64_t index, bool is_event)
{
    static struct vertices vertices; /* large; one thread */
    struct buffer *subdag = archive_get(web->archive, index);

    if (subdag == NULL) return false;
    vertices.list = json_array();
    vertices.count = 0;
    vertices.is_event = is_event;
    vertices.parents_count = archive_parents(web->archive, vertices.parents,
                                             sizeof vertices.parents / sizeof(uint64_t), index);
    content_read((struct bytes){subdag->data, subdag->len},
                 &(struct content_reader){.on_vertex = add_vertex, .context = &vertices});
    buffer_unref(subdag);
    json_object_set_new(json, "vertices", vertices.list);
    return true;
}

void web_get_preblock(void *context, struct http_request *request)
{
    const struct web *web = context;
    const uint64_t index = path_preblock(web, request);

    if (index == 0) return;
    json_t *json = preblock_json(web, index);
    (void)set_vertices(web, json, index, false);
    if (!web_fail_on_read_error(web, request, json)) http_reply_json(request, 200, json);
}

json_t *web_preblock_event(void *context, uint64_t index)
{
    const struct web *web = context;
    struct archive_block block;

    archive_clear_read_error(web->archive);
    if (!archive_block(web->archive, &block, index)) return NULL;
    json_t *json = json_preblock(&block.header, &block.digest, block.learnt_ms);
    if (set_vertices(web, json, index, true) && !archive_read_failed(web->archive)) return json;
    json_decref(json);
    return NULL;
}

/* ---- its transactions ------------------------------------------------------------------------ */

/* With their bytes a page ends early: more than this is never answered at once. */
#define PAGE_BYTES_SHOWN (1024u * 1024u)

struct list {
    json_t *items;
    uint32_t after; /* position from which on */
    uint32_t limit;
    bool has_data;
    uint64_t bytes;
};

static bool add_transaction(void *context, uint32_t position, struct bytes transaction)
{
    struct list *list = context;
    struct digest hash;

    if (position < list->after) return true;
    if (json_array_size(list->items) == list->limit || list->bytes > PAGE_BYTES_SHOWN) return false;
    crypto_hash_one(&hash, transaction.data, transaction.len);
    json_t *item = json_pack("{s:i, s:o, s:I}", "position", (int)position, "hash",
                             json_digest(&hash), "size", (json_int_t)transaction.len);
    if (list->has_data) {
        json_object_set_new(item, "data", json_hex(transaction.data, transaction.len));
        list->bytes += transaction.len;
    }
    json_array_append_new(list->items, item);
    return true;
}

void web_get_preblock_transactions(void *context, struct http_request *request)
{
    const struct web *web = context;
    struct archive_block block;
    uint64_t after, limit, has_data;
    const uint64_t index = path_preblock(web, request);

    if (index == 0 || !web_query_number(&after, request, "position", 0, INT32_MAX) ||
        !web_query_number(&limit, request, "limit", LIST_MAX, LIST_MAX) ||
        !web_query_number(&has_data, request, "data", 0, 1))
        return;
    struct list list = {json_array(), (uint32_t)after, (uint32_t)limit, has_data != 0, 0};
    struct buffer *subdag = archive_get(web->archive, index);
    if (subdag != NULL)
        content_read((struct bytes){subdag->data, subdag->len},
                     &(struct content_reader){.on_transaction = add_transaction, .context = &list});
    buffer_unref(subdag);
    const uint64_t next = after + json_array_size(list.items);
    const bool has_more =
        limit > 0 && archive_block(web->archive, &block, index) && next < block.header.transactions;
    if (web_fail_on_read_error(web, request, list.items)) return;
    web_reply_fixed(request, web_page(list.items, has_more, next));
}
