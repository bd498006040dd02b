/* Goal: whatever a quorum signs and a governance decides, and however late L1 cements,
 *
 *   - funds are conserved, and a user who forces an exit within a notice is paid before another kernel runs
 *   - a kernel or settings take effect soon after their notice or never, although their announcer floods and delays withdrawals
 *   - a governed rollup runs only its governance's kernels, and gets a new committee after a day
 *   - the application sees each transaction and timer once, under an index and a time that a replacement does not set back
 *   - a sequencer reaches L1's state, and nobody can block an upgrade for good.
 *
 * Method: random decisions, on an L1 whose blocks take 6 s or 3 s, or change between them. The checks count seconds, and know
 * nothing of how an upgrade fails. mutations.ini has the faults that they must find. */
#include <inttypes.h>
#include <stdio.h>

#include "rollup-kernel/kernel/withdrawals.h"
#include "sequencer/ahead/border.h"
#include "tests/kernel/upgrades/tezos.h"

#define USERS  24u
#define TURNS  150u
#define KERNEL "/kernel/boot.wasm"

/* The longest notice that the quorum sets here, and the seven weeks after it. */
#define RECENT          (10 * DAY + 7 * WEEK)

#define ANNOUNCER_MUTEZ 2000u
_Static_assert(ANNOUNCER_MUTEZ + USERS <= TEZOS_WITHDRAWALS_MAX, "all can be withdrawn singly");

/* Of a kernel or of settings. */
struct notice {
    int64_t begun;
    int64_t paused; /* seconds of trials since then */
};

static struct {
    uint64_t seed, random;
    uint32_t restlessness; /* of the governance: in how many of 16 turns it names a committee */
    bool is_governed;
    bool withholds; /* the quorum posts nothing again */
    bool is_closed; /* it has signed the handover of this epoch */

    enum version announced; /* by whoever may; ALL_VERSIONS: none */
    struct notice kernel_notice, settings_notice;
    uint64_t settings_number; /* of the last ones that waited */
    uint32_t floodable;       /* mutez that the announcer may still withdraw */
    int64_t successor_named;  /* 0: no replacement waits */
    uint64_t chains;
    bool has_new_protocol;

    uint64_t time_fell; /* the vault's count at the first replacement */
    uint32_t calm_levels;
    uint32_t trial_levels;
    struct durable *copy; /* that a sequencer starts from */
    bool copy_has_upgrade, copy_has_undo;

    uint64_t items;
    int64_t item_times[12 * TURNS];
    uint8_t exited; /* users, who leave in their order */
    struct {
        uint64_t deposited;
        int64_t asked;
    } users[USERS];
} story;

static uint64_t first_seed, seeds;

static struct {
    uint32_t upgrades, failures, exits_in_notice, replacements, open_preblocks, adoptions,
        long_undos, expired, settings, stale, full_outboxes;
} seen;

static uint32_t below(uint32_t bound)
{
    return random_below(&story.random, bound);
}

static void require(bool holds, const char *promise)
{
    if (!holds)
        fail_msg("seed %" PRIu64 ", level %d: not true: %s", story.seed, rig.level, promise);
}

static bool runs(enum version version)
{
    return version < ALL_VERSIONS && holds(KERNEL, file_of(version).data, file_of(version).len);
}

static int64_t next_time(void)
{
    return rig.time + rig.block_seconds;
}

/* A period that spans a change of the blocks' length may be stretched as a whole. */
static int64_t longest_day(void)
{
    return (story.has_new_protocol ? 2 * DAY : DAY) + 60;
}

static struct reader reader_at(const char *path)
{
    return reader_make(value_at(path).data, value_at(path).len);
}

static uint64_t first_field(const char *path)
{
    struct reader reader = reader_at(path);

    return reader_u64(&reader);
}

/* ---- the promises ---------------------------------------------------------------------------- */

static void check_funds(void)
{
    uint64_t deposited = ANNOUNCER_MUTEZ, withdrawn = 0, exits = 0;

    for (uint64_t number = 1; number <= tezos.sent; number++) {
        const struct tezos_withdrawal *withdrawal = &tezos.withdrawals[number];

        withdrawn += withdrawal->mutez;
        if (withdrawal->user == VAULT_ANNOUNCER) continue;
        require(withdrawal->user == exits++ && withdrawal->user < story.exited &&
                    withdrawal->mutez == story.users[withdrawal->user].deposited,
                "each exit withdraws the next user's deposits");
    }
    for (uint8_t user = 0; user < USERS; user++)
        deposited += story.users[user].deposited;
    if (first_field("/state/bridge") == story.items &&
        tezos.sent == number_at("/state/withdrawals"))
        require(number_at("/state/locked") + withdrawn == deposited, "funds are conserved");
}

