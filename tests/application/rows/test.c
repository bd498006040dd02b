/* test CASE checked|unchecked: prints "kept", or why the callback failed. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/application/calls.h"
#include "tests/application/rows/cases.h"

const struct row_case *chosen;
const struct dsn_table *chosen_tables[2];
bool is_checked;

int main(int argc, char **argv)
{
    CHECK(argc == 3);
    chosen = &cases[strtoul(argv[1], NULL, 10)];
    chosen_tables[0] = chosen->table;
    is_checked = strcmp(argv[2], "checked") == 0;
    test_begin(NO_PARAMETERS);
    puts(test_apply("go", 2) ? "kept" : test_reason());
    return 0;
}
