#include "rollup-kernel/host/pvm.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/format/format.h"
#include "rollup-kernel/host/kernel_module.h"
#include "rollup-kernel/host/pack.h"
#include "rollup-kernel/host/pvm_state.h"

#define KERNEL_PATH           "/kernel/boot.wasm"
#define REBOOT_PATH           "/kernel/env/reboot"
#define FALLBACK_PATH         "/readonly/kernel/boot.wasm"
#define STUCK_PATH            "/readonly/kernel/env/stuck"
#define UPGRADE_ERROR_PATH    "/readonly/kernel/env/upgrade_error"
#define REBOOT_COUNTER_PATH   "/readonly/kernel/env/reboot_counter"
#define TOO_MANY_REBOOTS_PATH "/readonly/kernel/env/too_many_reboot"
#define VERSION               "2.0.0-r7"

/* First two bytes of internal messages. */
static const uint8_t message_start[2] = {0, 1};
static const uint8_t message_info[2] = {0, 3};
static const uint8_t message_migration[2] = {0, 4};
static const uint8_t message_end[2] = {0, 2};
static const uint8_t message_external[1] = {1};

static const struct bytes nothing = {(const uint8_t *)"", 0};

void message_list_add(struct message_list *list, struct bytes first, struct bytes second)
{
    if (list->count == list->capacity) {
        list->capacity = list->capacity < 64 ? 64 : 2 * list->capacity;
        list->items = realloc(list->items, list->capacity * sizeof *list->items);
        CHECK(list->items != NULL);
    }
    uint8_t *data = malloc(first.len + second.len + 1);
    CHECK(data != NULL);
    memcpy(data, first.data, first.len);
    if (second.len > 0) memcpy(data + first.len, second.data, second.len);
    list->items[list->count++] = (struct bytes){data, first.len + second.len};
}

void message_list_truncate(struct message_list *list, size_t count)
{
    while (list->count > count) {
        list->count--;
        free((uint8_t *)(uintptr_t)list->items[list->count].data);
    }
}

void message_list_close(struct message_list *list)
{
    message_list_truncate(list, 0);
    free(list->items);
}

struct pvm *pvm_new(const struct pvm_options *options,
                    struct engine *engine,
                    struct durable *durable)
{
    struct pvm *pvm = calloc(1, sizeof *pvm);

    CHECK(pvm != NULL);
    pvm->options = *options;
    pvm->engine = engine;
    pvm->durable = durable;
    return pvm;
}

void pvm_close(struct pvm *pvm)
{
    if (pvm == NULL) return;
    message_list_close(&pvm->inbox);
    message_list_close(&pvm->outbox);
    durable_close(pvm->durable);
    kernel_module_close(pvm->module);
    free(pvm);
}

struct durable *pvm_originate(struct bytes kernel)
{
    struct durable *durable = durable_new();

    durable_set(durable, durable_path(KERNEL_PATH), kernel);
    durable_set(durable, durable_path(REBOOT_PATH), nothing);
    durable_set(durable, durable_path(PVM_VERSION_PATH), durable_path(VERSION));
    return durable;
}

static void add_info(struct pvm *pvm, const struct pvm_level *level)
{
    uint8_t body[40];
    struct writer writer = writer_make(body, sizeof body);

    writer_u64_be(&writer, (uint64_t)level->predecessor_timestamp);
    writer_copy(&writer, level->predecessor, sizeof level->predecessor);
    message_list_add(&pvm->inbox, (struct bytes){message_info, sizeof message_info},
                     writer_view(&writer));
}

static void add_migration(struct pvm *pvm, const char *protocol)
{
    uint8_t body[68];
    struct writer writer = writer_make(body, sizeof body);
    struct bytes name = durable_path(protocol);

    writer_u32_be(&writer, (uint32_t)name.len);
    writer_copy(&writer, name.data, name.len);
    CHECK(!writer.failed);
    message_list_add(&pvm->inbox, (struct bytes){message_migration, sizeof message_migration},
                     writer_view(&writer));
}

