#include "devnet/l1/rollup_node.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/file.h"
#include "common/format/format.h"
#include "common/log.h"
#include "common/wrapped/wrapped.h"
#include "devnet/l1/kernel_log.h"
#include "rollup-kernel/host/host.h"

#define PROTOCOL "u026_026"

/* Invariants: blocks are of rising levels, oldest first, at least one once open; the machine's
 * tree is the head's when no level is open; finalized <= head, and it never falls. */
struct rollup_node {
    struct rollup_identity identity;
    struct engine *engine;
    struct pvm *pvm;
    struct batcher *batcher;
    struct preimages *preimages;
    struct dal *dal;
    struct ledger *ledger;
    struct rollup_store *store;
    FILE *debug_log;
    bool logs_debug;
    struct kernel_log kernel_log;
    struct rollup_block **blocks;
    size_t count;
    bool is_archive, slow_vm_fallback;
    bool exit_on_missing_page;
    bool in_level;
    bool may_inject;
    bool holds_messages, holds_skips;
    bool skips_timelock;
    struct past_upgrades *past_upgrades;
    const char *prefix;
    struct time_skip skip;
    int32_t level;         /* at hand */
    bool is_waiting;       /* for a page */
    uint32_t due;          /* L1 blocks that the node has not begun to process */
    uint32_t degraded_for; /* L1 blocks */
    bool is_done;          /* the level, but for the time that it took */
    uint64_t reveal_us;    /* rollup_node_options */
    uint64_t slot_us;
    uint32_t lost_for; /* requests: the page that the kernel asks for */
    uint64_t delay_us; /* that pages took */
    int64_t timestamp; /* of the level at hand */
    int32_t finalized;
    int32_t floor; /* no reorg goes below: finalized, and what was there at the start */
    struct faults faults;
    /* Head before the last reorg, until a block is made: part of its hash, so that no block comes
     * back. */
    struct digest undone;
    bool failed; /* the store, in a reorg: `failure` */
    struct error_line failure;
};

static bool is_page_lost(struct rollup_node *node)
{
    if (node->lost_for > 0) return --node->lost_for > 0;
    if (faults_decide(&node->faults, FAULT_PAGE_LOST) == 0) return false;
    node->faults.counts[FAULTS_PAGES_LOST]++;
    node->lost_for = node->faults.spec.amount[FAULT_PAGE_LOST];
    return true;
}

static size_t reveal(void *context, uint8_t *ret_page, const struct digest *digest)
{
    struct rollup_node *node = context;
    const size_t len = preimages_get(node->preimages, ret_page, digest);

    if (len == 0 || is_page_lost(node)) return 0;
    node->delay_us += node->reveal_us;
    if (faults_decide(&node->faults, FAULT_PAGE_LATE) != 0) {
        node->faults.counts[FAULTS_PAGES_LATE]++;
        node->delay_us += 1000u * node->faults.spec.amount[FAULT_PAGE_LATE];
    }
    return len;
}

static int32_t slot_page(void *context,
                         uint8_t *ret_page,
                         int32_t published,
                         uint8_t slot,
                         uint32_t page)
{
    struct rollup_node *node = context;

    node->delay_us += node->reveal_us + (page == 0 ? node->slot_us : 0);
    return dal_page(node->dal, ret_page, rollup_node_head(node)->level + 1, published, slot, page);
}

static void debug(void *context, struct bytes text)
{
    struct rollup_node *node = context;

    if (node->logs_debug) kernel_log_add(&node->kernel_log, text);
    if (node->debug_log == NULL) return;
    fwrite(text.data, 1, text.len, node->debug_log);
    fflush(node->debug_log);
}

static void blocks_push(struct rollup_node *node, struct rollup_block *block)
{
    node->blocks = reallocarray(node->blocks, node->count + 1, sizeof(struct rollup_block *));
    CHECK(node->blocks != NULL);
    if (node->count == ROLLUP_BLOCKS_KEPT && !node->is_archive) {
        rollup_block_close(node->blocks[0]);
        node->count--;
        memmove(node->blocks, node->blocks + 1, node->count * sizeof(struct rollup_block *));
    }
    node->blocks[node->count++] = block;
}

