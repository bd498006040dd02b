#include "cli/dev/fork.h"

#include <event2/event.h>
#include <inttypes.h>
#include <stdlib.h>

#include "cli/committee/petition.h"
#include "clients/grpc/members/members.h"
#include "consensus/history/history.h"

#define SILENCE_SECONDS 30

/* Of the handover's item: two copies of a certificate without parents or payload, and a certified header. */
#define HANDOVER_ITEM_BYTES (4 * QUORUM_BYTES_MAX + 4096)

struct fork {
    char history[PATH_MAX];
    uint64_t wanted, newest;
    struct event_base *base;
    struct event *silence;
    struct members_stream *stream;
    struct network whole;
    struct petition petition; /* its network has only the handovers that stay */
    struct preblock last;
    struct digest last_digest;
    struct bytes
        waiting[RUN_ITEMS_MAX]; /* items for the next file, the oldest first; from malloc */
    size_t waiting_count, waiting_bytes;
    enum status status;
    struct error_line *error;
};

/* ---- history files --------------------------------------------------------------------------- */

static void drop_waiting(struct fork *fork)
{
    while (fork->waiting_count > 0)
        free((void *)(uintptr_t)fork->waiting[--fork->waiting_count].data);
    fork->waiting_bytes = 0;
}

/* `index` is that of the newest item that waits. */
static enum status write_run(struct fork *fork, uint64_t index)
{
    static struct run run; /* large */

    run.range = (struct range){index + 1 - fork->waiting_count, index + 1};
    for (size_t i = 0; i < fork->waiting_count; i++)
        run.items[i] = fork->waiting[fork->waiting_count - 1 - i];
    const enum status status =
        run_file_write(fork->history, &fork->whole.first.committee.digest, &run, fork->error);

    drop_waiting(fork);
    return status;
}

static enum status add_item(struct fork *fork, uint64_t index, struct bytes subdag)
{
    const bool is_full = fork->waiting_count == RUN_ITEMS_MAX || fork->waiting_bytes >= RUN_BYTES;
    const enum status status = is_full ? write_run(fork, index - 1) : OK;
    struct writer writer = writer_make(malloc(subdag.len), subdag.len);

    CHECK(writer.data != NULL);
    subdag_write_bare(&writer, subdag);
    fork->waiting[fork->waiting_count++] = writer_view(&writer);
    fork->waiting_bytes += writer.len;
    return status;
}

/* ---- the pre-blocks that stay ---------------------------------------------------------------- */

static void stop_reading(struct fork *fork, enum status status)
{
    fork->status = status;
    members_pause(fork->stream, true);
    event_base_loopbreak(fork->base);
}

static bool on_item(void *context, const struct verify_item *item, struct bytes subdag)
{
    struct fork *fork = context;
    enum status status = OK;

    event_add(fork->silence, &(struct timeval){SILENCE_SECONDS, 0});
    if (item->preblock.index > fork->wanted) {
        if (digest_equal(&item->preblock.leader, &fork->last.leader))
            status = error_line_set(fork->error, ERR_CONFIG,
                                    "PREBLOCK: %" PRIu64
                                    " was ordered together with the next one; choose another",
                                    fork->wanted);
        stop_reading(fork, status);
        return true;
    }
    fork->last = item->preblock;
    fork->last_digest = item->digest;
    if (item->handover != NULL)
        CHECK(lineage_add(fork->petition.network.lineage, item->handover->bytes) == OK);
    status = add_item(fork, item->preblock.index, subdag);
    if (status != OK || item->preblock.index == fork->newest) stop_reading(fork, status);
    return true;
}

static void on_silence(evutil_socket_t fd, short what, void *context)
{
    struct fork *fork = context;

    (void)fd;
    (void)what;
    stop_reading(fork,
                 error_line_set(fork->error, ERR_IO, "the members do not give pre-block %" PRIu64,
                                fork->last.index + 1));
}

static enum status read_history(struct fork *fork)
{
    static const struct config_list no_urls;
    static const struct client_access no_access;
    const struct members_options options = {
        .primaries = &no_urls, .network = &fork->whole, .access = &no_access};
    const struct members_follow follow = {
        .on_item = on_item, .is_auxiliary = true, .context = fork};
    struct members *members;

    fork->base = event_base_new();
    CHECK(fork->base != NULL);
    fork->silence = evtimer_new(fork->base, on_silence, fork);
    CHECK(fork->silence != NULL);
    fork->status = members_open(&members, fork->base, &options, fork->error);
    if (fork->status == OK) {
        event_add(fork->silence, &(struct timeval){SILENCE_SECONDS, 0});
        fork->stream = members_follow(members, &follow);
        event_base_dispatch(fork->base);
        members_leave(fork->stream);
        members_close(members);
    }
    event_free(fork->silence);
    event_base_free(fork->base);
    return fork->status;
}

/* ---- the handover ---------------------------------------------------------------------------- */

