#include "sequencer/rollup/copy.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/format/governance.h"
#include "common/format/upgrade_records.h"
#include "common/tezos/tezos.h"
#include "sequencer/rollup/hex_stream.h"
#include "sequencer/rollup/json_items.h"

/* Calls under way at once, and bounds of what is copied. */
#define COPY_CALLS_MAX 4u
#define COPY_TRIES_MAX 5u /* of one call: a copy of a thousand calls is not lost with one of them */
#define COPY_PATHS_MAX DURABLE_NODES_MAX
#define COPY_BYTES_MAX ((uint64_t)8 << 30)

/* With the option `only`, the longest value is a kernel. */
#define CHOSEN_VALUE_BYTES_MAX (64u << 20)

/* A node builds the whole reply for a table before it sends any of it, and may answer nothing else meanwhile. */
#define TABLES_TIMEOUT_MS (15u * 60u * 1000u)
#define VALUE_TIMEOUT_MS  10000u

/* A placeholder is a child with a name that no kernel can write. A copy with one has a value at this path. */
#define PLACEHOLDER_NAME_BYTES DURABLE_PATH_BYTES_MAX
#define HAS_PLACEHOLDER_PATH   WRAPPED_PREFIX "/placeholders"

/* Where a wrapper keeps the guest's writes while an L1 level has ended inside a guest level. */
#define HIDDEN_PATH  WRAPPED_PREFIX "/redo"

#define VERSION_PATH ROLLUP_CHECKPOINT_PATH "/version"
#define PATHS_PATH   ROLLUP_CHECKPOINT_PATH "/paths"
#define BYTES_PATH   ROLLUP_CHECKPOINT_PATH "/bytes"
#define TASKS_PATH   ROLLUP_CHECKPOINT_PATH "/tasks"
#define NAMES_PATH   "/names"

/* What is under the root of our kernel's storage (docs/spec/kernel.md#durable-storage); of others the first alone. */
static const char *const roots[] = {
    "/kernel",       "/accepted",    "/index",       "/digest",       "/head",
    "/pending",      "/pages",       "/authorities", "/epoch",        "/settings",
    "/state",        "/application", "/run",         "/blocks",       "/counter",
    "/fault",        "/bridge",      "/log",         "/forced",       "/boot",
    "/format",       "/mode",        "/namespace",   TABLE_LIST_PATH, UPGRADE_TRIAL_PATH,
    GOVERNANCE_PATH, SUCCESSOR_PATH,
};

/* Below these every name is a value without children that a copy needs. The seat terms below /authorities/E only judge
 * settings and announcements, which a sequencer's kernel never gets. */
static const char *const lists[] = {"/blocks", "/pending", "/authorities", "/log", "/forced"};

/* A directory goes through SUBKEYS, VALUES and CHILDREN, in which it yields a task for each name that needs one.
 * Checkpoints have these numbers. */
enum stage { VALUE, SUBKEYS, VALUES, CHILDREN };

struct task {
    struct rollup_copy *copy;
    struct task *next;
    uint64_t id;
    enum stage stage;
    uint32_t tries;
    struct tezos_call call;
    struct json_items items;
    struct hex_stream value;
    struct durable *names; /* at NAMES_PATH, so that checkpoints share them */
    size_t names_used;     /* bytes */
    size_t count;          /* of unused names */
    size_t bindings;       /* in this reply */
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
    uint64_t next_id;
    int http_status;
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
    const size_t len_max =
        copy->options.only != NULL ? CHOSEN_VALUE_BYTES_MAX : DURABLE_VALUE_BYTES_MAX;
    *task = (struct task){.copy = copy,
                          .id = copy->next_id++,
                          .stage = stage,
                          .value = {.len_max = len_max},
                          .names = durable_new()};
    snprintf(task->path, sizeof task->path, "%.*s", (int)path.len, (const char *)path.data);
    push_task(task);
}

