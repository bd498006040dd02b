/* Goal: an outcome wakes exactly the resting streams whose filter it meets, and a cursor that an observer names is the
 * sequencer's. Method: random filters and outcomes over few tags, against a comparison with each stream. */
#include <event2/event.h>

#include "sequencer/streams/streams.h"
#include "tests/unit/unit.h"

#define STREAMS  300u
#define SUBJECTS 7u

static struct stream {
    struct audience_member member;
    struct interest interest;
    bool is_member, is_woken;
} streams[STREAMS];

static uint64_t seed = 1;

static uint32_t below(uint32_t count)
{
    uint32_t number;

    unit_random_bytes(&seed, &number, sizeof number);
    return number % count;
}

static void on_wake(struct audience_member *member)
{
    struct stream *stream = (struct stream *)member;

    assert_false(stream->is_woken);
    stream->is_woken = true;
}

static void change(struct audience *audience, struct stream *stream)
{
    struct outcome_filter filter = {.count = below(4), .has_kind = below(2) == 0};

    if (stream->is_member) audience_remove(audience, &stream->member);
    stream->is_member = below(4) > 0;
    if (!stream->is_member) return;
    for (uint32_t i = 0; i < filter.count; i++)
        filter.tags[i] = tag_of_number((enum tag_type)(TAG_ACCOUNT + i), below(SUBJECTS));
    stream->interest = interest_of(&filter);
    audience_add(audience, &stream->member, &stream->interest);
}

static void an_outcome_wakes_those_that_it_concerns(void **state)
{
    static struct tags tags;
    struct event_base *base = event_base_new();
    struct audience *audience = audience_new(base, (struct audience_options){on_wake, NULL});
    uint32_t by_count[INTEREST_TAGS_MAX + 1] = {0};

    (void)state;
    for (uint32_t round = 0; round < 200; round++) {
        bool rests[STREAMS];

        tags.count = 0;
        for (uint32_t i = below(20); i > 0; i--) {
            const struct tag tag =
                below(8) == 0
                    ? tag_of_number(TAG_KIND, 0)
                    : tag_of_number((enum tag_type)(TAG_ACCOUNT + below(3)), below(SUBJECTS));
            tags_merge(&tags, (struct bytes){tag.bytes, sizeof tag.bytes});
        }
        for (uint32_t i = 0; i < STREAMS; i++) {
            if (below(10) == 0) change(audience, &streams[i]);
            streams[i].is_woken = false;
            rests[i] = streams[i].is_member && below(5) > 0;
            if (streams[i].is_member) audience_set_resting(audience, &streams[i].member, rests[i]);
        }
        audience_wake(audience, tags_view(&tags));
        for (uint32_t i = 0; i < STREAMS; i++) {
            assert_int_equal(streams[i].is_woken,
                             rests[i] && interest_is_met(&streams[i].interest, tags_view(&tags)));
            by_count[streams[i].interest.count] += streams[i].is_woken;
        }
    }
    for (uint32_t count = 0; count <= INTEREST_TAGS_MAX; count++)
        assert_true(by_count[count] > 0);
    while (audience_any(audience) != NULL)
        audience_remove(audience, audience_any(audience));
    audience_free(audience);
    event_base_free(base);
}

static void a_cursor_is_named_after_one_with_the_same_last_preblock(void **state)
{
    const struct digest chain = {{1}}, last = {{2, 3, 4, 5}};
    const struct cursor_history known = {&chain, text_view("rollup"), &last, 3};
    const struct cursor_history unknown = {&chain, text_view("rollup"), NULL, 3};
    struct outcome_cursor cursor = {place_end(4), place_end(9), 1};
    char text[CURSOR_TEXT_MAX], expected[CURSOR_TEXT_MAX];

    (void)state;
    cursor_name_write(text, &known, &cursor);
    cursor.final = place_end(7);
    cursor_name_write(expected, &known, &cursor);
    cursor_name_write_like(text, &unknown, &cursor, text);
    assert_string_equal(text, expected);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_outcome_wakes_those_that_it_concerns),
        cmocka_unit_test(a_cursor_is_named_after_one_with_the_same_last_preblock),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
