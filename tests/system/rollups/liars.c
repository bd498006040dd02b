/* Members that stream pre-blocks which the committee never certifies. A liar is a process beside one sequencer. It first serves
 * the record, so that the sequencer connects to it, and then continues the chain with calls that no wallet has sent.
 *
 * The checker `lies`: a sequencer executes only its own member's lies, writes none to its disk, and shows none after a restart. */
#include <poll.h>
#include <signal.h>
#include <stdlib.h>

#include "consensus/api/api.h"
#include "tests/cluster/programs/forge.h"
#include "tests/system/rollups/checks.h"
#include "tests/system/rollups/steps.h"
#include "tests/system/world/checkers/checkers.h"
#include "tests/system/world/record.h"

#define FORGED_MAX 32u

/* Longer than the pause between a stream's attempts to connect. */
#define HONEST_TIME (7 * SIM_SECOND)

#define PERIOD      (200 * SIM_MS)

/* Beyond what L1 takes, so that the machine never begins the pre-block. */
#define FUTURE_MS 7200000u

/* The bits of the parameter `with`. */
enum {
    WITH_CUT = 1,
    WITH_FORCING = 2,
    WITH_KILL = 4,
    WITH_POWER_CUT = 8,
    WITH_TERM = 16,
    WITH_FUTURE = 32,
};

struct forged {
    struct buffer *subdag;
    struct digest digest;
    struct call *call;
};

struct liar {
    struct server *sequencer;
    bool is_own;
    uint64_t honest_until; /* the last true pre-block, once there are forged ones */
    uint32_t count;
    struct forged forged[FORGED_MAX];
};

static uint32_t told_count, shown_count;

/* ---- the liar's process ---------------------------------------------------------------------- */

static void answer(struct api *api, const struct liar *liar, const struct api_request *want)
{
    const namespace_t ns = liar->sequencer->rollup->ns;
    const uint64_t index = tagged_number(want->index);
    const struct recorded *item = record_at(ns, index);

    if (liar->count > 0 && index > liar->honest_until) {
        api_post_item(api, want->index, want->certified,
                      liar->forged[index - liar->honest_until - 1].subdag);
    } else if (item == NULL) {
        api_post_gone(api, want->index, want->certified, tagged(ns, 1));
    } else {
        struct buffer *copy = buffer_new(item->subdag.bytes.len);

        copy->begin = 0;
        copy->len = item->subdag.bytes.len;
        memcpy(copy->data, item->subdag.bytes.data, copy->len);
        api_post_item(api, want->index, want->certified, copy);
        buffer_unref(copy);
    }
}

/* It claims that all is certified. */
static void serve(void *argument)
{
    const struct liar *liar = argument;
    const namespace_t ns = liar->sequencer->rollup->ns;
    struct api_options options = api_options_default();
    struct api *api;

    options.export_address = liar->is_own ? OWN_LIAR_ADDRESS : OTHER_LIAR_ADDRESS;
    CHECK(api_open(&api, &options) == OK);
    api_set_namespaces(api, ns, ns);
    api_set_serving(api, true);
    for (uint64_t posted = 0;; (void)poll(&(struct pollfd){api_fd(api), POLLIN, 0}, 1, 10)) {
        const uint64_t tip = liar->count > 0 ? liar->honest_until + liar->count : record_tip(ns);

        if (tip > posted) api_post_tip(api, tagged(ns, 1), tagged(ns, tip), tagged(ns, tip));
        posted = tip;
        api_drain_fd(api);
        for (struct api_request *want; (want = api_take(api)) != NULL; api_request_free(want))
            answer(api, liar, want);
    }
}

static void forge(struct liar *liar, const struct step *step)
{
    struct payments *rollup = liar->sequencer->rollup;
    const struct recorded *last = record_at(rollup->ns, record_tip(rollup->ns));
    const uint32_t count = (uint32_t)u64_min(step_value(step, "count"), FORGED_MAX);
    const bool is_future = (step_value(step, "with") & WITH_FUTURE) != 0;

    if (last == NULL || preblock_is_handover(&last->header)) return;
    struct bytes before = last->subdag.bytes;
    for (struct forged *one = liar->forged; one < liar->forged + count; one++) {
        one->call = wallets_sign_unsent(rollup);
        one->subdag =
            forge_preblock(&one->digest, before, one->call->bytes, is_future ? FUTURE_MS : 1);
        before = (struct bytes){one->subdag->data, one->subdag->len};
    }
    liar->honest_until = last->header.index;
    liar->count = count;
    rollup->was_lied_to |= liar->is_own;
    told_count++;
    world_note("%s is lied to after pre-block %" PRIu64, sim_host_name(liar->sequencer->host),
               liar->honest_until);
}

/* ---- checks ---------------------------------------------------------------------------------- */

