/* The follower's decisions, with real verification. This file replaces the export and the roster, and supplies the time.
 * Each test compares a trace of what the follower did. */
#include <stdlib.h>

#include "clients/grpc/client.h"
#include "proto/proto.h"
#include "tests/unit/proto/epoch_world.h"
#include "tests/unit/unit.h"

#define SECOND_US UINT64_C(1000000)

static struct world {
    struct follower *follower;
    struct lineage *lineage;
    uint64_t now_us;
    uint32_t servers;
    uint32_t server;
    uint32_t events; /* not freed yet */
    uint32_t questions;
    uint64_t steered;
    uint64_t stop_at;
    struct roster_record record; /* of every server */
    bool is_reserve;
    uint64_t wall_ms;
    char trace[256];
} world;

static void trace(const char *what, uint64_t number)
{
    const size_t len = strlen(world.trace);

    (void)snprintf(world.trace + len, sizeof world.trace - len, "%s%s %u", len > 0 ? ", " : "",
                   what, (unsigned)number);
}

#define assert_trace(expected)                      \
    do {                                            \
        assert_string_equal(world.trace, expected); \
        world.trace[0] = '\0';                      \
    } while (0)

/* ---- the export and the roster --------------------------------------------------------------- */

struct client_export *roster_follow(struct roster *roster,
                                    uint64_t from_id,
                                    uint32_t skip,
                                    void *user)
{
    (void)roster, (void)skip, (void)user;
    trace("open after", from_id);
    return (struct client_export *)&world;
}

void client_export_next_channel(struct client_export *export, uint64_t resume_after)
{
    assert_non_null(export);
    trace("resume after", resume_after);
}

void client_export_close(struct client_export *export)
{
    if (export != NULL) trace("close", world.server);
}

void client_event_free(struct client *client, struct client_event *event)
{
    (void)client;
    if (event == NULL) return;
    world.events--;
    /* This event frees the real export, which the others still use. */
    if (event->kind == CLIENT_EVENT_EXPORT_DONE) assert_int_equal(world.events, 0);
    free(event);
}

void roster_steer(struct roster *roster, struct client_export *export, uint64_t last)
{
    (void)roster;
    assert_non_null(export);
    world.steered = last;
}

const char *roster_url(const struct roster *roster, uint32_t place)
{
    (void)roster;
    return place == 0 ? "A" : "B";
}

uint32_t roster_count(struct roster *roster)
{
    (void)roster;
    return world.servers;
}

struct roster_record *roster_record(struct roster *roster, uint32_t place)
{
    (void)roster, (void)place;
    return &world.record;
}

bool roster_are_believed(struct roster *roster, uint64_t places)
{
    (void)roster;
    return (uint32_t)__builtin_popcountll(places) == world.servers;
}

bool roster_is_reserve(const struct roster *roster, uint32_t place)
{
    (void)roster, (void)place;
    return world.is_reserve;
}

/* NOLINTNEXTLINE(clang-diagnostic-reserved-identifier): the linker chooses this name. */
uint64_t __wrap_clock_wall_ms(void);
uint64_t __wrap_clock_wall_ms(void)
{
    return world.wall_ms;
}

void roster_ask(struct roster *roster, uint64_t period_us)
{
    (void)roster, (void)period_us;
    world.questions++;
}

bool roster_hear(struct roster *roster)
{
    (void)roster;
    return false;
}

/* ---- the owner ------------------------------------------------------------------------------- */

static bool on_item(void *context, const struct verify_item *item, struct bytes subdag)
{
    (void)context, (void)subdag;
    trace("item", item->preblock.index);
    if (item->preblock.index == world.stop_at) follower_stop(world.follower);
    return true;
}

static void on_notice(void *context, const struct follower_notice *notice)
{
    static const char *const names[] = {"lost", "silent", "late", "wrong", "retired", "ended"};
    char what[32];

    (void)context;
    (void)snprintf(what, sizeof what, "%s %s", notice->url,
                   notice->is_replaced ? "replaced" : names[notice->kind]);
    trace(what, notice->kind == FOLLOWER_ENDED ? notice->oldest : notice->index);
}

static struct client_event *make_event(struct client_event fields)
{
    struct client_event *event = malloc(sizeof *event + fields.subdag.len);

    CHECK(event != NULL);
    *event = fields;
    event->channel = world.server;
    if (fields.subdag.len > 0)
        event->subdag.data = memcpy(event + 1, fields.subdag.data, fields.subdag.len);
    world.events++;
    return event;
}

