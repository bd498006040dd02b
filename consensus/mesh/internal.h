/* Connections and their places.
 *
 *   mesh.c        open, close, the functions of mesh.h, the deferred work (flush, sweep, tick)
 *   slot.c        one place per peer and kind: dials, retries, takes in the connection that is up
 *   path.c        congestion control and packet loss of a link that is up
 *   lookup.c      where a peer is, by name
 *   gate.c        listens; finds the mesh that a connection is for
 *   accept.c      keeps the connections that nobody has vouched for yet
 *   connection.c  life of one connection: connect, handshake, hello, up, dead
 *   transfer.c    frames in and out of a connection
 *   stream.c tls.c frame.c hello.c queue.c   know nothing of the above
 *
 * A connection dies at once (socket closed, queue dropped, out of its slot) but is freed, and its
 * on_down called, by the sweep, which the loop runs: so nothing that is on the stack loses its
 * connection, and no function of mesh.h calls back.
 *
 * Invariants (mesh_check): a slot's `current` is up and its own; `dialling` is dialled and not up;
 * a connection is in exactly one place: current, dialling, pending or dead. */
#ifndef CONSENSUS_MESH_INTERNAL_H
#define CONSENSUS_MESH_INTERNAL_H

#include <sys/queue.h>

#include "consensus/core/core.h"
#include "consensus/mesh/frame.h"
#include "consensus/mesh/hello.h"
#include "consensus/mesh/lookup.h"
#include "consensus/mesh/mesh.h"
#include "consensus/mesh/queue.h"
#include "consensus/mesh/stream.h"

struct event;
struct evconnlistener;

/* Accepted connections that are not up yet, all strangers together. An honest one needs
 * milliseconds; when a newcomer finds the room full, the oldest of the address that has most goes. */
#define MESH_PENDING_MAX 64u

/* Bytes one connection may read before the others have their turn: data is large, the rest small.
 */
#define MESH_READ_CONTROL_BYTES_MAX (16u * 1024u)
#define MESH_READ_PENDING_BYTES_MAX (16u * 1024u)

/* Bytes one connection may write in its turn. */
#define MESH_WRITE_BYTES_MAX (512u * 1024u)

/* Between two tries to dial: doubled from MIN, up to REFUSED_MAX after a refusal or a cut, and up
 * to UNREACHED_MAX when nobody answers, which costs nearly nothing and ends when the peer starts.
 * Each with a quarter of jitter. A link that was up for STABLE starts from MIN again. */
#define MESH_RETRY_US_MIN           100000u
#define MESH_RETRY_REFUSED_US_MAX   4000000u
#define MESH_RETRY_UNREACHED_US_MAX 1000000u
#define MESH_STABLE_US              5000000u

/* A member's link that says nothing for so long after another connection with its key has greeted is taken for dead. */
#define MESH_RIVAL_US 2000000u

/* A member whose link was cut for what it sent is not let in again before. */
#define MESH_BAR_US 1000000u

/* Strangers are logged at most this often, with a count. */
#define MESH_STRANGER_LOG_US 5000000u

#define MESH_REASON_BYTES    160u

enum mesh_connection_state {
    MESH_CONNECTING, /* TCP */
    MESH_HANDSHAKE,  /* TLS */
    MESH_GREETING,   /* hello and ack */
    MESH_UP,
    MESH_DEAD
};

struct mesh_slot;

struct mesh_connection {
    struct mesh *mesh;
    struct mesh_slot *slot; /* NULL while nobody knows who it is */
    enum mesh_link kind;
    enum mesh_connection_state state;
    bool reached; /* TCP has connected: somebody is there */
    bool was_up;  /* an on_down is owed */
    struct mesh_pin pin;
    struct mesh_stream stream;
    struct sockaddr_storage address; /* of the other side, for logs */
    struct event *read_event;
    struct event *write_event;
    struct event *delay_event; /* wakes the writer when the head of the queue is due; mostly NULL */
    struct event *rest_event;  /* reads again when there is a budget */
    bool write_armed;
    uint64_t deadline_us;        /* to be up */
    uint64_t refresh_us;         /* when congestion_refresh is next called */
    uint32_t silent_ticks;       /* since its last byte */
    struct congestion_state tcp; /* at the last tick */

