/* Goal: the four rules of retry.h hold, whatever F elected members answer. Method: real rosters, and answers from a table or a
 * seed. No connection is made, and the test has the clock. */
#include <stdlib.h>

#include "clients/grpc/client.h"
#include "tests/unit/clients/grpc/seats.h"
#include "tests/unit/unit.h"

#define SEEDS        156u
#define TRANSACTIONS 60u
#define HONEST_MS    50u
#define HUGE_MS      999999999u

/* What a member does with a transaction. */
enum act {
    ORDERS = 'o',
    IS_DOWN = 'd',
    IS_BUSY = 'b',
    REJECTS = 'r',
    HANGS = 'h',
    /* The rest are lies. */
    IS_BUSY_FOR_DAYS = 'B',
    DENIES = 'D',
    LACKS_NAMESPACE = 'N',
    LACKS_METHOD = 'M',
    CALLS_IT_A_REPLAY = 'R',
    FORGES = 'F',
    NAMES_THE_FUTURE = 'U',
};

static struct world {
    struct committee_file file;
    struct config_list urls;
    char named_url[32];
    struct roster_options options;
    struct retry retry;
    struct bytes transaction;
    uint64_t now_us;
    uint32_t place;
    uint32_t lines;                  /* of the log */
    char asked[AUTHORITIES_MAX + 1]; /* the last transaction's members, as letters from 'a' */
} world;

/* NOLINTNEXTLINE(clang-diagnostic-reserved-identifier): the linker chooses this name. */
uint64_t __wrap_clock_now_us(void);
uint64_t __wrap_clock_now_us(void)
{
    return 1 + __atomic_load_n(&world.now_us, __ATOMIC_RELAXED);
}

static void elapse(uint64_t us)
{
    __atomic_fetch_add(&world.now_us, us, __ATOMIC_RELAXED);
}

static void count_line(const char *url, const char *text)
{
    (void)url, (void)text;
    world.lines++;
}

/* `named` is a member's letter, or 0. */
static void begin(uint32_t count, uint32_t appointed, char named, namespace_t ns)
{
    struct error_line error;

    world = (struct world){.transaction = text_view("transaction")};
    seats_make_file(&world.file, count - 4, appointed);
    if (named != 0) {
        (void)snprintf(world.named_url, sizeof world.named_url, "http://127.0.0.2:%u",
                       world.file.entries[named - 'a'].transactions.port);
        world.urls = (struct config_list){{world.named_url}, 1};
    }
    world.options = (struct roster_options){.port = ROSTER_TRANSACTIONS,
                                            .urls = &world.urls,
                                            .lineage = lineage_new(&world.file.committee),
                                            .first = &world.file,
                                            .adds_first = true};
    lineage_set_namespace(world.options.lineage, ns);
    assert_int_equal(client_open(&world.options.client, 0), OK);
    assert_int_equal(roster_open(&world.retry.roster, &world.options, &error), OK);
}

static void end(void)
{
    roster_close(world.retry.roster);
    client_close(world.options.client);
    lineage_free(world.options.lineage);
}

static uint32_t member_at(uint32_t place)
{
    const char *port = strrchr(roster_url(world.retry.roster, place), ':') + 1;

    return (uint32_t)strtoul(port, NULL, 10) % 1000 / 10;
}

static bool answer(struct retry *retry, enum act act)
{
    static const struct client_event events[128] = {
        [ORDERS] = {.code = CLIENT_OK},
        [IS_DOWN] = {.code = CLIENT_UNAVAILABLE},
        [IS_BUSY] = {.code = CLIENT_RESOURCE_EXHAUSTED, .retry_ms = HONEST_MS},
        [REJECTS] = {.code = CLIENT_INVALID_ARGUMENT},
        [HANGS] = {.code = CLIENT_DEADLINE_EXCEEDED, .sent = true},
        [IS_BUSY_FOR_DAYS] = {.code = CLIENT_RESOURCE_EXHAUSTED, .retry_ms = HUGE_MS},
        [DENIES] = {.code = CLIENT_PERMISSION_DENIED},
        [LACKS_NAMESPACE] = {.code = CLIENT_NOT_FOUND},
        [LACKS_METHOD] = {.code = CLIENT_UNIMPLEMENTED},
        [CALLS_IT_A_REPLAY] = {.code = CLIENT_ALREADY_EXISTS},
    };

    if (events[act].code != CLIENT_OK || !retry->needs_check)
        return retry_judge(retry, &events[act]);
    return retry_judge_receipt(retry, act == ORDERS   ? RECEIPT_TRUE
                                      : act == FORGES ? RECEIPT_FALSE
                                                      : RECEIPT_UNCONFIRMED);
}

static struct retry new_retry(void)
{
    return (struct retry){world.retry.roster, world.transaction, count_line, .place = world.place};
}

/* `acts` has a letter for each member. Like the submitter, it stays with a server that took the transaction. */
static enum retry_outcome submit(const char *acts)
{
    struct retry *retry = &world.retry;
    uint32_t member;

