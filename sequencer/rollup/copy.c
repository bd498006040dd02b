#include "sequencer/rollup/copy.h"

#include <event2/buffer.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/tezos/tezos.h"
#include "sequencer/rollup/json_items.h"

/* Calls under way at once, and bounds of what is copied. */
#define COPY_CALLS_MAX 4u
#define COPY_TRIES_MAX 5u /* of one call: a copy of a thousand calls is not lost with one of them */
#define COPY_PATHS_MAX DURABLE_NODES_MAX
#define COPY_BYTES_MAX ((uint64_t)8 << 30)

/* A node builds the whole reply for a table before it sends any of it, and may answer nothing else meanwhile. */
#define TABLES_TIMEOUT_MS (15u * 60u * 1000u)
#define VALUE_TIMEOUT_MS  10000u

/* A placeholder is a child with a name that no kernel can write. A copy with one has a value at this path. */
#define PLACEHOLDER_NAME_BYTES DURABLE_PATH_BYTES_MAX
#define HAS_PLACEHOLDER_PATH   WRAPPED_PREFIX "/placeholders"

/* What is under the root of our kernel's storage (docs/spec/kernel.md#durable-storage); of others the first alone. */
static const char *const roots[] = {
    "/kernel", "/accepted",    "/index",   "/digest",   "/head",      "/pending",
    "/pages",  "/authorities", "/epoch",   "/settings", "/state",     "/application",
    "/run",    "/blocks",      "/counter", "/fault",    "/bridge",    "/log",
    "/forced", "/boot",        "/format",  "/mode",     "/namespace", TABLE_LIST_PATH,
};

/* Below these every name is a value without children. */
static const char *const lists[] = {"/blocks", "/pending", "/authorities", "/log", "/forced"};

/* A directory goes through SUBKEYS, VALUES and CHILDREN, in which it yields a task for each name that needs one. */
enum stage { VALUE, SUBKEYS, VALUES, CHILDREN };

struct task {
    struct rollup_copy *copy;
    struct task *next;
    enum stage stage;
    uint32_t tries;
    struct tezos_call call;
    struct json_items items;
    struct evbuffer *names; /* each ends with a zero byte */
    size_t count;           /* of names */
    bool has_value;
    bool has_placeholder;
    char path[ROLLUP_PATH_BYTES];
};

struct rollup_copy {
    struct rollup_copy_options options;
    struct durable *durable;
    const char *prefix; /* of what the kernel keeps of the network */
    struct task *waiting;
    struct task *running[COPY_CALLS_MAX];
    uint64_t paths;
    uint64_t bytes;
    char block[ROLLUP_HASH_BYTES];
    char failure[256];
};

static void push_task(struct task *task)
{
    task->next = task->copy->waiting;
    task->copy->waiting = task;
}

static void add_task(struct rollup_copy *copy, struct bytes path, enum stage stage)
{
    struct task *task = calloc(1, sizeof *task);

    CHECK(task != NULL);
    *task = (struct task){.copy = copy, .stage = stage, .names = evbuffer_new()};
    CHECK(task->names != NULL);
    snprintf(task->path, sizeof task->path, "%.*s", (int)path.len, (const char *)path.data);
    push_task(task);
}

static void free_task(struct task *task)
{
    if (task == NULL) return;
    tezos_call_cancel(&task->call);
    (void)json_items_end(&task->items);
    evbuffer_free(task->names);
    free(task);
}

static struct task *pop_task(struct rollup_copy *copy)
{
    struct task *task = copy->waiting;

    if (task != NULL) copy->waiting = task->next;
    return task;
}

static bool is_child_of(const char *path, const char *parent)
{
    return strncmp(path, parent, strlen(parent)) == 0 && strchr(path + strlen(parent), '/') == NULL;
}

static bool is_list(const struct rollup_copy *copy, const char *path)
{
    if (strncmp(path, copy->prefix, strlen(copy->prefix)) != 0) return false;
    path += strlen(copy->prefix);
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        if (strcmp(path, lists[i]) == 0) return true;
    }
    return is_child_of(path, "/pages/") ||
           (copy->prefix[0] == '\0' &&
            (is_child_of(path, "/state/app/") || is_child_of(path, "/state/spent/") ||
             is_child_of(path, "/state/tables/")));
}