static void check_application(void)
{
    const uint64_t timers = number_at("/state/app/timers_set") - number_at("/state/app/timers_run");

    require(number_at("/state/app/clock") / 1000 <= (uint64_t)(rig.time + HOUR),
            "the clock is at most an hour ahead");
    require(!has("/state/app/overdue"), "no transaction sees a due timer");
    require(timers <= VAULT_TIMERS && (timers > 0) == (first_field("/state/timers") > 0),
            "each timer runs once");
    require(!has("/state/app/repeated"), "no transaction runs twice");
    require(!has("/state/app/index_fell") && !has("/state/app/misplaced"),
            "the application ends each pre-block, in order");
    if (story.chains == 0) story.time_fell = number_at("/state/app/time_fell");
    require(number_at("/state/app/time_fell") == story.time_fell,
            "the time does not fall after a replacement");
}

/* A level that had too little work can have left a forcing, which the next one finishes. */
static void check_forcing(bool is_calm)
{
    const uint64_t done = first_field("/state/bridge");

    story.calm_levels = is_calm && !has(UPGRADE_TRIAL_PATH) ? story.calm_levels + 1 : 0;
    require(story.calm_levels < 2 || done == story.items ||
                rig.time <= story.item_times[done] + longest_day(),
            "an item is forced after a day");
}

/* When the kernel or the settings have taken effect. */
static void check_notice(const struct notice *notice, const char *exits_promise)
{
    const int64_t ends = notice->begun + WEEK;

    require(rig.time >= ends, "a notice takes a week");
    require(rig.time - notice->begun - notice->paused <= (story.has_new_protocol ? 2 : 1) * RECENT,
            "the notice was recent");
    for (uint8_t user = 0; user < story.exited && story.users[user].asked < ends; user++) {
        require(tezos_has_paid(user), exits_promise);
        seen.exits_in_notice += story.users[user].asked >= notice->begun;
    }
}

static uint64_t last_settings_number(void)
{
    const struct bytes last = value_at(has("/settings/next") ? "/settings/next" : "/settings");
    struct reader reader = reader_make(last.data + last.len - sizeof(uint64_t), sizeof(uint64_t));

    return reader_u64(&reader);
}

static void check_settings(uint32_t notice_before)
{
    if (settings_in_force().notice != notice_before) {
        seen.settings++;
        check_notice(&story.settings_notice, "an exit is paid before other settings hold");
    }
    if (has("/settings/next") && last_settings_number() != story.settings_number)
        story.settings_notice = (struct notice){.begun = rig.time};
    story.settings_number = last_settings_number();
}

static void check_new_kernel(void)
{
    seen.upgrades++;
    require(runs(story.announced), "only who decides chooses the kernel");
    check_notice(&story.kernel_notice, "an exit is paid before another kernel runs");
}

static void check_adoption(void)
{
    if (!story.is_governed && runs(GOVERNED) && !has(UPGRADE_TRIAL_PATH)) {
        seen.adoptions++;
        story.is_governed = true;
        story.announced = ALL_VERSIONS;
    }
    require(has("/governance") == story.is_governed, "a passed trial, and only that, adopts");
}

static void copy_state(void)
{
    durable_close(story.copy);
    story.copy = durable_snapshot(storage());
    story.copy_has_upgrade = story.copy_has_undo = false;
}

static void note_replacement(void)
{
    require(story.successor_named > 0 && rig.time >= story.successor_named + DAY,
            "a replacement waits for a day");
    seen.replacements++;
    seen.open_preblocks += first_field("/state/base") > number_at("/state/app/ended");
    story.chains += first_field("/state/base") > 0;
    story.successor_named = 0;
    story.withholds = story.is_closed = false;
    copy_state();
}

