/* Goal: a follower asks those who can answer, however many machines were replaced, and shows its token to nobody whom its user
 * did not choose. Method: the committees of epoch_world.h, whose ports tell their epoch. Nobody listens there. */
#include "tests/unit/proto/epoch_world.h"
#include "tests/unit/unit.h"

#include <stdlib.h>

#include "clients/grpc/client.h"
#include "common/access/client_access.h"

/* In sets of epochs: the server that was named. */
#define NAMED (1u << 19)

static struct roster_options options;
static struct roster *roster;

static void begin(enum roster_port port, bool names, const char *token)
{
    static char url[] = "http://127.0.0.2:20000";
    static struct config_list urls = {.items = {url}};
    struct error_line error;

    urls.count = names;
    options = (struct roster_options){
        .port = port, .urls = &urls, .lineage = epoch_lineage(0), .first = epoch_file(0)};
    assert_int_equal(client_open(&options.client, 0), OK);
    struct client_access access = {0};

    (void)snprintf(access.token, sizeof access.token, "%s", token != NULL ? token : "");
    client_secure(options.client, &access);
    assert_int_equal(roster_open(&roster, &options, &error), OK);
}

static void end(void)
{
    roster_close(roster);
    client_close(options.client);
    lineage_free(options.lineage);
}

static void hand_over(void)
{
    assert_int_equal(
        lineage_add(options.lineage, epoch_handover(lineage_newest(options.lineage)->epoch)), OK);
}

static uint32_t epoch_bit(uint32_t place)
{
    return 1u << (atoi(strrchr(roster_url(roster, place), ':') + 1) / 1000 - 1);
}

/* Whom a round of submissions goes to. */
static uint32_t asked(void)
{
    uint32_t epochs = 0;

    for (uint32_t left = roster_count(roster), place = 0; left > 0; left--, place++) {
        assert_non_null(roster_channel(roster, &place));
        epochs |= epoch_bit(place);
    }
    return epochs;
}

/* Whom an export fails at, in so many tries. */
static uint32_t tried(uint32_t count)
{
    uint32_t epochs = 0;

    while (count > 0) {
        struct client_event *event = client_wait(options.client, -1);
        assert_int_not_equal(event->kind, CLIENT_EVENT_EXPORT_DONE);
        epochs |= epoch_bit(event->channel);
        count -= event->kind == CLIENT_EVENT_EXPORT_DOWN;
        client_event_free(options.client, event);
    }
    return epochs;
}

static void transactions_go_to_the_named_and_the_newest(void **state)
{
    (void)state;
    begin(ROSTER_TRANSACTIONS, true, NULL);
    assert_int_equal(asked(), NAMED);
    for (uint32_t epoch = 1; epoch < WORLD_EPOCHS; epoch++) {
        hand_over();
        assert_int_equal(asked(), NAMED | 1u << epoch);
        assert_int_equal(roster_count(roster), 1 + u64_min(4 + epoch, 16));
    }
    end();
}

static void a_token_stays_with_the_servers_that_were_named(void **state)
{
    (void)state;
    for (int names = 0; names < 2; names++) {
        begin(ROSTER_TRANSACTIONS, names, "secret");
        hand_over();
        assert_int_equal(asked(), names ? NAMED : 1u << 1);
        end();
    }
}

static void a_reader_behind_asks_those_who_ordered_what_comes_next(void **state)
{
    (void)state;
    begin(ROSTER_PREBLOCKS, false, NULL);
    for (int i = 0; i < 3; i++)
        hand_over();
    struct client_export *export = roster_follow(roster, 3, 0, NULL);
    assert_int_equal(tried(5 + 7), 1u << 1 | 1u << 3);
    roster_steer(roster, export, 4);
    (void)tried(1); /* it may have been on its way */
    assert_int_equal(tried(6 + 7), 1u << 2 | 1u << 3);
    end();
}

static void a_namespace_prefers_one_member(void **state)
{
    struct error_line error;

    (void)state;
    for (namespace_t ns = 1; ns < 10; ns++) {
        begin(ROSTER_TRANSACTIONS, false, NULL);
        roster_close(roster);
        lineage_set_namespace(options.lineage, ns);
        assert_int_equal(roster_open(&roster, &options, &error), OK);
        assert_int_equal(roster_count(roster), 4);
        assert_int_equal(atoi(strrchr(roster_url(roster, 0), ':') + 1),
                         epoch_file(0)->entries[ns % 4].transactions.port);
        end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_namespace_prefers_one_member),
        cmocka_unit_test(transactions_go_to_the_named_and_the_newest),
        cmocka_unit_test(a_token_stays_with_the_servers_that_were_named),
        cmocka_unit_test(a_reader_behind_asks_those_who_ordered_what_comes_next),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
