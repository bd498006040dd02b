#include "observer/observer.h"

#include <event2/event.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/stats.h"
#include "observer/lag.h"

/* A stream that has ended is tried again after this. */
static const struct timeval retry = {.tv_sec = 10};

/* Seconds between two questions for the tip, and that a claimed tip may take to arrive. */
#define TIP_ASK_S  3u
#define TIP_WAIT_S 30u

struct observer {
    struct observer_options options;
    struct observer_listener listener;
    struct watch *watch;
    struct election_view election;
    struct members_stream *stream;
    struct event *again;
    bool waits_for_disk; /* without a stream */
    bool is_paused;      /* the stream, while the archive is crowded */
    uint64_t from;       /* of an empty archive */
    uint64_t epoch;      /* that relay and watch know of */
    uint64_t transactions;
    uint64_t certified;
    bool has_tip; /* false again when the stream is down */
    uint64_t tip; /* certified, as the pre-block ports claimed */
    struct lag lag;
    uint32_t ask_in_s;
    uint32_t waited_s; /* for the first pre-block of --from-id tip */
    struct observer_second now;
    struct stats delays; /* of the transactions of this second */
    struct observer_second seconds[OBSERVER_SECONDS];
};

/* After the lineage may have grown. */
static void take_handovers(struct observer *observer)
{
    struct network *network = observer->options.network;
    const uint64_t newest = lineage_newest(network->lineage)->epoch;
    struct error_line error;

    if (observer->epoch == newest) return;
    if (network_refresh(network, &error) != OK) {
        log_error("observer: stopping: %s", error.text);
        exit(EXIT_FAILURE);
    }
    while (observer->epoch < newest)
        relay_handover(observer->options.relay, lineage_end(network->lineage, observer->epoch++));
    watch_renew(observer->watch);
    election_view_renew(&observer->election, network);
    log_info("observer: epoch %" PRIu64 ", %u members", newest, network->newest.committee.count);
}

/* ---- an item --------------------------------------------------------------------------------- */

static void add_delays(struct observer *observer, uint32_t transactions, uint64_t since_ms)
{
    const uint64_t delay_ms = u64_minus(clock_wall_ms(), since_ms);

    for (uint32_t i = 0; i < transactions; i++)
        stats_add(&observer->delays, 1000 * delay_ms);
}

/* How long its transactions took, from the header that names them to here. */
static void on_vertex(void *context,
                      const struct certificate *certificate,
                      uint32_t batches,
                      uint32_t transactions,
                      uint64_t bytes)
{
    (void)batches;
    (void)bytes;
    add_delays(context, transactions, certificate->header.created_at);
}

static void count(struct observer *observer, const struct preblock *preblock)
{
    observer->transactions += preblock->transactions;
    observer->now.transactions += preblock->transactions;
    observer->now.preblocks++;
    observer->now.bytes += preblock->bytes;
    if (preblock->namespace > 0) /* it has no vertices */
        add_delays(observer, preblock->transactions, preblock->timestamp);
}

static bool show_to_resends(void *resends, uint32_t position, struct bytes transaction)
{
    resends_note_transaction(resends, position, transaction);
    return true;
}

static void keep_pace(struct observer *observer)
{
    const bool pause = archive_is_crowded(observer->options.archive);

    if (observer->stream == NULL || pause == observer->is_paused) return;
    observer->is_paused = pause;
    members_pause(observer->stream, pause);
}

static bool on_item(void *context, const struct verify_item *item, struct bytes subdag)
{
    struct observer *observer = context;

    take_handovers(observer);
    if (!archive_add(observer->options.archive, item, subdag, clock_wall_ms())) {
        members_leave(observer->stream);
        observer->stream = NULL;
        observer->waits_for_disk = true;
        return true;
    }
    content_read(subdag, &(struct content_reader){.on_vertex = on_vertex, .context = observer});
    count(observer, &item->preblock);
    if (item->certified) {
        observer->certified = item->preblock.index;
        relay_tip(observer->options.relay, observer->certified);
    }
    if (observer->listener.on_preblock != NULL)
        observer->listener.on_preblock(observer->listener.context, item->preblock.index);
    if (resends_note_preblock(observer->options.resends, &item->preblock, clock_now_us()))
        content_read(subdag, &(struct content_reader){.on_transaction = show_to_resends,
                                                      .context = observer->options.resends});
    archive_trim(observer->options.archive, clock_wall_ms());
    keep_pace(observer);
    return true;
}

