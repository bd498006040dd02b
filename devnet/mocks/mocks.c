#include "devnet/mocks/mocks.h"

#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/dev_clock.h"
#include "common/dev_files.h"
#include "common/log.h"
#include "devnet/committee/mock_consensus.h"
#include "devnet/l1/local_rollup.h"
#include "devnet/mocks/catch_up.h"
#include "devnet/mocks/mock_kernel.h"
#include "devnet/mocks/replays.h"
#include "sequencer/kernel_flag.h"
#include "sequencer/scratch.h"

#define PATH_BYTES (MOCKS_DIRECTORY_BYTES + 32u)

/* A level here is a second, and an outbox message lasts as many days as on Tezos. */
#define OUTBOX_LEVELS (6 * LEDGER_OUTBOX_LEVELS)

struct mocks {
    const struct settings *settings;
    struct mocks_run run;
    bool is_reloaded; /* this run follows another */
    enum mocks_end end;
    const struct committee *start;
    const char *kernel; /* --kernel, or `packed` */
    char packed[PATH_BYTES];
    bool is_built;   /* --kernel is not packed, so its author is still changing it */
    bool is_wrapped; /* that kernel */
    struct dev_stamp
        stamp; /* of --kernel before this run read it, so that no later change is missed */
    struct local_rollup *rollup;
    struct catch_up *catch_up; /* of a new rollup of `dsn dev`, or NULL */
    struct mock_kernel *watch;
    struct engine *compiler; /* of the kernel's next version, or NULL */
};

struct mocks *mocks_new(const struct settings *settings)
{
    struct mocks *mocks = calloc(1, sizeof *mocks);

    CHECK(mocks != NULL);
    mocks->settings = settings;
    return mocks;
}

void mocks_free(struct mocks *mocks)
{
    free(mocks);
}

bool mocks_are_used(const struct mocks *mocks)
{
    return mocks->settings->mock_consensus || mocks->settings->mock_rollup;
}

void mocks_begin(struct mocks *mocks, struct mocks_run run)
{
    mocks->run = run;
    mocks->is_reloaded = mocks->end == MOCKS_END_RELOAD;
    mocks->end = MOCKS_END_NONE;
    mocks->is_wrapped = false;
}

static void end_run(struct mocks *mocks, enum mocks_end end)
{
    mocks->end = end;
    event_base_loopbreak(mocks->run.base);
}

enum status mocks_open_committee(struct mocks *mocks,
                                 struct consensus **consensus,
                                 struct error_line *error)
{
    const struct settings *settings = mocks->settings;

    if (!settings->mock_consensus) return OK;
    if (settings->namespace > 0)
        return error_line_set(
            error, ERR_CONFIG,
            "--namespace: unknown namespace %u; --mock-consensus has only namespace 0",
            settings->namespace);
    if (settings->own_node_url.count > 0)
        return error_line_set(error, ERR_CONFIG, "--own-node-url: --mock-consensus has no members");
    return mock_consensus_open(consensus, &mocks->run.network->first, mocks->run.base,
                               mocks->run.directory, error);
}

/* ---- the kernel ------------------------------------------------------------------------------ */

static enum status pack(struct mocks *mocks, struct error_line *error)
{
    const struct settings *settings = mocks->settings;
    const struct config_namespace ns =
        pack_namespace(&mocks->run.network->first.committee, (namespace_t)settings->namespace);
    const struct mock_kernel_source source = {mocks->is_built ? settings->kernel : NULL,
                                              settings->parameters,
                                              settings->governance,
                                              settings->mock_bridge_timeout,
                                              settings->setup,
                                              settings->preimages,
                                              settings->wrapping,
                                              settings->kernel_state.count > 0};

    return mock_kernel_pack(&mocks->is_wrapped, mocks->packed, &source, mocks->start, ns, error);
}

enum status mocks_pack_kernel(struct mocks *mocks,
                              const char **ret_kernel,
                              const struct committee *start,
                              struct error_line *error)
{
    const struct settings *settings = mocks->settings;