void pvm_begin(struct pvm *pvm,
               const struct pvm_level *level,
               const struct bytes *externals,
               size_t count)
{
    CHECK(!pvm->in_level);
    pvm->in_level = true;
    pvm->level = level->level;
    pvm->reboots_left = PVM_REBOOTS_MAX;
    pvm->next = 0;
    message_list_truncate(&pvm->inbox, 0);
    message_list_truncate(&pvm->outbox, 0);

    message_list_add(&pvm->inbox, (struct bytes){message_start, sizeof message_start}, nothing);
    add_info(pvm, level);
    if (level->migration != NULL) add_migration(pvm, level->migration);
    for (size_t i = 0; i < count; i++) {
        CHECK(externals[i].len <= PVM_EXTERNAL_BYTES_MAX);
        message_list_add(&pvm->inbox, (struct bytes){message_external, 1}, externals[i]);
    }
    for (size_t i = 0; i < level->transfers_count; i++)
        message_list_add(&pvm->inbox, level->transfers[i], nothing);
    for (size_t i = 0; i < level->slots_count; i++)
        message_list_add(&pvm->inbox, level->slots[i], nothing);
    message_list_add(&pvm->inbox, (struct bytes){message_end, sizeof message_end}, nothing);
}

enum kernel { KERNEL_READY, KERNEL_REPLACED, KERNEL_COMPILING, KERNEL_BROKEN };

/* Where a rollup node ends, but one with the slower interpreter goes on. */
static void fail_fast_engine(struct pvm *pvm, const char *reason)
{
    snprintf(pvm->failure, sizeof pvm->failure,
             "%.300s: a rollup node ends here, unless it runs with --slow-vm-fallback", reason);
    pvm->error = pvm->failure;
}

static bool has_fallback(const struct pvm *pvm)
{
    struct digest broken, fallback;

    durable_hash(&broken, pvm->durable, durable_path(KERNEL_PATH));
    durable_hash(&fallback, pvm->durable, durable_path(FALLBACK_PATH));
    return durable_has(pvm->durable, durable_path(FALLBACK_PATH)) != 0 &&
           !digest_equal(&fallback, &broken);
}

/* The last kernel that ran comes back, and the run that should have been ends: messages of its level
 * are lost. */
static enum kernel replace_kernel(struct pvm *pvm)
{
    static const char text[] = "kernel cannot run, and the one before is back: ";

    if (!has_fallback(pvm)) return KERNEL_BROKEN;
    if (!pvm->options.slow_vm_fallback) {
        fail_fast_engine(pvm, pvm->error);
        return KERNEL_BROKEN;
    }
    durable_copy(pvm->durable, durable_path(FALLBACK_PATH), durable_path(KERNEL_PATH));
    durable_set(pvm->durable, durable_path(UPGRADE_ERROR_PATH), nothing);
    if (pvm->options.debug != NULL) {
        pvm->options.debug(pvm->options.context, durable_path(text));
        pvm->options.debug(pvm->options.context, durable_path(pvm->error));
        pvm->options.debug(pvm->options.context, durable_path("\n"));
    }
    return KERNEL_REPLACED;
}

bool pvm_is_loaded(const struct pvm *pvm)
{
    struct digest hash;

    durable_hash(&hash, pvm->durable, durable_path(KERNEL_PATH));
    return pvm->entry != NULL && digest_equal(&hash, &pvm->kernel_hash);
}

/* Finds the code of /kernel/boot.wasm when that changed. */
static enum status find_kernel(struct pvm *pvm)
{
    struct bytes wasm;

    if (pvm_is_loaded(pvm)) return OK;
    pvm->error = "a branch runs only the kernel of its model";
    if (pvm->engine == NULL) return ERR_IO;

    bool present = durable_value(&wasm, pvm->durable, durable_path(KERNEL_PATH));
    enum status status = ERR_MALFORMED;
    pvm->error = "there is no kernel";
    if (present) status = engine_find(&pvm->entry, &pvm->error, pvm->engine, wasm);
    if (status == OK) {
        kernel_module_close(pvm->module);
        pvm->module = kernel_module_retain(pvm->entry);
        durable_hash(&pvm->kernel_hash, pvm->durable, durable_path(KERNEL_PATH));
        durable_copy(pvm->durable, durable_path(KERNEL_PATH), durable_path(FALLBACK_PATH));
    }
    return status;
}

enum pvm_result pvm_load(struct pvm *pvm)
{
    const enum status status = find_kernel(pvm);

    pvm->is_kernel_refused = status == ERR_MALFORMED;
    return status == OK ? PVM_AGAIN : status == ENGINE_COMPILING ? PVM_COMPILING : PVM_BROKEN;
}

bool pvm_would_fall_back(const struct pvm *pvm)
{
    return pvm->is_kernel_refused && has_fallback(pvm);
}

