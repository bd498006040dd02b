/* The client's two threads: "program" is the one that calls client_*, "client" the client's own. The program reaches the client's thread by commands, which run in the order they
 * were posted; the client answers with events in a mailbox. Each field below belongs to one of the
 * two. */
#ifndef CLIENTS_GRPC_INTERNAL_H
#define CLIENTS_GRPC_INTERNAL_H

#include <grpc/byte_buffer.h>
#include <grpc/grpc.h>
#include <grpc/slice.h>
#include <pthread.h>

#include "clients/grpc/client.h"
#include "common/access/access.h"
#include "common/format/format.h"
#include "common/mailbox.h"
#include "proto/proto.h"

/* Events in the mailbox: one of each submission; of a stream two credits and its end; of an export
 * its sub-DAGs, UP, DOWN and DONE, and one spare. */
#define STREAM_EVENTS_MAX 3u
#define EXPORT_EVENTS_MAX (CLIENT_EXPORT_AHEAD + 4u)

/* Largest message taken from a server: a sub-DAG is about 3 MiB of batches, and certificates. The first one of a stream
 * that does not skip handovers has all of them, and LINEAGE_HANDOVERS_MAX of 40 members have about 100 MB. */
#define CLIENT_RECEIVE_BYTES_MAX (128 * 1024 * 1024)

struct submission;

struct client_peer {
    struct rate_address host;
    uint16_t port;
};

/* The servers that calls have reached. A new one replaces the oldest. */
struct client_peers {
    struct client_peer items[CLIENT_CHANNELS_MAX];
    uint64_t count; /* ever noted */
    bool has_distant;
    uint64_t tend_us;
};

struct client {
    struct queue *queue;
    pthread_t thread;
    struct mailbox *events; /* struct event */
    uint32_t submissions_max;
    /* program */
    uint32_t submissions;
    uint32_t channels;
    uint32_t streams_count;
    uint32_t exports_count;
    struct client_access access;
    char *system_roots; /* PEM; NULL: gRPC's own, or not needed yet */
    /* both, unchanged once there are channels */
    char network[NETWORK_NAME_TEXT_BYTES]; /* "": any */
    namespace_t namespace;
    char namespace_text[sizeof "255"];
    /* written by the program's rosters, and read for each connection of an export */
    _Atomic bool skips_handovers;
    _Atomic uint64_t known_epoch;
    /* client */
    bool closing;
    uint64_t operations;                 /* in gRPC's hands */
    struct submission *submissions_list; /* lists, for the end */
    struct client_stream *streams;
    struct client_export *exports;
    struct client_peers peers;
};

struct client_channel {
    struct client *client;
    grpc_channel *grpc;
    grpc_slice authorization; /* "Bearer TOKEN", or empty */
    struct queue_tag close_tag;
};

/* An event with what it holds. `credit` and stale sub-DAGs are not shown to the program. */
struct event {
    struct client_event event;
    bool is_credit;
    size_t credit;
    struct client_stream *stream;
    struct client_export *export;
    uint32_t generation; /* of the export's position */
    grpc_slice slice;    /* SUBDAG */
    bool has_slice;
};

/* What a call ends with. */
struct ending {
    grpc_metadata_array trailing;
    grpc_status_code code;
    grpc_slice details;
};

/* ---- client thread --------------------------------------------------------------------------- */

struct event *client_event_new(enum client_event_kind kind, void *user);
void client_event_post(struct client *client, struct event *event);

void ending_init(struct ending *ending);
grpc_op ending_op(struct ending *ending);
/* Code and text into an event; then nothing is left to free. */
void ending_take(struct client_event *event, struct ending *ending);

/* Starts operations whose tag counts in client->operations; the tag's function must end with
 * client_operation_ended. */
void client_start(struct client *client,
                  grpc_call *call,
                  const grpc_op *ops,
                  size_t count,
                  struct queue_tag *tag);
void client_operation_ended(struct client *client);

/* The one slice a message is read into. */
grpc_slice client_read_message(grpc_byte_buffer *message);

/* The first operation of a call, with the token, the network and the namespace if there are any; `metadata` lives until the
 * operations were started. */
#define GREETING_ENTRIES 3u
grpc_op client_greeting(const struct client_channel *channel,
                        grpc_metadata metadata[GREETING_ENTRIES]);

/* A server confirms a namespace above 0 in its initial metadata. */
bool client_namespace_is_confirmed(const struct client *client, const grpc_metadata_array *initial);

/* Turns the success of a submission into a failure if its namespace is not confirmed. */
void client_check_namespace(const struct client *client,
                            struct client_event *event,
                            const grpc_metadata_array *initial);

/* From the initial metadata of an export. */
void client_read_tip(struct client_event *event, const grpc_metadata_array *initial);

grpc_call *client_make_call(struct client_channel *channel,
                            const char *method,
                            uint64_t timeout_ms);

/* The call may have reached a server. If that one is new and far, its connections change to BBR. */
void client_peers_note(struct client_peers *peers, grpc_call *call);

/* Settles connections that were made anew, and refreshes the others. An idle client need not call it. */
void client_peers_tick(struct client_peers *peers, uint64_t now_us);

/* Everything is given up: the client closes. */
void submissions_cancel(struct client *client);
void streams_cancel(struct client *client);
void streams_free(struct client *client);

/* The channel is about to close: nothing is connected through it any more. */
void client_exports_leave(struct client *client, const struct client_channel *channel);

/* Reconnects what is due. */
void client_exports_tick(struct client *client, uint64_t now_us);
uint64_t client_exports_deadline_us(const struct client *client);
void client_exports_cancel(struct client *client);
void client_exports_free(struct client *client);

/* ---- program thread -------------------------------------------------------------------------- */

/* The program took or freed an event of a stream or export. */
bool stream_take_event(struct client_stream *stream, struct event *event);
void stream_free_event(struct client_stream *stream, struct event *event);
bool export_take_event(struct client_export *export, struct event *event);
void export_free_event(struct client_export *export, struct event *event);

#endif
