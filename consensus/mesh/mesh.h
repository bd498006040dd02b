/* The mesh: one authenticated connection per peer and kind of traffic, carrying frames.
 *
 *   frame = body length u32 LE | body, 1 .. FRAME_BYTES_MAX bytes (consensus/core/wire.h)
 *
 * Control frames (headers, votes, certificates) and bulk frames (batches) travel on separate
 * connections and ports, so that a vote never waits behind a batch. TLS 1.3, mutual, with
 * self-signed Ed25519 certificates made in memory: a peer is who it is because its raw key is the
 * committee's network key, nothing else in a certificate is looked at. The authority with the lower
 * index dials; a new connection of the same peer and kind replaces an old one that does not answer any more.
 *
 *   dial or accept -> TLS handshake -> hello both ways -> hello ack both ways -> up
 *
 * The hello names the protocol version, the committee digest, the index, the kind of link and a
 * nonce; the ack echoes the nonce. Only when a side has judged the other's hello and got its own
 * acknowledged is the link up and on_up called: in TLS 1.3 the dialling side finishes its handshake
 * before the other side has judged its certificate. Refusals are logged once per change and retried
 * with back-off.
 *
 * Nobody is ever waited for. A frame that does not fit the bounded queue of its link cuts the link:
 * the peer reconnects and syncs. A link that brings no byte for `idle_us_max` is cut, where time in
 * which this process did not run is not counted; PING and PONG are answered in here, keep quiet links
 * alive, and measure the round trip. A peer that breaks the
 * framing, or sends a frame over FRAME_BYTES_MAX, is cut. What is inside frames is the owner's
 * business.
 *
 * Each link has a budget, in time: whatever costs work and is no payload uses up some (small pieces, wake-ups for them,
 * the bytes of control frames, what the owner charges). A link that is more than MESH_BUDGET_US ahead of the clock is not
 * read until the clock has caught up. So a flood of any kind holds up nobody but its sender, and loses nothing.
 *
 * Everything runs on the thread of the event base; there are no locks. Callbacks are made by the
 * event loop only, never from inside a function below, so a caller may loop over peers and send
 * without seeing the world change under it. Links take turns of bounded bytes, and none has priority
 * over another: a peer that floods its control link would else starve the bulk of all.
 *
 * Frames: `buffer->data + begin` is the length prefix, `len` covers prefix and body. A frame
 * received has its body at MESH_BODY, so the batch bytes of a BATCH body start at BUFFER_BATCH.
 * docs/spec/network.md. */
#ifndef CONSENSUS_MESH_MESH_H
#define CONSENSUS_MESH_MESH_H

#include <sys/socket.h>

#include "common/buffer.h"
#include "common/config/config.h"
#include "common/congestion.h"
#include "common/format/format.h"
#include "common/membership/membership.h"

struct event_base;
struct mesh;

enum mesh_link { MESH_CONTROL = 0, MESH_BULK = 1 };
#define MESH_LINKS 2u

/* Raised when hello, framing or the meaning of a frame changes incompatibly. */
#define MESH_VERSION 2u

/* Where frames are placed in their buffers: the fields of a BATCH end at BUFFER_BATCH. */
#define MESH_PREFIX_BYTES 4u
#define MESH_BODY         BUFFER_BODY

/* Defaults of the limits below. Control: seconds of headers and votes, and a few range-sync
 * answers. Bulk: 60 full batches. */
#define MESH_CONTROL_QUEUE_BYTES_MAX (4u * 1024u * 1024u)
#define MESH_BULK_QUEUE_BYTES_MAX    (32u * 1024u * 1024u)
#define MESH_IDLE_US_MAX             10000000u
#define MESH_HANDSHAKE_US_MAX        5000000u

/* The budget of a link. A small frame is two pieces, length and body: 2,500 frames a second, five times what the
 * shortest beat takes. */
#define MESH_BUDGET_US            1000000u
#define MESH_PIECE_US             200u /* of less than MESH_PIECE_BYTES */
#define MESH_PIECE_BYTES          4096u
#define MESH_WAKE_US              1000u /* that brings no more than such a piece */
#define MESH_CONTROL_BYTES_PER_US 4u

#define MESH_CONGESTION_BYTES     CONGESTION_NAME_BYTES

/* The recent counts of packets are halved at this interval. */
#define MESH_RECENT_US 120000000u

