/* A member's disk is bounded by its flags. It refuses the transactions of a namespace for whose rollup it holds too much, and
 * at rest its data directory shrinks to what docs/operate/node.md says. While it catches up, the directory grows by no more
 * than that, however much its peers keep. Without any flag, and whatever the rollups do, a node never fills its disk. */
#include "consensus/core/batch_table.h"
#include "consensus/history/run_file.h"
#include "tests/system/programs/limits.h"
#include "tests/system/world/checkers/checkers.h"

#define HELD_BYTES_MIN   (4 * MIB)
#define RETAIN_BYTES_MIN MIB

/* A node measures what it holds once a second. */
#define MEASURE_DELAY (5 * SIM_SECOND)

/* Whatever its flags say, a node keeps the batches of so many rounds in each of the epochs that it still runs. */
#define KEPT_ROUNDS    (8 * (uint64_t)limits_gc_depth)
#define RUNNING_EPOCHS 3u

/* The manual's 130 MiB are mostly RocksDB's write buffers and segments of 128 MiB. These take their place. */
#define SPARE_SEGMENTS           3u
#define META_BYTES_MIN           (4 * MIB)
#define META_BYTES_PER_ROUND     (MEMBERS_MAX * KIB)
#define META_ROUNDS_PER_PREBLOCK 16u

/* Not counted: it is at most 0.2 % of a real segment, but up to 6 % of a simulated one. */
#define SEGMENT_HEADER_BYTES (4 * KIB)

/* What a member may have asked its peers for when it reaches its limit. */
#define UNDER_WAY_BYTES (RUN_BYTES + BATCH_FETCH_BYTES)

/* Of a disk that nothing else writes to and nobody enlarges. */
#define FREE_BYTES_MIN (256 * KIB)

static uint64_t fullest_percent;

/* ---- what is held for a rollup --------------------------------------------------------------- */

/* UINT64_MAX if only the free space limits it. */
static uint64_t held_limit(const struct machine *machine, namespace_t ns)
{
    if (world.namespaces[ns].held_quota > 0) return world.namespaces[ns].held_quota;
    if ((machine->follows >> ns & 1) == 0 || machine->retention.bytes < RETAIN_BYTES_MIN)
        return UINT64_MAX;
    return u64_max(machine->retention.bytes, HELD_BYTES_MIN);
}

/* A member that is behind gets pre-blocks long after they were first seen, and holds them only from then on. */
static struct {
    uint64_t newest;  /* index that it has served */
    uint64_t late_at; /* when it last served a new one that was late */
} chains[MACHINES_MAX][NAMESPACES_MAX];

static void on_preblock(const struct machine *machine, namespace_t ns, const struct subdag *subdag)
{
    if (subdag->id <= chains[machine->number][ns].newest) return;
    chains[machine->number][ns].newest = subdag->id;
    if (record_at(ns, subdag->id)->seen + SIM_SECOND < sim_now())
        chains[machine->number][ns].late_at = sim_now();
}

/* After a restart a node estimates what it holds from the mean size of a pre-block, so it may take twice the limit. */
static void on_receipt(const struct transaction *transaction)
{
    const struct machine *machine = transaction->machine;
    const namespace_t ns = transaction->ns;
    const uint64_t limit = held_limit(machine, ns);
    uint64_t held = 0;

    if (limit == UINT64_MAX || machine->wipes > 0 || machine->may_fail_until > 0) return;
    if (transaction->submitted < chains[machine->number][ns].late_at + MEASURE_DELAY) return;
    for (uint64_t index = world.namespaces[ns].rollup.finalized + 1; index <= record_tip(ns);
         index++) {
        const struct recorded *item = record_at(ns, index);

        if (item != NULL && item->seen + MEASURE_DELAY < transaction->submitted &&
            index >= retention_first_kept(machine, ns) && retention_has_served(machine, ns, index))
            held += item->log_bytes;
    }
    if (held > 2 * limit)
        sim_fail("quota: %s took a transaction of namespace %u while it held %" PRIu64
                 " KiB for its rollup, and the limit is %" PRIu64 " KiB",
                 machine->name, ns, held / KIB, limit / KIB);
}

/* ---- the data directory ---------------------------------------------------------------------- */

