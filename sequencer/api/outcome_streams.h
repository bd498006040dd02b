/* Outcomes as server-sent events. Each stream reads the store at its own speed, so a slow client takes no memory.
 *
 * A stream with a filter reads it only when a scout, which follows all outcomes, has found one for it (streams/audience.h). */
#ifndef SEQUENCER_API_OUTCOME_STREAMS_H
#define SEQUENCER_API_OUTCOME_STREAMS_H

#include "common/http/http.h"
#include "sequencer/sequencer.h"

struct outcome_streams;

struct outcome_streams *outcome_streams_new(struct event_base *base, struct sequencer *sequencer);
void outcome_streams_close(struct outcome_streams *streams);

/* Replies to the request: with a stream, or as streams/relay.h says if it has such a path. Copies the reader's filter and cursor.
 * `is_replayed`: the client has seen results that were replaced, and gets `gap`. */
void outcome_streams_add(struct outcome_streams *streams,
                         struct http_request *request,
                         const struct outcome_reader *reader,
                         bool is_replayed);
uint32_t outcome_streams_count(const struct outcome_streams *streams);
uint64_t outcome_streams_woken(const struct outcome_streams *streams); /* by progress, in all */

/* There may be new outcomes. The streams are served from the loop. */
void outcome_streams_wake(struct outcome_streams *streams);

/* The data of the event `head`. */
json_t *outcome_head_json(const struct ahead *ahead);

#endif
