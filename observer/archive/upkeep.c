/* What the archive does as time passes: it syncs its log, flushes, forgets the oldest pre-blocks and frees their files. */
#include "observer/archive/internal.h"

/* What is added is on disk after so long. */
#define SYNC_MS 30000u

/* Each flush leaves a file, so it waits for so many bytes: a little less than RocksDB would. The age limits what damage to the log
 * can cost. */
#define FLUSH_BYTES (MEMTABLE_BYTES / 4u * 3u)
#define FLUSH_MS    (6u * 3600u * 1000u)

/* The default of archive_options.slack_bytes. The least is two memtables, so that ordinary traffic never waits. */
#define SLACK_SHARE     8u
#define SLACK_BYTES_MIN (2u * MEMTABLE_BYTES)

/* In one call. */
#define DROPS_MAX 4096u

/* Between two attempts to open the files again. */
#define RETRY_MS 5000u

/* ---- the thread that waits for the disk ------------------------------------------------------ */

/* A file goes once all its sub-DAGs are deleted or copied, and the few rows that name them are merged. */
static void compact(struct archive *archive, struct span span)
{
    const struct key from = rows_number_key(0, span.first), until = rows_number_key(0, span.last);

    if (span.last > 0) db_compact(archive->db, SUBDAGS, rows_view(&from), rows_view(&until));
}

static void *do_job(void *context)
{
    struct archive *archive = context;
    struct job *job = &archive->job;

    db_sync(archive->db);
    job->has_failed = job->flushes && !db_flush_all(archive->db);
    if (job->flushes && !job->has_failed) {
        compact(archive, job->dropped);
        compact(archive, job->copied);
    }
    atomic_store(&archive->is_job_done, true);
    return NULL;
}

/* Without room for a flush the archive takes no more, although its log may still have some. */
static void begin_job(struct archive *archive, bool flushes)
{
    if (archive_failure(archive) != NULL || !db_need_room(archive->db)) return;
    archive->job = (struct job){flushes, .dropped = archive->dropped, .copied = archive->copied,
                                .bytes_before = archive->bytes_before};
    archive->is_unsynced = false;
    if (flushes) {
        archive->is_unflushed = false;
        archive->dropped = archive->copied = (struct span){0};
    }
    if (flushes && archive->job.dropped.last > 0)
        log_info("archive: pre-blocks before %llu are gone", (unsigned long long)archive->first);
    atomic_store(&archive->is_job_done, false);
    CHECK(pthread_create(&archive->thread, NULL, do_job, archive) == 0);
    archive->has_job = true;
}

static void end_job(struct archive *archive)
{
    if (!archive->has_job) return;
    CHECK(pthread_join(archive->thread, NULL) == 0);
    archive->has_job = false;
    if (archive->job.flushes) archive->bytes_freed = archive->job.bytes_before;
    if (!archive->job.has_failed) return;
    archive->is_unflushed = true;
    db_poll(archive->db); /* for the reason */
    db_fail(archive->db, "a flush has failed");
}

/* False if it did not try. A log that has lost its end must not leave a hole before the next pre-block. */
static bool retry(struct archive *archive)
{
    uint64_t bytes;

    if (!db_retry(archive->db)) return false;
    if (archive->last > 0 && !rows_bytes_up_to(archive, &bytes, archive->last))
        db_fail(archive->db, "the last pre-blocks are lost; restart the observer");
    return true;
}

void upkeep_finish(struct archive *archive)
{
    end_job(archive);
    if (!archive->is_unflushed) return;
    (void)retry(archive);
    begin_job(archive, true);
    end_job(archive);
    if (archive_failure(archive) != NULL && archive->is_unsynced) db_sync(archive->db);
}

/* ---- forgetting ------------------------------------------------------------------------------ */

void archive_hold(struct archive *archive, uint64_t index)
{
    archive->held = index;
}

static bool is_too_much(struct archive *archive, uint64_t index, uint64_t bytes, uint64_t now_ms)
{
    const struct archive_options *options = &archive->options;
    struct archive_block block;

    if (archive->held != 0 && index >= archive->held) return false;
    if (options->bytes_max != 0 && bytes > options->bytes_max) return true;
    return options->age_ms_max != 0 && archive_block(archive, &block, index) &&
           block.learnt_ms + options->age_ms_max < now_ms;
}

