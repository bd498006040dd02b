/* Goal: after a governance has replaced the committee, the finalized block is still the old chain's, and its index must not make
 * the new chain's pre-blocks final. Method: the reader of values is replaced by a node whose head follows our chain. */
#include "tests/unit/unit.h"

#include "sequencer/rollup/state.h"
#include "sequencer/rollup/values.h"

#define FINAL_INDEX 7u

static bool is_final_ours;
static struct rollup_state state;

/* Only a read that names a committee can tell that a block is another chain's. */
void rollup_get_values(struct rollup_client *client,
                       rollup_poll_done *done,
                       void *context,
                       const struct rollup_source *source,
                       const char *block,
                       uint32_t keys)
{
    struct rollup_read read = {.status = OK};
    const bool is_final = strcmp(block, "finalized") == 0;

    (void)client;
    (void)keys;
    if (is_final && !is_final_ours && source->committee != NULL)
        read.status = ERR_CONFIG;
    else if (is_final)
        read.values.applied = FINAL_INDEX;
    done(context, &read);
}

static void on_state(void *context,
                     enum status status,
                     const struct rollup_state *read,
                     const char *failure)
{
    (void)context;
    (void)failure;
    assert_int_equal(status, OK);
    state = *read;
}

static void test_a_finalized_index_counts_only_on_our_chain(void **unused)
{
    static const struct committee ours;

    (void)unused;
    for (int i = 0; i < 2; i++) {
        is_final_ours = i == 1;
        rollup_state_read(NULL, on_state, NULL, 9, "head",
                          &(struct rollup_source){.committee = &ours}, false, true);
        assert_true(state.is_ours);
        assert_int_equal(state.is_final_ours, is_final_ours);
        assert_int_equal(state.finalized, is_final_ours ? FINAL_INDEX : 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_finalized_index_counts_only_on_our_chain),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