struct pvm *pvm_branch(struct pvm *model, const struct durable *durable)
{
    struct pvm *branch = pvm_new(&model->options, NULL, durable_snapshot(durable));
    struct durable *own = model->durable;

    CHECK(!model->in_level);
    model->durable = branch->durable;
    const enum status status = find_kernel(model);
    model->durable = own;
    if (status != OK) {
        pvm_close(branch);
        return NULL;
    }
    branch->entry = model->entry;
    branch->module = kernel_module_retain(model->entry);
    branch->kernel_hash = model->kernel_hash;
    return branch;
}

static enum kernel prepare_kernel(struct pvm *pvm)
{
    if (pvm->cannot_start) return replace_kernel(pvm);
    const enum status status = find_kernel(pvm);

    if (status == OK) return KERNEL_READY;
    if (status == ENGINE_COMPILING) return KERNEL_COMPILING;
    /* A full disk says nothing about the kernel: do not touch the state. */
    return status == ERR_MALFORMED ? replace_kernel(pvm) : KERNEL_BROKEN;
}

static void write_reboot_counter(struct pvm *pvm, uint32_t count)
{
    uint8_t bytes[4];
    struct writer writer = writer_make(bytes, sizeof bytes);

    writer_u32(&writer, count);
    durable_set(pvm->durable, durable_path(REBOOT_COUNTER_PATH), writer_view(&writer));
}

static bool has_wrapped_kernel(const struct durable *durable)
{
    struct bytes wasm;

    return durable != NULL && durable_value(&wasm, durable, durable_path(KERNEL_PATH)) &&
           pack_is_wrapped(wasm);
}

/* Whether the machine goes on after a run that Octez' fast engine fails. Otherwise it sets the error. */
static bool survives(struct pvm *pvm, int end, bool has_overflowed, bool is_wrapped)
{
    const bool may_be_stuck = end == ENGINE_STUCK || (has_overflowed && !is_wrapped);

    if (may_be_stuck && (pvm->options.can_get_stuck || !pvm->options.slow_vm_fallback)) {
        pvm->error =
            has_overflowed
                ? "the kernel overflowed its stack: on Tezos, a rollup stops for good at "
                  "60000 nested calls"
                : "the kernel used a null pointer to a function, an index beyond a table, "
                  "or a capacity of 2^31 or more: on Tezos, a rollup can stop for good here";
        return false;
    }
    if (!pvm->options.slow_vm_fallback)
        fail_fast_engine(pvm, has_overflowed ? "the kernel overflowed its stack"
                                             : "a division of the kernel overflowed");
    return pvm->options.slow_vm_fallback;
}

/* Runs the kernel; false when the run is to be undone, for the result in `ret`. `before` is the storage that the caller then
 * restores, or NULL. */
static bool run_kernel(enum pvm_result *ret, struct pvm *pvm, const struct durable *before)
{
    struct engine_call call = {
        .host = &host_calls, .context = pvm, .has_large_stack = pvm->needs_large_stack};
    const int end = pvm->entry->run(pvm->entry, &call);

    if (call.error != NULL) pvm->error = call.error;
    *ret = end == ENGINE_SUSPENDED ? PVM_WAITING : PVM_BROKEN;
    if (end == ENGINE_SUSPENDED || end == ENGINE_NODE_ENDS) return false;
    if (end == ENGINE_NOT_STARTED) {
        pvm->error = "the kernel traps before kernel_run, in a segment or its start function";
        pvm->cannot_start = before != NULL;
        return false;
    }
    const bool needs_large_stack = call.has_overflowed && has_wrapped_kernel(before);
    if ((end == ENGINE_FAILED || end == ENGINE_STUCK) &&
        !survives(pvm, end, call.has_overflowed, needs_large_stack))
        return false;
    /* Octez' interpreter has no native stack, so there a wrapped guest goes on to its own limit of depth. */
    pvm->needs_large_stack = needs_large_stack;
    if (pvm->needs_large_stack) return false;
    pvm->runs++;
    if (end == ENGINE_RETURNED) {
        durable_delete_value(pvm->durable, durable_path(STUCK_PATH));
        durable_delete_value(pvm->durable, durable_path(UPGRADE_ERROR_PATH));
    } else {
        pvm->traps++;
        durable_set(pvm->durable, durable_path(STUCK_PATH), nothing);
    }
    return true;
}