/* The bytes of the pre-blocks in the last rounds of the running epochs. */
static uint64_t recent_bytes(void)
{
    round_t last_rounds[RUNNING_EPOCHS] = {0};
    uint64_t bytes = 0;

    for (int pass = 0; pass < 2; pass++) {
        for (namespace_t ns = 0; ns < world.namespaces_count; ns++) {
            for (uint64_t index = record_tip(ns); index > 0; index--) {
                const struct recorded *item = record_at(ns, index);

                if (item == NULL) continue;
                const uint64_t age = world.epoch - item->header.epoch;

                if (age >= RUNNING_EPOCHS) break;
                last_rounds[age] = u64_max(last_rounds[age], item->header.round);
                if (pass == 1 && item->header.round + KEPT_ROUNDS >= last_rounds[age])
                    bytes += item->log_bytes;
            }
        }
    }
    return bytes;
}

/* The manual's K, and how many pre-blocks it is. */
static uint64_t kept_bytes(uint64_t *ret_count, const struct machine *machine)
{
    const struct retention *retention = &machine->retention;
    uint64_t by_count = 0, for_rollups = 0;

    *ret_count = 0;
    for (namespace_t ns = 0; ns < world.namespaces_count; ns++) {
        const uint64_t tip = record_tip(ns);
        const uint64_t first = retention->count > 0 ? u64_minus(tip, retention->count) + 1 : 1;
        const bool is_awaited = ns > 0 && (machine->follows >> ns & 1) == 0;
        const uint64_t needed = is_awaited ? 1 : retention_first_kept(machine, ns);
        uint64_t bytes = record_log_bytes(ns, needed, tip);

        if (is_awaited && world.namespaces[ns].held_quota == 0 && world.settings.early_bytes > 0)
            bytes = u64_min(bytes, world.settings.early_bytes);
        by_count += record_log_bytes(ns, first, tip);
        for_rollups += bytes;
        *ret_count += tip + 1 - u64_min(first, needed);
    }
    return for_rollups + (retention->bytes > 0 ? u64_min(by_count, retention->bytes) : by_count);
}

/* Apart, so that the allowance for one does not hide the growth of the other. */
struct usage {
    uint64_t payload; /* batch logs and run files */
    uint64_t meta;
};

static struct usage present_bound(const struct machine *machine)
{
    const uint64_t stores = u64_min(world.epoch + 1, RUNNING_EPOCHS);
    const uint64_t limit = machine->retention.bytes;
    uint64_t count;
    const uint64_t kept = kept_bytes(&count, machine);
    const uint64_t older_meta = count * META_ROUNDS_PER_PREBLOCK * META_BYTES_PER_ROUND;

    return (struct usage){.payload = kept * 42 / 10 + recent_bytes() +
                                     stores * SPARE_SEGMENTS * world.settings.segment_bytes,
                          .meta = stores * (META_BYTES_MIN + KEPT_ROUNDS * META_BYTES_PER_ROUND) +
                                  (limit > 0 ? u64_min(older_meta, limit + kept) : older_meta)};
}

/* A node asks RocksDB to free only large ranges of deleted rows, so a store at rest can keep its earlier size. */
static struct usage bound_of(const struct machine *machine)
{
    static uint64_t highest_meta[MACHINES_MAX];
    struct usage bound = present_bound(machine);

    bound.meta = highest_meta[machine->number] = u64_max(highest_meta[machine->number], bound.meta);
    return bound;
}

/* A run file is deleted whole, so the one in which a namespace's history begins also has older pre-blocks. */
static bool is_partly_pruned_run(const struct machine *machine, const char *path)
{
    struct range range;

    if (!run_file_range(&range, strrchr(path, '/') + 1)) return false;
    const uint64_t oldest = machine->status.oldest[tagged_namespace(range.begin)];
    return tagged_number(range.begin) < oldest && oldest < tagged_number(range.end);
}

struct counting {
    const struct machine *machine;
    struct usage *usage;
};

static void count_file(void *argument, const char *path, uint64_t size)
{
    const struct counting *counting = argument;
    struct usage *usage = counting->usage;

    if (strstr(path, "/meta") != NULL)
        usage->meta += size;
    else if (strstr(path, "/batches/") != NULL)
        usage->payload += u64_minus(size, SEGMENT_HEADER_BYTES);
    else if (is_partly_pruned_run(counting->machine, path))
        usage->payload += u64_minus(size, RUN_BYTES);
    else if (strcmp(path, DATA_DIRECTORY "/reserve") != 0)
        usage->payload += size;
}

struct named_files {
    struct sim_host *host;
    uint64_t bytes;
};

static void add_named(void *argument, const char *path, uint64_t size)
{
    struct named_files *files = argument;

    (void)size;
    files->bytes += sim_disk_used(files->host, path);
}

/* Of files that are deleted but still open. */
static uint64_t nameless_bytes(struct sim_host *host)
{
    struct named_files files = {host, 0};

    sim_disk_walk(host, "/", add_named, &files);
    return sim_disk_used(host, "/") - files.bytes;
}

