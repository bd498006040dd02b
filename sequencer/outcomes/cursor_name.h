/* The text of a cursor: the seven numbers of place.h, and a name of the history that the places belong to.
 *
 * The name is written as zeros before the numbers. Clients store cursors, so this form stays. A cursor has at most 128 bytes,
 * which limits the zeros. So every way to place them is a name, by the combinatorial number system: with z(k)
 * zeros before the first k numbers together, the name is the sum of the binomials C(z(k) + k - 1, k).
 *
 * The name is 10,000 * mark + sum. The mark is a residue of the digest of the last pre-block that the reader has seen, or 0 if
 * the sequencer did not know it. It tells apart two networks that were started with the same keys. The sum is never 0: it is a
 * residue of the hash of the chain's id, the rollup's address, the places and the mark. The name detects mistakes, and is no
 * secret. A cursor of 0.2.0 has no zeros, and stays valid. */
#ifndef SEQUENCER_OUTCOMES_CURSOR_NAME_H
#define SEQUENCER_OUTCOMES_CURSOR_NAME_H

#include "sequencer/outcomes/place.h"

#define CURSOR_ZEROS_MAX 62u
#define CURSOR_TEXT_MAX  (OUTCOME_CURSOR_TEXT_MAX + CURSOR_ZEROS_MAX)

/* Each one lets a foreign cursor pass with a chance of 1 in 10,000. */
#define CURSOR_REPLAYS_MAX 256u

struct cursor_history {
    const struct digest *chain;
    struct bytes rollup;       /* its address */
    const struct digest *last; /* of the pre-block `seen` of the cursor; NULL: unknown */
    uint32_t
        replays; /* how often a simulated rollup has replaced its results; the sum covers it unless it is 0 */
};

void cursor_name_write(char ret_text[CURSOR_TEXT_MAX],
                       const struct cursor_history *history,
                       const struct outcome_cursor *cursor);

/* For whoever lacks `history->last`. `model` is the text of a cursor with the same `seen`, and may be `ret_text`. */
void cursor_name_write_like(char ret_text[CURSOR_TEXT_MAX],
                            const struct cursor_history *history,
                            const struct outcome_cursor *cursor,
                            const char *model);

enum cursor_origin {
    CURSOR_MALFORMED,
    CURSOR_UNNAMED,  /* it has only the places */
    CURSOR_OURS,     /* as far as the history can tell */
    CURSOR_REPLAYED, /* ours, but from before one of the last CURSOR_REPLAYS_MAX replays */
    CURSOR_REWOUND,  /* the same, and its last pre-block is no longer in the chain */
    CURSOR_FOREIGN,  /* or damaged */
};

/* `cursor` is what outcome_cursor_parse has read from `text`. */
enum cursor_origin cursor_name_check(const struct cursor_history *history,
                                     const struct outcome_cursor *cursor,
                                     const char *text);

#endif
