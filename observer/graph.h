/* The DAG as a member has it: headers before they are ordered, too, and those without anything new, which no pre-block
 * names. Members are asked for it only while somebody watches. Like all that they say of themselves it is not checked:
 * it is shown, and nothing rests on it.
 *
 *   GET /dag?from=R --> 32 rounds --> what was not told before --> on_news
 *                ^                                      |
 *                \-- a few rounds below the last anchor, as late headers still come there */
#ifndef OBSERVER_GRAPH_H
#define OBSERVER_GRAPH_H

#include <jansson.h>

#include "common/membership/membership.h"
#include "observer/watch.h"

struct graph;

struct graph_options {
    const struct committee_file *committee; /* both outlive the graph */
    const struct watch *watch;              /* who can be asked */

    /* {"epoch", "learnt": ms, "vertices": [[round, author, created, parents, batches]], "anchors": [[round, [author
     * whose vertex was ordered for itself, in order], [author skipped]]]}, authors from 0, parents as a bit for each author;
     * with the highest round in it. The callee's. */
    void (*on_news)(void *context, json_t *news, uint64_t epoch, uint64_t round);
    void *context;
};

struct graph *graph_open(struct event_base *base,
                         const struct graph_options *options); /* never NULL */
void graph_close(struct graph *graph);                         /* NULL is fine */

/* Each second: whether somebody watches. */
void graph_tend(struct graph *graph, bool is_watched);

#endif
