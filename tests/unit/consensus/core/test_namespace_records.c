/* The stored formats of an epoch with namespaces, against golden files that were written from the specification. */
#include "tests/unit/unit.h"

#include "common/config/config.h"
#include "consensus/core/checkpoint.h"
#include "consensus/store/batch_segment.h"

static uint8_t memory[CHECKPOINT_BYTES_MAX];

static void assert_golden(struct bytes found, const char *path)
{
    struct text_file expected;
    struct error_line error;

    assert_int_equal(text_file_read(&expected, path, sizeof memory, false, &error), OK);
    assert_int_equal(found.len, expected.len);
    assert_memory_equal(found.data, expected.text, expected.len);
    text_file_free(&expected);
}

static bool is_checkpoint(struct checkpoint *ret, size_t len)
{
    struct reader reader = reader_make(memory, len);

    checkpoint_decode(ret, &reader);
    return reader_done(&reader);
}

static void a_checkpoint_has_the_head_of_each_namespace(void **state)
{
    struct checkpoint checkpoint = {.epoch = 3, .round = 100, .last_namespace = 2}, decoded;
    struct writer writer = writer_make(memory, sizeof memory);

    (void)state;
    checkpoint.heads[2] = (struct preblock){.namespace = 2, .epoch = 3, .index = 5, .round = 91};
    checkpoint_encode(&writer, &checkpoint);
    assert_golden(writer_view(&writer), GOLDEN "/checkpoint_v3.bin");
    assert_true(is_checkpoint(&decoded, writer.len));
    assert_int_equal(preblock_tagged_index(&decoded.heads[2]), tagged(2, 5));
    for (size_t len = 0; len < writer.len; len++)
        assert_false(is_checkpoint(&decoded, len));
    memory[writer.len - PREBLOCK_HEADER_BYTES + 1] = 1; /* a head in another namespace's place */
    assert_false(is_checkpoint(&decoded, writer.len));
    memory[CHECKPOINT_BYTES] = 0;
    assert_false(is_checkpoint(&decoded, CHECKPOINT_BYTES + 1));
}

static void an_ordering_record_has_the_reports_of_each_namespace(void **state)
{
    const struct reports all[4] = {[2] = {.delayed = 5, .members = 4, .highest = {5, 9}}};
    uint8_t list[REPORTS_LIST_BYTES_MAX(4)];
    struct writer writer = writer_make(list, sizeof list);
    struct ordering_encoder encoder;

    (void)state;
    reports_encode_list(&writer, all, 3);
    struct ordering_record record = {.round = 7, .reports_list = writer_view(&writer)};
    ordering_encoder_begin(&encoder, memory, sizeof memory);
    const struct bytes bytes = ordering_encoder_finish(&encoder, &record, NULL, 0);
    assert_golden(bytes, GOLDEN "/ordering_record_v4.bin");
    assert_int_equal(ordering_record_open(&record, bytes), OK);
    for (namespace_t ns = 0; ns < 4; ns++) {
        assert_int_equal(ordering_record_reports(&record, ns).delayed, all[ns].delayed);
        assert_int_equal(ordering_record_reports(&record, ns).highest[1], all[ns].highest[1]);
    }
    for (size_t len = 0; len < bytes.len; len++)
        assert_int_equal(ordering_record_open(&record, (struct bytes){memory, len}), ERR_CORRUPT);
    memory[ORDERING_HEAD_BYTES + 2] = NAMESPACES_MAX;
    assert_int_equal(ordering_record_open(&record, bytes), ERR_CORRUPT);
}

static void a_log_header_has_the_namespace(void **state)
{
    const struct batch_record record = {
        .id = {65536, 9}, .bytes = 100, .transactions = 2, .namespace = 3, .own = true};
    const struct segment segment = {.number = 1};
    struct batch_record decoded;
    uint64_t synced;

    (void)state;
    segment_record_encode(memory, &segment, 4096, &record);
    assert_golden((struct bytes){memory, SEGMENT_RECORD_BYTES}, GOLDEN "/log_header_v2.bin");
    assert_true(segment_record_decode(&decoded, &synced, &segment, 4096, memory));
    assert_true(decoded.namespace == 3 && decoded.own);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_log_header_has_the_namespace),
        cmocka_unit_test(a_checkpoint_has_the_head_of_each_namespace),
        cmocka_unit_test(an_ordering_record_has_the_reports_of_each_namespace),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