    *retry = new_retry();
    memset(world.asked, 0, sizeof world.asked);
    do {
        assert_non_null(retry_channel(retry));
        member = member_at(retry->place);
        assert_null(strchr(world.asked, (int)('a' + member)));
        world.asked[retry->answers] = (char)('a' + member);
    } while (answer(retry, (enum act)acts[member]));
    if (retry->outcome >= RETRY_UNCERTAIN)
        world.place = retry->place + (retry->outcome == RETRY_UNCERTAIN);
    return retry->outcome;
}

static bool was_asked(uint32_t member)
{
    return strchr(world.asked, (int)('a' + member)) != NULL;
}

/* ---- tables ---------------------------------------------------------------------------------- */

static void each_case_has_its_outcome(void **state)
{
    static const struct {
        uint32_t appointed;
        char named;
        const char *acts;
        enum retry_outcome outcome;
        uint32_t answers;
    } cases[] = {
        /* The committee cannot order without its appointed members. */
        {4, 0, "ddddo", RETRY_UNREACHABLE, 4},
        {4, 0, "bbbbo", RETRY_BUSY, 4},
        {4, 0, "rrrro", RETRY_REJECTED, 1},
        {2, 0, "ddoo", RETRY_UNREACHABLE, 2},
        /* A named member is asked first, and not believed. */
        {4, 'e', "ooooo", RETRY_ACCEPTED, 1},
        {4, 'e', "oooor", RETRY_ACCEPTED, 2},
        {4, 'e', "ooooF", RETRY_ACCEPTED, 2},
        {4, 'e', "rrrrB", RETRY_REJECTED, 2},
        {4, 'e', "bbbbB", RETRY_BUSY, 5},
        {4, 'e', "ddddr", RETRY_REJECTED, 5},
        /* One appointed member is left. */
        {1, 0, "oooo", RETRY_ACCEPTED, 1},
        {1, 0, "booo", RETRY_BUSY, 1},
        {1, 0, "Dooo", RETRY_DENIED, 1},
        {1, 0, "dooo", RETRY_ACCEPTED, 2},
        /* None is left. */
        {0, 0, "rrrr", RETRY_REJECTED, 2},
        {0, 0, "rrrrrrr", RETRY_REJECTED, 3},
        {0, 0, "NNNN", RETRY_DENIED, 4},
        {0, 0, "rddd", RETRY_UNREACHABLE, 4},
        {0, 0, "Bddd", RETRY_UNREACHABLE, 4},
        {0, 0, "Bbdd", RETRY_BUSY, 4},
        {0, 'a', "Fddd", RETRY_UNREACHABLE, 4},
        {0, 'a', "hooo", RETRY_UNCERTAIN, 1},
        {0, 'a', "Uooo", RETRY_UNCERTAIN, 1},
        {0, 'a', "Rooo", RETRY_ACCEPTED, 2},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        begin((uint32_t)strlen(cases[i].acts), cases[i].appointed, cases[i].named, 0);
        if (submit(cases[i].acts) != cases[i].outcome || world.retry.answers != cases[i].answers)
            fail_msg("case %zu: outcome %d after asking %s", i, world.retry.outcome, world.asked);
        assert_int_equal(world.retry.retry_ms, cases[i].outcome == RETRY_BUSY ? HONEST_MS : 0);
        end();
    }
}

static void a_namespace_prefers_an_appointed_member(void **state)
{
    (void)state;
    for (namespace_t ns = 1; ns < 10; ns++) {
        begin(5, 4, 0, ns);
        assert_int_equal(submit("ooooo"), RETRY_ACCEPTED);
        assert_true(was_asked(ns % 4u));
        end();
    }
}

static void the_last_founder_gets_the_transactions_back(void **state)
{
    (void)state;
    begin(4, 1, 0, 0);
    assert_int_equal(submit("dooo"), RETRY_ACCEPTED);
    assert_int_equal(world.lines, 1);
    assert_int_equal(submit("oooo"), RETRY_ACCEPTED);
    assert_string_equal(world.asked, "a");

    assert_int_equal(submit("hooo"), RETRY_UNCERTAIN);
    assert_int_equal(submit("hooo"), RETRY_ACCEPTED);
    elapse(RETRY_AVOID_US);
    assert_int_equal(submit("oooo"), RETRY_ACCEPTED);
    assert_string_equal(world.asked, "a");
    end();
}

static void a_member_that_failed_is_left_for_ever_longer(void **state)
{
    (void)state;
    for (const char *act = "hUFr"; *act != '\0'; act++) {
        begin(4, 0, 'a', 0);
        for (uint32_t faults = 0; faults < RETRY_AVOID_DOUBLINGS + 2; faults++) {
            (void)submit((char[]){*act, ORDERS, ORDERS, ORDERS});
            assert_true(was_asked(0));
            const uint32_t lines = world.lines;
            assert_true(lines > faults);
            elapse((RETRY_AVOID_US << u64_min(faults, RETRY_AVOID_DOUBLINGS)) - 1);
            assert_int_equal(submit("hbbb"), RETRY_BUSY);
            assert_false(was_asked(0));
            assert_int_equal(world.lines, lines);
            elapse(1);
        }
        end();
    }
}