static void take_stored(void *context, struct rollup_block *block)
{
    blocks_push(context, block);
}

static enum status read_kernel(struct bytes *ret_kernel, const char *path, struct error_line *error)
{
    uint8_t *data;
    size_t len;

    enum status status = kernel_file_read(&data, &len, path, error);
    if (status != OK) return file_blame(status);
    static struct config config;
    status = pack_read_config(&config, (struct bytes){data, len});
    bool other = status == ERR_NOT_FOUND && len != engine_builtin_wasm().len;
    if (len == 0 || (status != OK && !other)) {
        free(data);
        return error_line_set(error, ERR_CONFIG, "%s: %s", path,
                              status == ERR_NOT_FOUND
                                  ? "not packed: no config section (dsn kernel pack)"
                                  : status_text(status));
    }
    *ret_kernel = (struct bytes){data, len};
    return OK;
}

/* A hash of the parts, for what L1 would make: addresses and block hashes. */
static void hash_of(struct digest *ret, const char *what, const void *data, size_t len)
{
    struct bytes parts[2] = {{(const uint8_t *)what, strlen(what)}, {data, len}};

    crypto_hash(ret, parts, 2);
}

static enum status originate(struct rollup_node *node,
                             const struct rollup_node_options *options,
                             struct error_line *error)
{
    struct bytes kernel;
    struct digest digest;

    if (options->kernel == NULL) {
        return error_line_set(error, ERR_CONFIG, "--kernel: required, as %s is new",
                              options->data_directory);
    }
    enum status status = read_kernel(&kernel, options->kernel, error);
    if (status != OK) return status;
    hash_of(&digest, "rollup", kernel.data, kernel.len);
    memcpy(node->identity.address, digest.bytes, sizeof node->identity.address);
    if (options->rollup_address != NULL &&
        base58_decode(node->identity.address, BASE58_ROLLUP, options->rollup_address) != OK) {
        status = error_line_set(error, ERR_CONFIG, "--rollup-address: not an sr1 address");
    }
    const char *reason;
    engine_entry *entry;
    if (status == OK && engine_find(&entry, &reason, node->engine, kernel) != OK) {
        status = error_line_set(error, ERR_CONFIG, "%s: %s", options->kernel, reason);
    }
    if (status == OK) {
        node->identity.origination_level = ROLLUP_ORIGINATION_LEVEL;
        struct rollup_block *block = calloc(1, sizeof *block);
        CHECK(block != NULL);
        block->level = ROLLUP_ORIGINATION_LEVEL;
        block->state = pvm_originate(kernel);
        hash_of(&block->hash, "block", digest.bytes, sizeof digest.bytes);
        blocks_push(node, block);
        status = rollup_store_begin(node->store, &node->identity, node->blocks, node->count, error);
    }
    free((uint8_t *)(uintptr_t)kernel.data);
    return status;
}

/* Passes a kernel whose committee cannot be read, and a state that has none yet. */
static enum status check_network(const struct rollup_node *node,
                                 struct bytes kernel,
                                 const char *directory,
                                 struct error_line *error)
{
    static struct config config; /* large */
    struct committee stored;
    struct bytes value;
    char key[40];

