/* The guests of ledger.h. The value at LEDGER_SHAPE_PATH chooses one. */
#include "tests/kernel/wrap/ledger.h"

#include "rollup-kernel/kernel/host.h"

#define TEXT(text)   text, sizeof(text) - 1
#define PAYMENTS_MAX 1400u

static struct ledger_shape shape;
static struct ledger_payment waiting[PAYMENTS_MAX];
static uint32_t waiting_count;
static volatile uint32_t always = 1;

static void append(const char *path, uint32_t path_len, const void *data, uint32_t len)
{
    const int32_t size = store_value_size(path, path_len);

    store_write(path, path_len, size > 0 ? (uint32_t)size : 0, data, len);
}

static void ask_reboot(void)
{
    store_write(TEXT("/kernel/env/reboot"), 0, "", 0);
}

__attribute__((noinline)) static void nest(uint32_t depth)
{
    if (depth > 0) nest(depth - 1);
    always = 1;
}

/* A call that fails leaves another value than on Tezos. */
static void strain(struct ledger_strain wanted)
{
    static char path[240] = "/kernel/";
    int32_t result = 0;

    if (wanted.hazard == HAZARD_STEPS)
        while (wanted.size-- > 0)
            always = 1;
    if (wanted.hazard == HAZARD_STACK) nest(wanted.size);
#ifdef __wasm__
    if (wanted.hazard == HAZARD_MEMORY && __builtin_wasm_memory_size(0) < 33000)
        result = (int32_t)__builtin_wasm_memory_grow(0, 33000);
#endif
    if (wanted.hazard == HAZARD_PATH) {
        __builtin_memset(path + 8, 'p', sizeof path - 8);
        result = store_write(path, sizeof path, 0, "", 0);
    }
    if (result < 0) append(TEXT("/failed"), &result, sizeof result);
    if (wanted.hazard == HAZARD_TRAP) __builtin_trap();
    if (wanted.hazard == HAZARD_CRASH) {
        ask_reboot();
        ((volatile char *)path)[INT32_MAX - (1 << 22) * always] = 0;
    }
}

static void add_to_balance(uint32_t account, int32_t amount)
{
    static const char *const paths[] = LEDGER_ACCOUNT_PATHS;
    const char *path = paths[account];
    int32_t balance = 0;
    uint32_t len = 0;

    while (path[len] != '\0')
        len += always;
    store_read(path, len, 0, &balance, sizeof balance);
    balance += amount;
    if (balance == 0)
        store_delete(path, len);
    else
        store_write(path, len, 0, &balance, sizeof balance);
}

static void act(enum ledger_action action, const struct ledger_payment *payment)
{
    const struct ledger_payment reverse = {.from = payment->to,
                                           .to = payment->from,
                                           .amount = payment->amount,
                                           .strain = payment->work_strain};

    if (action == ACTION_CREDIT) add_to_balance(payment->to, payment->amount);
    if (action == ACTION_DEBIT) add_to_balance(payment->from, -payment->amount);
    if (action == ACTION_SEND) write_output(payment, sizeof *payment);
    if (action == ACTION_MOVE) store_move(TEXT("/accounts"), TEXT("/moved"));
    if (action == ACTION_STORE_WORK && payment->has_work)
        append(TEXT("/jobs/next"), &reverse, sizeof reverse);
}

static void apply(const struct ledger_payment *payment)
{
    for (uint32_t i = 0; i <= ACTIONS; i++) {
        if (payment->strain.before == i) strain(payment->strain);
        if (i > 0 && shape.actions[i - 1] == ACTION_MOVE)
            store_move(TEXT("/moved"), TEXT("/accounts"));
        if (i < ACTIONS) act(shape.actions[i], payment);
    }
    if (payment->id > 0) append(TEXT(LEDGER_APPLIED_PATH), &payment->id, sizeof payment->id);
}

/* It deletes the list first, so a trap does not come again. */
static void apply_stored(const char *path, uint32_t path_len)
{
    static struct ledger_payment list[PAYMENTS_MAX];
    uint32_t count = 0;

    while (store_read(path, path_len, count * (uint32_t)sizeof *list, &list[count], sizeof *list) >
           0)
        count++;
    if (count > 0) store_delete(path, path_len);
    for (uint32_t i = 0; i < count; i++)
        apply(&list[i]);
}

static void apply_waiting(void)
{
    for (uint32_t i = 0; i < waiting_count; i++)
        apply(&waiting[i]);
    waiting_count = 0;
}

/* Stored work is due from the level after that of its payment. */
static void make_work_due(void)
{
    struct ledger_payment work;

    for (uint32_t at = 0; store_read(TEXT("/jobs/next"), at, &work, sizeof work) > 0;
         at += sizeof work)
        append(TEXT("/jobs/due"), &work, sizeof work);
    store_delete(TEXT("/jobs/next"));
}

/* Each of these two returns false to end the run. */

static bool take_internal(uint8_t tag)
{
    enum { START = 1, END, INFO };

    if (tag == START) make_work_due();
    if (tag == END) apply_waiting();
    if ((tag == INFO && shape.moment == MOMENT_INFO) || (tag == END && shape.moment == MOMENT_END))
        apply_stored(TEXT("/jobs/due"));
    return !(tag == START && shape.moment == MOMENT_RUN) &&
           !(tag == END && shape.timing == TIMING_AFTER_REBOOT);
}

static bool take_payment(const uint8_t *bytes)
{
    struct ledger_payment payment;

    if (shape.moment == MOMENT_MESSAGE) apply_stored(TEXT("/jobs/due"));
    __builtin_memcpy(&payment, bytes, sizeof payment);
    if (payment.id == 0) return true;
    if (shape.timing == TIMING_NEXT_MESSAGE) apply_waiting();
    if (shape.timing == TIMING_AFTER_REBOOT)
        append(TEXT("/inbox"), &payment, sizeof payment);
    else
        waiting[waiting_count++] = payment;
    if (shape.timing <= TIMING_OWN_RUN) apply_waiting();
    return shape.timing != TIMING_OWN_RUN;
}

void kernel_run(void)
{
    struct host_message_info info;
    struct ledger_read read = {0};

    store_read(TEXT(LEDGER_SHAPE_PATH), 0, &shape, sizeof shape);
    if (shape.moment == MOMENT_RUN) apply_stored(TEXT("/jobs/due"));
    apply_stored(TEXT("/inbox"));
    while ((read.len = (uint32_t)read_input(&info, read.message, sizeof read.message)) > 0) {
        const bool is_external = read.message[0] == 1;

        read.level = (uint32_t)info.level;
        read.id = (uint32_t)info.id;
        append(TEXT(LEDGER_READS_PATH), &read, sizeof read);
        if (is_external || read.message[1] == 0 ? take_payment(read.message + 2 - is_external)
                                                : take_internal(read.message[1]))
            continue;
        ask_reboot();
        return;
    }
}