/* One other member, at its index. */
struct mesh_peer_options {
    struct sockaddr_storage address[MESH_LINKS]; /* AF_UNSPEC: unknown, not dialled */
    /* Its address by name: asked for each time that the peer is dialled, which may have moved, in place of
     * `address`. A name that does not resolve is a peer that is down. host "": none. */
    struct address place[MESH_LINKS];
    const char *name;  /* for the log, copied; NULL: "member N", from 1 */
    uint32_t delay_us; /* test option: what is sent to this peer waits this long first */
};

struct mesh_options {
    struct event_base *base;
    const struct committee *committee; /* stays alive, and unchanged but for mesh_change_key */
    authority_t self;
    uint32_t lanes;           /* of the epoch, for short references; 0: one */
    uint8_t network_seed[32]; /* Ed25519 seed of this member's network key */
    bool knocks;         /* says which committee it dials for: all but a network's first one do */
    bool is_behind_gate; /* of its owner; else it listens by itself, on the next line */
    struct sockaddr_storage listen[MESH_LINKS]; /* port 0: any, see mesh_get_address */
    const struct mesh_peer_options *peers; /* committee->count of them, copied; own entry unused */

    /* TCP congestion control of all links, or "" for that of common/congestion.h. Unknown names
     * are ignored, with a warning. */
    char congestion[MESH_CONGESTION_BYTES];

    /* Limits; 0 takes the default above. */
    size_t queue_bytes_max[MESH_LINKS];
    uint32_t idle_us_max;
    uint32_t handshake_us_max;

    /* A frame arrived. `body` points into `frame`; keep it with buffer_ref(frame), else it is gone
     * after the call. PING, PONG and the hello do not come here. */
    void (*on_frame)(void *context,
                     authority_t peer,
                     enum mesh_link link,
                     struct buffer *frame,
                     const uint8_t *body,
                     size_t len);
    /* The link is up: frames may be sent and received. Called again after each reconnection. */
    void (*on_up)(void *context, authority_t peer, enum mesh_link link);
    /* The link that was up is gone; frames that were queued are lost. Retries are made by the mesh.
     */
    void (*on_down)(void *context, authority_t peer, enum mesh_link link);
    void *context;
};

/* Listens on both addresses and starts to dial. ERR_IO: an address cannot be listened on (in use,
 * not ours); ERR_CONFIG: the seed does not make the committee's network key of `self`, or `self` is
 * no member. In both cases `error` gets one line that names the address or the field. */
enum status mesh_open(struct mesh **ret_mesh,
                      const struct mesh_options *options,
                      char *error,
                      size_t error_len);

/* Queues a frame and takes its own reference. It leaves when the loop turn ends,
 * together with what else was queued. False: the link is down, or its queue was full and the link
 * is cut; the frame is not sent, and the retransmission rules of the caller bring it later. */
bool mesh_send(struct mesh *mesh, authority_t peer, enum mesh_link link, struct buffer *frame);

/* mesh_send to every peer whose link is up, sharing the one frame. */
void mesh_broadcast(struct mesh *mesh, enum mesh_link link, struct buffer *frame);

/* The peer has said on its present control link that it knows short references (consensus/core/short_refs.h). The owner
 * still sends and gets full frames. One of its headers or vote lists may then come after later frames, or be lost. */
void mesh_use_short_refs(struct mesh *mesh, authority_t peer);

bool mesh_is_up(const struct mesh *mesh, authority_t peer, enum mesh_link link);

/* Bytes queued here and not yet taken by the kernel. 0 when the link is down. */
size_t mesh_queued_bytes(const struct mesh *mesh, authority_t peer, enum mesh_link link);

/* Bytes queued here, or with the kernel and not yet acknowledged by the peer's kernel: a measure of
 * how well a link keeps up. One system call. 0 when the link is down. */
size_t mesh_unacked_bytes(const struct mesh *mesh, authority_t peer, enum mesh_link link);

/* The kernel's state of the link now, whose counts begin with each connection. Zero when the link is down. */
struct congestion_state mesh_inspect(const struct mesh *mesh,
                                     authority_t peer,
                                     enum mesh_link link);

/* Closes a link because its peer misbehaved (`reason` is logged once per change) and dials or
 * accepts again after a back-off. on_down follows from the loop. Nothing happens when it is down.
 */
void mesh_cut(struct mesh *mesh, authority_t peer, enum mesh_link link, const char *reason);

/* What came on the link was more work than the mesh can see: it uses up so much of its budget. */
void mesh_charge(struct mesh *mesh, authority_t peer, enum mesh_link link, uint64_t cost_us);

/* Stops (or resumes) reading a link: back-pressure on its peer. What was already read, at most
 * MESH_READ_BYTES_MAX, is still delivered. A paused link is not cut for being idle. The state holds
 * for the peer and kind, across reconnections. */