/* They are compared where L1 has done all that it can. */
static void check_sequencer(void)
{
    struct reader bridge = reader_at("/state/bridge");
    struct digest ahead, final = hash_at("/state");

    (void)reader_u64(&bridge);
    if (has(UPGRADE_TRIAL_PATH) && below(3) == 0) copy_state();
    if (story.calm_levels == 0 || number_at("/index") < chain.count ||
        reader_u64(&bridge) < number_at("/forced") || border_is_undecided(storage()) ||
        below(3) > 0)
        return;
    struct durable *view = follow(story.copy, storage());
    durable_hash(&ahead, view, durable_path("/state"));
    durable_close(view);
    require(digest_equal(&ahead, &final), "a sequencer has L1's state");
    seen.long_undos += story.copy_has_undo;
    copy_state();
}

/* ---- L1 -------------------------------------------------------------------------------------- */

static void note_kernel(const struct digest *before, bool had_trial)
{
    const struct digest now = hash_at(KERNEL);

    story.trial_levels = had_trial ? story.trial_levels + 1 : 0;
    if (digest_equal(&now, before)) return;
    if (had_trial && has(UPGRADE_FAILURE_PATH) && !has(UPGRADE_TRIAL_PATH)) {
        story.copy_has_undo |= story.trial_levels > 1 && first_field("/state/timers") > 0;
        return;
    }
    check_new_kernel();
    if (story.copy_has_upgrade) copy_state(); /* L1 shows a sequencer only its last kernel */
    story.copy_has_upgrade = true;
}

static void pass(int64_t seconds)
{
    const struct digest kernel = hash_at(KERNEL);
    const bool had_trial = has(UPGRADE_TRIAL_PATH);
    const bool was_waiting = has("/upgrade/exits") && announcement().from > 0;
    const uint32_t notice = settings_in_force().notice;
    const uint64_t epoch = chain.epoch;
    uint8_t genesis[sizeof chain.genesis];
    const struct bytes *outbox;

    memcpy(genesis, chain.genesis, sizeof genesis);
    tezos_act(&story.random, rig.time + seconds + rig.block_seconds);
    if (!story.withholds && below(4) > 0)
        for (uint64_t index = number_at("/index") + 1; index <= chain.count; index++)
            post(index);
    level_after(seconds);
    tezos_take_outbox();
    story.kernel_notice.paused += had_trial * seconds;
    story.settings_notice.paused += had_trial * seconds;
    seen.stale += was_waiting && !has(PAGES) && rig.time > story.kernel_notice.begun + 8 * WEEK;
    seen.full_outboxes += pvm_outbox(&outbox, rig.pvm) == 100;
    if (memcmp(genesis, chain.genesis, sizeof genesis) != 0) {
        note_replacement();
    } else if (chain.epoch != epoch) {
        story.is_closed = false;
        seen.failures += has(UPGRADE_FAILURE_PATH);
    }
    require(number_at("/index") == 0 ? holds("/digest", chain.genesis, 32)
                                     : number_at("/index") <= chain.count,
            "the rollup follows the chain that was named last");
    require(story.successor_named == 0 || had_trial ||
                rig.time <= story.successor_named + longest_day(),
            "no quorum delays a replacement");
    note_kernel(&kernel, had_trial);
    if (runs(THIEF)) return;
    check_settings(notice);
    check_adoption();
    check_funds();
    check_application();
    check_forcing(!has(VAULT_SLOW_PATH));
    check_sequencer();
}

static void add_deposit(uint8_t user)
{
    const uint64_t mutez = 1000000u + below(1000);

    story.item_times[story.items++] = next_time();
    story.users[user].deposited += mutez;
    deposit(user, mutez);
}

static void leave(void)
{
    story.item_times[story.items++] = story.users[story.exited].asked = next_time();
    if (below(2) == 0)
        force(VAULT_EXIT, story.exited++);
    else
        force_exit_by_wallet(story.exited++);
}

static void vary_cementing(void)
{
    if (below(tezos.is_stalled ? 12 : 40) == 0) tezos.is_stalled = !tezos.is_stalled;
    if (below(30) == 0) tezos.lateness = below(2) * below(3 * WEEK);
}

/* ---- the quorum and the governance ----------------------------------------------------------- */

static enum version any_version(void)
{
    static const enum version likely[] = {NEXT_LAYOUT,  THIEF,    MIGRATION_FAILS, MIGRATION_FAILS,
                                          OTHER_WALLET, GOVERNED, GOVERNED_FAILS};

    return below(2) == 0 ? likely[below(sizeof likely / sizeof likely[0])] : below(ALL_VERSIONS);
}

