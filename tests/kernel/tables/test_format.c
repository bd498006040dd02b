/* Goal: the interface of application/tables.h, its messages, and the stored format. Method: one native application with a field of each
 * type, the golden file that is the argument, and pages with random damage. */
#include "rollup-kernel/application/tables.h"
#include "rollup-kernel/host/durable_table.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/tables/tables.h"
#include "tests/application/calls.h"
#include "tests/unit/unit.h"

struct order_key {
    uint8_t side;
    int64_t price;
    uint16_t id;
};

struct order {
    bool is_open;
    dsn_amount quantity;
    struct dsn_address owner;
    uint32_t fills;
    struct dsn_token token;
    uint64_t expires;
    char note[5];
};

static const struct dsn_table orders = {.name = "order",
                                        .key = "side: u8, price: i64.2, id: u16",
                                        .value =
                                            "open: bool, quantity: u128.18, owner: address, fills: "
                                            "u32, token: token, expires: time, note: text5"};
static const struct dsn_table balances = {.name = "balance",
                                          .key = "account: address",
                                          .value = "balance: tez"};
static const struct dsn_table packed = {.name = "packed",
                                        .key = "a: u8, b: u16",
                                        .is_packed = true};
static struct dsn_table changing = {.name = "changing", .key = "a: u32"};

static const char *golden_path;
static void (*action)(void);

static void apply(struct bytes transaction, const struct application_context *context)
{
    (void)transaction;
    (void)context;
    action();
}

static void call(const struct dsn_call *call, const struct application_context *context)
{
    (void)context;
    dsn_require(call->action.len > 1, "short");
}

const struct application application = {.apply = apply,
                                        .call = call,
                                        .tables = TABLES(&orders, &balances, &packed, &changing),
                                        .accounts = &balances};

static void put_orders(void)
{
    for (uint16_t id = 0; id < 12; id++) {
        const struct order_key key = {id % 2, (id * 5 % 12 - 6) * INT64_C(300), id};
        const struct order order = {true,          (dsn_amount)id << 100, {{0, 1, 2}}, id,
                                    {1, {2}, {3}}, 1700000000000,         "note"};

        table_put(&orders, &key, &order);
    }
}

static void begin_with_orders(void)
{
    changing = (struct dsn_table){.name = "changing", .key = "a: u32"};
    test_begin(NO_KEY);
    action = put_orders;
    assert_true(test_apply("x", 1));
}

static void rows_are_structs_in_the_order_of_their_fields(void **state)
{
    struct order_key keys[12], key = {1, 0, 0};
    struct order values[12], order;

    (void)state;
    begin_with_orders();
    assert_int_equal(table_range(&orders, NULL, NULL, keys, values, 12), 12);
    for (uint32_t i = 0; i < 12; i++) {
        assert_int_equal(keys[i].side, i / 6);
        assert_int_equal(keys[i].price, ((int64_t)(i % 6 * 2 + i / 6) - 6) * 300);
        assert_true(values[i].is_open && values[i].quantity == (dsn_amount)keys[i].id << 100);
        assert_true(values[i].fills == keys[i].id && values[i].expires == 1700000000000);
        assert_true(values[i].owner.bytes[2] == 2 && values[i].token.id[0] == 3);
        assert_string_equal(values[i].note, "note");
    }
    assert_int_equal(table_range(&orders, &keys[3], &keys[7], keys + 8, NULL, 2), 2);
    assert_int_equal(keys[9].id, keys[4].id);
    assert_int_equal(table_range(&orders, &keys[5], &keys[7], keys + 8, NULL, 4), 3);
    assert_int_equal(table_range(&orders, &keys[7], &keys[5], keys + 8, NULL, 4), 0);

    assert_false(table_get(&orders, &key, &order));
    assert_true(!order.is_open && order.quantity == 0);
    assert_true(table_previous(&orders, &key, &order));
    assert_int_equal(key.price, -300);
    assert_true(table_delete(&orders, &key) && !table_delete(&orders, &key));
    assert_true(table_last(&orders, &key, NULL) && !table_next(&orders, &key, NULL));
    assert_int_equal(key.price, 1500);
    assert_int_equal(table_count(&orders), 11);

    uint8_t bytes[3] = {1, 2, 3};
    table_put(&packed, &bytes, NULL);
    assert_true(test_end_block());
    memset(bytes, 0, sizeof bytes);
    assert_true(table_first(&packed, &bytes, NULL));
    assert_memory_equal(bytes, "\1\2\3", 3);
}

