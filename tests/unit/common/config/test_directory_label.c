/* Goal: a labelled directory opens only for its own namespace. */
#include "common/config/directory_label.h"
#include "tests/unit/unit.h"

#include <stdlib.h>
#include <unistd.h>

static void another_namespace_is_refused(void **state)
{
    static const struct committee committee;
    char directory[] = "/tmp/dsn-label-XXXXXX";
    struct lineage *lineage = lineage_new(&committee);
    const struct directory_label label = {mkdtemp(directory), "archive", 1, lineage};
    struct error_line error;

    (void)state;
    assert_non_null(label.directory);
    for (namespace_t written = 0; written < 3; written++) {
        lineage_set_namespace(lineage, written);
        assert_int_equal(directory_label_write(&label, &error), OK);
        for (namespace_t ns = 0; ns < 3; ns++) {
            lineage_set_namespace(lineage, ns);
            assert_int_equal(directory_label_check(&label, &error),
                             ns == written ? OK : ERR_CONFIG);
        }
    }
    assert_non_null(strstr(error.text, "namespace 2\", expected \"archive of namespace 1"));
    lineage_free(lineage);
    unit_remove_tree(directory);
}

static void an_edited_label_is_read_like_any_json_file(void **state)
{
    char path[] = "/tmp/dsn-label-XXXXXX";
    const int fd = mkstemp(path);
    const struct label_file label = {.path = path, .kind = "archive", .version = 1};
    struct network_name name;
    struct error_line error;

    (void)state;
    dprintf(fd, "\xef\xbb\xbf{\"kind\": \"archive\",\n\"version\": 1,\n}");
    assert_int_equal(label_file_read(&name, &label, &error), ERR_CORRUPT);
    assert_non_null(strstr(error.text, ":3: string or '}' expected: JSON allows no comma"));
    assert_int_equal(close(fd) | unlink(path), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(another_namespace_is_refused),
        cmocka_unit_test(an_edited_label_is_read_like_any_json_file),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
