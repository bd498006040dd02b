/* Goal: a copy equals the node's storage, and a table takes two requests. Method: the HTTP client is replaced by a node that answers
 * from a tree, in chunks that end anywhere, and that can refuse `values` or cut replies short. */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/format/governance.h"
#include "common/http/http.h"
#include "sequencer/rollup/copy.h"
#include "sequencer/rollup/hex_stream.h"
#include "sequencer/rollup/json_items.h"
#include "tests/lib/short.h"

#define TABLE     "/state/app/accounts"
#define SPENT     "/state/spent/29974680"
#define CALLS_MAX 1024u

static struct http_call {
    struct http_call_options options;
    char path[400];
    bool open;
} calls[CALLS_MAX];
static size_t calls_count, table_calls;
static struct durable *storage, *copied;
static const char *table = TABLE;
static bool refuses_values;
static uint32_t cuts; /* replies for the table that end early */

struct http_call *http_call_start(struct event_base *base, const struct http_call_options *options)
{
    (void)base;
    assert_true(calls_count < CALLS_MAX);
    struct http_call *call = &calls[calls_count++];
    *call = (struct http_call){.options = *options, .open = true};
    (void)snprintf(call->path, sizeof call->path, "%s", options->path);
    return call;
}

void http_call_cancel(struct http_call *call)
{
    if (call != NULL) call->open = false;
}

static void write_value(FILE *out, const char *path)
{
    struct bytes value;

    if (!durable_value(&value, storage, durable_path(path))) {
        fputs("null", out);
        return;
    }
    char *hex = malloc(2 * value.len + 1);
    hex_encode(hex, value.data, value.len);
    fprintf(out, "\"%s\"", hex);
    free(hex);
}

static void write_list(FILE *out, const char *key, bool values)
{
    const char *comma = "";
    struct bytes name;
    char path[400];

    fputs("[ ", out);
    for (size_t i = 0; durable_nth_key(&name, storage, durable_path(key), i); i++) {
        assert_false(values && name.len == 0); /* Octez fails here */
        (void)snprintf(path, sizeof path, "%s/%.*s", key, (int)name.len,
                       name.len > 0 ? (const char *)name.data : "");
        if (values && durable_has(storage, durable_path(path)) % 2 == 0) continue;
        if (values) {
            fprintf(out, "%s{\"key\": \"%s\", \"value\": ", comma, path + strlen(key) + 1);
            write_value(out, path);
            fputs("}", out);
        } else {
            fprintf(out, "%s\"%s\"", comma, path + strlen(key) + 1);
        }
        comma = ",\n";
    }
    fputs("]\n", out);
}

static void answer(const struct http_call *call)
{
    const char *key = strchr(call->path, '=') + 1;
    const bool values = strstr(call->path, "/values?") != NULL,
               is_table = strstr(key, table) != NULL;
    const int code = values && refuses_values ? 403 : 200;
    char *text;
    size_t len;
    FILE *out = open_memstream(&text, &len);

    table_calls += is_table;
    if (strstr(call->path, "/value?") != NULL)
        write_value(out, key);
    else if (code == 200)
        write_list(out, key, values);
    (void)fclose(out);
    if (is_table && cuts > 0) {
        cuts--;
        len /= 2;
    }
    for (size_t at = 0; call->options.on_chunk != NULL && at < len; at += 61)
        call->options.on_chunk(call->options.context, (uint8_t *)text + at, u64_min(61, len - at));
    call->options.on_done(call->options.context,
                          &(struct http_response){.code = code, .body = {(uint8_t *)text, len}});
    free(text);
}

static void on_done(void *context, struct durable *durable, const char *failure)
{
    (void)context;
    assert_true((durable == NULL) == (failure != NULL));
    copied = durable;
}

/* False when the copy fails. */
static bool copy(uint32_t keys, const struct config_list *paths)
{
    struct digest expected, got;
    char path[128];

    storage = durable_new();
    if (paths->count == 0) durable_set_number(storage, durable_path(TABLE_LIST_PATH), 4);
    /* Without it, the kernel would not continue the application's index after a replacement. */
    if (paths->count == 0) durable_set_number(storage, durable_path(GOVERNANCE_PATH), 5);
    durable_set_number(storage, durable_path("/state/both"), 1);
    durable_set_number(storage, durable_path("/state/both/below"), 2);
    for (uint32_t i = 1; i <= keys; i++) {
        (void)snprintf(path, sizeof path, "%s/%064x", table, i);
        durable_set_number(storage, durable_path(path), i);
    }
    if (paths->count > 0) durable_set_number(storage, durable_path(TABLE "/a/b"), 3);
    calls_count = table_calls = 0;
    (void)rollup_copy_start(
        &(struct rollup_copy_options){.block = "head", .kernel_state = paths, .done = on_done});
    for (size_t i = 0; i < calls_count; i++)
        if (calls[i].open) answer(&calls[i]);
    durable_hash(&expected, storage, durable_path(""));
    durable_close(storage);
    if (copied == NULL) return false;
    durable_hash(&got, copied, durable_path(""));
    durable_close(copied);
    copied = NULL;
    assert_memory_equal(&expected, &got, sizeof got);
    return true;
}