    if (pack_read_config(&config, kernel) != OK) return OK;
    const struct durable *state = rollup_node_head(node)->state;
    struct config_namespace held = {.number = 0};
    if (durable_value(&value, state, durable_path(ROLLUP_NAMESPACE_KEY)) &&
        value.len == sizeof held)
        memcpy(&held, value.data, sizeof held);
    if (durable_value(&value, state, durable_path("/accepted/digest")) &&
        held.number != config.namespace.number)
        return error_line_set(error, ERR_CONFIG,
                              "%s: holds a rollup of namespace %u; expected namespace %u",
                              directory, held.number, config.namespace.number);
    (void)snprintf(key, sizeof key, ROLLUP_COMMITTEE_KEY,
                   (unsigned long long)config.committee.epoch);
    if (!durable_value(&value, state, durable_path(key))) return OK;
    struct reader reader = reader_make(value.data, value.len);
    if (committee_decode(&stored, &reader) != OK) return OK;
    const struct network_name found = network_name_of(&stored),
                              own = network_name_of(&config.committee);
    struct error_line line;
    if (network_name_check(&found, &own, "it", &line) == OK) return OK;
    return error_line_set(error, ERR_CONFIG, "%s: was originated with another kernel: %s",
                          directory, line.text);
}

static enum status check_identity(const struct rollup_node *node,
                                  const struct rollup_node_options *options,
                                  struct error_line *error)
{
    uint8_t address[20];

    if (options->rollup_address != NULL) {
        if (base58_decode(address, BASE58_ROLLUP, options->rollup_address) != OK) {
            return error_line_set(error, ERR_CONFIG, "--rollup-address: not an sr1 address");
        }
        if (memcmp(address, node->identity.address, sizeof address) != 0) {
            return error_line_set(error, ERR_CONFIG,
                                  "%s: holds another rollup than --rollup-address",
                                  options->data_directory);
        }
    }
    if (options->kernel == NULL) return OK;

    /* The kernel may have been upgraded since; the address tells what was originated. */
    struct bytes kernel;
    struct digest digest;
    enum status status = read_kernel(&kernel, options->kernel, error);
    if (status != OK) return status;
    hash_of(&digest, "rollup", kernel.data, kernel.len);
    status = check_network(node, kernel, options->data_directory, error);
    free((uint8_t *)(uintptr_t)kernel.data);
    if (status != OK) return status;
    if (options->rollup_address == NULL &&
        memcmp(digest.bytes, node->identity.address, sizeof node->identity.address) != 0) {
        return error_line_set(error, ERR_CONFIG, "%s: was originated with another kernel than %s",
                              options->data_directory, options->kernel);
    }
    return OK;
}

/* A machine over the head's state. */
static void make_machine(struct rollup_node *node)
{
    struct pvm_options machine = {.origination_level = node->identity.origination_level,
                                  .reveal = reveal,
                                  .slot_page = slot_page,
                                  .debug = debug,
                                  .context = node,
                                  .slow_vm_fallback = node->slow_vm_fallback,
                                  .can_get_stuck = true};

    memcpy(machine.address, node->identity.address, sizeof machine.address);
    pvm_close(node->pvm);
    node->pvm = pvm_new(&machine, node->engine, durable_snapshot(rollup_node_head(node)->state));
    node->in_level = node->is_done = false;
}

static enum status open_parts(struct rollup_node *node,
                              const struct rollup_node_options *options,
                              struct error_line *error)
{
    char path[4096];
    bool found;

