#include "observer/ipfs/publisher.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/metrics.h"
#include "common/timer.h"
#include "observer/ipfs/kubo.h"
#include "observer/ipfs/pages.h"
#include "observer/ipfs/progress.h"

/* An upload ends with the pre-block that reaches this number of pages: 4 MB, plus at most 3 MiB. */
#define UPLOAD_PAGES 1024u

/* After a failure, or an upload that was not full. */
#define PAUSE_US 1000000u

/* A failure that lasts is logged again after this time. */
#define REMINDER_US 60000000u

struct publisher {
    struct archive *archive;
    const struct lineage *lineage;
    struct kubo kubo;
    struct event *timer;
    struct progress saved;
    struct progress upload; /* replaces `saved` when the upload is pinned */
    uint32_t upload_pages;
    bool upload_links_roots;
    uint64_t pages;
    uint64_t failures;
    uint64_t reminder_us; /* 0: the last attempt did not fail */
};

static uint64_t next_index(const struct publisher *publisher)
{
    return u64_max(publisher->saved.last + 1, archive_first(publisher->archive));
}

static uint64_t backlog(const struct publisher *publisher)
{
    return u64_minus(archive_last(publisher->archive) + 1, next_index(publisher));
}

static void set_progress(struct publisher *publisher, struct progress progress)
{
    publisher->saved = progress;
    archive_hold(publisher->archive, progress.last + 1);
}

static void fail(struct publisher *publisher, const char *cause)
{
    const uint64_t now_us = clock_now_us();

    publisher->failures++;
    timer_arm(publisher->timer, u64_max(now_us + PAUSE_US, publisher->kubo.backoff.until_us));
    if (now_us < publisher->reminder_us) return;
    publisher->reminder_us = now_us + REMINDER_US;
    log_error(
        "ipfs: cannot publish to --ipfs-api, so the archive keeps all pre-blocks from %" PRIu64
        " on: %s",
        next_index(publisher), cause);
}

static void succeed(struct publisher *publisher, uint64_t pause_us)
{
    if (publisher->reminder_us != 0) log_info("ipfs: publishing again");
    publisher->reminder_us = 0;
    publisher->kubo.backoff.pause_us = 0;
    timer_arm(publisher->timer, clock_now_us() + pause_us);
}

static void on_imported(void *context, enum status status, const char *failure)
{
    struct publisher *publisher = context;
    const uint64_t skipped = publisher->upload.skipped - publisher->saved.skipped;
    const char *directory = archive_directory(publisher->archive);
    struct error_line error;

    if (status != OK) {
        /* Kubo may lack an earlier block, or be too slow to read the group. That must not stop publishing. */
        if (publisher->upload_links_roots) roots_end_group(&publisher->saved.roots);
        fail(publisher, failure);
        return;
    }
    if (roots_write(&publisher->upload.roots, directory, &error) != OK ||
        progress_write(&publisher->upload, directory, &error) != OK) {
        fail(publisher, error.text);
        return;
    }
    if (skipped > 0)
        log_error("ipfs: pre-blocks %" PRIu64 " to %" PRIu64
                  " are not in the archive; publish them from another observer",
                  publisher->saved.last + 1, publisher->saved.last + skipped);
    set_progress(publisher, publisher->upload);
    publisher->pages += publisher->upload_pages;
    succeed(publisher, publisher->upload_pages >= UPLOAD_PAGES ? 0 : PAUSE_US);
}

static void upload_next(struct publisher *publisher)
{
    const uint64_t first = next_index(publisher);
    uint64_t last = first - 1;
    struct car car;

    if (backlog(publisher) == 0) {
        succeed(publisher, PAUSE_US);
        return;
    }
    car_init(&car);
    while (car.pages < UPLOAD_PAGES &&
           pages_collect(&car, publisher->archive, publisher->lineage, last + 1))
        last++;
    if (last < first) {
        fail(publisher, "that pre-block cannot be read from the archive");
    } else {
        const uint64_t gap = first - 1 - publisher->saved.last;
        struct roots roots = publisher->saved.roots;

        roots_finish_car(&roots, &car, first, last);
        publisher->upload =
            (struct progress){last, publisher->saved.skipped + gap, car.root, roots};
        publisher->upload_links_roots = car.links_roots;
        publisher->upload_pages = car.pages;
        kubo_import(&publisher->kubo, &car, on_imported);
    }
    car_close(&car);
}

