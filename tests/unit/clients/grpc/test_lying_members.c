/* Goal: an elected member's lie gives no user a false receipt, orders nothing twice, and misleads no reader. Method: the
 * submitter of the sequencer and the observer, and libdsn, against the servers of lying_members.h. */
#include <event2/event.h>
#include <stdlib.h>
#include <unistd.h>

#include "clients/c/dsn.h"
#include "clients/grpc/client.h"
#include "clients/grpc/members/confirmer.h"
#include "tests/unit/clients/grpc/lying_members.h"
#include "tests/unit/unit.h"

#define BURST 8u

struct answer {
    bool has_come;
    enum submitted result;
    struct receipt receipt;
};

static const struct config_list no_urls;

static struct world {
    enum lie lie;
    struct network network;
    struct event_base *base;
    struct members *members;
    struct dsn *dsn;
    bool has_news;
    struct members_tip tip;
    uint64_t oldest;
    bool is_pruned_by_all;
} world;

static void open_libdsn(void)
{
    char path[] = "lying-members-XXXXXX", *text = committee_file_text(&world.network.first);
    const int fd = mkstemp(path);
    struct dsn_error error = {""};

    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    (void)dsn_open(&world.dsn, &(struct dsn_options){.committee_file = path}, &error);
    close(fd);
    unlink(path);
    free(text);
    assert_string_equal(error.text, "");
}

static void begin(uint32_t appointed, enum lie lie)
{
    const struct members_options options = {.primaries = &no_urls,
                                            .workers = &no_urls,
                                            .network = &world.network,
                                            .access = &(struct client_access){0}};
    struct error_line error;

    world = (struct world){.lie = lie, .base = event_base_new()};
    world.network.first = *lying_members_open(appointed, lie);
    world.network.lineage = lineage_new(&world.network.first.committee);
    assert_int_equal(members_open(&world.members, world.base, &options, &error), OK);
    open_libdsn();
}

static void end(void)
{
    dsn_close(world.dsn);
    members_close(world.members);
    lying_members_close();
    lineage_free(world.network.lineage);
    event_base_free(world.base);
}

static void turn(void)
{
    event_base_loopexit(world.base, &(struct timeval){.tv_usec = 1000});
    event_base_dispatch(world.base);
}

/* ---- receipts -------------------------------------------------------------------------------- */

static void on_done(void *context,
                    enum submitted result,
                    const struct receipt *receipt,
                    const char *text)
{
    struct answer *answer = context;

    (void)text;
    assert_false(answer->has_come);
    *answer = (struct answer){.has_come = true, .result = result};
    if (receipt != NULL) answer->receipt = *receipt;
}

static void send_byte(struct answer *answer, uint8_t transaction, bool committed)
{
    *answer = (struct answer){0};
    members_submit(world.members, &transaction, 1,
                   &(struct submission){on_done, answer, .committed = committed});
}

static struct answer submit_through_members(uint8_t transaction)
{
    const uint32_t lies = lying_members_lies();
    struct answer answer;

    send_byte(&answer, transaction, true);
    while (!answer.has_come) {
        turn();
        if (world.lie == LIE_FUTURE && lying_members_lies() > lies) lying_members_elapse(1000000);
    }
    if (answer.receipt.level != 0)
        assert_true(receipt_is_signed(&answer.receipt, world.network.lineage));
    return answer;
}

static struct answer submit_through_libdsn(uint8_t transaction)
{
    struct dsn_receipt given = {0};
    const enum dsn_result result = dsn_submit(world.dsn, &given, &transaction, 1, DSN_COMMITTED,
                                              CONFIRMER_TIMEOUT_US / 1000, NULL);
    struct answer answer = {
        .result = result == DSN_OK ? SUBMITTED_OK : SUBMITTED_UNCERTAIN,
        .receipt = {.index = given.preblock, .position = given.position, .offset = given.offset}};

    assert_true(result == DSN_OK || result == DSN_UNCERTAIN);
    memcpy(answer.receipt.digest.bytes, given.batch, sizeof given.batch);
    memcpy(answer.receipt.hash.bytes, given.hash, sizeof given.hash);
    return answer;
}

static void expect_true_receipt(struct answer answer, uint8_t transaction, uint32_t copies)
{
    struct receipt place;

    assert_int_equal(answer.result, SUBMITTED_OK);
    assert_int_equal(lying_members_find(&place, transaction), copies);
    assert_int_equal(answer.receipt.index, place.index);
    assert_int_equal(answer.receipt.position, place.position);
    assert_int_equal(answer.receipt.offset, place.offset);
    assert_true(digest_equal(&answer.receipt.digest, &place.digest));
    assert_true(digest_equal(&answer.receipt.hash, &place.hash));
}

/* The liar is heard once. Only a receipt that nothing refutes leaves its transaction uncertain. */
static void check_each_lie(struct answer (*submit)(uint8_t transaction))
{
    for (enum lie lie = LIE_NONE; lie <= LIE_WITHHOLDS; lie++) {
        begin(0, lie);
        const struct answer first = submit('b');
        struct receipt place;

        if (lie == LIE_FUTURE) {
            assert_int_equal(first.result, SUBMITTED_UNCERTAIN);
            assert_int_equal(lying_members_find(&place, 'b'), 0);
        } else {
            expect_true_receipt(first, 'b', 1);
        }
        for (uint8_t transaction = 'c'; transaction < 'f'; transaction++)
            expect_true_receipt(submit(transaction), transaction, 1);
        if (lie != LIE_WITHHOLDS) assert_int_equal(lying_members_lies(), lie != LIE_NONE);
        end();
    }
}

static void no_lie_gives_the_submitter_a_false_receipt(void **state)
{
    (void)state;
    check_each_lie(submit_through_members);
}

