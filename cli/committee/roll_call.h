/* Every member of the newest committee is asked for its /status, all at once. */
#ifndef CLI_COMMITTEE_ROLL_CALL_H
#define CLI_COMMITTEE_ROLL_CALL_H

#include <jansson.h>

#include "common/access/access.h"
#include "common/config/config.h"
#include "common/membership/membership.h"

/* In the order of the committee. */
struct answer {
    json_t *json;      /* the status; NULL: none came */
    char failure[160]; /* then why, */
    int code;          /* and the HTTP code, 0 when there is none */
    uint64_t asked_ms; /* by our clock */
    uint64_t heard_ms;
};

/* How to reach the HTTP port of the member on this machine. */
struct roll_call_own {
    authority_t member;
    struct address address;
    const struct tls_roots *tls; /* NULL: plain */
    const char *token;
};

/* Nodes of other networks count as no answer. `answers` takes AUTHORITIES_MAX, and `own` may be NULL. */
void roll_call(struct answer *ret_answers,
               const struct network *network,
               const struct client_access *access,
               const struct roll_call_own *own,
               uint64_t timeout_us);
void roll_call_free(struct answer *answers);

/* Drops the status if another member gave it, as can happen when two run on one machine. */
void roll_call_expect_name(struct answer *answer, const char *name);

/* By how much the other members' clocks are ahead, in the median: one wrong clock says nothing about ours. An elected member
 * counts only in an open committee, because it may be the only one that shows its status. False: none told. */
bool roll_call_compare_clocks(int64_t *ret_ms,
                              const struct answer *answers,
                              const struct committee_file *file,
                              authority_t self);

#endif
