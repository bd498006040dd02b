/* The table of injections stays within its limit, and an id names its newest copy. */
#include "tests/unit/unit.h"

#include <stdlib.h>

#include "sequencer/api/injections.h"

#define BYTES (sizeof(struct injection) + sizeof(struct injected))

static struct injection *add(struct injections *table, const char *text)
{
    struct injection *injection = calloc(1, BYTES);

    CHECK(injection != NULL);
    injection->bytes = BYTES;
    injection->count = 1;
    injection->messages[0].id = injections_make_id(table, text_view(text), false);
    injections_add(table, injection);
    return injection;
}

static struct injection *find(struct injections *table, const char *text)
{
    const struct digest id = injections_make_id(table, text_view(text), false);

    return injections_find(table, &id);
}

static void the_oldest_answered_injection_is_forgotten(void **state)
{
    struct injections *table = injections_new(2 * BYTES);
    struct injection *unanswered = add(table, "unanswered");

    (void)state;
    injection_keep(add(table, "twice"));
    injection_keep(add(table, "old"));
    injection_keep(add(table, "twice"));
    assert_non_null(find(table, "old"));
    injection_keep(add(table, "new"));
    assert_null(find(table, "old"));
    assert_non_null(find(table, "twice"));
    assert_ptr_equal(find(table, "unanswered"), unanswered);

    injection_free(add(table, "refused"));
    assert_null(find(table, "refused"));
    injections_close(table);
    injection_free(unanswered);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_oldest_answered_injection_is_forgotten)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