static bool has_value(const struct rollup_copy *copy, const char *path)
{
    return durable_has(copy->durable, durable_path(path)) % 2 == 1;
}

static bool child_path(char ret[ROLLUP_PATH_BYTES], const struct task *task, const char *name)
{
    if (name == NULL || strchr(name, '/') != NULL) return false;
    const int len = snprintf(ret, ROLLUP_PATH_BYTES, "%s/%s", task->path, name);
    return len < (int)ROLLUP_PATH_BYTES && durable_check_path(durable_path(ret)) == 0;
}

/* ---- placeholders ---------------------------------------------------------------------------- */

/* False unless the name is valid, and only makes too long a path. */
static bool add_placeholder(struct task *task, const char *name)
{
    struct rollup_copy *copy = task->copy;
    char text[3 * ROLLUP_PATH_BYTES];

    if (!copy->options.is_wrapped || strlen(name) >= PLACEHOLDER_NAME_BYTES ||
        strchr(name, '/') != NULL)
        return false;
    (void)snprintf(text, sizeof text, "%s/%s/%0*d", task->path, name, PLACEHOLDER_NAME_BYTES, 0);
    if (durable_check_deep_path(durable_path(text)) != 0) return false;
    durable_set(copy->durable, durable_path(text), durable_path(""));
    durable_set(copy->durable, durable_path(HAS_PLACEHOLDER_PATH), durable_path(""));
    task->has_placeholder = true;
    copy->paths++;
    copy->bytes += strlen(text);
    return true;
}

static void find_readable_placeholder(void *is_found, struct bytes path, struct bytes value)
{
    const size_t parent = u64_minus(path.len, 1 + PLACEHOLDER_NAME_BYTES);

    (void)value;
    if (parent > 0 && parent <= DURABLE_PATH_BYTES_MAX &&
        memchr(path.data + parent + 1, '/', PLACEHOLDER_NAME_BYTES) == NULL)
        *(bool *)is_found = true;
}

static void ignore_path(void *context, struct bytes path)
{
    (void)context;
    (void)path;
}

bool rollup_copy_is_lacking(const struct durable *before, const struct durable *after)
{
    bool is_found = false;
    const struct durable_diff diff = {find_readable_placeholder, ignore_path, ignore_path,
                                      &is_found};

    if (durable_has(before, durable_path(HAS_PLACEHOLDER_PATH)) > 0)
        durable_compare(before, after, &diff);
    return is_found;
}

/* ---- replies --------------------------------------------------------------------------------- */

static bool is_within_limits(struct rollup_copy *copy)
{
    if (copy->paths <= COPY_PATHS_MAX && copy->bytes <= COPY_BYTES_MAX) return true;
    snprintf(copy->failure, sizeof copy->failure,
             "the rollup's state has more than %u paths or %u GiB", COPY_PATHS_MAX,
             (unsigned)(COPY_BYTES_MAX >> 30));
    return false;
}

static bool take_value(struct rollup_copy *copy, const char *path, const json_t *json)
{
    const size_t capacity = json_string_length(json) / 2;
    uint8_t *value = malloc(capacity + 1);
    size_t len;

    CHECK(value != NULL);
    copy->bytes += strlen(path) + capacity;
    const bool good = is_within_limits(copy) && rollup_read_hex(value, &len, capacity, json);
    if (good) durable_set(copy->durable, durable_path(path), (struct bytes){value, len});
    free(value);
    return good;
}

static bool take_binding(void *context, const json_t *item)
{
    struct task *task = context;
    char path[ROLLUP_PATH_BYTES];

    return child_path(path, task, json_string_value(json_object_get(item, "key"))) &&
           take_value(task->copy, path, json_object_get(item, "value")) &&
           durable_list_size(task->copy->durable, durable_path(task->path)) <= task->count;
}