/* A saved state has the digest of its last pre-block. The outcomes and the spent calls have a call's hash. */
static void check_file(void *argument, const char *path, uint64_t size)
{
    const struct liar *liar = argument;
    size_t len;
    char *content = sim_disk_read(liar->sequencer->host, &len, path);

    (void)size;
    for (const struct forged *one = liar->forged; one < liar->forged + liar->count; one++) {
        struct digest hash;

        crypto_hash(&hash, &one->call->bytes, 1);
        if (memmem(content, len, &one->digest, sizeof one->digest) != NULL ||
            memmem(content, len, &hash, sizeof hash) != NULL)
            sim_fail("lies: %s has written a false pre-block's results to %s",
                     sim_host_name(liar->sequencer->host), path);
    }
    free(content);
}

/* Whether it has an outcome of the first forged call. */
static bool shows_lie(const struct liar *liar)
{
    struct call *call = liar->forged[0].call;
    const struct reply reply = request_get(liar->sequencer, text("/v1/outcomes/%s", call->hash));

    if (reply.code == 200) answers_check_lookup(liar->sequencer, call, reply.json);
    json_decref(reply.json);
    if (reply.code == 200 && !liar->is_own)
        sim_fail("lies: %s has executed an uncertified pre-block of another operator's node",
                 sim_host_name(liar->sequencer->host));
    return reply.code == 200;
}

/* Returns whether the sequencer has shown the lie. */
static bool watch(struct liar *liar, uint64_t end)
{
    bool was_shown = false;

    for (uint32_t turn = 0; sim_now() < end; turn++, sim_sleep(PERIOD)) {
        was_shown |= shows_lie(liar);
        if (turn % 5 == 0) sim_disk_walk(liar->sequencer->host, "/var", check_file, liar);
    }
    return was_shown;
}

/* The liar is gone, so a process that starts from now on cannot hear the lie again. */
static void watch_restarts(void *argument)
{
    struct liar *liar = argument;
    const struct service *service = &liar->sequencer->service;
    const struct sim_process *deceived = service->process;

    for (const uint64_t end = sim_now() + 30 * SIM_SECOND; sim_now() < end; sim_sleep(SIM_SECOND)) {
        const bool has_restarted = service->process != deceived;

        sim_disk_walk(liar->sequencer->host, "/var", check_file, liar);
        if (shows_lie(liar) && has_restarted)
            sim_fail("lies: %s has a false outcome after a restart",
                     sim_host_name(liar->sequencer->host));
    }
}

static void report(FILE *out)
{
    if (told_count > 0) fprintf(out, "lies told %u, executed %u, ", told_count, shown_count);
}

const struct checker lies_checker = {.report = report};

/* ---- steps ----------------------------------------------------------------------------------- */

static void stop_sequencer(struct server *sequencer, uint64_t with)
{
    if ((with & (WITH_KILL | WITH_POWER_CUT | WITH_TERM)) == 0) return;
    if ((with & WITH_POWER_CUT) != 0) sim_host_cut_power(sequencer->host);
    server_stop(sequencer, (with & WITH_TERM) != 0 ? SIGTERM : SIGKILL, 0);
}

/* WITH_CUT keeps the true pre-blocks from the sequencer, while L1 may get them from another. */
static void lie(const struct step *step, bool is_own)
{
    struct server *sequencer = sequencer_of(step);
    const uint64_t with = step_value(step, "with");

    if (sequencer == NULL || sequencer->has_liar || rollup_settings.wallets == 0) return;
    struct liar *liar = sim_allocate(sizeof *liar);
    const uint64_t end = world_fault_lasts(HONEST_TIME + step_value(step, "for_ms") * SIM_MS);

    *liar = (struct liar){.sequencer = sequencer, .is_own = is_own};
    sequencer->has_liar = true;
    struct sim_process *process = sim_spawn_function(sequencer->host, "liar", serve, liar);
    sim_sleep(HONEST_TIME);
    if ((with & WITH_CUT) != 0) set_cut_from_members(sequencer->host, UINT64_MAX, true);
    forge(liar, step);
    if ((with & WITH_FORCING) != 0 && sequencer->rollup->has_bridge)
        (void)request_l1(sequencer->rollup, "/l1/force",
                         text("{\"source\": \"%s\", \"data\": \"00\"}",
                              address_text(&(struct dsn_address){{0, 0, 'F'}})));
    if (liar->count > 0) shown_count += watch(liar, end);
    sim_process_signal(process, SIGKILL);
    stop_sequencer(sequencer, with);
    if ((with & WITH_CUT) != 0) set_cut_from_members(sequencer->host, UINT64_MAX, false);
    sequencer->has_liar = false;
    if (liar->count > 0) world_start(watch_restarts, liar);
}

void fault_own_member_lies(const struct step *step)
{
    if (rollup_settings.own_members > 0) lie(step, true);
}

void fault_other_member_lies(const struct step *step)
{
    lie(step, false);
}