static void announce_version(enum version version)
{
    (story.is_governed ? govern_kernel : propose)(version);
    story.announced = version;
    story.kernel_notice = (struct notice){.begun = next_time()};
}

static void name_successor(void)
{
    govern_successor(random_next(&story.random), below(3) == 0 ? (uint8_t)below(4) : 0);
    story.successor_named = next_time();
}

static void govern(void)
{
    const uint32_t choice = below(60);

    if ((story.successor_named == 0 && below(16) < story.restlessness) || choice == 0) {
        name_successor();
    } else if (choice == 1) {
        govern_no_successor();
        story.successor_named = 0;
    } else if (choice == 2) {
        govern_no_kernel();
    } else if (choice < 6) {
        govern_chain(former.members > 0 && below(2) == 0 ? &former : &chain);
    }
}

static void change_settings(void)
{
    const uint32_t notices[] = {CHAIN_NOTICE, 0, 70000, 140000, INT32_MAX};

    set_notice_by(last_settings_number() + 1, notices[below(story.is_governed ? 5 : 4)]);
}

static void order_any(void)
{
    const int64_t dates[] = {below(2 * WEEK), -(int64_t)below(2 * DAY), below(2 * HOUR) - HOUR, 0};

    if (below(2) == 0) chain.delayed = number_at("/log");
    order_timers((uint8_t)(below(2) * below(60)), dates[below(4)]);
    if (below(4) > 0) return;
    if (below(2) == 0)
        withhold_second_batch();
    else
        blob_free(&rig.blobs[--rig.count]);
    story.withholds = story.is_governed && below(2) == 0;
}

static bool may_order(void)
{
    return !story.is_closed && chain.count + 2 < CHAIN_PREBLOCKS_MAX;
}

/* Through the log or in a pre-block, and at times more than the outbox of a level takes. */
static void flood(void)
{
    uint32_t count = (uint32_t)u64_min(story.floodable, below(4) > 0 ? 1 + below(8) : 1900);

    story.floodable -= count;
    if (count > 0 && may_order() && below(2) == 0) {
        order_flood(count);
        return;
    }
    for (uint8_t part; count > 0; count -= part) {
        part = (uint8_t)u64_min(count, UINT8_MAX);
        story.item_times[story.items++] = next_time();
        force(VAULT_FLOOD, part);
    }
}

/* While the announcer delays its withdrawals, it mostly lets its announcements stand. */
static bool lies_in_wait(void)
{
    bool *delays = &tezos.delays[VAULT_ANNOUNCER];

    if (below(30) == 0) *delays = !*delays && story.floodable > 0;
    if (below(12) == 0) flood();
    return *delays && below(8) > 0;
}

/* Half of the time they do what brings an upgrade nearer, or hardly any would happen. */
static void decide(void)
{
    const struct announcement announced = announcement();
    uint32_t choice = below(40);

    if (below(2) == 0 && (digest_is_zero(&announced.root) || announced.from == 0))
        choice = digest_is_zero(&announced.root) || runs(story.announced) ? 0 : 1;
    if (choice == 0) {
        announce_version(any_version());
    } else if (choice == 1 && may_order()) {
        if (story.announced < ALL_VERSIONS && below(4) > 0)
            use_file(file_of(story.announced).data, file_of(story.announced).len);
        name_kernel();
        story.is_closed = true;
        if (below(2) == 0) set_slow(true);
    } else if (choice == 2) {
        cancel();
    } else if (choice == 3 || choice == 4) {
        change_settings();
    } else if (choice == 5 && story.is_governed) {
        propose(THIEF);
    } else if (choice == 6) {
        story.withholds = false;
    } else if (choice < 16 && may_order()) {
        order_any();
    }
}

/* The test keeps one successor, so it must not name another in the level that may install the first. */
static bool may_be_replaced_next(void)
{
    return story.successor_named > 0 && next_time() >= story.successor_named + DAY;
}

static void take_turn(void)
{
    if (below(TURNS) == 0) {
        rig.migration = "next_026";
        story.has_new_protocol |= rig.block_seconds != 3;
        rig.block_seconds = 3;
    }
    if (below(2) == 0) set_slow(below(5) == 0);
    if (tezos.acknowledges) vary_cementing();
    if (below(20) == 0) add_deposit((uint8_t)(story.exited + below(USERS - story.exited)));
    if (story.exited + 1u < USERS && below(7) == 0) leave();
    if (!lies_in_wait()) decide();
    if (story.is_governed && !may_be_replaced_next()) govern();
    pass(1);
    if (!runs(THIEF) && below(4) > 0) pass(1 + below(5 * DAY));
}

