/* The observer's sequencers: what each says of itself, asked each second, and which one gets a request.
 *
 * Requests go to the current one. That changes when another is in better health, or when one earlier in the list has been ready for
 * a while, so replicas with the same list agree. A sequencer of another network, namespace or rollup gets no request. The rollup is
 * that of the first in the list that has answered. If that one changes its rollup, the others outweigh it. */
#ifndef OBSERVER_SEQUENCERS_H
#define OBSERVER_SEQUENCERS_H

#include "common/format/upgrade_records.h"
#include "common/http/http.h"
#include "proto/submission/resends.h"

#define SEQUENCERS_MAX 8u
#define SEQUENCER_NONE SEQUENCERS_MAX

struct lineage;
struct sequencers;

/* Of a rollup, as a sequencer tells. */
struct watch_rollup {
    bool is_up;
    bool is_ready;     /* the sequencer, as at its /readyz */
    bool has_replaced; /* the committee */
    uint32_t level;
    double level_seconds;
    uint64_t accepted;
    uint64_t applied;
    uint64_t finalized;
    char waits_for[32];
    char halt[UPGRADE_REASON_BYTES_MAX + 1]; /* why it runs no ordered transaction; "": it does */
    bool exits_work;                         /* during that halt */
    uint64_t waiting_max;                    /* requests of one client; 0: not stated */
    char ticket[RESENDS_PREFIX_DIGITS + 1];  /* "": it issues none */
};

/* What GET /v1/rollup last said about the kernel. */
enum watch_outcomes {
    WATCH_OUTCOMES_UNKNOWN,
    WATCH_OUTCOMES_NO,
    WATCH_OUTCOMES_YES, /* stays, so that an outage does not switch the admission check off */
};

struct watch_sequencer {
    bool is_foreign;          /* each has named another network or namespace */
    bool has_other_namespace; /* any */
    enum watch_outcomes outcomes;
    bool takes_calls; /* the kernel, so it runs each wallet call once */
    bool is_wrapped;
    uint32_t wrapper; /* its version; 0: none, or not stated */
};

struct sequencer_list {
    uint32_t count;
    struct url urls[SEQUENCERS_MAX];
    const struct tls_roots *tls; /* for the https URLs */
    const char *token;           /* NULL: none */
};

/* The list, which may be empty, and the lineage outlive the result. Never NULL. */
struct sequencers *sequencers_open(struct event_base *base,
                                   const struct sequencer_list *list,
                                   const struct lineage *lineage);
void sequencers_close(struct sequencers *all);

/* Call each second. Once the chain `has_ended`, a sequencer that has not learnt it gets no request, if another has. */
void sequencers_ask(struct sequencers *all, bool has_ended);

/* The current one's word, except that any of them can say that the committee is replaced. */
const struct watch_rollup *sequencers_rollup(const struct sequencers *all);
const struct watch_sequencer *sequencers_facts(const struct sequencers *all);

uint32_t sequencers_count(const struct sequencers *all);
uint32_t sequencers_ready(const struct sequencers *all); /* how many */

/* The value of HTTP_CHAIN_HEADER for this observer, and that header as a line. */
const char *sequencers_chain(const struct sequencers *all);
const char *sequencers_chain_line(const struct sequencers *all);

/* What a request needs. Zeros: the present. */
struct sequencers_need {
    uint32_t tried;     /* a bit for each that it must not go to */
    const char *ticket; /* it goes to the issuer, while that answers; or NULL */
    bool needs_history; /* the outcomes after pre-block */
    uint64_t after;
    bool takes_lag; /* rather than missing outcomes */
};

/* The best one that is left, even if it seems to be down; or SEQUENCER_NONE. */
uint32_t sequencers_choose(const struct sequencers *all, const struct sequencers_need *need);

/* True if the one that sequencers_choose gives is better than `at` for more than its place in the list. */
bool sequencers_have_better(const struct sequencers *all,
                            const struct sequencers_need *need,
                            uint32_t at);

/* True if `at` has missed its last poll or is ignored now, and one that is left answers. A request there may hang for ever. */
bool sequencers_should_leave(const struct sequencers *all,
                             const struct sequencers_need *need,
                             uint32_t at);
bool sequencers_is_up(const struct sequencers *all, uint32_t at);

/* True if `at` has older outcomes than `other`. */
bool sequencers_has_more(const struct sequencers *all, uint32_t at, uint32_t other);

/* Sets the URL, TLS and token of a call. */
void sequencers_address(const struct sequencers *all, struct http_call_options *call, uint32_t at);

/* True if the sequencer certainly did not act on the request. It then counts as down until its next poll. */
bool sequencers_note_response(struct sequencers *all,
                              uint32_t at,
                              const struct http_response *response);

/* A user has learnt of this pre-block from `at`. So that no state goes back, a read at another one must wait for the floor; 0: none. */
void sequencers_note_shown(struct sequencers *all, uint32_t at, uint64_t index);
uint64_t sequencers_floor(const struct sequencers *all, uint32_t at);

#endif