static void drain(void)
{
    while (follower_step(world.follower, world.now_us))
        continue;
}

static void feed(struct client_event fields)
{
    follower_take(world.follower, make_event(fields), world.now_us);
    drain();
}

static void item(uint64_t id, struct bytes subdag)
{
    feed((struct client_event){.kind = CLIENT_EVENT_SUBDAG, .id = id, .subdag = subdag});
}

static void up(void)
{
    feed((struct client_event){.kind = CLIENT_EVENT_EXPORT_UP});
}

static void down(int code)
{
    feed((struct client_event){.kind = CLIENT_EVENT_EXPORT_DOWN, .code = code});
    world.server = (world.server + 1) % world.servers;
}

static void end(uint64_t oldest)
{
    feed((struct client_event){.kind = CLIENT_EVENT_EXPORT_DONE, .oldest_id = oldest});
}

/* Ticks only when the follower has asked for it. */
static void elapse(uint64_t seconds)
{
    const uint64_t until_us = world.now_us + seconds * SECOND_US;

    while (world.now_us <= until_us) {
        const uint64_t next_us = follower_tick(world.follower, world.now_us);
        assert_true(next_us > world.now_us);
        world.now_us = next_us;
    }
    world.now_us = until_us;
}

static int tear_down(void **state)
{
    (void)state;
    follower_close(world.follower);
    lineage_free(world.lineage);
    assert_int_equal(world.events, 0);
    world = (struct world){0};
    return 0;
}

/* With two servers, and the handovers up to `epoch`. */
static void begin(uint64_t epoch, struct follower_options options)
{
    world = (struct world){.servers = 2, .lineage = epoch_lineage(epoch)};
    options.stream = (struct certified_options){
        .committee = epoch_committee(0), .lineage = world.lineage, .on_item = on_item};
    options.on_notice = on_notice;
    world.follower = follower_open(&options, 0);
    assert_trace("open after 0");
}

/* ---- tests ----------------------------------------------------------------------------------- */

static void a_silent_server_is_left_without_a_failure(void **state)
{
    (void)state;
    begin(0, (struct follower_options){0});
    up();
    elapse(9);
    item(1, epoch_run_item(1, true));
    item(2, epoch_run_item(2, false));
    elapse(9);
    assert_trace("item 1");
    elapse(1);
    down(CLIENT_CANCELLED);
    assert_trace("resume after 1, A silent 0");
    assert_true(follower_is_up(world.follower));
    assert_int_equal(world.questions, 1);
}

static void each_server_has_its_own_timeout_even_if_it_never_answers(void **state)
{
    (void)state;
    begin(0, (struct follower_options){0});
    elapse(9);
    down(CLIENT_UNAVAILABLE);
    elapse(9);
    down(CLIENT_UNAVAILABLE);
    assert_trace("A lost 0, B lost 0");
    elapse(10);
    assert_trace("resume after 0, A silent 0");
    down(CLIENT_UNAVAILABLE);
    assert_trace("A lost 0");
}

static void a_single_server_or_a_slow_link_gets_longer(void **state)
{
    for (uint32_t servers = 1; servers <= 2; servers++) {
        begin(0, (struct follower_options){.has_slow_link = servers == 2});
        world.servers = servers;
        elapse(29);
        assert_trace("");
        elapse(1);
        assert_trace("resume after 0, A silent 0");
        tear_down(state);
    }
}

static void the_only_server_may_take_any_time_for_an_item(void **state)
{
    (void)state;
    begin(0, (struct follower_options){0});
    world.servers = 1;
    up();
    elapse(600);
    item(1, epoch_run_item(1, true));
    assert_trace("item 1");
}

static void the_only_server_is_reconnected_on_request(void **state)
{
    (void)state;
    begin(0, (struct follower_options){.reconnects_single = true});
    world.servers = 1;
    up();
    elapse(30);
    assert_trace("resume after 0, A silent 0");
}

static void a_liar_that_hangs_up_is_reported_only_as_a_liar(void **state)
{
    (void)state;
    begin(0, (struct follower_options){0});
    item(1, epoch_run_item(1, true));
    item(2, epoch_run_item(3, true));
    down(CLIENT_UNAVAILABLE);
    down(CLIENT_UNAVAILABLE);
    assert_trace("item 1, A wrong 2, resume after 1, B lost 0");
}

