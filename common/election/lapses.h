/* A lapse is a time for which an elected member gets no pay, because a node saw its arrears (hearing.h) build up and stay at
 * their limit. A node stores its lapses, and sends them to whoever asks, in one format:
 *
 *   {"version": 1, "lapses": [{"key": "8a88...", "from_ms": 1798761600000, "to_ms": 1798848000000}]}
 *
 * Invariant: faulty members of stake F can neither take pay for time that no honest member has in a lapse, nor restore pay for
 * time that honest members of stake F + 1 have in one. */
#ifndef COMMON_ELECTION_LAPSES_H
#define COMMON_ELECTION_LAPSES_H

#include "common/election/terms.h"

/* So many fit into the answer to a pre-TLS request. */
#define LAPSES_MAX 1024u

/* The most days that one payment covers. */
#define LAPSES_DAYS 365u

/* The body of the pre-TLS request SEATS that asks for them. */
#define LAPSES_REQUEST "lapses"

struct lapse {
    struct public_key key;
    uint64_t from_ms, to_ms; /* Unix time */
};

struct lapses {
    uint32_t count;
    struct lapse items[LAPSES_MAX];
};

/* Extends a lapse of that key that this one touches, or adds it. A full list forgets one that no payment can reach, or else
 * the shortest, so that a member cannot push out a long lapse with many short ones. */
void lapses_add(struct lapses *lapses, const struct lapse *lapse);

/* The caller frees it. */
char *lapses_text(const struct lapses *lapses);

/* `name` is for the line. ERR_VERSION or ERR_CONFIG, and the list is then empty. */
enum status lapses_parse(struct lapses *ret,
                         struct bytes text,
                         const char *name,
                         struct error_line *error);

/* The milliseconds of `span` that members of stake F + 1 each have in a lapse of its key. `lists` is by member. */
uint64_t lapses_agreed_ms(const struct lapses *lists,
                          const struct committee *committee,
                          const struct lapse *span);

#endif