static void free_task(struct task *task)
{
    if (task == NULL) return;
    tezos_call_cancel(&task->call);
    (void)json_items_end(&task->items);
    hex_stream_clear(&task->value);
    durable_close(task->names);
    free(task);
}

static struct task *pop_task(struct rollup_copy *copy)
{
    struct task *task = copy->waiting;

    if (task != NULL) copy->waiting = task->next;
    return task;
}

static struct bytes names_of(const struct task *task)
{
    struct bytes names;

    (void)durable_value(&names, task->names, durable_path(NAMES_PATH));
    return names;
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

static void find_hidden_placeholder(void *is_found, struct bytes path, struct bytes value)
{
    const size_t len = sizeof HIDDEN_PATH - 1;

    if (path.len > len && memcmp(path.data, HIDDEN_PATH "/", len + 1) == 0)
        find_readable_placeholder(is_found, (struct bytes){path.data + len, path.len - len}, value);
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
    const struct durable_diff hidden = {find_hidden_placeholder, ignore_path, ignore_path,
                                        &is_found};

    if (durable_has(before, durable_path(HAS_PLACEHOLDER_PATH)) <= 0) return false;
    durable_compare(before, after, &diff);
    /* The guest may have read and deleted such a path within the step, so `after` does not show it. */
    if (durable_has(before, durable_path(HIDDEN_PATH)) > 0) durable_compare(after, before, &hidden);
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

static bool take_value(struct rollup_copy *copy, const char *path, struct bytes value)
{
    struct bytes earlier; /* from a reply that broke off */

    if (durable_value(&earlier, copy->durable, durable_path(path)))
        copy->bytes = u64_minus(copy->bytes, strlen(path) + earlier.len);
    copy->bytes += strlen(path) + value.len;
    if (!is_within_limits(copy)) return false;
    durable_set(copy->durable, durable_path(path), value);
    return true;
}

static bool take_binding(void *context, const json_t *item)
{
    struct task *task = context;
    const json_t *hex = json_object_get(item, "value");
    const size_t capacity = json_string_length(hex) / 2;
    uint8_t *value = malloc(capacity + 1);
    char path[ROLLUP_PATH_BYTES];
    size_t len;

    CHECK(value != NULL);
    const bool good = ++task->bindings <= task->count &&
                      child_path(path, task, json_string_value(json_object_get(item, "key"))) &&
                      rollup_read_hex(value, &len, capacity, hex) &&
                      take_value(task->copy, path, (struct bytes){value, len});
    free(value);
    return good && durable_list_size(task->copy->durable, durable_path(task->path)) <= task->count;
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
    if (durable_write(task->names, durable_path(NAMES_PATH), names_of(task).len,
                      (struct bytes){(const uint8_t *)name, strlen(name) + 1}) != 0)
        return false;
    task->count++;
    task->copy->paths++;
    return is_within_limits(task->copy);
}

static bool take_body(struct task *task)
{
    struct bytes value;

    return hex_stream_value(&value, &task->value) &&
           (value.data == NULL || take_value(task->copy, task->path, value));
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
    const bool good = reply->code == 200 && (task->stage == VALUE ? take_body(task) : complete);

    hex_stream_clear(&task->value);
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
        copy->http_status = reply->code;
        push_task(task); /* for a checkpoint */
    }
    advance(copy);
}

static void on_chunk(void *context, const uint8_t *data, size_t len)
{
    struct task *task = context;
    const struct bytes chunk = {data, len};

    if (task->stage == VALUE ? hex_stream_add(&task->value, chunk)
                             : json_items_add(&task->items, chunk))
        return;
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
        .url = copy->options.node,
        .tls = copy->options.tls,
        .timeout_ms = copy->options.only != NULL ? VALUE_TIMEOUT_MS : TABLES_TIMEOUT_MS,
        .reply_bytes_max = JSON_ITEM_BYTES_MAX,
    };
    const struct tezos_request request = {
        .path = tezos_durable_path(path, queries[task->stage], copy->block, "%s", task->path),
        .on_chunk = on_chunk,
        .done = on_reply,
        .context = task,
    };