    enum status status = rollup_store_open(&node->store, &found, &node->identity,
                                           options->data_directory, take_stored, node, error);
    if (status != OK) return status;
    snprintf(path, sizeof path, "%s/kernels", options->data_directory);
    node->engine = engine_new(options->kernel_cache != NULL ? options->kernel_cache : path);
    status = found ? check_identity(node, options, error) : originate(node, options, error);
    if (status != OK) return status;
    engine_use_thread(node->engine);
    snprintf(path, sizeof path, "%s/preimages", options->data_directory);
    status =
        preimages_open(&node->preimages, options->preimages != NULL ? options->preimages : path,
                       options->preimages_endpoint, error);
    snprintf(path, sizeof path, "%s/dal", options->data_directory);
    if (status == OK) status = dal_open(&node->dal, path, &node->faults, error);
    if (status == OK)
        status = ledger_open(&node->ledger, &options->ledger, &node->identity,
                             rollup_node_head(node), error);
    if (status != OK) return status;
    if (options->slot_pages > 0) dal_set_slot_pages(node->dal, options->slot_pages);
    dal_attach(node->dal, node->batcher, options->injection_ttl);
    if (options->kernel_debug_log != NULL) {
        node->debug_log = fopen(options->kernel_debug_log, "ae");
        if (node->debug_log == NULL) {
            return error_line_set(error, ERR_CONFIG, "%s: %s", options->kernel_debug_log,
                                  strerror(errno));
        }
    }
    node->logs_debug = options->logs_debug;
    node->prefix = options->prefix != NULL ? options->prefix : "";
    node->slow_vm_fallback = options->slow_vm_fallback;
    node->exit_on_missing_page = options->exit_on_missing_page;
    node->reveal_us = options->reveal_us;
    node->slot_us = options->slot_us;
    make_machine(node);
    /* What was final before is not stored: nothing that is there now is undone. */
    const int32_t head = rollup_node_head(node)->level;
    node->finalized = head - ROLLUP_FINALITY;
    node->floor = head;
    return OK;
}

enum status rollup_node_open(struct rollup_node **ret_node,
                             const struct rollup_node_options *options,
                             struct error_line *error)
{
    struct rollup_node *node = calloc(1, sizeof *node);

    CHECK(node != NULL);
    node->is_archive = options->is_archive;
    if (options->faults != NULL) faults_set(&node->faults, options->faults);
    const struct batcher_options batcher = {options->batching_keys, options->injection_ttl,
                                            options->min_batch_elements};
    node->batcher = batcher_new(batcher, &node->faults);
    enum status status = open_parts(node, options, error);
    if (status != OK) {
        rollup_node_close(node);
        return status;
    }
    *ret_node = node;
    return OK;
}

void rollup_node_close(struct rollup_node *node)
{
    if (node == NULL) return;
    pvm_close(node->pvm);
    engine_close(node->engine);
    batcher_close(node->batcher);
    preimages_close(node->preimages);
    ledger_close(node->ledger);
    past_upgrades_close(node->past_upgrades);
    dal_close(node->dal);
    for (size_t i = 0; i < node->count; i++) {
        rollup_block_close(node->blocks[i]);
    }
    free(node->blocks);
    rollup_store_close(node->store);
    if (node->debug_log != NULL) fclose(node->debug_log);
    free(node);
}

enum status rollup_node_reorg(struct rollup_node *node, uint32_t levels, struct error_line *error)
{
    const struct rollup_block *head = rollup_node_head(node);
    uint64_t most = u64_min(FAULTS_REORG_MAX, (uint64_t)(head->level - node->floor));

    if (levels < 1 || levels > FAULTS_REORG_MAX)
        return error_line_set(error, ERR_CONFIG, "levels: expected 1 to %u: older blocks are final",
                              FAULTS_REORG_MAX);
    if (levels > most)
        return error_line_set(error, ERR_CONFIG,
                              "levels: %u, but only %u blocks on top are not final", levels,
                              (uint32_t)most);
    node->undone = head->hash;
    for (uint32_t i = 0; i < levels; i++)
        rollup_block_close(node->blocks[--node->count]);
    make_machine(node);
    batcher_undo(node->batcher, rollup_node_head(node)->level);
    dal_undo(node->dal, rollup_node_head(node)->level);
    node->faults.counts[FAULTS_REORGS]++;
    node->faults.counts[FAULTS_UNDONE] += levels;
    if (ledger_undo(node->ledger, &node->faults, rollup_node_head(node)->level, &node->failure) !=
            OK ||
        rollup_store_begin(node->store, &node->identity, node->blocks, node->count,
                           &node->failure) != OK)
        node->failed = true;
    return OK;
}