static struct usage usage_of(const struct machine *machine)
{
    struct usage used = {.payload = nameless_bytes(machine->host)};

    sim_disk_walk(machine->host, DATA_DIRECTORY, count_file, &(struct counting){machine, &used});
    return used;
}

static uint64_t percent_of_bound(struct usage *ret_used, const struct machine *machine)
{
    const struct usage bound = bound_of(machine);

    *ret_used = usage_of(machine);
    return u64_max(100 * ret_used->payload / bound.payload, 100 * ret_used->meta / bound.meta);
}

static void note_file(void *unused, const char *path, uint64_t size)
{
    (void)unused;
    world_note("  %8" PRIu64 " KiB %s", size / KIB, path);
}

static void check_directory(const struct machine *machine, uint64_t since)
{
    struct usage used;
    uint64_t percent;

    while ((percent = percent_of_bound(&used, machine)) > 100 && sim_now() < since + PATIENCE)
        sim_sleep(SIM_SECOND);
    fullest_percent = u64_max(fullest_percent, percent);
    if (percent <= 100) return;
    sim_disk_walk(machine->host, DATA_DIRECTORY, note_file, NULL);
    note_file(NULL, "deleted but open", nameless_bytes(machine->host));
    sim_fail("disk: %s has %" PRIu64 " KiB of payload and %" PRIu64
             " KiB of metadata, and its flags allow %" PRIu64 " and %" PRIu64,
             machine->name, used.payload / KIB, used.meta / KIB, bound_of(machine).payload / KIB,
             bound_of(machine).meta / KIB);
}

static void at_rest(void)
{
    const uint64_t since = sim_now() + world.cementing_delay;

    for (uint32_t i = 0; i < members_count(); i++)
        if (member_at(i)->retention.count > 0 || member_at(i)->retention.bytes > 0)
            check_directory(member_at(i), since);
}

/* ---- catching up ----------------------------------------------------------------------------- */

/* Since the member was last complete, had no limit, or lost its disk. */
struct catch_up {
    uint32_t wipes;
    uint64_t first_bytes; /* of payload, then */
    uint64_t bound_bytes; /* the highest since */
};

static bool is_catching_up(const struct machine *machine)
{
    const struct node_status *status = &machine->status;

    return !status->is_ready ||
           status->missing_preblocks + status->missing_batches + status->lag_preblocks > 0;
}

/* A member keeps everything while a rollup node does not answer it. */
static bool may_keep_all(const struct machine *machine)
{
    for (namespace_t ns = 0; ns < world.namespaces_count; ns++)
        if (world.namespaces[ns].rollup.url[0] != '\0' &&
            sim_now() < world.faults_end + MEASURE_DELAY)
            return true;
    return machine->retention.count == 0 && machine->retention.bytes == 0;
}

static void on_status(const struct machine *machine)
{
    static struct catch_up catch_ups[MACHINES_MAX];
    struct catch_up *catch_up = &catch_ups[machine->number];

    if (!sim_disk_exists(machine->host, DATA_DIRECTORY)) return;
    if (machine->has_small_disk &&
        sim_disk_used(machine->host, "/") + FREE_BYTES_MIN > sim_disk_size(machine->host))
        sim_fail("disk: %s has filled its disk", machine->name);
    const uint64_t used = usage_of(machine).payload;
    if (catch_up->wipes != machine->wipes) *catch_up = (struct catch_up){.wipes = machine->wipes};
    if (!is_catching_up(machine) || may_keep_all(machine) || machine->is_leaving) {
        *catch_up = (struct catch_up){.wipes = machine->wipes, .first_bytes = used};
        return;
    }
    if (machine->node.process == NULL) return;
    catch_up->bound_bytes = u64_max(catch_up->bound_bytes, present_bound(machine).payload);
    if (used <= catch_up->first_bytes + catch_up->bound_bytes + UNDER_WAY_BYTES) return;
    sim_disk_walk(machine->host, DATA_DIRECTORY, note_file, NULL);
    sim_fail("disk: the payload of %s has grown from %" PRIu64 " to %" PRIu64
             " KiB while it catches up, and its flags allow %" PRIu64,
             machine->name, catch_up->first_bytes / KIB, used / KIB, catch_up->bound_bytes / KIB);
}

static void report(FILE *out)
{
    fprintf(out, "disk at %" PRIu64 " %% of its bound, ", fullest_percent);
}

const struct checker disk_checker = {.on_preblock = on_preblock,
                                     .on_receipt = on_receipt,
                                     .on_status = on_status,
                                     .at_pause = at_rest,
                                     .at_rest = at_rest,
                                     .report = report};