/* Otherwise a member that orders every other transaction would keep them all. */
static void an_earlier_call_does_not_undo_a_fault(void **state)
{
    struct retry calls[3];

    (void)state;
    begin(4, 0, 0, 0);
    for (size_t i = 0; i < 3; i++) {
        calls[i] = new_retry();
        (void)retry_channel(&calls[i]);
    }
    for (size_t i = 0; i < 3; i++)
        assert_false(answer(&calls[i], i < 2 ? HANGS : ORDERS));
    assert_int_equal(world.lines, 1);
    assert_int_equal(submit("oooo"), RETRY_ACCEPTED);
    assert_false(was_asked(member_at(calls[0].place)));
    end();
}

static void an_envelope_that_a_member_has_admitted_goes_to_no_other(void **state)
{
    uint8_t memory[ENVELOPE_OVERHEAD_BYTES_MAX + 1];
    struct writer writer = writer_make(memory, sizeof memory);

    (void)state;
    begin(4, 0, 'a', 0);
    envelope_encode(&writer, &(struct envelope){.payload = text_view("x")});
    world.transaction = writer_view(&writer);
    assert_int_equal(submit("Rooo"), RETRY_REJECTED);
    assert_string_equal(world.asked, "a");
    assert_int_equal(submit("Rooo"), RETRY_ACCEPTED);
    end();

    /* The word of a member that the user has not chosen does not tell the user that the envelope was admitted. */
    begin(4, 0, 0, 0);
    world.transaction = writer_view(&writer);
    assert_int_equal(submit("RRRR"), RETRY_UNCERTAIN);
    assert_int_equal(world.retry.answers, 1);
    assert_int_equal(world.retry.code, CLIENT_UNAVAILABLE);
    end();
}

/* ---- seeds ----------------------------------------------------------------------------------- */

struct play {
    unsigned random;
    uint32_t count;
    uint32_t appointed;
    uint32_t honest; /* the others are elected */
    uint32_t losses[AUTHORITIES_MAX];
};

static uint32_t draw(struct play *play, uint32_t below)
{
    return (uint32_t)rand_r(&play->random) / 7 % below;
}

/* All honest members that run do the same. Members of stake F + 1 of them run. */
static void play_transaction(struct play *play)
{
    const enum act truth = (enum act) "oooobr"[draw(play, 6)];
    const stake_t validity = world.file.committee.validity;
    char acts[AUTHORITIES_MAX];
    bool has_founder = false;

    for (uint32_t i = 0, running = play->honest; i < play->count; i++) {
        const bool stops = i < play->honest && running > validity && draw(play, 3) == 0;

        running -= stops;
        acts[i] = i >= play->honest ? "dbrhBDNMRFU"[draw(play, 11)] : stops ? IS_DOWN : (char)truth;
        has_founder |= i < play->appointed && !stops;
    }
    const enum retry_outcome outcome = submit(acts);
    const uint32_t last = member_at(world.retry.place);

    for (uint32_t i = 0; i < play->count; i++) {
        if (i >= play->appointed && (has_founder || play->appointed >= validity))
            assert_false(was_asked(i));
        if (acts[i] == ORDERS && i != last) assert_false(was_asked(i));
    }
    if (!has_founder && play->appointed >= validity) {
        assert_int_equal(outcome, RETRY_UNREACHABLE);
    } else if (outcome == RETRY_UNCERTAIN) {
        assert_true(last >= play->honest);
        play->losses[last]++;
    } else {
        assert_int_equal(outcome, truth == ORDERS    ? RETRY_ACCEPTED
                                  : truth == IS_BUSY ? RETRY_BUSY
                                                     : RETRY_REJECTED);
        assert_true(world.retry.retry_ms <= HONEST_MS);
    }
}

static void f_liars_change_no_outcome_but_for_one_loss_each(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        struct play play = {.random = seed, .count = 4 + seed % 13};

        play.honest = play.count - (play.count - 1) / 3;
        play.appointed = seed % 2 == 0 ? 0 : draw(&play, play.honest + 1);
        begin(play.count, play.appointed, 0, 0);
        for (uint32_t i = 0; i < TRANSACTIONS; i++)
            play_transaction(&play);
        for (uint32_t i = 0; i < play.count; i++)
            if (play.losses[i] > 1) fail_msg("seed %u: %u losses", seed, play.losses[i]);
        end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_case_has_its_outcome),
        cmocka_unit_test(a_namespace_prefers_an_appointed_member),
        cmocka_unit_test(the_last_founder_gets_the_transactions_back),
        cmocka_unit_test(a_member_that_failed_is_left_for_ever_longer),
        cmocka_unit_test(an_earlier_call_does_not_undo_a_fault),
        cmocka_unit_test(an_envelope_that_a_member_has_admitted_goes_to_no_other),
        cmocka_unit_test(f_liars_change_no_outcome_but_for_one_loss_each),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