/* ---- mistakes -------------------------------------------------------------------------------- */

static void put_changing(void)
{
    table_put(&changing, &(uint32_t){1}, NULL);
}

static void get_undeclared(void)
{
    table_get(&(struct dsn_table){.name = "orders"}, &(uint32_t){1}, NULL);
}

static void get_into_small_value(void)
{
    table_get(&balances, &(struct dsn_address){0}, &(uint32_t){0});
}

static void expect_failure(void (*mistake)(void), const char *reason)
{
    action = mistake;
    assert_false(test_apply("x", 1));
    if (strstr(test_reason(), reason) == NULL)
        fail_msg("expected %s in: %s", reason, test_reason());
}

static void a_mistake_fails_the_callback_with_its_reason(void **state)
{
    static const char *const cases[][4] = {
        {"changing", "a: u64", "", "table \"changing\": it is stored with another size"},
        {"changing", "a: u32", "b: u8", "it is stored with another size"},
        {"new", "a: u16", "", "the key's variable does not have the size"},
        {"new", "a: u32", "b: u8", "the value's variable does not have the size"},
        {"new", "u32", "", "expected fields such as"},
        {"new", "a: u32,, b: u8", "", "expected fields such as"},
        {"new", "a: int", "", "expected one of the types"},
        {"new", "a: u32", "b: text", "expected one of the types"},
        {"new", "a: u32.39", "", "expected one of the types"},
        {"new", "a: tez.2", "", "expected one of the types"},
        {"new", "a: u16, a: u16", "", "two fields have one name"},
        {"new", NULL, "", "a key has 1 to 64 bytes"},
        {"new", "a: bytes65", "", "a key has 1 to 64 bytes"},
        {"new", "a: u32", "b: text161", "a value has at most 160 bytes"},
        {"a/b", "a: u32", "", "a name has 1 to 24"},
        {NULL, "a: u32", "", "a name has 1 to 24"},
        {"a_name_of_twenty-five_byt", "a: u32", "", "a name has 1 to 24"},
        {".timers", "a: u32", "", "are the kernel's"},
        {"order", "a: u32", "", "two tables have this name"},
    };

    (void)state;
    begin_with_orders();
    action = put_changing;
    assert_true(test_apply("x", 1));
    expect_failure(get_undeclared,
                   "table \"orders\": it is not among the first 32 of application.tables");
    expect_failure(get_into_small_value, "the value's variable does not have the size");
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        changing =
            (struct dsn_table){.name = cases[i][0], .key = cases[i][1], .value = cases[i][2]};
        expect_failure(put_changing, cases[i][3]);
    }
    changing = (struct dsn_table){.name = "changing", .key = " renamed : u32 "};
    assert_true(test_apply("x", 1));
    assert_int_equal(table_count(&changing), 1);
}

/* ---- rows that move -------------------------------------------------------------------------- */

static void get_changing(void)
{
    uint16_t value;

    CHECK(table_get(&changing, &(uint8_t){1}, &value) && value == 0x0203);
}

static void replace_changing(void)
{
    table_put(&changing, &(uint8_t){1}, &(uint16_t){0x0203});
}

static void count_changing(void)
{
    CHECK(table_count(&changing) == 1);
}

static void seek_changing(void)
{
    CHECK(table_first(&changing, &(uint8_t){0}, NULL));
}

static void put_old_value(void)
{
    state_put("old", KEY((uint8_t){2}), "ab", 2);
}

static void append_old_value(void)
{
    state_append("old/02", NO_KEY, "ab", 2);
}