    uint64_t nonce;
    uint64_t its_nonce; /* of the other side's hello, once accepted */
    bool hello_accepted;
    bool hello_acknowledged;

    struct mesh_frame frame; /* in: under assembly */

    /* out */
    struct mesh_queue queue;
    size_t head_sent; /* bytes of the queue's head that are encrypted already */
    bool is_dirty;
    bool pong_waits; /* one is queued; further pings get none, so asking costs us nothing */

    TAILQ_ENTRY(mesh_connection) entry; /* pending or dead */
    TAILQ_ENTRY(mesh_connection) dirty_entry;
};

TAILQ_HEAD(mesh_connections, mesh_connection);

struct mesh_slot {
    struct mesh *mesh;
    authority_t peer;
    char name[AUTHORITY_NAME_BYTES_MAX]; /* for the log */
    enum mesh_link kind;
    struct sockaddr_storage address;
    struct address place;  /* by name; host "": `address` is all there is */
    struct lookup *lookup; /* of `place`, on its way */
    struct event *lookup_event;
    size_t address_turn; /* which of its addresses is dialled */
    bool is_unproven;    /* that one was dialled, and no link has come up since */
    uint32_t delay_us;
    bool paused;
    uint64_t spent_us;                /* until when its budget is used up */
    struct mesh_connection *current;  /* up */
    struct mesh_connection *dialling; /* on its way */
    struct mesh_connection *rival; /* accepted, has greeted, and waits until `current` is silent */
    uint64_t rival_us;             /* when it greeted */
    uint64_t barred_until_us;
    struct event *retry_event; /* NULL: the other side dials */
    uint64_t retry_us;
    uint64_t up_since_us;
    uint64_t ping_us; /* when the unanswered ping left; 0: none */
    uint64_t next_ping_us;
    uint32_t rtt_us;
    uint64_t halving_us; /* of the recent counts in `status.path` */
    struct mesh_link_status status;
    char reason[MESH_REASON_BYTES]; /* last one logged; empty while all is well */
};

struct mesh {
    struct mesh_options options;
    struct mesh_tls *tls;
    struct mesh_stream_pool pool;
    struct mesh_slot *slots; /* count x MESH_LINKS */
    struct short_refs *refs; /* NULL: the committee is too small for short references */
    struct gate *gate;       /* its own; NULL: it is behind its owner's */
    struct event *tick_event;
    uint32_t silent_ticks_max; /* `idle_us_max` in ticks */
    struct event *sweep_event;
    struct event *flush_events[MESH_LINKS];
    struct mesh_connections dirty[MESH_LINKS]; /* have something to write, and nobody tells them */
    struct mesh_connections pending;           /* accepted, not up; oldest first */
    struct mesh_connections dead;
    size_t pending_count;
    uint64_t opened_us;
    bool is_closing;
    bool is_past; /* mesh_set_past */
    uint64_t strangers_logged_us;
    uint64_t strangers;                /* not logged yet */
    uint64_t refused;                  /* all of them, since mesh_open */
    uint8_t gather[MESH_RECORD_BYTES]; /* small frames on their way into one record */
};

static inline struct mesh_slot *mesh_slot_at(const struct mesh *mesh,
                                             authority_t peer,
                                             enum mesh_link kind)
{
    CHECK(peer < mesh->options.committee->count);
    return &mesh->slots[(size_t)peer * MESH_LINKS + (size_t)kind];
}

static inline const char *mesh_link_name(enum mesh_link kind)
{
    return kind == MESH_BULK ? "bulk" : "control";
}

