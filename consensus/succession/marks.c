#include "consensus/succession/succession.h"

/* `open_count` when it is not there. */
static uint32_t place_of(const struct marks *marks, uint64_t number)
{
    uint32_t place = 0;

    while (place < marks->open_count && marks->open[place] != number)
        place++;
    return place;
}

bool marks_is_open(const struct marks *marks, uint64_t number)
{
    return place_of(marks, number) < marks->open_count;
}

bool marks_runs(const struct marks *marks, uint64_t number, uint64_t newest)
{
    return number + EPOCHS_RUNNING >= newest || marks_is_open(marks, number);
}

bool marks_close_oldest(struct marks *marks)
{
    if (marks->open_count < 2) return false;
    marks->open_count--;
    memmove(&marks->open[0], &marks->open[1], marks->open_count * sizeof marks->open[0]);
    return true;
}

void marks_begin(struct marks *marks, uint64_t number)
{
    CHECK(number >= marks->next);
    if (marks->open_count == MARKS_OPEN_MAX) CHECK(marks_close_oldest(marks));
    marks->open[marks->open_count++] = number;
    marks->next = number + 1;
}

/* A member that rejoined an epoch before its end cannot have signed in a later one. */
void marks_note_end(struct marks *marks, round_t floor, round_t end_round)
{
    if (floor > 0 && floor < end_round) marks->forgot = false;
}

uint64_t marks_successor(const struct marks *marks, uint64_t number)
{
    const uint32_t place = place_of(marks, number) + 1;

    return place < marks->open_count ? marks->open[place] : 0;
}
