/* The streams of a server, indexed by their filters.
 *
 * A stream that has given everything rests, until an outcome has all tags of its filter. The filters form a tree with a tag on each
 * edge, so an outcome costs a few searches and its own streams, however many others rest.
 *
 * A resting stream is not told of the outcomes that pass it by. Its owner therefore has one reader of all outcomes, and lets a
 * stream rest only if that covers the reader's cursor. The stream later joins that cursor, as it was before the waking outcome. */
#ifndef SEQUENCER_STREAMS_AUDIENCE_H
#define SEQUENCER_STREAMS_AUDIENCE_H

#include <sys/queue.h>

#include "sequencer/outcomes/outcomes.h"

#define AUDIENCE_BEAT_US 5000000u

/* An account, a token, an event and a kind. */
#define INTEREST_TAGS_MAX 4u

/* A filter as tags, sorted. */
struct interest {
    uint32_t count;
    struct tag tags[INTEREST_TAGS_MAX];
};

struct interest interest_of(const struct outcome_filter *filter);

/* What an interest is compared with: of the rows that outcomes_follow gives without a filter, one with a filter gets those that have all its tags. */
void interest_tags_of_row(struct tags *ret_tags,
                          const struct outcome_row *row,
                          enum outcome_news news);
bool interest_is_met(const struct interest *interest, struct bytes tags);

/* True if a reader at `cursor` has had all that one at `other` has, and as of the same forcings. */
bool cursor_covers(const struct outcome_cursor *cursor, const struct outcome_cursor *other);

/* Takes the later of each place, and the other's forcings. */
void cursor_join(struct outcome_cursor *cursor, const struct outcome_cursor *other);

struct audience;
struct event_base;

/* Embedded in its stream. Only `is_resting` may be read. */
struct audience_member {
    TAILQ_ENTRY(audience_member) by_beat;
    LIST_ENTRY(audience_member) in_node;
    struct audience_node *node;
    uint64_t beat_us;
    bool is_resting;
};

struct audience_options {
    void (*on_wake)(struct audience_member *member); /* it no longer rests, and must not leave */
    void (*on_beat)(struct audience_member *member); /* from the loop; it may leave */
};

struct audience *audience_new(struct event_base *base, struct audience_options options);
void audience_free(struct audience *audience); /* without members */

/* A new member does not rest. */
void audience_add(struct audience *audience,
                  struct audience_member *member,
                  const struct interest *interest);
void audience_remove(struct audience *audience, struct audience_member *member);
void audience_set_resting(struct audience *audience, struct audience_member *member, bool rests);

void audience_wake(struct audience *audience, struct bytes tags); /* sorted */
void audience_wake_all(struct audience *audience);

struct audience_member *audience_any(const struct audience *audience); /* NULL: there is none */

struct audience_figures {
    uint32_t members;
    uint32_t resting;
    uint64_t wakes;
};
struct audience_figures audience_figures(const struct audience *audience);

#endif
