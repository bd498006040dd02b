/* An application in which every place in the order shows: `trace` is a hash over all that it was given, with the pre-block that
 * it saw. A transaction may be a signed call; it, or the receiver of a deposit, says
 *
 *   w | address 22 | mutez u64   withdraw          t | the same   and then trap
 *   r                            (a receiver of this one byte) refund
 *   message                      (these seven bytes) send them to L1
 *   o                            trap the engine if `count`, of what went well so far, is odd */
#include "rollup-kernel/application/application.h"
#include "tests/kernel/signed_data.h"

/* Since the last save. */
static struct digest trace;
static uint64_t count;
static bool loaded;

static void init(struct bytes parameters)
{
    (void)parameters;
    loaded = false;
}

/* The sandbox catches a failed CHECK, but not an access out of bounds. */
static void trap_engine(void)
{
#ifdef __wasm__
    (void)*(volatile uint8_t *)UINT32_MAX;
#else
    CHECK(false);
#endif
}

static void take(struct bytes data, uint64_t mutez, const struct application_context *context)
{
    struct reader reader = reader_make(data.data, data.len);
    const uint8_t order = reader_u8(&reader);
    const struct bytes address = reader_view(&reader, L1_ADDRESS_BYTES);
    const uint64_t amount = reader_u64(&reader);
    const struct bytes parts[] = {KEY(trace),
                                  KEY(context->preblock->index),
                                  KEY(mutez),
                                  data,
                                  {context->source, L1_ACCOUNT_BYTES}};

    if (!loaded) {
        trace = (struct digest){{0}};
        state_get("trace", NO_KEY, &trace, sizeof trace);
        count = state_get_u64("count", NO_KEY);
    }
    loaded = true;
    if ((order == 'w' || order == 't') && reader_done(&reader))
        (void)withdraw(address.data, amount);
    if (order == 'r' && data.len == 1 && mutez > 0) refund(data, mutez, context);
    if (data.len == 7 && memcmp(data.data, "message", 7) == 0) outbox_add(data.data, 7);
    CHECK(order != 't');
    if (order == 'o' && count % 2 == 1) trap_engine();
    crypto_hash(&trace, parts, context->source == NULL ? 4 : 5);
    count++;
}

static void apply(struct bytes transaction, const struct application_context *context)
{
    struct signed_call call;

    take(transaction.len < 200 && open_signed_data(&call, transaction) ? call.data : transaction, 0,
         context);
}

static void save(void)
{
    if (!loaded) return;
    state_put("trace", NO_KEY, &trace, sizeof trace);
    state_put_u64("count", NO_KEY, count);
    loaded = false;
}

const struct application application = {.init = init,
                                        .apply = apply,
                                        .save = save,
                                        .deposit = take};
