/* The names under a path of the optimistic state. A long list is written page by page from a snapshot, as its client takes it. So
 * it needs one page of memory, other requests run between its pages, and later pre-blocks do not change it. */
#include <stdlib.h>

#include "common/log.h"
#include "sequencer/api/internal.h"

/* A list of up to so many names is one reply. */
#define REPLY_NAMES_MAX 10000u
#define PAGE_NAMES_MAX  256u

/* Each keeps the parts of the state that have changed since it began. */
#define LISTS_MAX 32u

struct name_list {
    LIST_ENTRY(name_list) link;
    struct http_api *api;
    struct sse_stream *stream;
    struct durable *state;
    char *prefix;
    char *path;
    char *last; /* the last name that was written; NULL: the list has ended */
};

/* The first `count` names that sort after `after`, or with NULL the first of all. */
static enum status read_names(json_t **ret_names,
                              struct rows_storage *storage,
                              const char *path,
                              const char *after,
                              size_t count)
{
    struct durable *tree = durable_snapshot(storage->whole);
    const enum status status =
        rows_path_add_names(tree, storage, path, after != NULL ? after : "", count);
    const struct bytes directory = durable_path(path);
    const size_t first = after == NULL ? 0 : rows_names_until(tree, directory, text_view(after));
    struct bytes name;

    if (status == OK) *ret_names = json_array();
    for (size_t i = 0;
         status == OK && i < count && durable_nth_key(&name, tree, directory, first + i); i++)
        json_array_append_new(*ret_names,
                              json_stringn(name.len == 0 ? "" : (const char *)name.data, name.len));
    durable_close(tree);
    return status;
}

static void close_list(void *context)
{
    struct name_list *list = context;

    LIST_REMOVE(list, link);
    list->api->lists_count--;
    sse_close(list->stream);
    durable_close(list->state);
    free(list->prefix);
    free(list->path);
    free(list->last);
    free(list);
}

/* Writes the separator and the names, which it takes over. No names end the list. */
static void write_page(struct name_list *list, const char *separator, json_t *names)
{
    const size_t count = json_array_size(names);
    char *text = json_dumps(names, JSON_COMPACT | JSON_EMBED);

    CHECK(text != NULL || count == 0);
    free(list->last);
    list->last = NULL;
    if (count == 0) {
        sse_add(list->stream, "]\n", 2);
    } else {
        sse_add(list->stream, separator, 1);
        sse_add(list->stream, text, strlen(text));
        CHECK((list->last = strdup(json_string_value(json_array_get(names, count - 1)))) != NULL);
    }
    free(text);
    json_decref(names);
    sse_wake(list->stream);
}

static void on_ready(void *context)
{
    struct name_list *list = context;
    struct rows_storage storage;
    json_t *names;

    if (list->last == NULL) {
        close_list(list);
        return;
    }
    rows_storage_open(&storage, list->state, list->prefix);
    const enum status status = read_names(&names, &storage, list->path, list->last,
                                          u64_min(PAGE_NAMES_MAX, list->api->max_subkeys));
    rows_storage_close(&storage);
    if (status == OK) {
        write_page(list, ",", names);
    } else {
        log_warn("api: the list of %s ends early, because its table cannot be read: %s", list->path,
                 status_text(status));
        close_list(list);
    }
}

/* Takes over the first names. */
static void open_list(const struct state_read *read, const char *path, json_t *names)
{
    struct http_api *api = read->api;
    struct name_list *list = calloc(1, sizeof *list);
    const struct sse_options options = {.base = api->base,
                                        .stall_ms = SSE_JSON_STALL_MS,
                                        .on_ready = on_ready,
                                        .on_end = close_list,
                                        .context = list};

    CHECK(list != NULL);
    *list = (struct name_list){.api = api,
                               .state = durable_snapshot(read->storage.whole),
                               .prefix = strdup(read->storage.prefix),
                               .path = strdup(path)};
    CHECK(list->prefix != NULL && list->path != NULL);
    LIST_INSERT_HEAD(&api->lists, list, link);
    api->lists_count++;
    list->stream = sse_open_json(read->request, &options, SSE_JSON_BYTES_PER_S_MIN);
    if (list->stream != NULL) {
        write_page(list, "[", names);
    } else {
        json_decref(names);
        close_list(list);
    }
}

void name_lists_reply(struct state_read *read, const char *path)
{
    struct http_request *request = read->request;
    const size_t most = u64_min(REPLY_NAMES_MAX, read->api->max_subkeys);
    uint64_t limit = 0;
    json_t *names;

    if (!request_number(&limit, request, "limit", 1, read->api->max_subkeys)) return;
    const enum status status =
        read_names(&names, &read->storage, path, http_query(request, "after_key"),
                   limit > 0 ? limit : most + 1);
    if (status != OK) {
        state_read_fail(read, status);
        return;
    }
    const bool is_long = limit == 0 && json_array_size(names) > most;
    if (is_long && !request_has_place(request, read->api->lists_count, LISTS_MAX, "long lists")) {
        json_decref(names);
        return;
    }
    state_read_name_preblock(read);
    if (is_long)
        open_list(read, path, names);
    else
        http_reply_json(request, 200, names);
}

void name_lists_close(struct http_api *api)
{
    for (struct name_list *list = LIST_FIRST(&api->lists), *next; list != NULL; list = next) {
        next = LIST_NEXT(list, link);
        close_list(list);
    }
}