/* ---- the stream ------------------------------------------------------------------------------ */

static void on_ended(void *context, const struct stream_end *end);

static void follow(struct observer *observer)
{
    const uint64_t last = archive_last(observer->options.archive);
    struct archive_block block;
    const struct members_follow options = {
        .from = last > 0 ? last : observer->from,
        .previous = archive_block(observer->options.archive, &block, last) ? &block.digest : NULL,
        .on_item = on_item,
        .on_ended = on_ended,
        .context = observer,
    };

    observer->is_paused = false;
    observer->stream = members_follow(observer->options.members, &options);
}

static void stop_without_namespace(const struct observer *observer)
{
    log_error("observer: stopping: the servers do not have namespace %u; check --namespace",
              lineage_namespace(observer->options.network->lineage));
    exit(EXIT_USAGE);
}

static void on_again(evutil_socket_t fd, short what, void *context)
{
    (void)fd;
    (void)what;
    follow(context);
}

static void on_ended(void *context, const struct stream_end *end)
{
    struct observer *observer = context;
    const uint64_t last = archive_last(observer->options.archive);

    members_leave(observer->stream);
    observer->stream = NULL;
    if (last == 0 && members_lack_namespace(observer->options.members))
        stop_without_namespace(observer);
    if (last == 0 && end->oldest > 0) {
        log_info("observer: the members keep pre-blocks from %" PRIu64 " on", end->oldest);
        observer->from = end->oldest - 1;
        event_active(observer->again, 0, 0);
        return;
    }
    log_error("observer: no member has pre-block %" PRIu64 " (%s)%s; trying again", last + 1,
              end->reason,
              end->oldest > 0 ? ": follow an observer that has it, or begin with an empty directory"
                              : "");
    event_add(observer->again, &retry);
}

/* ---- the tip --------------------------------------------------------------------------------- */

static void on_tip(void *context, const struct members_tip *tip)
{
    struct observer *observer = context;

    observer->has_tip = tip != NULL;
    observer->tip = tip != NULL ? tip->certified : 0;
}

/* The HTTP ports come first: stake F + 1 backs their answer. */
static void begin_at_tip(struct observer *observer)
{
    const uint64_t backed = watch_certified(observer->watch);

    members_scout(observer->options.members);
    if (watch_lacks_namespace(observer->watch)) stop_without_namespace(observer);
    if (backed == 0 && !observer->has_tip) return;
    observer->from = u64_minus(backed > 0 ? backed : observer->tip, 1);
    observer->waited_s = 0;
    follow(observer);
}

static bool waits_for_claimed_tip(const struct observer *observer)
{
    return observer->options.from == OBSERVER_TIP && observer->certified == 0 &&
           observer->from > 0 && observer->stream != NULL &&
           members_received(observer->stream) == 0;
}

static void track_tip(struct observer *observer)
{
    struct members *members = observer->options.members;

    if (observer->from == OBSERVER_TIP) {
        begin_at_tip(observer);
    } else if (waits_for_claimed_tip(observer) && ++observer->waited_s > TIP_WAIT_S) {
        log_warn("observer: pre-block %" PRIu64
                 " was named as the tip and did not come; asking again",
                 observer->from + 1);
        members_leave(observer->stream);
        observer->stream = NULL;
        observer->from = OBSERVER_TIP;
    }
    if (!members_is_up(members)) observer->has_tip = false;
    const bool is_current = observer->has_tip && observer->certified >= observer->tip;
    relay_set_current(observer->options.relay, is_current);
    if (observer->ask_in_s > 0) observer->ask_in_s--;
    const uint64_t backed = watch_certified(observer->watch);
    if (backed > 0 || observer->has_tip)
        lag_note_tip(&observer->lag, backed > 0 ? backed : observer->tip);
    const bool needs_tip = !is_current || (observer->options.is_replica && backed == 0);
    if (needs_tip && observer->ask_in_s == 0 && members_ask_tip(members, on_tip, observer))
        observer->ask_in_s = TIP_ASK_S;
}