void mesh_pause(struct mesh *mesh, authority_t peer, enum mesh_link link, bool pause);
#define MESH_READ_BYTES_MAX (128u * 1024u)

/* What TCP reports of a link. It is up to one tick old. */
struct mesh_path_status {
    char congestion[MESH_CONGESTION_BYTES]; /* "" while the link is down */
    bool is_distant;
    uint64_t packets; /* sent with data, since mesh_open */
    uint64_t retransmissions;
    uint64_t recent_packets;
    uint64_t recent_lost; /* retransmissions, less those that proved needless */
};

struct mesh_link_status {
    bool up;
    uint64_t bytes_in; /* since mesh_open, over all connections; frames with their prefixes */
    uint64_t bytes_out;
    uint64_t rests; /* times that it was not read for its budget */
    uint64_t frames_in;
    uint64_t frames_out;
    uint64_t shorts_in;     /* frames with short references */
    uint64_t shorts_missed; /* those that could not be expanded */
    uint64_t connections;   /* times the link came up */
    size_t queued_bytes;
    struct mesh_path_status path;
};

struct mesh_peer_status {
    bool up;         /* both links */
    uint32_t rtt_us; /* smoothed, of the control link; 0: not known yet */
    struct mesh_link_status links[MESH_LINKS];
};
void mesh_get_peer(struct mesh_peer_status *ret_status, const struct mesh *mesh, authority_t peer);

/* Accepted connections that ended before their other side proved to be a member, since mesh_open. */
uint64_t mesh_refused(const struct mesh *mesh);

/* Connections that are neither up nor closed: bounded by MESH_PENDING_MAX. */
size_t mesh_pending(const struct mesh *mesh);

/* The address that is listened on, with its real port. */
void mesh_get_address(struct sockaddr_storage *ret_address,
                      const struct mesh *mesh,
                      enum mesh_link link);

/* Where a peer is from now on, whatever its name says. Dials at once when the link is neither up nor on its way. */
void mesh_set_peer_address(struct mesh *mesh,
                           authority_t peer,
                           enum mesh_link link,
                           const struct sockaddr_storage *address);

/* Where a peer is, by name or number, from the next time that it is dialled. */
void mesh_set_peer_place(struct mesh *mesh,
                         authority_t peer,
                         enum mesh_link link,
                         const struct address *place);

/* Its epoch has ended: peers that come and go are no news, and closing waits for nobody. */
void mesh_set_past(struct mesh *mesh);

/* The owner has just given this member another network key in the committee: what was made with the old one is closed.
 * `network_seed` is read when the member is `self`, and then there are errors as of mesh_open. */
enum status mesh_change_key(struct mesh *mesh, authority_t member, const uint8_t network_seed[32]);

/* Flushes what is queued for at most MESH_CLOSE_US_MAX, then closes everything. Makes no callback.
 * NULL is fine. */
void mesh_close(struct mesh *mesh);
#define MESH_CLOSE_US_MAX 500000u

/* ---- the gate -------------------------------------------------------------------------------- */

/* A member's two ports, which the meshes of its epochs share, and which answer knocks (common/membership/knock.h). As many
 * strangers wait here as in a mesh, and as long; answers get a tenth of the loop's time. */
struct gate;

struct gate_options {
    struct event_base *base;
    struct sockaddr_storage listen[MESH_LINKS];
    /* The mesh of a committee, or with NULL that for who does not knock. NULL: none; who knocked waits for gate_admit. */
    struct mesh *(*find)(void *context, const struct digest *committee);
    /* False: there is none. NULL: nobody knocks here. */
    bool (*answer)(void *context, struct writer *answer, const struct knock *knock);
    void *context;
};

/* ERR_IO with a line that names the address. */
enum status gate_open(struct gate **ret_gate,
                      const struct gate_options *options,
                      char *error,
                      size_t error_len);
void gate_close(struct gate *gate); /* NULL is fine */

/* Listens there from now on, or with ERR_IO where it did. Links stay. */
enum status gate_listen(struct gate *gate,
                        enum mesh_link link,
                        const struct sockaddr_storage *address,
                        char *error,
                        size_t error_len);

/* There is a new mesh. */
void gate_admit(struct gate *gate);

const struct sockaddr_storage *gate_address(const struct gate *gate,
                                            enum mesh_link link); /* with its real port */
uint64_t gate_refused(const struct gate *gate); /* who got neither mesh nor answer */

#endif