/* A reorg before the level at hand, when the faults say so and there is something to undo. */
static void maybe_reorg(struct rollup_node *node)
{
    uint64_t random = faults_decide(&node->faults, FAULT_REORG);
    struct error_line error;

    if (random == 0) return;
    uint32_t levels = 1 + (uint32_t)(random % node->faults.spec.amount[FAULT_REORG]);
    while (levels > 0 && rollup_node_reorg(node, levels, &error) != OK)
        levels--;
}

/* What the protocol tells of slots in the level at hand. Publishers are those that the kernel was packed with. */
static size_t slots_of(const struct bytes **ret_messages, struct rollup_node *node, int32_t level)
{
    struct config_settings settings = {.publishers_count = 0};
    struct bytes value;

    const struct durable *state = rollup_node_head(node)->state;
    const bool is_wrapped = durable_value(&value, state, durable_path(WRAPPED_PROGRESS_PATH));
    const char *path = is_wrapped ? WRAPPED_PREFIX "/settings" : "/settings";
    if (durable_value(&value, state, durable_path(path))) {
        struct reader reader = reader_make(value.data, value.len);
        config_settings_decode(&settings, &reader);
    }
    return dal_messages(ret_messages, node->dal, level, &settings);
}

void rollup_node_skip_timelock(struct rollup_node *node)
{
    node->skips_timelock = true;
}

void rollup_node_replay_upgrades(struct rollup_node *node,
                                 const struct past_upgrades_options *options)
{
    node->past_upgrades =
        past_upgrades_open(options, &node->identity, rollup_node_head(node)->state);
}

bool rollup_node_advance(struct rollup_node *node, uint64_t seconds)
{
    return time_skip_add(&node->skip, rollup_node_head(node)->level, seconds);
}

void rollup_node_hold_messages(struct rollup_node *node, bool holds)
{
    node->holds_messages = holds;
}

void rollup_node_hold_skips(struct rollup_node *node, bool holds)
{
    node->holds_skips = holds;
}

static void begin_level(struct rollup_node *node)
{
    const struct bytes *messages;

    node->due--;
    maybe_reorg(node);
    const struct rollup_block *head = rollup_node_head(node);
    const int32_t skipped =
        node->holds_skips ? 0 : time_skip_take(&node->skip, head->state, node->prefix);
    node->timestamp += skipped;
    struct pvm_level level = {.level = head->level + skipped + 1,
                              .predecessor_timestamp = head->timestamp + skipped};
    memcpy(level.predecessor, head->hash.bytes, sizeof level.predecessor);
    if (head->level == ROLLUP_ORIGINATION_LEVEL) {
        level.migration = PROTOCOL;
        level.predecessor_timestamp = node->timestamp; /* the origination has no time of its own */
    }
    dal_next_block(node->dal, level.level);
    size_t count = batcher_next_block(&messages, node->batcher);
    if (node->logs_debug && durable_has(head->state, durable_path(WRAPPED_PROGRESS_PATH)) != 0)
        kernel_log_plain_messages(node->identity.address, messages, count);
    level.slots_count = slots_of(&level.slots, node, level.level);
    level.transfers_count = ledger_next_block(&level.transfers, node->ledger,
                                              pvm_durable(node->pvm), head, node->finalized);
    if (node->skips_timelock) time_skip_timelock(pvm_durable(node->pvm));
    past_upgrades_prepare(node->past_upgrades, pvm_durable(node->pvm));
    node->level = level.level;
    pvm_begin(node->pvm, &level, messages, count);
    node->in_level = true;
}

void rollup_node_inject(struct rollup_node *node)
{
    if (node->may_inject && !node->holds_messages) batcher_inject(node->batcher);
    node->may_inject = false;
}

void rollup_node_tick(struct rollup_node *node, int64_t now)
{
    const bool is_idle = rollup_node_blocks_late(node) == 0;

    if (!is_idle && node->degraded_for == 0 && !(node->in_level && node->is_waiting)) return;
    rollup_node_inject(node);
    node->due++;
    if (now > node->timestamp) node->timestamp = now; /* Tezos' time never goes back */
    if (node->degraded_for > 0) node->degraded_for--;
    if (is_idle && faults_decide(&node->faults, FAULT_DEGRADED) != 0)
        node->degraded_for = node->faults.spec.amount[FAULT_DEGRADED];
}

