/* Goal: the files `epochs`, `executed-N`, `applied-N` and `alarm` keep their formats, and damaged ones are refused. Method: golden files, and
 * changed copies of them in a temporary directory. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/config/alarm_file.h"
#include "consensus/node/epochs/executed_file.h"
#include "consensus/node/epochs/marks.h"
#include "consensus/node/l1/applied_file.h"
#include "tests/unit/unit.h"

static char directory[] = "/tmp/dsn-epoch-files-XXXXXX";
static struct error_line error;

static const char *path_of(const char *name)
{
    static char path[256];

    snprintf(path, sizeof path, "%s/%s", directory, name);
    return path;
}

static void put(const char *name, const void *data, size_t len)
{
    assert_int_equal(file_replace(path_of(name), (struct bytes){data, len}, &error), OK);
}

static struct text_file get(const char *path)
{
    struct text_file file;

    assert_int_equal(text_file_read(&file, path, 4096, false, &error), OK);
    return file;
}

static void expect_golden(const char *name, const char *golden_path)
{
    struct text_file written = get(path_of(name)), golden = get(golden_path);

    assert_int_equal(written.len, golden.len);
    assert_memory_equal(written.text, golden.text, golden.len);
    text_file_free(&written);
    text_file_free(&golden);
}

static enum status read_marks(struct marks *ret, const char *text)
{
    put("epochs", text, strlen(text));
    return marks_read(ret, directory, &error);
}

static void marks_keep_their_format(void **state)
{
    struct marks marks = {.from = 3, .forgot = true}, read;
    (void)state;

    marks_begin(&marks, 4);
    marks_begin(&marks, 9);
    assert_int_equal(marks_write(&marks, directory, &error), OK);
    expect_golden("epochs", GOLDEN "/epochs_v2.txt");
    assert_int_equal(marks_read(&read, directory, &error), OK);
    assert_true(read.from == 3 && read.next == 10 && read.forgot && read.open_count == 2);
    assert_int_equal(marks_successor(&read, 4), 9);
}

static void the_applied_index_keeps_its_format(void **state)
{
    static const char later[] = "version 2\napplied 7\n";
    (void)state;

    assert_true(applied_file_write(directory, 2, (struct applied_file){152, true}));
    expect_golden("applied-2", GOLDEN "/applied_v1_replaced.txt");
    assert_true(applied_file_read(directory, 2).is_replaced);
    assert_true(applied_file_write(directory, 2, (struct applied_file){152, false}));
    assert_false(applied_file_read(directory, 2).is_replaced);
    expect_golden("applied-2", GOLDEN "/applied_v1.txt");
    assert_int_equal(applied_file_read(directory, 2).applied, 152);
    assert_int_equal(applied_file_read(directory, 0).applied, 0);
    put("applied-2", later, strlen(later));
    assert_int_equal(applied_file_read(directory, 2).applied, 0);
    assert_int_equal(unlink(path_of("applied-2")), 0);
}

static void an_alarm_keeps_its_format_and_a_damaged_one_still_counts(void **state)
{
    static const char reason[] = "two certificates for one author and round";
    static const char *const unreadable[] = {"", "version 1\nepoch 3\n", "version 2\nepoch 3\nx\n"};
    struct stored_alarm alarm;
    (void)state;

    alarm_file_write(directory, 3, reason);
    expect_golden("alarm", GOLDEN "/alarm_v1.txt");
    assert_int_equal(alarm_file_read(&alarm, directory), OK);
    assert_int_equal(alarm.epoch, 3);
    assert_string_equal(alarm.reason, reason);
    for (size_t i = 0; i < sizeof unreadable / sizeof unreadable[0]; i++) {
        put("alarm", unreadable[i], strlen(unreadable[i]));
        assert_int_equal(alarm_file_read(&alarm, directory), OK);
        assert_true(alarm.epoch == UINT64_MAX);
    }
    alarm_file_remove(directory);
    assert_int_equal(alarm_file_read(&alarm, directory), ERR_NOT_FOUND);
}

static void marks_of_version_1_have_their_last_epochs_open(void **state)
{
    struct marks marks;
    (void)state;

    assert_int_equal(read_marks(&marks, "from 0\nnext 6\nforgot 0\n"), OK);
    assert_int_equal(marks.open_count, 3);
    assert_int_equal(marks_successor(&marks, 3), 4);
    assert_int_equal(read_marks(&marks, "from 5\nnext 6\nforgot 1\n"), OK);
    assert_true(marks.open_count == 1 && marks.open[0] == 5 && marks.forgot);
}

static void wrong_marks_are_refused(void **state)
{
    static const char *const damaged[] = {
        "from 0\nnext 6\n",
        "from 0\nnext 6\nforgot 0\nversion 2\nopen 6\n",
        "from 0\nnext 6\nforgot 0\nversion 2\nopen 4\nopen 4\n",
        "from 0\nnext 6\nforgot 0\nversion 2\nopen\n",
    };
    struct marks marks;
    (void)state;

    for (size_t i = 0; i < sizeof damaged / sizeof damaged[0]; i++)
        assert_int_equal(read_marks(&marks, damaged[i]), ERR_CORRUPT);
    assert_int_equal(read_marks(&marks, "from 0\nnext 6\nforgot 0\nversion 3\n"), ERR_CONFIG);
    assert_non_null(strstr(error.text, "has version 3"));
}

static enum status read_executed(struct executed *ret,
                                 const struct committee *committee,
                                 authority_t member)
{
    uint8_t memory[EXECUTED_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);
    const enum status status = executed_file_read(&writer, directory, committee, member, &error);
    struct reader reader = reader_make(memory, writer.len);

    executed_decode(ret, &reader);
    assert_true(reader_done(&reader) == (status == OK));
    return status;
}

static void executed_numbers_are_read_only_from_an_intact_file(void **state)
{
    static struct committee committee = {.epoch = 7, .count = 2, .digest = {{1, 2, 3}}};
    struct executed members[2] = {0}, read;
    (void)state;

    assert_int_equal(read_executed(&read, &committee, 1), ERR_NOT_FOUND);
    executed_add(&members[1], 2);
    assert_int_equal(executed_file_write(directory, &committee, members, &error), OK);
    expect_golden("executed-7", GOLDEN "/executed_v1.bin");
    assert_int_equal(read_executed(&read, &committee, 1), OK);
    assert_true(executed_is_open(&read, 1) && !executed_is_open(&read, 2));
    assert_int_equal(read_executed(&read, &committee, 2), ERR_NOT_FOUND);

    committee.digest.bytes[0] ^= 1;
    assert_int_equal(read_executed(&read, &committee, 1), ERR_CORRUPT);
    committee.digest.bytes[0] ^= 1;

    struct text_file file = get(path_of("executed-7"));
    put("executed-7", file.text, file.len - 1);
    assert_int_equal(read_executed(&read, &committee, 0), ERR_CORRUPT);
    file.text[file.len / 2] ^= 1;
    put("executed-7", file.text, file.len);
    assert_int_equal(read_executed(&read, &committee, 1), ERR_CORRUPT);
    text_file_free(&file);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(marks_keep_their_format),
        cmocka_unit_test(the_applied_index_keeps_its_format),
        cmocka_unit_test(an_alarm_keeps_its_format_and_a_damaged_one_still_counts),
        cmocka_unit_test(marks_of_version_1_have_their_last_epochs_open),
        cmocka_unit_test(wrong_marks_are_refused),
        cmocka_unit_test(executed_numbers_are_read_only_from_an_intact_file),
    };

    CHECK(mkdtemp(directory) != NULL);
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    (void)unlink(path_of("epochs"));
    (void)unlink(path_of("executed-7"));
    (void)rmdir(directory);
    return failed;
}