static void a_pause_is_not_silence(void **state)
{
    (void)state;
    begin(0, (struct follower_options){0});
    follower_pause(world.follower, true);
    elapse(60);
    item(1, epoch_run_item(1, true));
    follower_pause(world.follower, false);
    elapse(60);
    assert_trace("");
    drain();
    assert_trace("item 1");
}

static void a_liar_is_named_and_left(void **state)
{
    (void)state;
    begin(0, (struct follower_options){0});
    up();
    item(1, epoch_run_item(1, true));
    item(2, epoch_run_item(2, false));
    item(3, epoch_run_item(4, true));
    down(CLIENT_CANCELLED);
    assert_trace("item 1, A wrong 3, resume after 1");
    assert_false(follower_is_up(world.follower));
    item(2, epoch_run_item(2, true));
    assert_trace("item 2");
}

static void uncovered_items_are_dropped_with_their_server(void **state)
{
    (void)state;
    begin(0, (struct follower_options){0});
    item(1, epoch_run_item(1, false));
    down(CLIENT_UNAVAILABLE);
    assert_trace("resume after 0, A lost 0");
}

static void say_replaced(void)
{
    feed((struct client_event){
        .kind = CLIENT_EVENT_EXPORT_DOWN, .code = CLIENT_UNAVAILABLE, .text = ANSWER_REPLACED});
    world.server = (world.server + 1) % world.servers;
}

static void a_later_item_refutes_the_end_of_a_replaced_chain(void **state)
{
    (void)state;
    begin(0, (struct follower_options){0});
    say_replaced();
    item(1, epoch_run_item(1, true));
    say_replaced();
    assert_null(strstr(world.trace, "replaced"));
    say_replaced();
    assert_non_null(strstr(world.trace, "A replaced"));
}

static void an_audit_keeps_its_items_and_stops_at_a_wrong_one(void **state)
{
    (void)state;
    begin(0, (struct follower_options){.is_audit = true});
    item(1, epoch_run_item(1, false));
    down(CLIENT_UNAVAILABLE);
    item(2, epoch_run_item(3, true));
    item(2, epoch_run_item(2, true));
    assert_false(follower_is_stopped(world.follower));
    end(0);
    assert_trace("A lost 0, B wrong 2, close 1");
    assert_true(follower_is_stopped(world.follower));
}

static void servers_may_each_have_a_part_of_an_ended_epoch(void **state)
{
    (void)state;
    begin(1, (struct follower_options){0});
    item(1, epoch_item(epoch_preblock(1), 0, 0));
    elapse(10);
    down(CLIENT_CANCELLED);
    down(CLIENT_UNAVAILABLE);
    assert_trace("A retired 1, resume after 1, A silent 0, B lost 0");
    item(2, epoch_item(epoch_preblock(2), 0, 0));
    item(3, epoch_item(epoch_preblock(3), 1, 0));
    assert_trace("item 1, item 2, item 3");
    assert_int_equal(world.steered, 3);
}

static void a_forged_part_cannot_shut_out_the_honest_server(void **state)
{
    struct preblock forged = epoch_preblock(1);

    (void)state;
    forged.timestamp--;
    begin(1, (struct follower_options){0});
    item(1, epoch_item(forged, 0, 0));
    down(CLIENT_UNAVAILABLE);
    item(2, epoch_item(epoch_preblock(2), 0, 0));
    down(CLIENT_CANCELLED);
    assert_trace("A retired 1, A lost 0, B wrong 2, resume after 0");
    item(1, epoch_item(forged, 0, 0));
    down(CLIENT_UNAVAILABLE);
    item(1, epoch_item(epoch_preblock(1), 0, 0));
    item(2, epoch_item(epoch_preblock(2), 0, 0));
    assert_trace("resume after 0, A lost 0, item 1, item 2");
}

static void pruned_history_is_reported_after_the_last_item(void **state)
{
    (void)state;
    begin(0, (struct follower_options){0});
    follower_pause(world.follower, true);
    item(1, epoch_run_item(1, true));
    end(7);
    assert_trace("");
    follower_pause(world.follower, false);
    drain();
    elapse(60);
    assert_trace("item 1, A ended 7");
    follower_skip(world.follower, 6);
    item(7, epoch_run_item(7, true));
    assert_trace("open after 6, item 7");
}

