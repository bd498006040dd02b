/* An export in progress: its connections, on the client's thread (export.c), and what the program asks
 * for (subscribe.c). */
#ifndef CLIENTS_GRPC_EXPORT_H
#define CLIENTS_GRPC_EXPORT_H

#include "clients/grpc/internal.h"

/* Pauses of one round through the channels together: double from the first to the second, and start over
 * with each sub-DAG received. */
#define RETRY_US_MIN 100000u
#define RETRY_US_MAX 5000000u

/* So many rounds, eleven seconds, those who cannot be reached are waited for while the others refuse. */
#define PATIENT_ROUNDS 7u

/* Rounds of NOT_FOUND, 1.5 s, before an export ends. A roster uses them to learn of the members that have the namespace. */
#define NAMESPACE_ROUNDS 4u

#define EXPORT_PLACES    64u

/* The channels that an export goes round. Sets have a bit for each place. */
struct route {
    struct client_channel *channels[EXPORT_PLACES]; /* NULL: passed over */
    uint64_t given;    /* by the user: most of them can end it by any refusal */
    uint64_t present;  /* members: most of them can end it by not having what comes next */
    uint64_t optional; /* may never answer: past members, and a default URL that is no member's */
    uint64_t elected;
    uint64_t reserve; /* passed over when the reader leaves a server, unless some refuse */
};

/* Longest text of our own, bytes. */
#define TEXT_BYTES 128u

/* Where an export is between two connections:
 *
 *     WAITING (retry_us) -> RUNNING -> (status) -> HELD until the program freed EXPORT_DOWN ->
 * WAITING
 *                                   -> ENDED: EXPORT_DONE was posted
 */
enum export_state { EXPORT_WAITING, EXPORT_RUNNING, EXPORT_HELD, EXPORT_ENDED };

struct client_export {
    struct client *client;
    bool certified;
    void *user;
    /* program */
    uint32_t generation;
    bool closing;
    const struct committee *ordering; /* the two that a roster made its route of */
    const struct committee *newest;
    /* client */
    struct route route;
    uint32_t failures; /* in this round */
    struct client_export *next;
    struct client_export *previous;
    enum export_state state;
    uint32_t generation_sent;       /* of the position events are stamped with */
    uint32_t current;               /* channel */
    uint64_t refusers;              /* channels that give nothing to this reader, a bit for each */
    uint32_t refused;               /* times that they said so */
    uint64_t lacking;               /* those of them that do not have it */
    uint64_t offers[EXPORT_PLACES]; /* the oldest id of each, above `last_id` + 1; 0: not said */
    bool skips_reserve;             /* when this connection ends */
    uint64_t last_id;
    uint64_t retry_us;         /* WAITING: when */
    uint64_t pause_us;         /* of this round */
    uint32_t out;              /* sub-DAGs the program holds */
    bool ending;               /* client_export_close was called */
    char cut_text[TEXT_BYTES]; /* why we broke the connection; else empty */
    bool ignores_namespace;    /* the server of this connection */
    uint32_t pages;            /* of handovers, on this connection */
    grpc_call *call;
    unsigned pending;
    bool receiving;
    bool status_came;
    grpc_byte_buffer *request;
    grpc_byte_buffer *message;
    grpc_metadata_array initial;
    struct ending ending_data;
    struct queue_tag open_tag;
    struct queue_tag greet_tag;
    struct queue_tag send_tag;
    struct queue_tag receive_tag;
    struct queue_tag status_tag;
    struct queue_tag close_tag;
    struct queue_tag free_tag;
};

/* On the program's thread: client_export_open, and other channels from the next connection on. */
enum status export_open(struct client_export **ret_export,
                        struct client *client,
                        const struct route *route,
                        uint32_t first_place,
                        uint64_t from_id,
                        bool certified,
                        void *user);
void export_reroute(struct client_export *export, const struct route *route);

/* The next connection is opened after a pause. */
void export_wait(struct client_export *export);

/* Takes another route: nobody has refused, or failed, on it. */
void export_set_route(struct client_export *export, const struct route *route);

/* Opens a connection to the current channel. */
void export_connect(struct client_export *export);

/* Asks for the next sub-DAG, if the program may have one more. */
void export_receive(struct client_export *export);

/* Breaks the connection; the text goes into EXPORT_DOWN instead of gRPC's. */
void export_cut(struct client_export *export, const char *text);

struct event *export_make_event(struct client_export *export, enum client_event_kind kind);

void export_init_tags(struct client_export *export);

#endif
