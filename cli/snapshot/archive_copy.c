#include "cli/snapshot/archive_copy.h"

#include <event2/event.h>

#include "common/clock.h"
#include "common/log.h"

struct copy {
    struct archive *archive;
    struct event_base *base;
    struct members *members;
    struct members_stream *stream;
    struct error_line *error;
    enum archive_copied result;
    uint64_t tip;
    uint64_t oldest;   /* that the server has, once it refused an older one; else 0 */
    uint64_t progress; /* at the last check */
};

static void on_tip(void *context, const struct members_tip *tip)
{
    struct copy *copy = context;

    if (tip != NULL) {
        copy->tip = tip->certified;
        copy->result =
            copy->tip <= archive_last(copy->archive) ? ARCHIVE_COPY_COMPLETE : ARCHIVE_COPY_PARTIAL;
    }
    event_base_loopbreak(copy->base);
}

static bool on_item(void *context, const struct verify_item *item, struct bytes subdag)
{
    struct copy *copy = context;

    if (!archive_add(copy->archive, item, subdag, clock_wall_ms())) {
        (void)error_line_set(copy->error, ERR_IO, "%s: cannot be written",
                             archive_directory(copy->archive));
        copy->result = ARCHIVE_COPY_FAILED;
    } else if (item->certified && item->preblock.index >= copy->tip) {
        copy->result = ARCHIVE_COPY_COMPLETE;
    } else {
        archive_tend(copy->archive, clock_wall_ms());
        return true;
    }
    members_pause(copy->stream, true);
    event_base_loopbreak(copy->base);
    return true;
}

static void on_ended(void *context, const struct stream_end *end)
{
    struct copy *copy = context;

    log_info("snapshot: %s", end->reason);
    copy->oldest = end->oldest;
    event_base_loopbreak(copy->base);
}

/* Pre-blocks that wait for their certificate or handover are progress too. */
static void check_progress(evutil_socket_t fd, short what, void *context)
{
    struct copy *copy = context;
    const uint64_t progress = members_received(copy->stream) + archive_last(copy->archive);

    (void)fd;
    (void)what;
    if (progress <= copy->progress) event_base_loopbreak(copy->base);
    copy->progress = progress;
}

static void follow(struct copy *copy, uint64_t from, uint64_t timeout_us)
{
    const struct timeval timeout = {(time_t)(timeout_us / 1000000),
                                    (suseconds_t)(timeout_us % 1000000)};
    struct event *timer = event_new(copy->base, -1, EV_PERSIST, check_progress, copy);
    struct archive_block block;
    const struct members_follow options = {
        .from = from,
        .previous = archive_block(copy->archive, &block, from) ? &block.digest : NULL,
        .on_item = on_item,
        .on_ended = on_ended,
        .context = copy,
    };

    CHECK(timer != NULL);
    event_add(timer, &timeout);
    copy->oldest = 0;
    copy->stream = members_follow(copy->members, &options);
    event_base_dispatch(copy->base);
    members_leave(copy->stream);
    event_free(timer);
}

enum archive_copied archive_copy(struct archive *archive,
                                 struct event_base *base,
                                 const struct members_options *source,
                                 uint64_t timeout_us,
                                 struct error_line *error)
{
    struct copy copy = {
        .archive = archive, .base = base, .error = error, .result = ARCHIVE_COPY_NO_TIP};

    if (members_open(&copy.members, base, source, error) != OK) return ARCHIVE_COPY_FAILED;
    if (members_ask_tip(copy.members, on_tip, &copy)) event_base_dispatch(base);
    const char *refusal = members_tip_refusal(copy.members);
    if (copy.result == ARCHIVE_COPY_NO_TIP && refusal != NULL) {
        copy.result = ARCHIVE_COPY_REFUSED;
        (void)error_line_set(error, ERR_CONFIG, "%s", refusal);
    }
    if (copy.result == ARCHIVE_COPY_PARTIAL) follow(&copy, archive_last(archive), timeout_us);
    /* A member's oldest pre-blocks may lack a certificate. It then names a later one. */
    for (uint64_t tries = 0, tried = 0;
         tries < 2 && copy.oldest > tried && archive_last(archive) == 0; tries++) {
        tried = copy.oldest;
        follow(&copy, tried - 1, timeout_us);
    }
    members_close(copy.members);
    return copy.result;
}