uint32_t rollup_node_blocks_late(const struct rollup_node *node)
{
    return node->due + node->in_level;
}

bool rollup_node_is_degraded(const struct rollup_node *node)
{
    return node->degraded_for > 0;
}

static void copy_outbox(struct outbox *ret_outbox, const struct pvm *pvm)
{
    const struct bytes *messages;
    size_t count = pvm_outbox(&messages, pvm);

    ret_outbox->messages = calloc(count > 0 ? count : 1, sizeof *ret_outbox->messages);
    CHECK(ret_outbox->messages != NULL);
    for (size_t i = 0; i < count; i++) {
        uint8_t *data = malloc(messages[i].len + 1);
        CHECK(data != NULL);
        memcpy(data, messages[i].data, messages[i].len);
        ret_outbox->messages[i] = (struct bytes){data, messages[i].len};
    }
    ret_outbox->count = (uint32_t)count;
}

/* The level is done: its block is stored, then it is the head. */
static enum rollup_step make_block(struct rollup_node *node, struct error_line *error)
{
    const struct rollup_block *head = rollup_node_head(node);
    struct rollup_block *block = calloc(1, sizeof *block);
    const struct bytes *messages;
    struct digest state;

    CHECK(block != NULL);
    block->level = node->level;
    block->timestamp = node->timestamp;
    const bool follows_skip = block->level > head->level + 1;
    block->messages = (uint32_t)pvm_messages(&messages, node->pvm);
    block->state = durable_snapshot(pvm_durable(node->pvm));
    copy_outbox(&block->outbox, node->pvm);

    durable_hash(&state, block->state, durable_path(""));
    struct bytes parts[5] = {{(const uint8_t *)"block", 5},
                             {head->hash.bytes, sizeof head->hash.bytes},
                             {(const uint8_t *)&block->timestamp, sizeof block->timestamp},
                             {state.bytes, sizeof state.bytes},
                             {node->undone.bytes, sizeof node->undone.bytes}};
    crypto_hash(&block->hash, parts, 5);
    if (rollup_store_append(node->store, block, head->state, error) != OK) {
        rollup_block_close(block);
        return ROLLUP_FAILED;
    }
    blocks_push(node, block);
    node->in_level = node->is_done = false;
    node->undone = (struct digest){{0}};
    if (node->finalized < block->level - ROLLUP_FINALITY)
        node->finalized = block->level - ROLLUP_FINALITY;
    if (node->floor < node->finalized) node->floor = node->finalized;
    if (follows_skip) node->floor = block->level; /* undoing it would undo the skip */
    batcher_included(node->batcher, block->level);
    if (node->due == 0) {
        node->may_inject = true;
        batcher_cut(node->batcher, BATCHER_AT_HEAD);
        dal_make_operations(node->dal);
    }
    if (rollup_store_is_long(node->store) &&
        rollup_store_begin(node->store, &node->identity, node->blocks, node->count, error) != OK) {
        return ROLLUP_FAILED;
    }
    return ROLLUP_BLOCK;
}

/* The machine waits for a page. */
static enum rollup_step wait_for_page(const struct rollup_node *node, struct error_line *error)
{
    const struct digest *missing = pvm_missing(node->pvm);
    char hex[2 * sizeof missing->bytes + 1];

    if (!node->exit_on_missing_page || digest_is_zero(missing) ||
        (node->lost_for == 0 && !preimages_refused(node->preimages)))
        return ROLLUP_WAITING;
    hex_encode(hex, missing->bytes, sizeof missing->bytes);
    error_line_set(error, ERR_MISSING,
                   "level %d: page 00%s is refused: octez ends here, and so does "
                   "--exit-on-missing-page",
                   rollup_node_head(node)->level + 1, hex);
    return ROLLUP_FAILED;
}