static void put_other_value(void)
{
    state_put("older", NO_KEY, "ab", 2);
}

static void expect_success(void (*callback)(void))
{
    action = callback;
    if (!test_apply("x", 1)) fail_msg("%s", test_reason());
}

static void an_old_value_is_the_row_until_it_is_written(void **state)
{
    struct table_schema schema;
    struct bytes list;

    (void)state;
    begin_with_orders();
    changing = (struct dsn_table){"changing", "a: u8", "b: u16", .moved_from = "old"};
    for (size_t len = 0; len <= 3; len++) {
        test_put_earlier("old", "\1", 1, "\2\3\4", len);
        len == 2
            ? expect_success(get_changing)
            : expect_failure(get_changing, "the value under moved_from does not have the size");
    }
    assert_true(durable_value(&list, test_storage(), durable_path(TABLE_LIST_PATH)));
    assert_int_equal(table_list_find(&schema, list, text_view("changing")), OK);
    assert_int_equal(schema.moved_from.len, 3);
    assert_memory_equal(schema.moved_from.data, "old", 3);
    expect_failure(count_changing, "no order or count while values remain");
    expect_failure(seek_changing, "no order or count while values remain");

    expect_success(replace_changing);
    assert_false(storage_has_at("/state/app/old"));
    expect_success(get_changing);
    expect_success(count_changing);
    expect_success(seek_changing);

    expect_failure(put_old_value, "write with table_put");
    expect_failure(append_old_value, "write with table_put");
    expect_success(put_other_value);
    changing.moved_from = "a/b";
    expect_failure(get_changing, "moved_from has 1 to 24");
}

static bool is_listed_as_moved(void)
{
    static const char end[] = "|old|" TABLE_LIST_MOVED "\n";
    struct table_schema schema;
    struct bytes list;

    assert_true(durable_value(&list, test_storage(), durable_path(TABLE_LIST_PATH)));
    assert_int_equal(table_list_find(&schema, list, text_view("changing")), OK);
    assert_int_equal(schema.moved_from.len, 3);
    return memcmp(list.data + list.len - strlen(end), end, strlen(end)) == 0;
}

static void the_list_says_that_no_old_value_is_left(void **state)
{
    (void)state;
    changing = (struct dsn_table){"changing", "a: u8", "b: u16", .moved_from = "old"};
    test_begin(NO_KEY);
    assert_true(is_listed_as_moved());
    test_put_earlier("old", "\1", 1, "\2\3", 2);
    assert_false(is_listed_as_moved());
    tables_publish();
    assert_false(is_listed_as_moved());
    expect_success(replace_changing);
    tables_publish();
    assert_true(is_listed_as_moved());
}

/* ---- the stored bytes ------------------------------------------------------------------------ */

/* Later kernels and readers must understand these. */
static void the_stored_tables_match_the_golden_file(void **state)
{
    static const char *const paths[] = {TABLE_LIST_PATH,
                                        CALLS_SUMMARY_PATH,
                                        TABLE_ROOT_PATH "/order/head",
                                        TABLE_ROOT_PATH "/order/b0",
                                        TABLE_ROOT_PATH "/order/l0",
                                        TABLE_ROOT_PATH "/balance/l0"};
    static uint8_t found[8192], golden[sizeof found];
    struct writer writer = writer_make(found, sizeof found);
    const struct dsn_address alice = test_address(1);
    struct bytes value;

    (void)state;
    begin_with_orders();
    table_put(&balances, &alice, &(uint64_t){1500000});
    dsn_test_signs_version_1 = true;
    assert_true(test_wallet_call(1, "long"));
    assert_false(test_wallet_call(1, "s"));
    dsn_test_signs_version_1 = false;
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        assert_true(durable_value(&value, test_storage(), durable_path(paths[i])));
        writer_u32(&writer, (uint32_t)value.len);
        writer_copy(&writer, value.data, value.len);
    }
    FILE *file = fopen(golden_path, "rb");
    assert_non_null(file);
    assert_int_equal(fread(golden, 1, sizeof golden, file), writer.len);
    assert_int_equal(fclose(file), 0);
    assert_memory_equal(found, golden, writer.len);
}

