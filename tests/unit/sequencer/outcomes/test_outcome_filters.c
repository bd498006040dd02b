/* Goal: a list with several filters has exactly the outcomes that match all, takes one request if one of them is rare, and does
 * bounded work in each request. Method: every combination against the rule that made the outcomes, in both orders. */
#include "tests/unit/unit.h"

#include "common/db/db.h"
#include "sequencer/outcomes/outcomes.h"

/* Pre-block N has one outcome, with the event of each divisor of N, and `odd` if N is. It is a deposit if 4,999 divides N. */
#define PREBLOCKS 10000u
#define RARE      4999u
#define ODD       0u
static const unsigned divisors[] = {1, 2, 3, 70, RARE, ODD};
#define EVENTS (sizeof divisors / sizeof *divisors)

static struct db_gate gate;
static struct outcome_header header;
static struct outcomes_view view = {.header = &header};

static bool has_event(uint64_t preblock, size_t event)
{
    return divisors[event] == ODD ? preblock % 2 == 1 : preblock % divisors[event] == 0;
}

static void write_event(struct writer *entries, size_t event)
{
    writer_u8(entries, OUTCOME_EVENT);
    writer_u16(entries, 1);
    writer_u8(entries, (uint8_t)('a' + event));
}

static struct tag tag_of_event(size_t event)
{
    return tag_make(TAG_EVENT, (struct bytes){&(uint8_t){(uint8_t)('a' + event)}, 1});
}

static void put(uint64_t preblock, struct bytes entries)
{
    struct outcome_row row = {.outcome = {.preblock = preblock, .entries = entries}};

    if (preblock % RARE == 0) {
        row.outcome.kind = OUTCOME_DEPOSIT;
        row.outcome.item = preblock;
    }
    row.place = place_of(&row.outcome, false);
    outcome_store_put(view.store, &header, &row);
    outcome_store_commit(view.store, &header);
}

/* The last ones wait at the gate, where RocksDB applies no bounds. */
static int set_up(void **state)
{
    struct error_line error;

    (void)state;
    assert_int_equal(outcome_store_open(&view.store, &header, NULL, &gate, &error), OK);
    for (uint64_t preblock = 1; preblock <= PREBLOCKS; preblock++) {
        uint8_t memory[4 * EVENTS];
        struct writer entries = writer_make(memory, sizeof memory);

        for (size_t event = 0; event < EVENTS; event++)
            if (has_event(preblock, event)) write_event(&entries, event);
        gate.needed = preblock > PREBLOCKS - 100;
        put(preblock, writer_view(&entries));
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    outcome_store_close(view.store);
    return 0;
}

struct list {
    bool is_descending;
    uint64_t last;
    uint32_t count;
    bool has[PREBLOCKS + 1];
};

static bool take(void *context, const struct outcome_row *row, enum outcome_news news)
{
    struct list *list = context;
    const uint64_t preblock = row->outcome.preblock;

    (void)news;
    assert_true(list->count++ == 0 || (preblock < list->last) == list->is_descending);
    assert_false(list->has[preblock]);
    list->has[list->last = preblock] = true;
    return true;
}

/* Returns the number of requests. */
static uint32_t check_list(const size_t *events, uint32_t count, bool is_deposit, bool descends)
{
    struct list list = {.is_descending = descends};
    struct outcome_reader reader = {
        .filter = {.count = count, .has_kind = is_deposit, .kind = OUTCOME_DEPOSIT},
        .cursor = outcomes_cursor_after(&view, descends ? UINT64_MAX : 0),
        .take = take,
        .context = &list};
    uint32_t requests = 1;

    for (uint32_t i = 0; i < count; i++)
        reader.filter.tags[i] = tag_of_event(events[i]);
    while (descends ? outcomes_list_back(&reader, &view, (struct place){0})
                    : outcomes_list(&reader, &view, place_last(UINT64_MAX)))
        assert_true(++requests < 20);
    for (uint64_t preblock = 1; preblock <= PREBLOCKS; preblock++) {
        bool matches = !is_deposit || preblock % RARE == 0;

        for (uint32_t i = 0; i < count; i++)
            matches = matches && has_event(preblock, events[i]);
        assert_int_equal(list.has[preblock], matches);
    }
    return requests;
}

static void a_rare_filter_in_any_position_takes_one_request(void **state)
{
    (void)state;
    for (int descends = 0; descends < 2; descends++) {
        for (size_t event = 0; event < EVENTS; event++) {
            assert_int_equal(check_list((size_t[]){event}, 1, true, descends), 1);
            assert_int_equal(check_list((size_t[]){event, 4}, 2, false, descends), 1);
            assert_int_equal(check_list((size_t[]){0, event, 3}, 3, false, descends), 1);
            assert_int_equal(check_list((size_t[]){3, event, 0}, 3, true, descends), 1);
        }
    }
}

static void frequent_filters_go_on_in_the_next_request(void **state)
{
    (void)state;
    for (int descends = 0; descends < 2; descends++) {
        assert_true(check_list((size_t[]){1, 5}, 2, false, descends) > 1); /* even and odd */
        (void)check_list((size_t[]){2, 5, 0}, 3, false, descends);
        assert_true(check_list((size_t[]){0}, 1, false, descends) > 1);
    }
}

static bool count_events(void *context, const struct outcome_row *row, enum outcome_news news)
{
    (void)news;
    *(size_t *)context += row->outcome.entries.len / 4;
    return true;
}

static void a_page_has_a_bounded_number_of_events(void **state)
{
    uint8_t memory[4000];
    struct writer entries = writer_make(memory, sizeof memory);
    size_t events = 0;
    struct outcome_reader reader = {.cursor = outcomes_cursor_after(&view, PREBLOCKS),
                                    .take = count_events,
                                    .context = &events};

    (void)state;
    while (entries.len < sizeof memory)
        write_event(&entries, 0);
    for (uint64_t i = 1; i <= 30; i++)
        put(PREBLOCKS + i, writer_view(&entries));
    assert_true(outcomes_list(&reader, &view, place_last(UINT64_MAX)));
    assert_in_range(events, 10000, 17000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_rare_filter_in_any_position_takes_one_request),
        cmocka_unit_test(frequent_filters_go_on_in_the_next_request),
        cmocka_unit_test(a_page_has_a_bounded_number_of_events),
    };

    return cmocka_run_group_tests(tests, set_up, tear_down);
}