static bool take_subkey(void *context, const json_t *item)
{
    struct task *task = context;
    const char *name = json_string_value(item);
    char path[ROLLUP_PATH_BYTES];

    if (name != NULL && name[0] == '\0' && !task->has_value) {
        task->has_value = true;
        return true;
    }
    if (name == NULL) return false;
    if (!child_path(path, task, name))
        return add_placeholder(task, name) && is_within_limits(task->copy);
    CHECK(evbuffer_add(task->names, name, strlen(name) + 1) == 0);
    task->count++;
    task->copy->paths++;
    return is_within_limits(task->copy);
}

static bool take_body(struct task *task, const json_t *json)
{
    return json_is_null(json) || take_value(task->copy, task->path, json);
}

static void next_stage(struct task *task)
{
    struct rollup_copy *copy = task->copy;

    if (task->has_value && !has_value(copy, task->path))
        add_task(copy, durable_path(task->path), VALUE);
    if (task->count == 0 ||
        (task->stage == VALUES && is_list(copy, task->path) &&
         durable_list_size(copy->durable, durable_path(task->path)) == task->count)) {
        free_task(task);
        return;
    }
    /* Octez fails `values` for a directory that has a value itself, or a child whose path is too long. */
    task->stage =
        task->stage == SUBKEYS && !task->has_value && !task->has_placeholder ? VALUES : CHILDREN;
    task->tries = 0;
    push_task(task);
}

static void advance(struct rollup_copy *copy);

static void on_reply(void *context, const struct tezos_reply *reply)
{
    struct task *task = context;
    struct rollup_copy *copy = task->copy;
    const bool complete = json_items_end(&task->items);
    const bool good =
        reply->code == 200 && (task->stage == VALUE ? take_body(task, reply->json) : complete);

    for (size_t i = 0; i < COPY_CALLS_MAX; i++)
        if (copy->running[i] == task) copy->running[i] = NULL;
    if (!good && ++task->tries < COPY_TRIES_MAX) {
        push_task(task);
    } else if (good || (task->stage == VALUES && reply->code >= 400)) {
        next_stage(task); /* without `values`, each key takes a request */
    } else {
        char status[32];
        snprintf(status, sizeof status, "HTTP status %d", reply->code);
        snprintf(copy->failure, sizeof copy->failure,
                 "cannot read %.100s from the rollup node: %.100s", task->path,
                 reply->code == 0     ? reply->failure
                 : reply->code == 200 ? "malformed reply"
                                      : status);
        free_task(task);
    }
    advance(copy);
}

static void on_chunk(void *context, const uint8_t *data, size_t len)
{
    struct task *task = context;

    if (json_items_add(&task->items, (struct bytes){data, len})) return;
    tezos_call_cancel(&task->call);
    on_reply(task, &(struct tezos_reply){.code = 200});
}

/* ---- requests -------------------------------------------------------------------------------- */

static void send_request(struct task *task)
{
    static const enum tezos_durable_query queries[] = {
        [VALUE] = TEZOS_VALUE, [SUBKEYS] = TEZOS_SUBKEYS, [VALUES] = TEZOS_VALUES};
    struct rollup_copy *copy = task->copy;
    char path[TEZOS_PATH_BYTES];
    const struct tezos_client client = {
        .base = copy->options.base,
        .address = copy->options.node,
        .tls = copy->options.tls,
        .timeout_ms = copy->options.only != NULL ? VALUE_TIMEOUT_MS : TABLES_TIMEOUT_MS,
        .reply_bytes_max = JSON_ITEM_BYTES_MAX,
    };
    const struct tezos_request request = {
        .path = tezos_durable_path(path, queries[task->stage], copy->block, "%s", task->path),
        .on_chunk = task->stage == VALUE ? NULL : on_chunk,
        .done = on_reply,
        .context = task,
    };

    if (task->stage == SUBKEYS) { /* forget what an earlier try got */
        evbuffer_drain(task->names, evbuffer_get_length(task->names));
        copy->paths -= task->count;
        task->count = 0;
        task->has_value = false;
    }
    task->items = (struct json_items){.take = task->stage == SUBKEYS ? take_subkey : take_binding,
                                      .context = task};
    tezos_call_start(&task->call, &client, &request);
}