static void no_lie_gives_libdsn_a_false_receipt(void **state)
{
    (void)state;
    check_each_lie(submit_through_libdsn);
}

/* Lower levels cannot be checked, so an elected member is not asked for them. */
static void transactions_that_share_a_call_each_get_a_true_receipt(void **state)
{
    struct answer answers[BURST];

    (void)state;
    for (int committed = 0; committed < 2; committed++) {
        begin(0, LIE_OTHER_TRANSACTION);
        for (uint8_t i = 0; i < BURST; i++)
            send_byte(&answers[i], i, committed);
        for (uint8_t i = 0; i < BURST; i++) {
            while (!answers[i].has_come)
                turn();
            expect_true_receipt(answers[i], i, 1);
            assert_true(receipt_is_signed(&answers[i].receipt, world.network.lineage));
        }
        end();
    }
}

static bool on_item(void *context, const struct verify_item *item, struct bytes subdag)
{
    (void)context, (void)item, (void)subdag;
    world.has_news = true;
    return true;
}

static void on_ended(void *context, const struct stream_end *end)
{
    (void)context;
    world.has_news = true;
    world.oldest = end->oldest;
    world.is_pruned_by_all = end->is_pruned_by_all;
}

static void follow_until_news(void)
{
    (void)members_follow(world.members,
                         &(struct members_follow){.on_item = on_item, .on_ended = on_ended});
    while (!world.has_news)
        turn();
}

static void the_receipt_of_an_earlier_copy_is_false(void **state)
{
    (void)state;
    begin(0, LIE_OLD_COPY);
    follow_until_news();
    expect_true_receipt(submit_through_members('a'), 'a', 2);
    end();
}

static void an_appointed_member_costs_no_stream(void **state)
{
    (void)state;
    for (uint32_t appointed = 1; appointed <= LYING_COUNT; appointed++) {
        begin(appointed, LIE_NONE);
        expect_true_receipt(submit_through_members('b'), 'b', 1);
        expect_true_receipt(submit_through_libdsn('c'), 'c', 1);
        assert_int_equal(lying_members_wants(), 0);
        end();
    }
}

static void closing_leaves_an_unchecked_receipt_uncertain(void **state)
{
    struct answer answer;

    (void)state;
    begin(0, LIE_FUTURE);
    send_byte(&answer, 'b', true);
    while (!members_has_auxiliary(world.members) && !answer.has_come)
        turn();
    end();
    assert_true(answer.has_come);
    assert_int_equal(answer.result, SUBMITTED_UNCERTAIN);
}

/* ---- readers --------------------------------------------------------------------------------- */

static void on_tip(void *context, const struct members_tip *tip)
{
    (void)context;
    world.has_news = true;
    world.tip = tip != NULL ? *tip : (struct members_tip){0};
}

static void one_elected_member_cannot_move_the_tip(void **state)
{
    (void)state;
    for (uint32_t appointed = 0; appointed < LYING_COUNT; appointed++) {
        begin(appointed, LIE_TIP);
        /* On a slow machine, the answers may miss the question's time limit. */
        while (world.tip.highest < LYING_PRUNED_LAST || world.tip.certified < LYING_PRUNED_LAST) {
            world.has_news = false;
            assert_true(members_ask_tip(world.members, on_tip, NULL));
            while (!world.has_news)
                turn();
        }
        assert_int_equal(world.tip.highest, LYING_PRUNED_LAST);
        assert_int_equal(world.tip.certified, LYING_PRUNED_LAST);
        end();
    }
}

static void one_elected_member_cannot_hide_where_the_history_begins(void **state)
{
    static const struct {
        uint32_t appointed;
        enum lie lie;
    } cases[] = {{3, LIE_PRUNED_OFFER}, {0, LIE_PRUNED_OFFER}, {3, LIE_PRUNED_BROKEN}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        begin(cases[i].appointed, cases[i].lie);
        follow_until_news();
        assert_true(lying_members_lies() > 0);
        assert_int_equal(world.oldest, LYING_PRUNED_LAST);
        assert_true(world.is_pruned_by_all);
        end();
    }
}

static void a_reader_of_an_idle_network_stays_with_the_appointed_members(void **state)
{
    struct roster_options options = {.urls = &no_urls, .first = &world.network.first};
    struct roster *roster;
    struct error_line error;

    (void)state;
    begin(2, LIE_NONE);
    options.lineage = world.network.lineage;
    assert_int_equal(client_open(&options.client, 0), OK);
    assert_int_equal(roster_open(&roster, &options, &error), OK);
    struct client_export *export = roster_follow(roster, 1, 3, NULL);
    for (uint32_t turns = 0; turns < LYING_COUNT;) {
        struct client_event *event = client_wait(options.client, -1);

        if (event->kind == CLIENT_EVENT_EXPORT_UP) {
            assert_false(roster_record(roster, event->channel)->is_elected);
            client_export_next_channel(export, 1);
            turns++;
        }
        client_event_free(options.client, event);
    }
    roster_close(roster);
    client_close(options.client);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_lie_gives_the_submitter_a_false_receipt),
        cmocka_unit_test(no_lie_gives_libdsn_a_false_receipt),
        cmocka_unit_test(transactions_that_share_a_call_each_get_a_true_receipt),
        cmocka_unit_test(the_receipt_of_an_earlier_copy_is_false),
        cmocka_unit_test(an_appointed_member_costs_no_stream),
        cmocka_unit_test(closing_leaves_an_unchecked_receipt_uncertain),
        cmocka_unit_test(one_elected_member_cannot_move_the_tip),
        cmocka_unit_test(one_elected_member_cannot_hide_where_the_history_begins),
        cmocka_unit_test(a_reader_of_an_idle_network_stays_with_the_appointed_members),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