    if (task->stage == SUBKEYS) { /* forget what an earlier try got */
        durable_delete(task->names, durable_path(NAMES_PATH));
        copy->paths -= task->count;
        task->count = 0;
        task->has_value = false;
    }
    task->items = (struct json_items){.take = task->stage == SUBKEYS ? take_subkey : take_binding,
                                      .context = task};
    /* A long value gets a request of its own, like any that `values` lacks. */
    if (task->stage == VALUES) task->items.skip_bytes = 2 * COPY_BYTES_MAX;
    task->bindings = 0;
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
        struct task *parent = copy->waiting;

        if (parent->count == 0) {
            free_task(pop_task(copy));
            continue;
        }
        const char *name = (const char *)names_of(parent).data + parent->names_used;
        parent->names_used += strlen(name) + 1;
        parent->count--;
        add_child(parent, name);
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

/* ---- checkpoints ----------------------------------------------------------------------------- */

static void visit_tasks(const struct rollup_copy *copy,
                        void (*visit)(void *context, const struct task *task),
                        void *context)
{
    for (size_t i = 0; i < COPY_CALLS_MAX; i++)
        if (copy->running[i] != NULL) visit(context, copy->running[i]);
    for (const struct task *task = copy->waiting; task != NULL; task = task->next)
        visit(context, task);
}

static void count_task(void *context, const struct task *task)
{
    struct rollup_copy_progress *progress = context;

    progress->keys = u64_minus(progress->keys, task->count + (task->stage != CHILDREN));
    progress->bytes += task->value.len;
}

struct rollup_copy_progress rollup_copy_progress(const struct rollup_copy *copy)
{
    struct rollup_copy_progress progress = {copy->paths, copy->paths, copy->bytes};

    visit_tasks(copy, count_task, &progress);
    return progress;
}

static void save_task(void *checkpoint, const struct task *task)
{
    const struct bytes paths = durable_path(PATHS_PATH);
    uint8_t record[1 + 4 + ROLLUP_PATH_BYTES];
    struct writer writer = writer_make(record, sizeof record);
    char path[ROLLUP_PATH_BYTES];

    (void)snprintf(path, sizeof path, TASKS_PATH "/%016" PRIx64, task->id);
    if (task->stage == SUBKEYS) /* the list is not complete, and will be read again */
        durable_set_number(checkpoint, paths, durable_number(checkpoint, paths) - task->count);
    else
        durable_set_tree(checkpoint, durable_path(path), task->names);
    writer_u8(&writer, (uint8_t)task->stage);
    writer_u32(&writer, (uint32_t)task->names_used);
    writer_copy(&writer, task->path, strlen(task->path));
    durable_set(checkpoint, durable_path(path), writer_view(&writer));
}

struct durable *rollup_copy_checkpoint(const struct rollup_copy *copy)
{
    struct durable *checkpoint = durable_snapshot(copy->durable);