/* The machine's own values, and lists that grow for ever and that no run reads. */
static bool is_skipped(const struct rollup_copy *copy, const char *parent, const char *name)
{
    if (parent[0] == '\0') return strcmp(name, "readonly") == 0;
    return strcmp(parent, copy->prefix) == 0 &&
           strcmp(name, copy->options.is_wrapped ? "sent" : "withdrawals") == 0;
}

static void add_child(struct task *parent, const char *name)
{
    struct rollup_copy *copy = parent->copy;
    char path[ROLLUP_PATH_BYTES];

    if (is_skipped(copy, parent->path, name)) return;
    CHECK(child_path(path, parent, name));
    if (!is_list(copy, parent->path))
        add_task(copy, durable_path(path), SUBKEYS);
    else if (!has_value(copy, path))
        add_task(copy, durable_path(path), VALUE);
}

static struct task *next_request(struct rollup_copy *copy)
{
    while (copy->waiting != NULL && copy->waiting->stage == CHILDREN) {
        char *name = evbuffer_readln(copy->waiting->names, NULL, EVBUFFER_EOL_NUL);
        if (name == NULL)
            free_task(pop_task(copy));
        else
            add_child(copy->waiting, name);
        free(name);
    }
    return pop_task(copy);
}

/* False when no request is under way. */
static bool send_requests(struct rollup_copy *copy)
{
    bool any = false;

    for (size_t i = 0; i < COPY_CALLS_MAX; i++) {
        if (copy->running[i] == NULL) {
            copy->running[i] = next_request(copy);
            if (copy->running[i] != NULL) send_request(copy->running[i]);
        }
        any |= copy->running[i] != NULL;
    }
    return any;
}

static void advance(struct rollup_copy *copy)
{
    if (copy->failure[0] != '\0')
        copy->options.done(copy->options.context, NULL, copy->failure);
    else if (!send_requests(copy))
        copy->options.done(copy->options.context, durable_snapshot(copy->durable), NULL);
    else
        return;
    rollup_copy_cancel(copy);
}

static void add_value(void *context, struct bytes path, struct bytes value)
{
    (void)value;
    add_task(context, path, VALUE);
}

struct rollup_copy *rollup_copy_start(const struct rollup_copy_options *options)
{
    const struct config_list *paths = options->kernel_state;
    struct rollup_copy *copy = calloc(1, sizeof *copy);

    CHECK(copy != NULL);
    CHECK(strlen(options->block) < sizeof copy->block);
    copy->options = *options;
    memcpy(copy->block, options->block, strlen(options->block) + 1);
    copy->durable = durable_new();
    copy->prefix = paths->count > 0 ? paths->items[0] : "";
    if (options->is_wrapped) copy->prefix = WRAPPED_PREFIX;
    if (options->only != NULL) {
        durable_compare(NULL, options->only,
                        &(struct durable_diff){.set = add_value, .context = copy});
    } else if (options->is_wrapped) {
        add_task(copy, durable_path(""), SUBKEYS); /* Octez refuses "/" */
    } else {
        for (size_t i = 0; i < (paths->count > 0 ? 1 : sizeof roots / sizeof roots[0]); i++)
            add_task(copy, durable_path(roots[i]), SUBKEYS);
        for (size_t i = 0; i < paths->count; i++) {
            if (durable_check_path(durable_path(paths->items[i])) == 0)
                add_task(copy, durable_path(paths->items[i]), SUBKEYS);
            else
                snprintf(copy->failure, sizeof copy->failure,
                         "--kernel-state: %.100s: expected a path of durable storage",
                         paths->items[i]);
        }
    }
    CHECK(send_requests(copy));
    return copy;
}

void rollup_copy_cancel(struct rollup_copy *copy)
{
    if (copy == NULL) return;
    for (size_t i = 0; i < COPY_CALLS_MAX; i++)
        free_task(copy->running[i]);
    while (copy->waiting != NULL)
        free_task(pop_task(copy));
    durable_close(copy->durable);
    free(copy);
}