/* After a run: another one in this level, or the level's end. */
static enum pvm_result end_run(struct pvm *pvm)
{
    bool reboot = durable_has(pvm->durable, durable_path(REBOOT_PATH)) % 2 == 1;

    durable_delete_value(pvm->durable, durable_path(REBOOT_PATH));
    if (reboot && pvm->reboots_left > 0) {
        pvm->reboots_left--;
        return PVM_AGAIN;
    }
    if (reboot) {
        durable_set(pvm->durable, durable_path(TOO_MANY_REBOOTS_PATH), nothing);
    } else {
        durable_delete_value(pvm->durable, durable_path(TOO_MANY_REBOOTS_PATH));
    }
    /* Between levels the machine is about to reboot: into the run that has the next inbox. */
    durable_set(pvm->durable, durable_path(REBOOT_PATH), nothing);
    write_reboot_counter(pvm, PVM_REBOOTS_MAX + 1);
    pvm->in_level = false;
    return PVM_LEVEL_DONE;
}

static enum pvm_result try_step(struct pvm *pvm)
{
    struct durable *before = durable_snapshot(pvm->durable);
    const size_t next = pvm->next;
    const size_t outbox = pvm->outbox.count;
    engine_entry *const entry = pvm->entry;
    const struct digest kernel_hash = pvm->kernel_hash;
    enum pvm_result result = PVM_BROKEN;

    durable_delete_value(pvm->durable, durable_path(REBOOT_PATH));
    write_reboot_counter(pvm, pvm->reboots_left);
    const enum kernel kernel = prepare_kernel(pvm);
    if (kernel == KERNEL_REPLACED || (kernel == KERNEL_READY && run_kernel(&result, pvm, before))) {
        result = end_run(pvm);
    }
    if (kernel == KERNEL_COMPILING) result = PVM_COMPILING;
    if (result != PVM_LEVEL_DONE && result != PVM_AGAIN) {
        durable_close(pvm->durable);
        pvm->durable = before;
        if (pvm->entry != entry) pvm->entry = NULL; /* the one before may be unloaded */
        pvm->kernel_hash = kernel_hash;
        pvm->next = next;
        message_list_truncate(&pvm->outbox, outbox);
    } else {
        durable_close(before);
    }
    return result;
}

enum pvm_result pvm_step(struct pvm *pvm)
{
    CHECK(pvm->in_level);
    enum pvm_result result = try_step(pvm);

    if (pvm->needs_large_stack || pvm->cannot_start) result = try_step(pvm);
    pvm->needs_large_stack = pvm->cannot_start = false;
    return result;
}

enum pvm_result pvm_step_watched(struct pvm *pvm, const struct pvm_watcher *watcher)
{
    pvm->watcher = watcher;
    const enum pvm_result result = pvm_step(pvm);

    pvm->watcher = NULL;
    return result;
}

enum pvm_result pvm_finish(struct pvm *pvm)
{
    enum pvm_result result;

    do {
        result = pvm_step(pvm);
    } while (result == PVM_AGAIN);
    return result;
}

bool pvm_run_alone(struct pvm *pvm, struct durable *durable)
{
    struct durable *own = pvm->durable;
    enum pvm_result result;

    CHECK(!pvm->in_level);
    pvm->durable = durable;
    pvm->next = pvm->inbox.count;
    const bool has_run = prepare_kernel(pvm) == KERNEL_READY && run_kernel(&result, pvm, NULL);
    message_list_truncate(&pvm->outbox, 0);
    pvm->durable = own;
    return has_run;
}

struct durable *pvm_durable(struct pvm *pvm)
{
    return pvm->durable;
}

size_t pvm_messages(const struct bytes **ret_messages, const struct pvm *pvm)
{
    *ret_messages = pvm->inbox.items;
    return pvm->inbox.count;
}

size_t pvm_outbox(const struct bytes **ret_messages, const struct pvm *pvm)
{
    *ret_messages = pvm->outbox.items;
    return pvm->outbox.count;
}

uint64_t pvm_runs(const struct pvm *pvm)
{
    return pvm->runs;
}

uint64_t pvm_traps(const struct pvm *pvm)
{
    return pvm->traps;
}

const struct digest *pvm_missing(const struct pvm *pvm)
{
    return &pvm->missing;
}

const char *pvm_error(const struct pvm *pvm)
{
    return pvm->error;
}
