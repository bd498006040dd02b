/* The application of test_calls.c. Every account may pay fees from one pool, which deposits fill. Each action first adds 1 to
 * `runs` and emits an event, and then does what its word says. */
#include "rollup-kernel/application/tokens.h"
#include "rollup-kernel/kernel/dsn_kernel.h"
#include "rollup-kernel/kernel/host.h"

static uint32_t initialized = 7;
static uint32_t zero;
static uint32_t from_init;
static const uint8_t payee[L1_ADDRESS_BYTES] = {0, 0, 3};

static volatile uint8_t *kept; /* in the heap of `init` */

/* Its parameter is a number of pages to keep. */
static void init(struct bytes parameters)
{
    from_init = 1;
    if (parameters.len == 0) return;
    dsn_require(parameters.data[0] > 0, "expected at least one page");
#ifdef __wasm__
    const uintptr_t end = __builtin_wasm_memory_grow(0, parameters.data[0]) + parameters.data[0];

    kept = (uint8_t *)(end << 16) - 1; /* NOLINT(performance-no-int-to-ptr) */
    *kept = 9;
#endif
}

static void add(const char *name, struct bytes key, uint64_t amount)
{
    state_put_u64(name, key, state_get_u64(name, key) + amount);
}

/* Uses only the engine's stack. */
static uint32_t recurse(uint32_t depth);
static uint32_t (*volatile indirect)(uint32_t) = recurse;

static uint32_t recurse(uint32_t depth) /* NOLINT(misc-no-recursion) */
{
    return depth == 0 ? 0 : indirect(depth - 1) + 1;
}

static uint32_t fill_stack(uint32_t depth) /* NOLINT(misc-no-recursion) */
{
    volatile uint8_t frame[4000];

    frame[depth % sizeof frame] = 1;
    return depth == 0 ? 0 : fill_stack(depth - 1) + frame[depth % sizeof frame];
}

/* Needs a large frame of the engine. wasm-opt puts it into its only caller. */
#define EACH_8(X, n)  X(n##0) X(n##1) X(n##2) X(n##3) X(n##4) X(n##5) X(n##6) X(n##7)
#define EACH_32(X, n) EACH_8(X, n##0) EACH_8(X, n##1) EACH_8(X, n##2) EACH_8(X, n##3)
#define EACH_128(X)   EACH_32(X, 00) EACH_32(X, 01) EACH_32(X, 02) EACH_32(X, 03)
#define LOAD(n)       const uint64_t value_##n = words[(n) % 128];
#define STORE(n)      words[((n) + 1) % 128] = value_##n;

__attribute__((noinline)) static void spill(void)
{
    static volatile uint64_t words[128];

    EACH_128(LOAD)
    EACH_128(STORE)
}

static void nest(uint32_t depth) /* NOLINT(misc-no-recursion) */
{
    if (depth == 0)
        spill();
    else
        nest(depth - 1);
    __asm__ volatile("");
}

/* Has no loop and little depth, but takes 2^depth steps. */
static void branch(uint32_t depth) /* NOLINT(misc-no-recursion) */
{
    if (depth == 0) return;
    branch(depth - 1);
    branch(depth - 1);
    __asm__ volatile("");
}

/* Every kind of write that the journal cannot keep in its cache. */
static void write_everything(const struct dsn_call *call)
{
    static const uint8_t large[3000];
    static const char raw[] = "/stage/app/raw";

    for (uint8_t key = 0; key < 40; key++)
        add("many", KEY(key), 1);
    state_put("large", NO_KEY, large, sizeof large);
    state_append("runs", NO_KEY, "x", 1);
    state_delete("kept", NO_KEY);
    store_write(raw, sizeof raw - 1, 0, "x", 1);
    outbox_add("x", 1);
    CHECK(withdraw(call->sender.bytes, 5));
}

/* The number's thousands choose the token, and the rest is the amount. */
static bool send_token(uint32_t number)
{
    const struct dsn_token token = {.contract = {9},
                                    .id = {[TOKEN_ID_BYTES - 1] = (uint8_t)(number / 1000)}};

    return withdraw_token(payee, &token, number % 1000);
}

static bool withdraw_to_bridge(void)
{
    uint8_t address[L1_ADDRESS_BYTES] = {1};

    CHECK(store_read("/bridge", 7, 0, address + 1, L1_HASH_BYTES) == L1_HASH_BYTES);
    return withdraw(address, 1);
}

/* Stores what its stack holds, without writing there first. */
__attribute__((noinline)) static void store_stack(void)
{
    uint8_t frame[8000];

    __asm__ volatile("" : : "r"(frame) : "memory");
    state_put("stack", NO_KEY, frame, sizeof frame);
}

/* Applications put a default into the buffer first. */
static void read_short_value(void)
{
    uint8_t buffer[200];

    state_put("short", NO_KEY, "x", 1);
    for (uint32_t capacity = 20; capacity <= sizeof buffer; capacity *= 10) {
        memset(buffer, 0xff, sizeof buffer);
        CHECK(state_get("short", NO_KEY, buffer, capacity) == 1);
        CHECK(buffer[0] == 'x' && buffer[1] == 0xff && buffer[capacity - 1] == 0xff);
    }
}