/* mesh.c */
void mesh_check(const struct mesh *mesh);
/* Text of an address, for logs and errors: "127.0.0.1:64010". `ret` takes MESH_ADDRESS_BYTES. */
#define MESH_ADDRESS_BYTES 64u
const char *mesh_address_text(char *ret, const struct sockaddr_storage *address);

/* slot.c */
void mesh_slot_dial(struct mesh_slot *slot);
/* True when nothing stands in the way of a connection that has greeted. Else it is refused, or waits: a link that is up
 * and answers stays, so that who has stolen a network key does not push out its owner. */
bool mesh_slot_admits(struct mesh_slot *slot, struct mesh_connection *connection);
/* The link that is up has answered a ping. */
void mesh_slot_prove(struct mesh_slot *slot);
/* Takes in a connection that just came up, in place of an older one, and calls on_up. */
void mesh_slot_adopt(struct mesh_slot *slot, struct mesh_connection *connection);
/* A connection of this slot died: forgets it, logs once per change, plans the next try. */
void mesh_slot_lose(struct mesh_slot *slot,
                    const struct mesh_connection *connection,
                    const char *reason);
/* Asks for no name any more. */
void mesh_slot_leave_lookup(struct mesh_slot *slot);
/* Every tick: silence, pings, deadlines. */
void mesh_slot_tick(struct mesh_slot *slot, uint64_t now_us);

/* path.c */
/* When the connection comes up, and at every tick. */
void mesh_path_tick(struct mesh_connection *connection, uint64_t now_us);

/* accept.c */
/* Takes over a connection whose next bytes are TLS. */
void mesh_accept(struct mesh *mesh,
                 enum mesh_link kind,
                 int fd,
                 const struct sockaddr_storage *address);
/* Who makes place for a newcomer: the first of the address that has most, so that a flood pushes out itself and not a
 * member in the middle of its handshake. */
size_t mesh_most_crowding(const struct sockaddr_storage *const *addresses, size_t count);
void mesh_accept_tick(struct mesh *mesh, uint64_t now_us);
/* Options of a socket that was just made. */
void mesh_tune_socket(struct mesh *mesh, int fd);
/* Logs the death of a connection that nobody vouched for, at a bounded rate. */
void mesh_accept_refused(struct mesh *mesh,
                         const struct mesh_connection *connection,
                         const char *reason);

/* connection.c */
/* Takes over `fd`, non-blocking, on success; NULL: OpenSSL or libevent failed, `fd` is closed.
 * `slot` is NULL for an accepted one. */
struct mesh_connection *mesh_connection_new(struct mesh *mesh,
                                            struct mesh_slot *slot,
                                            enum mesh_link kind,
                                            int fd,
                                            const struct sockaddr_storage *address);
/* Dead from now on; freed by the sweep. Does nothing on a dead one. `reason` is copied. */
void mesh_connection_kill(struct mesh_connection *connection, const char *reason);
/* Frees the dead connections, and calls on_down for those that were up. */
void mesh_sweep(struct mesh *mesh);
/* A frame arrived before the connection was up. */
void mesh_connection_greet(struct mesh_connection *connection, struct bytes body);
/* Acknowledges its hello: it is up when ours is acknowledged, too. */
void mesh_connection_welcome(struct mesh_connection *connection);

/* transfer.c */
/* Reads frames until the input is empty or the connection is dead. */
void mesh_transfer_receive(struct mesh_connection *connection);
/* Encrypts and sends until nothing is left, the socket is full, or the turn's budget is used; arms
 * the write event for the rest. Kills on error. */
void mesh_transfer_send(struct mesh_connection *connection);
/* Queues with the slot's delay; false: bound met. */
bool mesh_transfer_queue(struct mesh_connection *connection, struct buffer *frame);
/* The same for a frame of the owner, with short references if the peer allows them. */
bool mesh_transfer_queue_short(struct mesh_connection *connection, struct buffer *frame);
size_t mesh_transfer_unsent(const struct mesh_connection *connection);
void mesh_transfer_ping(struct mesh_connection *connection, uint64_t now_us);

#endif
