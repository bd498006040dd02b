#include "sequencer/outcomes/place.h"

#include <inttypes.h>
#include <stdio.h>

#define CURSOR_NUMBERS 7u

struct place place_of(const struct outcome *outcome, bool is_forced)
{
    if (outcome->kind == OUTCOME_END_BLOCK) return place_end(outcome->preblock);
    if (outcome->kind == OUTCOME_TIMER) return place_timer(outcome->preblock, outcome->position);
    if (outcome->kind == OUTCOME_TRANSACTION)
        return (struct place){outcome->preblock, outcome->position, PLACE_NO_ITEM};
    /* The next pre-block may never exist, so a reader could not wait for it. */
    if (is_forced && outcome->position == 0)
        return (struct place){u64_minus(outcome->preblock, 1), PLACE_BETWEEN, outcome->item};
    return (struct place){outcome->preblock, outcome->position, outcome->item};
}

struct place place_end(uint64_t preblock)
{
    return (struct place){preblock, PLACE_END, PLACE_NO_ITEM};
}

struct place place_last(uint64_t preblock)
{
    return (struct place){preblock, PLACE_BETWEEN, PLACE_TIMERS - 1};
}

struct place place_before(uint64_t preblock)
{
    return preblock == 0 ? (struct place){0} : place_last(preblock - 1);
}

struct place place_migration(uint64_t preblock)
{
    return (struct place){preblock, PLACE_BETWEEN, 0};
}

bool place_is_migration(struct place place)
{
    return place.position == PLACE_BETWEEN && place.item == 0;
}

struct place place_timer(uint64_t preblock, uint32_t position)
{
    return (struct place){u64_minus(preblock, 1), PLACE_BETWEEN, PLACE_TIMERS + position};
}

uint64_t place_preblock(struct place place)
{
    return place.preblock + (place.position == PLACE_BETWEEN && place.item >= PLACE_TIMERS &&
                             place.item - PLACE_TIMERS <= UINT32_MAX);
}

int place_compare(struct place a, struct place b)
{
    if (a.preblock != b.preblock) return a.preblock < b.preblock ? -1 : 1;
    if (a.position != b.position) return a.position < b.position ? -1 : 1;
    return (a.item > b.item) - (a.item < b.item);
}

struct place place_max(struct place a, struct place b)
{
    return place_compare(a, b) > 0 ? a : b;
}

struct place place_min(struct place a, struct place b)
{
    return place_compare(a, b) < 0 ? a : b;
}

void place_encode(struct writer *writer, struct place place)
{
    writer_u64_be(writer, place.preblock);
    writer_u32_be(writer, place.position);
    writer_u64_be(writer, place.item);
}

struct place place_decode(struct reader *reader)
{
    struct place place;

    place.preblock = reader_u64_be(reader);
    place.position = reader_u32_be(reader);
    place.item = reader_u64_be(reader);
    return place;
}

/* Positions and items are written relative to PLACE_END and PLACE_NO_ITEM, which keeps the text short. */
void outcome_cursor_text(char ret_text[OUTCOME_CURSOR_TEXT_MAX],
                         const struct outcome_cursor *cursor)
{
    const struct place *final = &cursor->final, *seen = &cursor->seen;

    (void)snprintf(
        ret_text, OUTCOME_CURSOR_TEXT_MAX,
        "%" PRIu64 ".%" PRIu32 ".%" PRIu64 ".%" PRIu64 ".%" PRIu32 ".%" PRIu64 ".%" PRIu64,
        final->preblock, final->position - PLACE_END, final->item - PLACE_NO_ITEM, seen->preblock,
        seen->position - PLACE_END, seen->item - PLACE_NO_ITEM, cursor->forcings);
}

static struct place place_of_numbers(const uint64_t *numbers)
{
    return (struct place){numbers[0], (uint32_t)numbers[1] + PLACE_END, numbers[2] + PLACE_NO_ITEM};
}

bool outcome_cursor_parse(struct outcome_cursor *ret_cursor, const char *text)
{
    uint64_t numbers[CURSOR_NUMBERS];

    for (uint32_t i = 0; i < CURSOR_NUMBERS; i++) {
        const size_t len = strcspn(text, ".");

        if (!text_read_decimal(&numbers[i], (struct bytes){(const uint8_t *)text, len}, 0) ||
            (text[len] == '\0') != (i == CURSOR_NUMBERS - 1))
            return false;
        text += len + 1;
    }
    const struct outcome_cursor cursor = {place_of_numbers(numbers), place_of_numbers(numbers + 3),
                                          numbers[6]};
    if (numbers[1] > UINT32_MAX || numbers[4] > UINT32_MAX ||
        place_compare(cursor.final, cursor.seen) > 0)
        return false;
    *ret_cursor = cursor;
    return true;
}