/* Row by row, because each deleted range slows every read until the next flush. The digest stays: it is few bytes, and says that
 * there was such a pre-block. So does the last header, which has the bytes before the next. */
static void drop(struct archive *archive, uint64_t index)
{
    rows_drop(archive, SUBDAGS, 0, index);
    rows_drop(archive, BLOCKS, 'E', index);
    rows_drop(archive, BLOCKS, 'U', index);
    rows_drop(archive, BLOCKS, 'B', index - 1);
}

static void drop_oldest(struct archive *archive, uint64_t now_ms)
{
    const uint64_t end = u64_min(archive->last, archive->first + DROPS_MAX);
    uint64_t first = archive->first, bytes_before = archive->bytes_before, bytes;

    while (first < end && is_too_much(archive, first, archive->bytes_all - bytes_before, now_ms) &&
           rows_bytes_up_to(archive, &bytes, first)) {
        drop(archive, first++);
        bytes_before = bytes;
    }
    if (first == archive->first || !rows_commit(archive)) return;
    atomic_store(&archive->first, first);
    archive->bytes_before = bytes_before;
    archive->dropped.last = first - 1;
}

static uint64_t slack_bytes(const struct archive *archive)
{
    const struct archive_options *options = &archive->options;

    return options->slack_bytes > 0 ? options->slack_bytes
                                    : u64_max(options->bytes_max / SLACK_SHARE, SLACK_BYTES_MIN);
}

void archive_trim(struct archive *archive, uint64_t now_ms)
{
    if (archive_failure(archive) == NULL && archive->options.bytes_max > 0 &&
        u64_minus(archive_bytes(archive), archive->options.bytes_max) >= slack_bytes(archive) / 8)
        drop_oldest(archive, now_ms);
}

/* Of deleted sub-DAGs that files may still hold. */
static uint64_t unfreed_bytes(const struct archive *archive)
{
    return archive->bytes_before - archive->bytes_freed;
}

bool archive_is_crowded(const struct archive *archive)
{
    return archive->options.bytes_max > 0 && unfreed_bytes(archive) >= slack_bytes(archive);
}

/* ---- each call ------------------------------------------------------------------------------- */

static bool is_flush_due(const struct archive *archive, uint64_t now_ms)
{
    return unfreed_bytes(archive) >= slack_bytes(archive) / 2 ||
           (db_unflushed_bytes(archive->db) >= FLUSH_BYTES && !db_is_flushing(archive->db)) ||
           (archive->is_unflushed && now_ms - archive->flushed_ms >= FLUSH_MS) ||
           (archive->copied.last > 0 && archive->small_files == NULL);
}

/* The differences wrap if the clock is set back, and then all is due. */
static void do_what_is_due(struct archive *archive, uint64_t now_ms)
{
    if (archive->flushed_ms == 0) archive->flushed_ms = now_ms;
    if (archive->small_files == NULL && now_ms >= archive->listing_ms) {
        small_files_list(archive);
        archive->listing_ms = now_ms + FLUSH_MS;
    }
    if (archive->small_files != NULL) small_files_copy(archive);
    const bool flushes = is_flush_due(archive, now_ms);

    if (!flushes && (!archive->is_unsynced || now_ms - archive->synced_ms < SYNC_MS)) return;
    begin_job(archive, flushes);
    archive->synced_ms = now_ms;
    if (flushes) archive->flushed_ms = now_ms;
}

void archive_tend(struct archive *archive, uint64_t now_ms)
{
    if (atomic_load(&archive->is_job_done)) end_job(archive);
    db_poll(archive->db);
    if (now_ms >= archive->retry_ms && !archive->has_job && retry(archive))
        archive->retry_ms = now_ms + RETRY_MS;
    if (archive_failure(archive) == NULL && !archive->has_job) do_what_is_due(archive, now_ms);
    if (archive_failure(archive) == NULL) drop_oldest(archive, now_ms);
}