/* ---- each second ----------------------------------------------------------------------------- */

static void on_second(void *context)
{
    struct observer *observer = context;
    const struct observer_options *options = &observer->options;
    const struct watch_rollup *rollup = watch_rollup(observer->watch);
    const struct archive_head head = {rollup->level,
                                      {[ARCHIVE_POSTED] = rollup->accepted,
                                       [ARCHIVE_APPLIED] = rollup->applied,
                                       [ARCHIVE_FINALIZED] = rollup->finalized}};

    observer->now.p50_ms = (uint32_t)(stats_percentile(&observer->delays, 5000) / 1000);
    observer->now.p99_ms = (uint32_t)(stats_percentile(&observer->delays, 9900) / 1000);
    memmove(observer->seconds, observer->seconds + 1,
            sizeof observer->seconds - sizeof observer->seconds[0]);
    observer->seconds[OBSERVER_SECONDS - 1] = observer->now;
    observer->now = (struct observer_second){0};
    observer->delays = (struct stats){0};
    track_tip(observer);
    take_handovers(observer);
    election_view_tick(&observer->election, options->network);
    if (rollup->is_up) archive_note_head(options->archive, &head, clock_wall_ms());
    archive_tend(options->archive, clock_wall_ms());
    keep_pace(observer);
    if (observer->waits_for_disk && archive_failure(options->archive) == NULL) {
        observer->waits_for_disk = false;
        follow(observer);
    }
    relay_tip(options->relay, observer->certified);
    relay_set_ended(options->relay, observer_has_ended(observer));
    if (observer->listener.on_second != NULL)
        observer->listener.on_second(observer->listener.context);
}

/* ---- life ------------------------------------------------------------------------------------ */

struct observer *observer_open(struct event_base *base, const struct observer_options *options)
{
    struct observer *observer = calloc(1, sizeof *observer);

    CHECK(observer != NULL);
    observer->options = *options;
    observer->certified = archive_last(options->archive);
    observer->again = event_new(base, -1, 0, on_again, observer);
    CHECK(observer->again != NULL);
    const struct watch_options watch = {
        .committee = &options->network->newest,
        .lineage = options->network->lineage,
        .sequencers = &observer->options.sequencers,
        .to_members = options->to_members,
        .on_second = on_second,
        .context = observer,
    };
    observer->watch = watch_open(base, &watch);
    observer->epoch = options->network->first.committee.epoch;
    take_handovers(observer);
    if (options->is_replica) relay_serve_empty(options->relay);
    if (observer->certified > 0) relay_tip(options->relay, observer->certified);
    observer->from = observer->certified > 0 ? 0 : options->from;
    if (observer->from == OBSERVER_TIP)
        log_info("observer: begins when a ready server of this network names the tip");
    else
        follow(observer);
    return observer;
}

void observer_close(struct observer *observer)
{
    if (observer == NULL) return;
    if (observer->stream != NULL) members_leave(observer->stream);
    watch_close(observer->watch);
    election_view_close(&observer->election);
    event_free(observer->again);
    free(observer);
}

void observer_tell(struct observer *observer, const struct observer_listener *listener)
{
    observer->listener = *listener;
}

void observer_get_status(const struct observer *observer, struct observer_status *ret)
{
    const struct archive *archive = observer->options.archive;

    *ret = (struct observer_status){
        .first = archive_first(archive),
        .last = archive_last(archive),
        .bytes = archive_bytes(archive),
        .transactions = observer->transactions,
        .is_up = members_is_up(observer->options.members),
        .is_catching_up =
            observer->options.is_replica && !lag_is_caught_up(&observer->lag, observer->certified),
    };
    memcpy(ret->seconds, observer->seconds, sizeof ret->seconds);
}

bool observer_has_ended(const struct observer *observer)
{
    return watch_is_replaced(observer->watch) &&
           (observer->certified >= watch_certified(observer->watch) ||
            !members_is_up(observer->options.members));
}

const struct election_view *observer_election(const struct observer *observer)
{
    return &observer->election;
}

const struct watch *observer_watch(const struct observer *observer)
{
    return observer->watch;
}

const struct observer_options *observer_parts(const struct observer *observer)
{
    return &observer->options;
}