static void a_reader_refuses_other_versions(void **state)
{
    struct table_schema schema;
    struct table_head head = {.version = TABLE_VERSION + 1};

    (void)state;
    assert_int_equal(table_head_decode(&head, KEY(((struct table_head){.version = 2}))),
                     ERR_VERSION);
    assert_int_equal(table_list_at(&schema, text_view("dsn-tables 2\n"), 0), ERR_VERSION);
    assert_int_equal(table_list_at(&schema, text_view(TABLE_LIST_HEAD "a|b|\n"), 0), ERR_CORRUPT);
    assert_int_equal(table_list_at(&schema, text_view(TABLE_LIST_HEAD "a|b:u8||c/d\n"), 0),
                     ERR_CORRUPT);
    assert_int_equal(table_list_at(&schema, text_view(TABLE_LIST_HEAD "a|b:u8||c|d\n"), 0),
                     ERR_CORRUPT);
    assert_int_equal(table_list_at(&schema, NO_KEY, 0), ERR_MISSING);
}

static void a_list_has_a_limit(void **state)
{
    char text[1024];
    struct writer list = writer_make(text, sizeof text);
    struct table_schema schema;

    (void)state;
    text_write(&list, TABLE_LIST_HEAD);
    for (uint32_t i = 0; i < TABLE_LIST_MAX; i++)
        text_write(&list, "a|b:u8|\n");
    assert_int_equal(table_list_at(&schema, writer_view(&list), TABLE_LIST_MAX - 1), OK);
    assert_int_equal(table_list_find(&schema, writer_view(&list), text_view("z")), ERR_MISSING);
    text_write(&list, "z|b:u8|\n");
    assert_int_equal(table_list_find(&schema, writer_view(&list), text_view("z")), ERR_CORRUPT);
}

/* The sanitizers see a read beyond a page. */
static void a_reader_survives_damaged_pages(void **state)
{
    static const char *const paths[] = {TABLE_ROOT_PATH "/order/head", TABLE_ROOT_PATH "/order/b0",
                                        TABLE_ROOT_PATH "/order/l0"};
    uint64_t random = 1;
    uint32_t corrupt = 0;

    (void)state;
    begin_with_orders();
    for (uint32_t round = 0; round < 5000; round++) {
        struct durable *copy = durable_snapshot(test_storage());
        struct durable_table table = {copy, "order"};
        struct table_search search = {.is_backward = round % 2 == 0};
        const struct bytes path = durable_path(paths[round % 3]);
        const uint8_t byte = (uint8_t)unit_random(&random);
        struct table_reader reader;
        struct table_row row;
        struct bytes value;

        assert_true(durable_value(&value, copy, path));
        assert_int_equal(durable_write(copy, path,
                                       unit_random_below(&random, u64_min(value.len, 140)),
                                       KEY(byte)),
                         0);
        enum status status = table_reader_open(&reader, durable_table_source(&table));
        for (uint32_t rows = 0; status == OK; rows++) {
            status = table_reader_seek(&row, &reader, search);
            assert_true(rows <= 24 && (status != OK || row.value.len == reader.head.value_bytes));
            search.key = row.key;
        }
        corrupt += status == ERR_CORRUPT;
        durable_close(copy);
    }
    assert_true(corrupt > 500);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_stored_tables_match_the_golden_file),
        cmocka_unit_test(rows_are_structs_in_the_order_of_their_fields),
        cmocka_unit_test(a_mistake_fails_the_callback_with_its_reason),
        cmocka_unit_test(an_old_value_is_the_row_until_it_is_written),
        cmocka_unit_test(the_list_says_that_no_old_value_is_left),
        cmocka_unit_test(a_reader_refuses_other_versions),
        cmocka_unit_test(a_list_has_a_limit),
        cmocka_unit_test(a_reader_survives_damaged_pages),
    };

    golden_path = argv[argc - 1];
    return cmocka_run_group_tests(tests, NULL, NULL);
}
