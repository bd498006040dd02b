#include "sequencer/outcomes/cursor_name.h"

#include <inttypes.h>
#include <stdio.h>

#define NUMBERS 7U
#define MARKS   100000U
#define SUMS    10000U

/* From 1 to `count` - 1. */
static uint32_t residue(const struct digest *digest, uint32_t count)
{
    struct reader reader = reader_make(digest->bytes, sizeof digest->bytes);

    return 1 + reader_u32_be(&reader) % (count - 1);
}

static uint64_t mark_of(const struct cursor_history *history)
{
    return history->last == NULL ? 0 : residue(history->last, MARKS);
}

static uint64_t name_of(const struct cursor_history *history,
                        const struct outcome_cursor *cursor,
                        uint64_t mark)
{
    char places[OUTCOME_CURSOR_TEXT_MAX];
    char suffix[40];
    struct digest sum;

    outcome_cursor_text(places, cursor);
    if (history->replays == 0)
        (void)snprintf(suffix, sizeof suffix, ".%" PRIu64, mark);
    else
        (void)snprintf(suffix, sizeof suffix, ".%" PRIu64 ".%" PRIu32, mark, history->replays);
    const struct bytes parts[] = {{history->chain->bytes, sizeof history->chain->bytes},
                                  history->rollup,
                                  text_view(places),
                                  text_view(suffix)};
    crypto_hash(&sum, parts, 4);
    return mark * SUMS + residue(&sum, SUMS);
}

/* C(zeros + count - 1, count): the ways to put fewer than `zeros` zeros before `count` numbers. */
static uint64_t ways(size_t zeros, uint32_t count)
{
    uint64_t result = 1;

    for (uint32_t i = 0; i < count; i++)
        result = result * (zeros + i) / (i + 1);
    return result;
}

static void write_name(char *ret_text, const struct outcome_cursor *cursor, uint64_t name)
{
    size_t totals[NUMBERS + 1] = {0}; /* z(k) */
    char places[OUTCOME_CURSOR_TEXT_MAX];
    const char *number = places;

    for (uint32_t k = NUMBERS; k > 0; k--) {
        while (ways(totals[k] + 1, k) <= name)
            totals[k]++;
        name -= ways(totals[k], k);
    }
    CHECK(totals[NUMBERS] <= CURSOR_ZEROS_MAX);
    outcome_cursor_text(places, cursor);
    for (uint32_t k = 1; k <= NUMBERS; k++) {
        const size_t zeros = totals[k] - totals[k - 1];
        const size_t len = strcspn(number, ".") + 1; /* with the dot, or the end */

        memset(ret_text, '0', zeros);
        memcpy(ret_text + zeros, number, len);
        ret_text += zeros + len;
        number += len;
    }
}

/* False if the text has too many zeros. */
static bool read_name(uint64_t *ret_name, const char *text)
{
    size_t total = 0;

    *ret_name = 0;
    for (uint32_t k = 1; k <= NUMBERS; k++) {
        const size_t len = strcspn(text, ".");

        total += u64_min(strspn(text, "0"), len - 1);
        if (total > CURSOR_ZEROS_MAX) return false;
        *ret_name += ways(total, k);
        text += len + 1;
    }
    return true;
}

void cursor_name_write(char ret_text[CURSOR_TEXT_MAX],
                       const struct cursor_history *history,
                       const struct outcome_cursor *cursor)
{
    write_name(ret_text, cursor, name_of(history, cursor, mark_of(history)));
}

void cursor_name_write_like(char ret_text[CURSOR_TEXT_MAX],
                            const struct cursor_history *history,
                            const struct outcome_cursor *cursor,
                            const char *model)
{
    uint64_t name;
    const uint64_t mark = read_name(&name, model) && name / SUMS < MARKS ? name / SUMS : 0;

    write_name(ret_text, cursor, name_of(history, cursor, mark));
}

enum cursor_origin cursor_name_check(const struct cursor_history *history,
                                     const struct outcome_cursor *cursor,
                                     const char *text)
{
    uint64_t name;

    if (!read_name(&name, text)) return CURSOR_FOREIGN;
    if (name == 0) return CURSOR_UNNAMED;
    const uint64_t mark = name / SUMS;
    const uint64_t own = mark_of(history);
    const bool is_in_chain = mark == 0 || own == 0 || mark == own;
    if (name == name_of(history, cursor, mark) && is_in_chain) return CURSOR_OURS;

    struct cursor_history earlier = *history;
    while (earlier.replays > u64_minus(history->replays, CURSOR_REPLAYS_MAX)) {
        earlier.replays--;
        if (name == name_of(&earlier, cursor, mark))
            return is_in_chain ? CURSOR_REPLAYED : CURSOR_REWOUND;
    }
    return CURSOR_FOREIGN;
}