enum rollup_step rollup_node_step(struct rollup_node *node, struct error_line *error)
{
    if (node->failed) {
        *error = node->failure;
        return ROLLUP_FAILED;
    }
    if (rollup_node_blocks_late(node) == 0 || node->degraded_for > 0) return ROLLUP_IDLE;
    if (!node->in_level) begin_level(node);
    if (node->is_done) return make_block(node, error);
    node->is_waiting = false;
    const bool had_trapped = pvm_traps(node->pvm) > 0;
    const enum pvm_result result = pvm_step(node->pvm);
    kernel_log_flush(&node->kernel_log);
    if (!had_trapped && pvm_traps(node->pvm) > 0) log_warn("the kernel trapped");
    switch (result) {
    case PVM_LEVEL_DONE:
        node->is_done = node->delay_us > 0;
        return node->is_done ? ROLLUP_AGAIN : make_block(node, error);
    case PVM_AGAIN:
        return ROLLUP_AGAIN;
    case PVM_WAITING:
        node->is_waiting = true;
        return wait_for_page(node, error);
    case PVM_COMPILING:
        return ROLLUP_COMPILING;
    case PVM_BROKEN:
        break;
    }
    error_line_set(error, ERR_IO, "level %d: %s", rollup_node_head(node)->level + 1,
                   pvm_error(node->pvm));
    return ROLLUP_FAILED;
}

uint64_t rollup_node_take_delay(struct rollup_node *node)
{
    const uint64_t delay = node->delay_us;

    node->delay_us = 0;
    return delay;
}

struct batcher *rollup_node_batcher(struct rollup_node *node)
{
    return node->batcher;
}

struct ledger *rollup_node_ledger(struct rollup_node *node)
{
    return node->ledger;
}

struct dal *rollup_node_dal(struct rollup_node *node)
{
    return node->dal;
}

const struct rollup_identity *rollup_node_identity(const struct rollup_node *node)
{
    return &node->identity;
}

const struct rollup_block *rollup_node_head(const struct rollup_node *node)
{
    CHECK(node->count >= 1);
    return node->blocks[node->count - 1];
}

const struct rollup_block *rollup_node_level(const struct rollup_node *node, int32_t level)
{
    if (level > rollup_node_head(node)->level) return NULL;
    for (size_t i = node->count; i-- > 0;)
        if (node->blocks[i]->level <= level) return node->blocks[i];
    return NULL;
}

const struct rollup_block *rollup_node_block(const struct rollup_node *node, const char *id)
{
    const struct rollup_block *head = rollup_node_head(node);
    struct digest hash;
    char *end;

    if (strcmp(id, "head") == 0) return head;
    if (strcmp(id, "cemented") == 0)
        return node->blocks[u64_minus(node->count, ROLLUP_BLOCKS_KEPT)];
    if (strcmp(id, "finalized") == 0) {
        const struct rollup_block *block = rollup_node_level(node, node->finalized);
        return block != NULL ? block : node->blocks[0];
    }
    if (base58_decode(hash.bytes, BASE58_BLOCK, id) == OK) {
        for (size_t i = node->count; i-- > 0;) {
            if (digest_equal(&node->blocks[i]->hash, &hash)) return node->blocks[i];
        }
        return NULL;
    }
    long level = strtol(id, &end, 10);
    if (end == id || *end != '\0' || level < 0 || level > INT32_MAX) return NULL;
    return rollup_node_level(node, (int32_t)level);
}

const struct digest *rollup_node_missing(const struct rollup_node *node)
{
    return pvm_missing(node->pvm);
}

int32_t rollup_node_finalized(const struct rollup_node *node)
{
    return node->finalized;
}

struct faults *rollup_node_faults(struct rollup_node *node)
{
    return &node->faults;
}
