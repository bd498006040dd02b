/* One certificate covers a long run of pre-blocks: in memory and on disk, at once and step by step, and within the limits. */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "proto/certified.h"
#include "proto/spool.h"
#include "tests/unit/proto/epoch_world.h"
#include "tests/unit/unit.h"

#define RUN 300u

static char text[VERIFY_TEXT_BYTES];
static uint64_t delivered;

static bool on_item(void *context, const struct verify_item *item, struct bytes subdag)
{
    const struct bytes sent = epoch_run_item(++delivered, item->certified);

    (void)context;
    assert_int_equal(item->preblock.index, delivered);
    assert_int_equal(subdag.len, sent.len);
    assert_memory_equal(subdag.data, sent.data, sent.len);
    return true;
}

static struct certified *begin(struct certified_options options)
{
    options.committee = epoch_committee(0);
    options.on_item = on_item;
    delivered = 0;
    return certified_open(&options);
}

static enum status take(struct certified *certified, uint64_t index, bool has_certificate)
{
    return certified_take(certified, text, index, epoch_run_item(index, has_certificate));
}

static void runs_come_back_from_disk_unchanged(void **state)
{
    struct certified *certified = begin((struct certified_options){.memory_bytes = 5000});

    (void)state;
    for (uint64_t index = 1; index <= 2 * RUN; index++) {
        assert_int_equal(take(certified, index, index % RUN == 0), OK);
        assert_int_equal(delivered, index / RUN * RUN);
    }
    certified_close(certified);
}

static void a_stepped_reader_can_restart_inside_a_run(void **state)
{
    struct certified *certified = begin((struct certified_options){.is_stepped = true});

    (void)state;
    for (uint64_t index = 1; index <= 30; index++)
        assert_int_equal(take(certified, index, index == 30), OK);
    assert_int_equal(delivered, 1);
    assert_int_equal(certified_step(certified, text), OK);
    certified_restart(certified);
    assert_false(certified_has_next(certified));
    assert_int_equal(take(certified, 3, false), OK);
    assert_int_equal(delivered, 2);
    assert_int_equal(take(certified, 4, true), OK);
    assert_int_equal(certified_step(certified, text), OK);
    assert_false(certified_has_next(certified));
    assert_int_equal(delivered, 4);
    certified_close(certified);
}

static void a_source_without_certificates_times_out_with_backoff(void **state)
{
    struct certified *certified = begin((struct certified_options){.timeout_ms = 1});
    const char *const expected[] = {"no certificate within 1 ms", "no certificate within 2 ms"};

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(take(certified, 1, false), OK);
        usleep(5000);
        assert_int_equal(take(certified, 2, false), ERR_QUORUM);
        assert_string_equal(text, expected[i]);
        certified_restart(certified);
    }
    assert_int_equal(delivered, 0);
    certified_close(certified);
}

static void the_spool_keeps_its_limits(void **state)
{
    struct spool spool = {.memory_max = 4, .disk_max = 6};

    (void)state;
    assert_true(spool_write(&spool, "0123456789", 10));
    assert_int_equal(spool.capacity, 4);
    assert_false(spool_write(&spool, "a", 1));
    assert_int_equal(errno, EFBIG);
    spool_clear(&spool);
}

static void a_missing_directory_is_named(void **state)
{
    struct certified *certified = begin((struct certified_options){.memory_bytes = 1});

    (void)state;
    assert_int_equal(setenv("TMPDIR", "/nonexistent", 1), 0);
    assert_int_equal(take(certified, 1, true), OK);
    assert_int_equal(take(certified, 2, false), ERR_IO);
    assert_non_null(strstr(text, "/nonexistent (TMPDIR)"));
    certified_close(certified);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(runs_come_back_from_disk_unchanged),
        cmocka_unit_test(a_stepped_reader_can_restart_inside_a_run),
        cmocka_unit_test(a_source_without_certificates_times_out_with_backoff),
        cmocka_unit_test(the_spool_keeps_its_limits),
        cmocka_unit_test(a_missing_directory_is_named),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