    mocks->start = start;
    mocks->stamp = dev_stamp_of(settings->kernel);
    mocks->is_built = settings->mock_rollup && mock_kernel_is_built(settings->kernel);
    if (!mocks->is_built &&
        mock_kernel_refuse_wrapping(settings->setup, &settings->wrapping, error) != OK)
        return ERR_CONFIG;
    if (!mocks->is_built && settings->governance[0] != '\0')
        return error_line_set(error, ERR_CONFIG, "--governance: only with an unpacked --kernel");
    const bool packs = mocks->is_built || (settings->kernel[0] == '\0' && mocks_are_used(mocks));

    (void)snprintf(mocks->packed, sizeof mocks->packed, "%s/kernel.wasm", mocks->run.directory);
    *ret_kernel = mocks->kernel = packs ? mocks->packed : settings->kernel;
    return packs ? pack(mocks, error) : OK;
}

/* NULL: the file is not watched. After a failure too, `dsn dev` must not wait for it. */
static void note_watched(const struct mocks *mocks, const struct dev_watched *watched)
{
    char path[PATH_BYTES];
    struct error_line error;

    (void)snprintf(path, sizeof path, "%s/" DEV_FILE_WATCHED, mocks->run.directory);
    if (watched != NULL) {
        if (file_replace(path, (struct bytes){(const uint8_t *)watched, sizeof *watched}, &error) ==
            OK)
            return;
        log_warn("%s", error.text);
    }
    (void)unlink(path);
}

/* The old kernel serves until the new one is in the cache, where the next run finds it. */
static bool on_new_kernel(void *context, struct dev_stamp stamp)
{
    struct mocks *mocks = context;
    struct error_line error;

    if (mocks->compiler == NULL) mocks->compiler = engine_new(mocks->run.kernel_cache);
    if (engine_is_compiling(mocks->compiler)) return false;
    engine_use_thread(mocks->compiler);
    enum status status = pack(mocks, &error);
    if (status == OK) status = kernel_flag_find(mocks->compiler, "--kernel", mocks->packed, &error);
    if (status == ENGINE_COMPILING) return false;
    engine_close(mocks->compiler);
    mocks->compiler = NULL;
    if (status != OK) {
        log_error("%s; going on with the one before it", error.text);
        note_watched(mocks, &(struct dev_watched){stamp, true});
        return true;
    }
    log_info("sequencer: a new kernel gets all transactions again");
    end_run(mocks, MOCKS_END_RELOAD);
    return true;
}

/* ---- the rollup ------------------------------------------------------------------------------ */

static void on_rollup_failed(void *mocks)
{
    end_run(mocks, MOCKS_END_FAILED);
}

/* A built kernel gets a new rollup in each run, so nothing that the sequencer could save would be valid in the next. */
static void keep_nothing(struct sequencer_options *options)
{
    options->state_directory = NULL;
    options->copy_directory = NULL;
    options->outcome_directory = NULL;
    options->calls_directory = NULL;
}

/* After `dsn rewind`, the rollup and the sequencer's stores are ahead of the committee. */
static enum status follow_rewind(const struct mocks *mocks,
                                 const struct rollup_node_options *node,
                                 const struct sequencer_options *options,
                                 struct error_line *error)
{
    const char *const stale[] = {node->data_directory, options->state_directory,
                                 options->copy_directory, options->outcome_directory,
                                 options->calls_directory};
    char journal[PATH_BYTES];
    uint64_t time_ms;

    if (!replays_is_rewound(&time_ms, mocks->run.directory)) return OK;
    for (size_t i = 0; i < sizeof stale / sizeof stale[0]; i++)
        if (stale[i] != NULL) scratch_delete_tree(stale[i]);
    (void)snprintf(journal, sizeof journal, "%s/" DEV_FILE_TRANSFERS, mocks->run.directory);
    return ledger_cut_journal(journal, time_ms, error);
}