static const struct config_list own;

static void test_a_large_table_takes_two_requests(void **unused)
{
    (void)unused;
    assert_true(copy(short_or_full(20000, 510000), &own));
    assert_int_equal(table_calls, 2);
}

static void test_a_minute_of_spent_calls_takes_two_requests(void **unused)
{
    (void)unused;
    table = SPENT;
    assert_true(copy(100, &own));
    assert_int_equal(table_calls, 2);
    table = TABLE;
}

static void test_other_kernels_and_faulty_nodes(void **unused)
{
    static char root[] = "/state";

    (void)unused;
    assert_true(copy(100, &(struct config_list){.count = 1, .items = {root}}));
    cuts = 2;
    assert_true(copy(100, &own));
    assert_int_equal(table_calls, 4);
    refuses_values = true;
    assert_true(copy(100, &own));
    cuts = 100;
    assert_false(copy(100, &own));
}

static void test_a_wrapped_kernel_is_copied_whole(void **unused)
{
    static const char *const paths[] = {"/top",
                                        "/log/1/deep",
                                        "/state/app/t/key/deep",
                                        "/withdrawals/1",
                                        "/sent/1",
                                        "/dsn/out/7",
                                        "/dsn/out/sent",
                                        "/dsn/log/1",
                                        "/dsnx/log/1/deep",
                                        "/dsn/guest/dsn/log/1/deep",
                                        "/dsn/guest/readonly/a",
                                        "/dsn/sent/1",
                                        "/readonly/a"};
    struct digest expected, got;

    (void)unused;
    storage = durable_new();
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++)
        durable_set_number(storage, durable_path(paths[i]), i + 1);
    calls_count = 0;
    (void)rollup_copy_start(&(struct rollup_copy_options){
        .block = "head", .kernel_state = &own, .is_wrapped = true, .done = on_done});
    for (size_t i = 0; i < calls_count; i++)
        if (calls[i].open) answer(&calls[i]);
    durable_delete(storage, durable_path("/dsn/sent"));
    durable_delete(storage, durable_path("/readonly"));
    durable_hash(&expected, storage, durable_path(""));
    durable_hash(&got, copied, durable_path(""));
    assert_memory_equal(&expected, &got, sizeof got);
    durable_close(storage);
    durable_close(copied);
    copied = NULL;
}

/* The parent's path has 238 bytes, so only its child `b` can be read. */
static void test_a_path_that_is_too_long_gets_a_placeholder(void **unused)
{
    char parent[ROLLUP_PATH_BYTES], other[ROLLUP_PATH_BYTES];

    (void)unused;
    (void)snprintf(parent, sizeof parent, "/%0237d", 1);
    (void)snprintf(other, sizeof other, "/%0237d", 2);
    storage = durable_new();
    durable_set_number(storage, durable_path("/a/b"), 1);
    durable_set_number(storage, durable_path("/a/cc/d"), 2);
    durable_move(storage, durable_path("/a"), durable_path(parent));
    calls_count = 0;
    (void)rollup_copy_start(&(struct rollup_copy_options){
        .block = "head", .kernel_state = &own, .is_wrapped = true, .done = on_done});
    for (size_t i = 0; i < calls_count; i++)
        if (calls[i].open) answer(&calls[i]);
    assert_non_null(copied);
    assert_int_equal(durable_list_size(copied, durable_path(parent)), 2);

    struct durable *after = durable_snapshot(copied);
    durable_move(after, durable_path(parent), durable_path(other));
    assert_false(rollup_copy_is_lacking(copied, after));
    other[237] = '\0';
    durable_close(after);
    after = durable_snapshot(copied);
    durable_copy(after, durable_path(parent), durable_path(other)); /* `cc` ends at 240 */
    assert_true(rollup_copy_is_lacking(copied, after));
    durable_move(after, durable_path(other), durable_path("/a"));
    assert_true(rollup_copy_is_lacking(copied, after));
    assert_int_equal(durable_number(after, durable_path("/a/b")), 1);
    durable_delete(after, durable_path("/a/cc"));
    assert_false(rollup_copy_is_lacking(copied, after));
    durable_close(after);
    durable_close(storage);
    durable_close(copied);
    copied = NULL;
}

