#include "rollup-kernel/kernel/apps/builtin.h"

#include "rollup-kernel/kernel/storage.h"

#define COUNTER_ADD       1u
#define COUNTER_ADD_BYTES 9u

static uint64_t counter_added; /* since the last save */

static void counter_init(struct bytes config)
{
    (void)config;
    counter_added = 0;
}

static void counter_apply(struct bytes transaction, const struct application_context *context)
{
    struct reader reader = reader_make(transaction.data, transaction.len);

    (void)context;
    if (transaction.len == COUNTER_ADD_BYTES && reader_u8(&reader) == COUNTER_ADD) {
        counter_added += reader_u64(&reader);
    } else {
        counter_added++;
    }
}

static void counter_save(void)
{
    state_put_u64("counter", NO_KEY, state_get_u64("counter", NO_KEY) + counter_added);
    counter_added = 0;
}

/* All is saved: the transactions were in steps before this one. */
static void counter_end_block(const struct preblock *preblock)
{
    (void)preblock;
    storage_write_u64("/counter", state_get_u64("counter", NO_KEY));
}

const struct application application_counter = {.init = counter_init,
                                                .apply = counter_apply,
                                                .end_block = counter_end_block,
                                                .save = counter_save};
