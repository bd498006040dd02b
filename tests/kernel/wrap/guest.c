/* A guest that knows nothing of DSN, and does what its messages say (commands.h). It is built with -DVERSION=N. */
#include <stdbool.h>

#include "tests/kernel/wrap/commands.h"

#ifndef VERSION
#define VERSION 1
#endif

#define IMPORT(name) \
    __attribute__((import_module("smart_rollup_core"), import_name(#name))) int32_t name
#define AT(pointer) ((uint32_t)(uintptr_t)(pointer))
#define PATH(text)  AT(text), sizeof(text) - 1
#define REBOOT_PATH "/kernel/env/reboot"

IMPORT(read_input)(uint32_t, uint32_t, uint32_t);
IMPORT(write_output)(uint32_t, uint32_t);
IMPORT(store_has)(uint32_t, uint32_t);
IMPORT(store_read)(uint32_t, uint32_t, uint32_t, uint32_t, uint32_t);
IMPORT(store_write)(uint32_t, uint32_t, uint32_t, uint32_t, uint32_t);
IMPORT(store_create)(uint32_t, uint32_t, uint32_t);
IMPORT(store_delete)(uint32_t, uint32_t);
IMPORT(store_copy)(uint32_t, uint32_t, uint32_t, uint32_t);
IMPORT(store_move)(uint32_t, uint32_t, uint32_t, uint32_t);
IMPORT(store_get_nth_key)(uint32_t, uint32_t, uint64_t, uint32_t, uint32_t);
IMPORT(reveal_metadata)(uint32_t, uint32_t);
__attribute__((import_module("smart_rollup_core"), import_name("store_list_size")))
int64_t store_list_size(uint32_t, uint32_t);
__attribute__((import_module("smart_rollup_core"), import_name("__internal_store_get_hash")))
int32_t store_get_hash(uint32_t, uint32_t, uint32_t, uint32_t);
__attribute__((export_name("kernel_run"))) void kernel_run(void);

static struct guest_state state;
static struct command command;
static uint8_t message[4096];
static struct {
    uint32_t rounds, depth, kind;
} job;
static volatile uint32_t always = 1;

static void trace(const void *data, uint32_t len)
{
    for (const uint8_t *next = data; len > 0; len--)
        state.trace = (state.trace ^ *next++) * 0x100000001b3u + 1;
}

static void trace_number(int32_t number)
{
    trace(&number, sizeof number);
}

static void save(void)
{
    store_write(PATH(STATE_PATH), 0, AT(&state), sizeof state);
}

static void ask_reboot(void)
{
    store_write(PATH(REBOOT_PATH), 0, 0, 0);
}

static int32_t call(const uint32_t *a)
{
    switch ((enum command_call)command.call) {
    case CALL_READ_INPUT:
        return read_input(a[0], a[1], a[2]);
    case CALL_WRITE_OUTPUT:
        return write_output(a[0], a[1]);
    case CALL_HAS:
        return store_has(a[0], a[1]);
    case CALL_LIST_SIZE:
        return (int32_t)store_list_size(a[0], a[1]);
    case CALL_READ:
        return store_read(a[0], a[1], a[2], a[3], a[4]);
    case CALL_WRITE:
        return store_write(a[0], a[1], a[2], a[3], a[4]);
    case CALL_CREATE:
        return store_create(a[0], a[1], a[2]);
    case CALL_DELETE:
        return store_delete(a[0], a[1]);
    case CALL_COPY:
        return store_copy(a[0], a[1], a[2], a[3]);
    case CALL_MOVE:
        return store_move(a[0], a[1], a[2], a[3]);
    case CALL_HASH:
        return store_get_hash(a[0], a[1], a[2], a[3]);
    case CALL_METADATA:
        return reveal_metadata(a[0], a[1]);
    case CALL_NTH_KEY:
        return store_get_nth_key(a[0], a[1], a[2], a[3], a[4]);
    }
    return 0;
}

static void send(uint32_t count)
{
    for (; count > 0; count--) {
        const uint32_t number = state.sent + 1;
        const int32_t result = write_output(AT(&number), sizeof number);

        state.sent += result == 0;
        trace_number(result);
    }
}

static void probe(void)
{
    trace_number(store_has(PATH("/readonly/kernel/env/stuck")));
    trace_number(store_has(PATH("/readonly/kernel/env/too_many_reboot")));
    trace_number(store_has(PATH(REBOOT_PATH)));
    trace_number(store_has(PATH("/kernel/boot.wasm")));
    trace_number((int32_t)store_list_size(PATH("/kernel")));
    trace_number(store_read(PATH("/readonly/kernel/env/reboot_counter"), 0, AT(command.text), 4));
    trace_number(store_read(PATH("/readonly/wasm_version"), 0, AT(command.text + 4), 20));
    trace_number(reveal_metadata(AT(command.text + 24), 24));
    trace(command.text, sizeof command.text);
}

static void write_names(uint32_t count, uint32_t len, uint32_t value)
{
    static char path[240] = "/";

    __builtin_memset(path + 1, 'n', sizeof path - 1);
    while (count-- > 0) {
        for (uint32_t at = 1, rest = count; at <= 3; at++, rest /= 10)
            path[at] = (char)('0' + rest % 10);
        store_write(AT(path), len, 0, AT(&value), sizeof value);
    }
}

/* The result does not depend on the order of the names, which Octez varies. */
static void list_root(void)
{
    uint32_t listing[2] = {0};
    int32_t len;

    for (; (len = store_get_nth_key(0, 0, listing[0], AT(message), sizeof message)) > 0;
         listing[0]++)
        while (len > 0)
            listing[1] += message[--len];
    store_write(PATH(LISTING_PATH), 0, AT(listing), sizeof listing);
}

__attribute__((noinline)) static void recurse(void)
{
    if (always) recurse();
    always = 1;
}

/* It calls no host function, so no code of the wrapper runs at that depth. */
__attribute__((noinline)) static void loop_at(uint32_t depth)
{
    if (depth > 1) loop_at(depth - 1);
    while (always)
        always = 1;
}

__attribute__((noinline)) static void work(uint32_t rounds, uint32_t depth)
{
    if (depth > 0) work(0, depth - 1);
    do
        always = 1;
    while (rounds-- > 0);
}

/* The host call is in this function, so even the deepest frame makes one. */
__attribute__((noinline)) static void nest(uint32_t depth)
{
    static char path[240] = "/";

    if (depth >= job.depth) {
        if (depth - job.depth == job.rounds) return;
        __builtin_memset(path + 1, 'f', sizeof path - 1);
        path[1] = (char)('a' + (depth - job.depth) / 26 % 26);
        path[2] = (char)('a' + (depth - job.depth) % 26);
        store_write(AT(path), sizeof path, 0, AT(&job.depth), sizeof job.depth);
    }
    nest(depth + 1);
    always = 1;
}

static void save_job(void)
{
    store_write(PATH(JOB_PATH), 0, AT(&job), sizeof job);
    ask_reboot();
}

static void do_job(enum command_job kind)
{
    if (job.kind != kind) return;
    work(job.rounds, job.depth);
    store_delete(PATH(JOB_PATH));
    job.kind = 0;
}

static void do_job_at_end(void)
{
    do_job(JOB_AT_END);
    if (job.kind == JOB_AT_EACH_END) work(job.rounds, job.depth);
    if (job.kind == JOB_CRASH_AT_END) {
        store_delete(PATH(JOB_PATH));
        *(volatile uint32_t *)(uintptr_t)job.rounds = 0;
    }
#ifdef __wasm__
    if (job.kind == JOB_GROW_AT_END) always = __builtin_wasm_memory_grow(0, job.rounds) > 0;
#endif
}

/* False if the job ends the run. */
static bool load_job(void)
{
    store_read(PATH(JOB_PATH), 0, AT(&job), sizeof job);
    if (job.kind == JOB_REBOOTS && job.rounds > 0) {
        job.rounds--;
        save_job();
        return false;
    }
    do_job(JOB_REBOOTS);
    do_job(JOB_AT_START);
    return true;
}

/* The table has only `save`, at index 1. */
static void call_indirect(uint32_t index, bool has_wrong_type)
{
    static void (*volatile const first)(void) = save;
    const uintptr_t function = (uintptr_t)first - 1 + index;

    if (has_wrong_type)
        trace_number(((int32_t(*)(int32_t))function)(0));
    else
        ((void (*)(void))function)();
}

static void call_for_result(const uint32_t *a)
{
    const int32_t result = call(a);

    store_write(PATH(RESULT_PATH), 0, AT(&result), sizeof result);
    store_write(PATH(RESULT_PATH "/text"), 0, AT(command.text), sizeof command.text);
}

/* False if the run is over. */
static bool obey(void)
{
    uint32_t *a = command.arguments;

    for (uint32_t i = 0; i < 5; i++)
        if (command.in_text >> i & 1) a[i] += AT(command.text);
    switch ((enum command_kind)command.kind) {
    case COMMAND_CALL:
        trace_number(call(a));
        trace(command.text, sizeof command.text);
        break;
    case COMMAND_OWN_CALL:
        call_for_result(a);
        break;
    case COMMAND_SEND:
        send(a[0]);
        break;
    case COMMAND_PROBE:
        probe();
        break;
    case COMMAND_ASK_REBOOT:
        ask_reboot();
        break;
    case COMMAND_RETURN:
        return false;
    case COMMAND_REBOOT_IDLE:
    case COMMAND_REBOOT_BUSY:
        state.forever = command.kind;
        break;
    case COMMAND_TRAP:
        __builtin_trap();
    case COMMAND_DIVIDE:
        trace_number((int32_t)a[0] / (int32_t)a[1]);
        break;
    case COMMAND_STORE:
        *(volatile uint32_t *)(uintptr_t)a[0] = 0xffffffff;
        break;
    case COMMAND_FILL:
        __builtin_memset((void *)(uintptr_t)a[0], 0xff, a[1]);
        break;
    case COMMAND_COPY:
        __builtin_memmove((void *)(uintptr_t)a[0], (void *)(uintptr_t)a[1], a[2]);
        break;
    case COMMAND_LOOP:
    case COMMAND_DEEP_LOOP:
        loop_at(command.kind == COMMAND_LOOP ? 1 : a[0]);
        break;
    case COMMAND_RECURSE:
        recurse();
        break;
    case COMMAND_INDIRECT:
        call_indirect(a[0], a[1] != 0);
        break;
    case COMMAND_WORK:
        work(a[0], a[1]);
        break;
    case COMMAND_STORE_JOB:
        __builtin_memcpy(&job, a, sizeof job);
        save_job();
        if (job.kind == JOB_PAUSE) store_delete(PATH(REBOOT_PATH));
        return false;
    case COMMAND_NAMES:
        write_names(a[0], a[1], a[2]);
        break;
    case COMMAND_LIST_ROOT:
        list_root();
        break;
    }
    save();
    return true;
}

static void count(uint32_t level, uint32_t len)
{
    state.version = VERSION;
    state.level = level;
    if (message[0] == 1) {
        state.externals++;
    } else if (message[1] == 0) {
        state.transfers++;
        state.transfer_bytes = len;
    } else if (message[1] == 1) {
        state.levels++;
        state.forever = 0;
    } else if (message[1] == 3) {
        for (uint32_t i = 0; i < 8; i++)
            state.time = state.time << 8 | message[2 + i];
    }
}

void kernel_run(void)
{
    uint32_t place[2];
    int32_t len;

    if (store_has(PATH(AT_START_PATH)) > 0) {
        store_move(PATH(AT_START_PATH), PATH("/kernel/boot.wasm"));
        ask_reboot();
        return;
    }
    if (!load_job()) return;
    store_read(PATH(STATE_PATH), 0, AT(&state), sizeof state);
    while ((len = read_input(AT(place), AT(message), sizeof message)) > 0) {
        const bool is_info = message[0] == 0 && message[1] == 3;
        const bool is_of_user = message[0] == 1 || message[1] == 0;

        if (is_info) do_job(JOB_AT_INFO);
        if (is_of_user) do_job(JOB_AT_MESSAGE);
        if (is_of_user && message[0] == 0) do_job(JOB_AT_TRANSFER);
        if (message[0] == 1 && len > 1) do_job(message[1] != 0 ? JOB_AT_TEXT : JOB_AT_ZEROS);
        if (message[0] == 1 && len > 1 && message[1] == PAYMENT_MARK) do_job(JOB_AT_PAYMENT);
        if (is_of_user && message[0] == 0 && job.kind == JOB_NEST_AT_TRANSFER) nest(0);
        trace(place, sizeof place);
        trace_number(len + (VERSION << 16));
        trace(message, (uint32_t)len);
        count(place[0], (uint32_t)len);
        save();
        if (is_of_user && job.kind == JOB_ONCE_AFTER_MESSAGE) {
            store_delete(PATH(JOB_PATH));
            do_job(JOB_ONCE_AFTER_MESSAGE);
        }
        if (is_info && job.kind == JOB_PAUSE && state.time < job.rounds) return;
        if (len != 1 + sizeof command || message[0] != 1 || message[1] != COMMAND_MARK) continue;
        __builtin_memcpy(&command, message + 1, sizeof command);
        if (!obey()) return;
    }
    do_job_at_end();
    if (state.forever != 0) ask_reboot();
    if (state.forever != COMMAND_REBOOT_BUSY) return;
    trace_number(0);
    save();
}
