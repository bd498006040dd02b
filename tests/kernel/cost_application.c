/* The application of cost_limits.mjs. A signed call is a transfer with the state accesses of a
 * token. Other transactions are one letter:
 *
 *   w   compute, and declare it      t   trap the engine      T   declare a run's work, then do so
 *   l   loop without end, and declare nothing
 *   f   note in `first` how many transactions came before the first f
 *
 * `count` is gathered in a variable, so it is wrong if a run ends without calling save. */
#include "rollup-kernel/application/application.h"
#include "rollup-kernel/kernel/host.h"
#include "tests/kernel/signed_data.h"

static uint64_t unsaved;

static void transfer(const struct signed_call *call)
{
    state_put_u64("balance", KEY(call->sender), state_get_u64("balance", KEY(call->sender)) - 1);
    state_put_u64("balance", call->data, state_get_u64("balance", call->data) + 1);
}

/* The kernel has a function of this name, too: the build must keep the two apart. */
void work_begin(void)
{
    dsn_charge(20000000);
    for (volatile uint32_t i = 0; i < 1000000; i++)
        continue;
}

static void apply(struct bytes transaction, const struct application_context *context)
{
    const uint8_t letter = transaction.len == 1 ? transaction.data[0] : 0;
    struct signed_call call;

    (void)context;
    if (open_signed_data(&call, transaction)) transfer(&call);
    if (letter == 'w') work_begin();
    if (letter == 'T') dsn_charge(UINT32_MAX);
    if (letter == 'f' && state_size("first", NO_KEY) == 0)
        state_put_u64("first", NO_KEY, state_get_u64("count", NO_KEY));
    if (letter == 't' || letter == 'T') (void)*(volatile uint8_t *)UINT32_MAX;
    while (letter == 'l') /* NOLINT(bugprone-infinite-loop) */
        __asm__ volatile("");
    unsaved++;
}

static void save(void)
{
    if (unsaved > 0) state_put_u64("count", NO_KEY, state_get_u64("count", NO_KEY) + unsaved);
    unsaved = 0;
}

const struct application application = {.apply = apply, .save = save};

/* Node.js has no BLAKE2b-256. The digest replaces the start of the data. */
HOST_EXPORT(hash) void hash_in_place(void *data, uint32_t len)
{
    crypto_hash_one(data, data, len);
}