static void nothing_follows_a_stop(void **state)
{
    (void)state;
    begin(0, (struct follower_options){0});
    world.stop_at = 1;
    follower_pause(world.follower, true);
    item(1, epoch_run_item(1, true));
    item(2, epoch_run_item(2, true));
    end(7);
    follower_pause(world.follower, false);
    drain();
    assert_trace("item 1");
}

static void a_passed_item_leaves_its_handovers(void **state)
{
    (void)state;
    begin(0, (struct follower_options){0});
    const struct client_event handover = {
        .kind = CLIENT_EVENT_SUBDAG, .id = 2, .subdag = epoch_item(epoch_preblock(2), 0, 1)};
    follower_pass(world.follower, make_event(handover), 0);
    item(3, epoch_item(epoch_preblock(3), 1, 0));
    assert_trace("item 3");
}

static void page(uint64_t epoch)
{
    static uint8_t memory[HANDOVER_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);

    subdag_write_handover(&writer, epoch_handover(epoch));
    item(0, writer_view(&writer));
}

static void only_a_page_with_a_new_handover_ends_the_silence(void **state)
{
    (void)state;
    begin(0, (struct follower_options){0});
    up();
    for (uint64_t epoch = 0; epoch < 2; epoch++) {
        elapse(9);
        page(epoch);
    }
    elapse(9);
    assert_trace("");
    page(1);
    page(3);
    assert_int_equal(lineage_newest(world.lineage)->epoch, 2);
    elapse(2);
    assert_trace("resume after 0, A silent 0");
}

/* Each item comes before the silence ends, and is `age_ms` old. */
static void drip(uint64_t age_ms)
{
    up();
    for (uint64_t index = 1; index <= 3; index++) {
        elapse(9);
        world.wall_ms = epoch_preblock(1).timestamp + index - 1 + age_ms;
        item(index, epoch_run_item(index, index != 2));
    }
}

static void an_elected_member_cannot_hold_its_reader_back(void **state)
{
    static const struct {
        bool is_elected, is_reserve;
        uint64_t age_ms;
        const char *trace;
    } cases[] = {
        {false, false, 60000, "item 1, item 2, item 3"},
        {true, false, FOLLOWER_LATE_MS, "item 1, item 2, item 3"},
        {true, false, FOLLOWER_LATE_MS + 1, "item 1, item 2, item 3, resume after 3, A late 3"},
        {true, true, 0, "item 1, item 2, item 3, resume after 3"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        begin(0, (struct follower_options){0});
        world.record.is_elected = cases[i].is_elected;
        world.is_reserve = cases[i].is_reserve;
        drip(cases[i].age_ms);
        assert_trace(cases[i].trace);
        tear_down(state);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_silent_server_is_left_without_a_failure, tear_down),
        cmocka_unit_test_teardown(each_server_has_its_own_timeout_even_if_it_never_answers,
                                  tear_down),
        cmocka_unit_test_teardown(a_single_server_or_a_slow_link_gets_longer, tear_down),
        cmocka_unit_test_teardown(the_only_server_may_take_any_time_for_an_item, tear_down),
        cmocka_unit_test_teardown(the_only_server_is_reconnected_on_request, tear_down),
        cmocka_unit_test_teardown(a_liar_that_hangs_up_is_reported_only_as_a_liar, tear_down),
        cmocka_unit_test(an_elected_member_cannot_hold_its_reader_back),
        cmocka_unit_test_teardown(a_pause_is_not_silence, tear_down),
        cmocka_unit_test_teardown(a_liar_is_named_and_left, tear_down),
        cmocka_unit_test_teardown(uncovered_items_are_dropped_with_their_server, tear_down),
        cmocka_unit_test_teardown(an_audit_keeps_its_items_and_stops_at_a_wrong_one, tear_down),
        cmocka_unit_test_teardown(servers_may_each_have_a_part_of_an_ended_epoch, tear_down),
        cmocka_unit_test_teardown(a_forged_part_cannot_shut_out_the_honest_server, tear_down),
        cmocka_unit_test_teardown(pruned_history_is_reported_after_the_last_item, tear_down),
        cmocka_unit_test_teardown(a_later_item_refutes_the_end_of_a_replaced_chain, tear_down),
        cmocka_unit_test_teardown(nothing_follows_a_stop, tear_down),
        cmocka_unit_test_teardown(a_passed_item_leaves_its_handovers, tear_down),
        cmocka_unit_test_teardown(only_a_page_with_a_new_handover_ends_the_silence, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