static void on_checked(void *context, enum status status, const char *failure)
{
    struct publisher *publisher = context;

    if (status == ERR_IO) {
        fail(publisher, failure);
        return;
    }
    if (status == ERR_NOT_FOUND && publisher->saved.last > 0) {
        log_warn("ipfs: the node no longer pins pre-block %" PRIu64
                 "; publishing the whole archive again",
                 publisher->saved.last);
        set_progress(publisher, (struct progress){.last = 0});
    }
    upload_next(publisher);
}

/* Before the first upload the root is zeros, and the check only shows that the node answers. */
static void on_timer(evutil_socket_t fd, short what, void *context)
{
    struct publisher *publisher = context;

    (void)fd;
    (void)what;
    kubo_check_pin(&publisher->kubo, &publisher->saved.root, on_checked);
}

static enum status open_without_url(const struct publisher_options *options,
                                    struct error_line *error)
{
    struct progress progress;
    struct error_line ignored;

    if (options->token_file[0] != '\0')
        return error_line_set(error, ERR_CONFIG, "--ipfs-token-file: only with --ipfs-api");
    if (progress_read(&progress, archive_directory(options->archive), &ignored) == OK &&
        progress.last > 0)
        log_warn("ipfs: without --ipfs-api, pre-blocks after %" PRIu64
                 " may be deleted unpublished",
                 progress.last);
    return OK;
}

enum status publisher_open(struct publisher **ret,
                           struct event_base *base,
                           const struct publisher_options *options,
                           struct error_line *error)
{
    struct progress progress;

    *ret = NULL;
    if (options->url[0] == '\0') return open_without_url(options, error);
    struct publisher *publisher = calloc(1, sizeof *publisher);
    CHECK(publisher != NULL);
    *publisher = (struct publisher){
        .archive = options->archive,
        .lineage = options->lineage,
        .kubo = {.base = base, .context = publisher},
        .timer = event_new(base, -1, 0, on_timer, publisher),
    };
    CHECK(publisher->timer != NULL);
    enum status status = url_read_flag(&publisher->kubo.url, "--ipfs-api", options->url, error);
    if (status == OK)
        status =
            client_access_load(&publisher->kubo.access, publisher->kubo.url.is_https,
                               options->tls_ca, "--ipfs-token-file", options->token_file, error);
    if (status == OK) status = progress_read(&progress, archive_directory(options->archive), error);
    if (status != OK) {
        publisher_close(publisher);
        return status;
    }
    set_progress(publisher, progress);
    log_info("ipfs: publishing from pre-block %" PRIu64 " on", next_index(publisher));
    event_active(publisher->timer, 0, 0);
    *ret = publisher;
    return OK;
}

void publisher_write_metrics(const struct publisher *publisher, FILE *out)
{
    if (publisher == NULL) return;
    const struct metric metrics[] = {
        {"ipfs_up", "gauge", publisher->reminder_us == 0, "0 while publishing fails."},
        {"ipfs_last_index", "gauge", (double)publisher->saved.last,
         "Last pre-block whose pages are pinned."},
        {"ipfs_backlog_preblocks", "gauge", (double)backlog(publisher),
         "Archived pre-blocks that wait to be published."},
        {"ipfs_skipped_preblocks", "gauge", (double)publisher->saved.skipped,
         "Pre-blocks left out because the archive did not have them."},
        {"ipfs_pages_total", "counter", (double)publisher->pages, "Pages published."},
        {"ipfs_failures_total", "counter", (double)publisher->failures,
         "Attempts to publish that failed."},
    };
    metrics_write(out, "dsn_observer_", metrics, sizeof metrics / sizeof metrics[0]);
}

void publisher_close(struct publisher *publisher)
{
    if (publisher == NULL) return;
    kubo_close(&publisher->kubo);
    timer_free(publisher->timer);
    free(publisher);
}
