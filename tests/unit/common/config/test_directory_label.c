/* Goal: a labelled directory opens only for its own namespace. */
#include "common/config/directory_label.h"
#include "tests/unit/unit.h"

#include <stdlib.h>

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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(another_namespace_is_refused)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