static void connect_sequencer(struct mocks *mocks,
                              struct sequencer_options *options,
                              const struct address *address)
{
    const struct rollup_block *head = rollup_node_head(local_rollup_node(mocks->rollup));

    options->rollup_node = url_of_address(address);
    options->rollup_node.port = local_rollup_port(mocks->rollup);
    options->batcher = options->publisher = options->rollup_node;
    /* Its separate node for DAL slots. */
    (void)snprintf(options->publisher.path, sizeof options->publisher.path, "/publisher/1");
    if (mocks->is_wrapped) options->kernel_is_pinned = false; /* its author tries upgrades */
    if (dev_clock_is_used() && head->level == ROLLUP_ORIGINATION_LEVEL)
        mocks->catch_up = catch_up_open(mocks->run.base, mocks->rollup, options);
}

enum status mocks_open_rollup(struct mocks *mocks,
                              struct sequencer_options *options,
                              struct error_line *error)
{
    const struct settings *settings = mocks->settings;
    char directory[PATH_BYTES], journal[PATH_BYTES], upgrades[PATH_BYTES], address[BASE58_TEXT_MAX];
    struct local_rollup_options mock = {
        .node = {.data_directory = directory,
                 .kernel = mocks->kernel,
                 .kernel_cache = mocks->run.kernel_cache,
                 .preimages = settings->preimages[0] != '\0' ? settings->preimages : NULL,
                 .logs_debug = mocks->is_wrapped,
                 .slow_vm_fallback = mocks->is_wrapped, /* for a guest's extra stack */
                 .prefix =
                     settings->kernel_state.count > 0 ? settings->kernel_state.items[0] : NULL,
                 .ledger.cement_levels = ROLLUP_FINALITY,
                 .ledger.outbox_levels = OUTBOX_LEVELS,
                 .batching_keys = settings->batching_keys},
        .address = {"127.0.0.1", (uint16_t)settings->mock_rollup_port},
        .any_host = settings->allow_any_host,
        .block_time_us = settings->block_time,
        .committee_path = settings->mock_consensus ? NULL : settings->committee,
        .asks_members = mocks->is_reloaded, /* a start must not wait for them */
        .network = options->committee->digest,
        .on_failed = on_rollup_failed,
        .context = mocks,
    };

    CHECK(settings->mock_rollup);
    (void)snprintf(directory, sizeof directory, "%s/rollup", mocks->run.directory);
    enum status status = follow_rewind(mocks, &mock.node, options, error);
    if (status == OK)
        status = replays_note(&options->replays, &options->rewinds, mocks->run.directory,
                              mocks->kernel, error);
    if (status != OK) return status;
    if (mocks->is_built) {
        /* Calls are signed for an address, so it stays when the kernel changes, and each namespace has its own. */
        const struct digest id =
            namespace_chain_id(&options->committee->digest, options->namespace);

        scratch_delete_tree(directory);
        base58_encode(address, BASE58_ROLLUP, id.bytes);
        mock.node.rollup_address = address;
        (void)snprintf(journal, sizeof journal, "%s/" DEV_FILE_TRANSFERS, mocks->run.directory);
        mock.node.ledger.journal = journal;
        (void)snprintf(upgrades, sizeof upgrades, "%s/upgrades", mocks->run.directory);
        mock.upgrades = upgrades;
        keep_nothing(options);
    }
    status = local_rollup_open(&mocks->rollup, mocks->run.base, &mock, error);
    if (status == OK) connect_sequencer(mocks, options, &mock.address);
    return status;
}

void mocks_serve(struct mocks *mocks, struct sequencer *sequencer)
{
    if (!mocks->settings->mock_rollup) return;
    if (mocks->catch_up != NULL) catch_up_start(mocks->catch_up, sequencer);
    note_watched(mocks, mocks->is_built ? &(struct dev_watched){mocks->stamp, false} : NULL);
    if (mocks->is_built)
        mocks->watch = mock_kernel_watch(mocks->run.base, mocks->settings->kernel, mocks->stamp,
                                         on_new_kernel, mocks);
}

enum mocks_end mocks_end(const struct mocks *mocks)
{
    return mocks->end;
}

void mocks_close(struct mocks *mocks)
{
    mock_kernel_close(mocks->watch);
    engine_close(mocks->compiler);
    catch_up_close(mocks->catch_up);
    local_rollup_close(mocks->rollup);
    mocks->catch_up = NULL;
    mocks->watch = NULL;
    mocks->compiler = NULL;
    mocks->rollup = NULL;
}