/* The block ends inside a guest level. In one step the wrapper shows the guest's path of `len` bytes, and the guest deletes it. */
static bool lacks_hidden_path(int len)
{
    char path[ROLLUP_PATH_BYTES];

    (void)snprintf(path, sizeof path, "/%0*d", len - 4, 1);
    storage = durable_new();
    durable_set_number(storage, durable_path("/a/bb"), 1);
    durable_move(storage, durable_path("/a"), durable_path(path));
    durable_copy(storage, durable_path(""), durable_path("/dsn/redo"));
    calls_count = 0;
    (void)rollup_copy_start(&(struct rollup_copy_options){
        .block = "head", .kernel_state = &own, .is_wrapped = true, .done = on_done});
    for (size_t i = 0; i < calls_count; i++)
        if (calls[i].open) answer(&calls[i]);
    assert_non_null(copied);

    struct durable *after = durable_snapshot(copied);
    durable_delete(after, durable_path("/dsn/redo"));
    durable_delete(after, durable_path(path));
    const bool is_lacking = rollup_copy_is_lacking(copied, after);
    durable_close(after);
    durable_close(storage);
    durable_close(copied);
    copied = NULL;
    return is_lacking;
}

static void test_a_hidden_path_that_is_too_long_is_lacking(void **unused)
{
    (void)unused;
    assert_false(lacks_hidden_path(231));
    assert_true(lacks_hidden_path(232));
    assert_true(lacks_hidden_path(240));
}

static struct rollup_copy *start_wrapped(const struct durable *checkpoint, bool skips_open_values)
{
    calls_count = 0;
    assert_true(checkpoint == NULL || rollup_copy_can_continue(checkpoint));
    return rollup_copy_start(&(struct rollup_copy_options){.block = "head",
                                                           .kernel_state = &own,
                                                           .is_wrapped = true,
                                                           .checkpoint = checkpoint,
                                                           .skips_open_values = skips_open_values,
                                                           .done = on_done});
}

static void expect_whole_copy(void)
{
    struct digest expected, got;

    for (size_t i = 0; i < calls_count; i++)
        if (calls[i].open) answer(&calls[i]);
    assert_non_null(copied);
    durable_hash(&expected, storage, durable_path(""));
    durable_hash(&got, copied, durable_path(""));
    assert_memory_equal(&expected, &got, sizeof got);
    durable_close(copied);
    copied = NULL;
}

static void test_a_long_value_takes_one_more_request(void **unused)
{
    const size_t len = JSON_ITEM_BYTES_MAX / 2 + 1;
    uint8_t *value = malloc(len);

    (void)unused;
    for (size_t i = 0; i < len; i++)
        value[i] = (uint8_t)(i % 251);
    storage = durable_new();
    durable_set(storage, durable_path("/a"), durable_path(""));
    durable_set(storage, durable_path("/b"), (struct bytes){value, len});
    durable_set_number(storage, durable_path("/c"), 1);
    (void)start_wrapped(NULL, false);
    expect_whole_copy();
    assert_int_equal(calls_count, 2 + 3 + 1);
    durable_close(storage);
    free(value);
}

static void test_a_copy_continues_after_any_reply(void **unused)
{
    static const char *const parents[] = {"/flat", "/both", "/both/1", "/dsn/log", "/a/b/c"};
    char path[64];

    (void)unused;
    storage = durable_new();
    durable_set_number(storage, durable_path("/both"), 1);
    for (uint32_t i = 0; i < 30; i++) {
        (void)snprintf(path, sizeof path, "%s/%u", parents[i % 5], i);
        durable_set_number(storage, durable_path(path), i);
    }
    (void)start_wrapped(NULL, false);
    expect_whole_copy();
    for (size_t all = calls_count, answered = 0; answered < all; answered++) {
        struct rollup_copy *first = start_wrapped(NULL, false);

        for (size_t i = 0; i < answered; i++)
            answer(&calls[i]);
        const struct rollup_copy_progress before = rollup_copy_progress(first);
        const struct http_call *open = &calls[answered];
        if (strstr(open->path, "/subkeys?") != NULL) /* half a list must not count */
            open->options.on_chunk(open->options.context, (const uint8_t *)"[\"x\",", 5);
        struct durable *checkpoint = rollup_copy_checkpoint(first);

        rollup_copy_cancel(first);
        const struct rollup_copy_progress after =
            rollup_copy_progress(start_wrapped(checkpoint, false));
        assert_int_equal(after.keys_found, before.keys_found);
        assert_int_equal(after.bytes, before.bytes);
        expect_whole_copy();
        assert_int_equal(answered + calls_count, all);
        (void)start_wrapped(checkpoint, true);
        expect_whole_copy();
        durable_close(checkpoint);
    }
    durable_close(storage);
}