/* By the members' places in the committee. */
static enum status read_keys(struct secret_key *ret_keys,
                             const struct committee *committee,
                             const struct workspace *workspace,
                             struct error_line *error)
{
    uint32_t found = 0;

    for (uint32_t node = 1; node <= workspace->nodes; node++) {
        char path[PATH_MAX];
        uint8_t seed[KEY_SEED_BYTES];
        struct public_key key;
        struct secret_key secret;

        (void)snprintf(path, sizeof path, "%s/node-%u/key", workspace->path, node);
        if (key_file_read(seed, path, error) != OK) continue;
        crypto_key_pair(&key, &secret, seed);
        for (uint32_t i = 0; i < committee->count; i++) {
            if (memcmp(&key, &committee->members[i].key, sizeof key) != 0) continue;
            ret_keys[i] = secret;
            found++;
        }
    }
    if (found == committee->count && found == workspace->nodes) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "PREBLOCK: the committee of that time is not the one that dsn dev runs");
}

static void sign_by_all(struct quorum *ret,
                        enum crypto_scope scope,
                        const struct digest *digest,
                        const struct secret_key *keys,
                        uint32_t count)
{
    ret->count = count;
    for (uint32_t i = 0; i < count; i++) {
        ret->signers[i] = (uint8_t)i;
        crypto_sign(&ret->signatures[i], scope, digest, &keys[i]);
    }
}

/* Its only vertex is an empty leader of the next round. */
static enum status add_handover(struct fork *fork, const struct secret_key *keys)
{
    static struct certificate leader; /* large */
    static uint8_t memory[HANDOVER_ITEM_BYTES];
    struct network *network = &fork->petition.network;
    const struct committee *committee = lineage_newest(network->lineage);
    const struct change *change = &fork->petition.motion.change;
    struct preblock header = {.epoch = committee->epoch,
                              .index = fork->last.index + 1,
                              .previous = fork->last_digest,
                              .round = fork->last.round + 1,
                              .timestamp = fork->last.timestamp + 1,
                              .payload = change->root,
                              .delayed = fork->last.delayed};
    struct writer writer = writer_make(memory, sizeof memory);
    struct quorum quorum;
    struct digest digest;

    leader.header = (struct header){
        .round = header.round, .epoch = header.epoch, .created_at = header.timestamp};
    leader.paths.depth = vote_tree_depth(committee);
    header_digest(&header.leader, &leader.header);
    sign_by_all(&leader.quorum, SCOPE_HEADER, &header.leader, keys, committee->count);
    preblock_digest(&digest, &header);
    sign_by_all(&quorum, SCOPE_PREBLOCK, &digest, keys, committee->count);
    subdag_write_start(&writer, header.index, &leader);
    subdag_write_certificate(&writer, &leader);
    subdag_write_payload(&writer, NULL, 0);
    subdag_write_end(&writer, &header, &quorum);
    CHECK(!writer.failed);

    enum status status = lineage_add_parts(network->lineage, &header, &quorum, change->bytes);
    if (status != OK)
        return error_line_set(fork->error, ERR_CONFIG, "the network takes no further handover: %s",
                              status_text(status));
    status = add_item(fork, header.index, writer_view(&writer));
    return status == OK ? write_run(fork, header.index) : status;
}

static enum status hand_over(struct fork *fork, const struct workspace *workspace)
{
    static struct secret_key keys[AUTHORITIES_MAX];
    struct petition *petition = &fork->petition;
    enum status status = network_refresh(&petition->network, fork->error);

    if (status == OK)
        status = read_keys(keys, &petition->network.newest.committee, workspace, fork->error);
    petition->next = petition->network.newest;
    if (status == OK) status = petition_make(petition, &(struct upgrade){0}, fork->error);
    return status == OK ? add_handover(fork, keys) : status;
}

enum status fork_write(struct preblock *ret_last,
                       const struct running *running,
                       const char *directory,
                       uint64_t last,
                       struct error_line *error)
{
    struct fork *fork = calloc(1, sizeof *fork);
    char handovers[PATH_MAX];

    CHECK(fork != NULL && last > 0);
    fork->wanted = last;
    fork->newest = u64_max(last, running_last_preblock(running));
    fork->error = error;
    (void)snprintf(fork->history, sizeof fork->history, "%s/history", directory);
    (void)snprintf(handovers, sizeof handovers, "%s/" HANDOVERS_FILE, directory);
    struct network *kept = &fork->petition.network;
    enum status status = network_load(&fork->whole, running->workspace->committee_path, error);

    if (status == OK) {
        kept->first = kept->newest = fork->whole.first;
        kept->lineage = lineage_new(&kept->first.committee);
        status = directory_label_write(
            &(struct directory_label){fork->history, "history", RUN_FILE_VERSION, kept->lineage},
            error);
    }
    if (status == OK) status = read_history(fork);
    if (status == OK) status = hand_over(fork, running->workspace);
    if (status == OK) status = network_write(kept, handovers, error);
    *ret_last = fork->last;
    drop_waiting(fork);
    network_close(kept);
    network_close(&fork->whole);
    free(fork);
    return status;
}