/* Acts on a value that the test writes behind the kernel's back. Only the result of the number's kind shows it. */
static void use_secret(uint32_t number)
{
    static const char raw[] = "/stage/app/raw";
    const uint8_t secret = (uint8_t)state_get_u64("secret", NO_KEY);
    const uint8_t large[3000] = {[2999] = secret};

    if (number == 1) state_put("small", NO_KEY, &secret, 1);
    if (number == 2) state_put("large", NO_KEY, large, sizeof large);
    if (number == 3) state_delete("many", KEY(secret));
    if (number == 4) store_write(raw, sizeof raw - 1, 0, &secret, 1);
    if (number == 5) dsn_emit_number("secret", secret);
    if (number == 6) CHECK(withdraw(payee, secret));
    if (number == 7) outbox_add(&secret, 1);
    for (volatile uint8_t i = 0; number == 8 && i < secret;)
        i = i + 1;
}

/* Each new page must be zeros, although every call leaves something there. */
static void use_heap(uint32_t pages)
{
#ifdef __wasm__
    const size_t size = __builtin_wasm_memory_size(0), first = __builtin_wasm_memory_grow(0, pages);

    if (first == SIZE_MAX) __builtin_trap();
    if (kept != NULL) CHECK((*kept)++ == 9);
    CHECK(first == size && __builtin_wasm_memory_size(0) == size + pages);
    for (uintptr_t at = first << 16; at < (first + pages) << 16; at += 4369) {
        volatile uint8_t *byte = (uint8_t *)at; /* NOLINT(performance-no-int-to-ptr) */

        CHECK(*byte == 0);
        *byte = 1;
    }
    state_put_u64("heap", NO_KEY, first);
#else
    (void)pages;
#endif
}

static void act(struct bytes *action, const struct dsn_call *call)
{
    static const char raw[] = "/stage/app/runs";
    const struct bytes word = dsn_take_word(action);
    const uint32_t number = (uint32_t)dsn_take_number(action, 0);
    struct bytes is = word;
    volatile uint32_t sink = 0;

    if (dsn_take(&is, "mark")) add("mark", KEY(number), 1);
    if (dsn_take(&is, "keep")) add("kept", NO_KEY, number);
    if (dsn_take(&is, "everything")) write_everything(call);
    if (dsn_take(&is, "host")) add("host", NO_KEY, (uint32_t)store_has("/host", 5)); /* 0 on L1 */
    if (dsn_take(&is, "stale")) store_stack();
    if (dsn_take(&is, "short")) read_short_value();
    if (dsn_take(&is, "secret")) use_secret(number);
    if (dsn_take(&is, "token")) CHECK(send_token(number));
    if (dsn_take(&is, "tez")) CHECK(withdraw(payee, number));
    if (dsn_take(&is, "refund")) CHECK(withdraw(dsn_refund_address(), number));
    if (dsn_take(&is, "bridge")) CHECK(!withdraw_to_bridge());
    if (dsn_take(&is, "fail")) dsn_fail("on purpose");
    if (dsn_take(&is, "check")) CHECK(number == 1);
    if (dsn_take(&is, "divide")) sink = 100 / number;
    if (dsn_take(&is, "heap")) use_heap(number);
    if (dsn_take(&is, "null")) indirect = NULL;
    if (dsn_take(&is, "recurse")) sink = recurse(number);
    if (dsn_take(&is, "nest")) nest(number);
    if (dsn_take(&is, "stack")) sink = fill_stack(number);
    if (dsn_take(&is, "branch")) branch(number);
    if (dsn_take(&is, "read"))
        sink = *(volatile uint32_t *)(uintptr_t)number; /* NOLINT(performance-no-int-to-ptr) */
    if (dsn_take(&is, "drain")) state_put_u64("pool", NO_KEY, number);
    if (dsn_take(&is, "raw")) CHECK(store_has(raw, sizeof raw - 1) == 1);
    if (dsn_take(&is, "loop"))
        while (number == 0 || sink < number)
            sink = sink + 1;
    if (dsn_take(&is, "talk"))
        for (uint32_t i = 0; i < number; i++)
            dsn_debug_number("line", i);
}

/* An action is pairs of a word and a number. */
static void call(const struct dsn_call *call, const struct application_context *context)
{
    struct bytes action = call->action;

    (void)context;
    CHECK(initialized++ == 7 && zero++ == 0 && from_init++ == 1);
    add("runs", NO_KEY, 1);
    dsn_debug("began");
    dsn_emit("ran");
    dsn_emit_number("fees", dsn_fees_total());
    dsn_emit_address("by", &call->sender);
    dsn_emit_text("action", action.data, (uint32_t)action.len);
    while (action.len > 0)
        act(&action, call);
}

static void charge(const struct dsn_call *call, uint64_t fee)
{
    (void)call;
    dsn_debug("charged");
    dsn_require(state_get_u64("pool", NO_KEY) >= fee, "the pool is empty");
    add("pool", NO_KEY, -fee);
}

/* The receiver is an action. */
static void deposit(struct bytes receiver,
                    uint64_t mutez,
                    const struct application_context *context)
{
    (void)context;
    add("pool", NO_KEY, mutez);
    while (receiver.len > 0)
        act(&receiver, NULL);
}

static void deposit_token(const struct dsn_deposit *given,
                          const struct application_context *context)
{
    dsn_emit("token");
    dsn_emit_amount("amount", given->amount);
    deposit(given->receiver, 0, context);
}

static void apply(struct bytes transaction, const struct application_context *context)
{
    (void)context;
    add("others", NO_KEY, transaction.len);
}

static void admit(struct bytes transaction, const struct application_context *context)
{
    (void)context;
    dsn_require(transaction.len < 5, "too long");
}

static const struct dsn_fees fees = {.call = 100, .byte = 2, .million_steps = 1000};

const struct application application = {
    .init = init,
    .apply = apply,
    .deposit = deposit,
    .deposit_token = deposit_token,
    .call = call,
    .charge = charge,
    .fees = &fees,
    .admit = admit,
};