#define TASK ROLLUP_CHECKPOINT_PATH "/tasks/000000000000002a"
#define ROW(path, text)                               \
    {                                                 \
        path,                                         \
        {                                             \
            (const uint8_t *)(text), sizeof(text) - 1 \
        }                                             \
    }

static void test_a_checkpoint_of_version_1(void **unused)
{
    static const struct row {
        const char *path;
        struct bytes value;
    } golden[] = {
        ROW("/t/a", "1"),
        ROW(ROLLUP_CHECKPOINT_PATH "/version", "\0\0\0\0\0\0\0\1"),
        ROW(TASK, "\3\2\0\0\0/t"),
        ROW(TASK "/names", "a\0b\0"),
    };
    static const struct row bad[] = {
        ROW(ROLLUP_CHECKPOINT_PATH "/version", "\0\0\0\0\0\0\0\2"),
        ROW(TASK, "\4\2\0\0\0/t"),
        ROW(TASK, "\3\5\0\0\0/t"),
        ROW(TASK, "\1\0\0\0\0t"),
        ROW(TASK, "\3"),
        ROW(TASK "/names", "a\0b"),
        ROW(TASK "/names", "a\0?\0"),
    };
    struct durable *checkpoint = durable_new();

    (void)unused;
    for (size_t i = 0; i < sizeof golden / sizeof golden[0]; i++)
        durable_set(checkpoint, durable_path(golden[i].path), golden[i].value);
    storage = durable_new();
    durable_set(storage, durable_path("/t/a"), durable_path("1"));
    durable_set(storage, durable_path("/t/b"), durable_path("2"));
    (void)start_wrapped(checkpoint, false);
    expect_whole_copy();
    assert_int_equal(calls_count, 2);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct durable *changed = durable_snapshot(checkpoint);

        durable_set(changed, durable_path(bad[i].path), bad[i].value);
        assert_false(rollup_copy_can_continue(changed));
        durable_close(changed);
    }
    durable_close(checkpoint);
    durable_close(storage);
}

/* -1: null; -2: refused. */
static int value_length(const char *text)
{
    struct hex_stream stream = {.len_max = 2};
    struct bytes value;

    (void)hex_stream_add(&stream, durable_path(text));
    const int len = !hex_stream_value(&value, &stream) ? -2
                    : value.data == NULL               ? -1
                                                       : (int)value.len;
    hex_stream_clear(&stream);
    return len;
}

static void test_value_syntax(void **unused)
{
    static const char *const bad[] = {"",       "nul",          "\"00",     "\"0\"",
                                      "\"0g\"", "\"00\"\"00\"", "[\"00\"]", "\"000000\""};

    (void)unused;
    assert_int_equal(value_length("null\n"), -1);
    assert_int_equal(value_length("\"\""), 0);
    assert_int_equal(value_length(" \"00ff\"\n"), 2);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        assert_int_equal(value_length(bad[i]), -2);
}

static bool count_item(void *context, const json_t *item)
{
    (void)item;
    ++*(int *)context;
    return true;
}

static int count_items(const char *text)
{
    int count = 0;
    struct json_items items = {.take = count_item, .context = &count};

    (void)json_items_add(&items, durable_path(text));
    return json_items_end(&items) ? count : -1;
}

static void test_array_syntax(void **unused)
{
    static const char *const bad[] = {"",      "null", "[",   "[1,]", "[,1]",
                                      "[1 2]", "[1]]", "[{]", "[}]",  "[\"]"};

    (void)unused;
    assert_int_equal(count_items(" [ ]\n"), 0);
    assert_int_equal(count_items("[\"],\\\"\", \"\\\\\", {\"a\": [1, 2]}]"), 3);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        assert_int_equal(count_items(bad[i]), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_large_table_takes_two_requests),
        cmocka_unit_test(test_a_minute_of_spent_calls_takes_two_requests),
        cmocka_unit_test(test_a_wrapped_kernel_is_copied_whole),
        cmocka_unit_test(test_a_path_that_is_too_long_gets_a_placeholder),
        cmocka_unit_test(test_a_hidden_path_that_is_too_long_is_lacking),
        cmocka_unit_test(test_a_long_value_takes_one_more_request),
        cmocka_unit_test(test_a_copy_continues_after_any_reply),
        cmocka_unit_test(test_a_checkpoint_of_version_1),
        cmocka_unit_test(test_value_syntax),
        cmocka_unit_test(test_other_kernels_and_faulty_nodes),
        cmocka_unit_test(test_array_syntax),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