static void pass_until(bool (*condition)(void), const char *promise)
{
    const struct bytes *outbox;

    for (int days = 0; !condition(); days += 2) {
        require(days < 200, promise);
        pass(2 * DAY);
        while (!condition() && pvm_outbox(&outbox, rig.pvm) >= WITHDRAWALS_AGAIN_PER_LEVEL)
            pass(1); /* more may wait */
    }
}

static bool has_applied_all(void)
{
    return story.successor_named == 0 && number_at("/index") == chain.count &&
           !has(UPGRADE_TRIAL_PATH);
}

static bool is_ripe(void)
{
    return announcement().from == 0 && has(PAGES);
}

/* L1 recovers, and everybody leaves. A quorum gives up, or the governance replaces it. Who decides then gets a kernel. */
static void finish(void)
{
    set_slow(false);
    tezos.is_stalled = tezos.delays[VAULT_ANNOUNCER] = story.withholds = false;
    tezos.lateness = 0;
    tezos.is_diligent = true;
    pass(DAY);
    pass(1);
    if (runs(THIEF)) return;
    (story.is_governed ? name_successor : cancel)();
    while (story.exited < USERS)
        leave();
    pass(1);
    pass_until(has_applied_all, "a cancellation or a replacement lets the rollup go on");
    announce_version(NEXT_LAYOUT);
    pass(1);
    pass_until(is_ripe, "nobody blocks an upgrade for good");
    name_kernel();
    pass(1);
    require(runs(NEXT_LAYOUT) && has_applied_all(), "who decides gets its kernel");
    for (uint8_t user = 0; user < USERS; user++)
        require(tezos_has_paid(user), "every exit is paid");
}

static void run_seed(uint64_t seed)
{
    memset(&story, 0, sizeof story);
    story.seed = story.random = seed;
    story.is_governed = below(2) == 0;
    story.restlessness = (uint32_t[]){0, 1, 1, 16}[below(4)];
    story.floodable = (uint32_t[]){0, 0, 40, 40, 40, 40, 200, ANNOUNCER_MUTEZ}[below(8)];
    tezos_begin(below(5) > 0);
    world_begin_with((struct world_options){
        .block_seconds = below(3) == 0 ? 3 : chain_block_seconds(),
        .ns = below(4) == 0,
        .is_governed = story.is_governed,
        .acknowledges = tezos.acknowledges,
    });
    copy_state();
    for (uint8_t user = 0; user < USERS; user++)
        add_deposit(user);
    story.item_times[story.items++] = next_time();
    deposit(VAULT_ANNOUNCER, ANNOUNCER_MUTEZ);
    announce_version(any_version());
    pass(1);
    pass(DAY);
    for (uint32_t turn = 0; turn < TURNS && !runs(THIEF); turn++)
        take_turn();
    if (!runs(THIEF)) finish();
    seen.expired += tezos.expired;
    durable_close(story.copy);
    end();
}

static void exits_are_paid_whatever_is_decided(void **unused)
{
    (void)unused;
    for (uint64_t seed = first_seed; seed < first_seed + seeds; seed++)
        run_seed(seed);
    print_message(
        "%u kernels started, %u upgrades failed, %u exits in a notice, %u messages expired\n"
        "%u replacements, %u of them with a pre-block still to end, %u adoptions\n"
        "%u undos over several levels, with timers and a sequencer\n"
        "%u settings took effect, %u announcements outlasted by exits, %u full outboxes\n",
        seen.upgrades, seen.failures, seen.exits_in_notice, seen.expired, seen.replacements,
        seen.open_preblocks, seen.adoptions, seen.long_undos, seen.settings, seen.stale,
        seen.full_outboxes);
    assert_true(seeds < 60 || (seen.settings > 0 && seen.stale > 0 && seen.full_outboxes > 0));
    assert_true(seeds < 60 || (seen.upgrades > 0 && seen.failures > 0 && seen.exits_in_notice > 0 &&
                               seen.expired > 0 && seen.open_preblocks > 0 && seen.long_undos > 0));
}

int run_quorum_test(uint64_t first, uint64_t count)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(exits_are_paid_whatever_is_decided)};

    first_seed = first;
    seeds = count;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
