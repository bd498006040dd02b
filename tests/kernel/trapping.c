/* Stands between the kernel and its applications in a kernel built for the tests: a transaction
 * that begins with "trap" makes a mess of memory and of /stage, and then traps; so does the end of
 * a pre-block whose leader digest begins with the byte TRAPPING_LEADER, an option of the build. */
#include "rollup-kernel/kernel/apps/builtin.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/work.h"
#include "tests/kernel/budget.h"

/* The work of a run, as the test wants it (rig_set_budget); for budget.h. */
uint64_t budget_of_test(void)
{
    uint64_t budget = storage_read_u64("/readonly/budget");

    return budget > 0 ? budget * WORK_ITEM : UINT32_MAX;
}

/* Work for so many short runs; no limit if the test sets none. */
uint64_t level_of_test(void)
{
    uint64_t runs = storage_read_u64("/readonly/runs");

    return runs > 0 ? runs * WORK_AHEAD : UINT64_MAX;
}

extern const struct application inner_application_log;
extern const struct application inner_application_counter;

static const struct application *inner;

static void mess_and_trap(void)
{
    storage_write("/stage/app/mess", "mess", 4);
    storage_write("/stage/cursor", "mess", 4);
    __builtin_trap();
}

static void trapping_init_log(struct bytes config)
{
    inner = &inner_application_log;
    inner->init(config);
}

static void trapping_init_counter(struct bytes config)
{
    inner = &inner_application_counter;
    inner->init(config);
}

static void trapping_apply(struct bytes transaction, const struct application_context *context)
{
    inner->apply(transaction, context);
    if (transaction.len >= 4 && memcmp(transaction.data, "trap", 4) == 0) mess_and_trap();
}

static void trapping_end_block(const struct preblock *preblock)
{
    if (preblock->leader.bytes[0] == TRAPPING_LEADER) mess_and_trap();
    inner->end_block(preblock);
}

static void trapping_save(void)
{
    inner->save();
}

const struct application application_log = {.init = trapping_init_log,
                                            .apply = trapping_apply,
                                            .end_block = trapping_end_block,
                                            .save = trapping_save};
const struct application application_counter = {.init = trapping_init_counter,
                                                .apply = trapping_apply,
                                                .end_block = trapping_end_block,
                                                .save = trapping_save};