    durable_set_number(checkpoint, durable_path(VERSION_PATH), ROLLUP_CHECKPOINT_VERSION);
    durable_set_number(checkpoint, durable_path(PATHS_PATH), copy->paths);
    durable_set_number(checkpoint, durable_path(BYTES_PATH), copy->bytes);
    visit_tasks(copy, save_task, checkpoint);
    return checkpoint;
}

static bool load_names(struct task *task, struct bytes names, size_t used)
{
    char path[ROLLUP_PATH_BYTES];

    if (used > names.len || (names.len > 0 && names.data[names.len - 1] != 0)) return false;
    durable_set(task->names, durable_path(NAMES_PATH), names);
    task->names_used = used;
    for (size_t at = used; at < names.len; task->count++) {
        const char *name = (const char *)names.data + at;

        if (!child_path(path, task, name)) return false;
        at += strlen(name) + 1;
    }
    return true;
}

static bool load_task(struct rollup_copy *copy, const struct durable *checkpoint, struct bytes id)
{
    char path[ROLLUP_PATH_BYTES];
    struct bytes record, names;

    if (id.len != 16) return false;
    (void)snprintf(path, sizeof path, TASKS_PATH "/%.16s" NAMES_PATH, (const char *)id.data);
    (void)durable_value(&names, checkpoint, durable_path(path));
    path[strlen(path) - strlen(NAMES_PATH)] = '\0';
    if (!durable_value(&record, checkpoint, durable_path(path))) return false;
    struct reader reader = reader_make(record.data, record.len);
    const uint8_t stage = reader_u8(&reader);
    const uint32_t used = reader_u32(&reader);
    const struct bytes key = reader_view(&reader, reader.left);

    if (reader.failed || stage > CHILDREN || (key.len > 0 && durable_check_path(key) != 0))
        return false;
    copy->next_id = strtoull(path + sizeof TASKS_PATH, NULL, 16);
    add_task(copy, key,
             stage == VALUES && copy->options.skips_open_values ? CHILDREN : (enum stage)stage);
    return stage < VALUES || load_names(copy->waiting, names, used);
}

static bool load_checkpoint(struct rollup_copy *copy, const struct durable *checkpoint)
{
    struct bytes id;

    if (durable_number(checkpoint, durable_path(VERSION_PATH)) != ROLLUP_CHECKPOINT_VERSION)
        return false;
    copy->paths = durable_number(checkpoint, durable_path(PATHS_PATH));
    copy->bytes = durable_number(checkpoint, durable_path(BYTES_PATH));
    durable_close(copy->durable);
    copy->durable = durable_snapshot(checkpoint);
    durable_delete(copy->durable, durable_path(ROLLUP_CHECKPOINT_PATH));
    for (size_t i = 0; durable_nth_key(&id, checkpoint, durable_path(TASKS_PATH), i); i++)
        if (!load_task(copy, checkpoint, id)) return false;
    return true;
}

bool rollup_copy_can_continue(const struct durable *checkpoint)
{
    struct rollup_copy *copy = calloc(1, sizeof *copy);

    CHECK(copy != NULL);
    const bool is_valid = load_checkpoint(copy, checkpoint);
    rollup_copy_cancel(copy);
    return is_valid;
}

/* ---- life ------------------------------------------------------------------------------------ */

static void add_value(void *context, struct bytes path, struct bytes value)
{
    (void)value;
    add_task(context, path, VALUE);
}

static void add_kernel_state(struct rollup_copy *copy, const struct config_list *paths)
{
    for (size_t i = 0; i < paths->count; i++) {
        if (durable_check_path(durable_path(paths->items[i])) != 0)
            snprintf(copy->failure, sizeof copy->failure,
                     "--kernel-state: %.100s: expected a path of durable storage", paths->items[i]);
        else if (copy->options.checkpoint == NULL)
            add_task(copy, durable_path(paths->items[i]), SUBKEYS);
    }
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
    if (options->checkpoint != NULL) {
        CHECK(load_checkpoint(copy, options->checkpoint));
        /* `done` comes from a reply, also if no work is left. */
        if (!send_requests(copy)) add_task(copy, durable_path(roots[0]), VALUE);
    } else if (options->only != NULL) {
        durable_compare(NULL, options->only,
                        &(struct durable_diff){.set = add_value, .context = copy});
    } else if (options->is_wrapped) {
        add_task(copy, durable_path(""), SUBKEYS); /* Octez refuses "/" */
    } else {
        for (size_t i = 0; i < (paths->count > 0 ? 1 : sizeof roots / sizeof roots[0]); i++)
            add_task(copy, durable_path(roots[i]), SUBKEYS);
    }
    if (options->only == NULL && !options->is_wrapped) add_kernel_state(copy, paths);
    CHECK(send_requests(copy));
    return copy;
}

int rollup_copy_http_status(const struct rollup_copy *copy)
{
    return copy->http_status;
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
