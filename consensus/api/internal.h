/* The server's state, and its services. Owned by the gRPC thread, unless a field says otherwise. */
#ifndef CONSENSUS_API_INTERNAL_H
#define CONSENSUS_API_INTERNAL_H

#include <pthread.h>
#include <stdatomic.h>

#include "common/mailbox.h"
#include "consensus/api/api.h"
#include "consensus/api/call.h"
#include "consensus/api/door.h"
#include "consensus/api/epoch_ends.h"
#include "consensus/api/intake.h"
#include "consensus/api/proxy.h"
#include "consensus/api/share.h"
#include "consensus/api/tls.h"
#include "consensus/api/window.h"
#include "proto/proto.h"

/* Calls accepted ahead on each port, so that a burst does not wait for a turn of the queue each. */
#define PORT_ACCEPTS 16u

/* Requests that the loop has not taken yet: batches in flight, those of one message more, and wants. */
#define API_REQUESTS_MAX (API_BATCHES_IN_FLIGHT_MAX + API_MESSAGE_BATCHES_MAX + API_WANTS_MAX)

/* ---- ports ----------------------------------------------------------------------------------- */

struct accept {
    struct queue_tag tag;
    struct port *port;
    grpc_call *call;
    grpc_call_details details;
    grpc_metadata_array metadata;
};

struct port {
    struct api *api;
    grpc_server *server;
    uint16_t number;
    const struct method *const *services; /* tables of methods, NULL-terminated */
    const char *const *service_names;     /* for health and reflection, NULL-terminated */
    struct link calls;
    unsigned calls_count;
    struct share calls_share;
    unsigned accepting;
    struct accept accepts[PORT_ACCEPTS];
    struct queue_tag shutdown_tag;
    bool down; /* gRPC has shut it down */
};

/* Whether its calls need the door's tokens. */
bool port_is_guarded(const struct port *port);

/* Binds and starts accepting. ERR_CONFIG, ERR_IO (logged). */
enum status port_open(struct port *port,
                      struct api *api,
                      const char *address,
                      const struct method *const *services,
                      const char *const *service_names);

/* A port that is not there: down from the beginning. */
void port_leave_out(struct port *port, struct api *api);

/* Finishes every open call with UNAVAILABLE and begins to shut down; `down` is set when that is
 * over. */
void port_shutdown(struct port *port);

/* Cancels what is left of the calls: for clients that do not read. */
void port_cancel(struct port *port);

/* After `down`, or after a port_open that failed. */
void port_close(struct port *port);

/* ---- services -------------------------------------------------------------------------------- */

extern const struct method transactions_methods[]; /* narwhal.Transactions, dsn.Transactions */
extern const struct method exporter_methods[];
extern const struct method health_methods[];
extern const struct method reflection_methods[];

struct records *recover_open(void);          /* never NULL */
void recover_close(struct records *records); /* before the intake; NULL is fine */

/* Calls blocked on the intake go on while it has room. */
void submit_resume(struct api *api);

/* Streams that a limit held back go on when their time has come. */
void submit_tick(struct api *api);
uint64_t submit_deadline_us(const struct api *api);

/* Calls blocked on the intake or held back are answered UNAVAILABLE. */
void submit_stop(struct api *api);

void exports_init(struct api *api);
void exports_on_tip(struct api *api);
void exports_on_item(struct api *api, uint64_t index, bool certified, struct rope *subdag);
void exports_on_gone(struct api *api, uint64_t index, bool certified, uint64_t next);

/* Cuts the subscribers that have stalled. */
void exports_tick(struct api *api);

/* Tells the watchers. */
void health_on_change(struct api *api);

/* The method, or one that refuses the call for want of a token or a right. */
const struct method *guard_method(const struct api_door *door,
                                  const struct method *method,
                                  const grpc_metadata_array *metadata);

/* A copy of the call's credential, for guard_replace_door. */
grpc_slice guard_authorization(const grpc_metadata_array *metadata);

/* Takes over `door`, and cuts the calls that it would refuse. */
void guard_replace_door(struct api *api, struct api_door *door);

/* The method, or one that refuses a call for another network. Start it before the next call is judged. */
const struct method *guard_network(struct api *api,
                                   const struct method *method,
                                   const grpc_metadata_array *metadata);

/* The same for a namespace that is not served, or has no room for another call. `*ret_ns` is 0 if the call uses none. */
const struct method *guard_namespace(struct port *port,
                                     namespace_t *ret_ns,
                                     const struct method *method,
                                     const grpc_metadata_array *metadata);

/* ---- the whole ------------------------------------------------------------------------------- */

/* A pre-block asked of the loop and not answered yet. */
struct want {
    uint64_t index; /* tagged; 0: the entry is free */
    bool certified;
};

/* api_set_pressure */
struct api_pressure {
    struct pressure_view view;
    uint32_t members;
    uint32_t self;
};

/* One namespace. Its indexes are not tagged. */
struct api_chain {
    struct digest id; /* above namespace 0 */
    struct api_pressure pressure;
    struct quota_view quota;
    uint32_t wrapper;       /* api_set_wrapper */
    unsigned blocked_calls; /* in api->blocked */
    uint64_t waiting_bytes; /* of the messages of the unary ones */
    uint64_t oldest;
    uint64_t made;
    uint64_t certified;
    uint64_t last;         /* api_post_last */
    uint64_t fetching_end; /* api_post_fetching */
};

struct api {
    /* The loop's: commands since api_cork, and where the next one goes; NULL when not corked. */
    struct command *corked;
    struct command **corked_end;

    struct api_options options;
    struct secret_key signer_key; /* options.key after api_set_signer */
    struct queue *queue;
    _Atomic uint32_t batches_posted;    /* that wait in `requests` */
    _Atomic uint64_t batch_deadline_us; /* intake_deadline_us */
    struct mailbox *requests;           /* to the loop thread */
    pthread_t thread;
    struct intake *intake;
    struct records *records; /* recover.c */
    struct port export_port;
    struct port transactions_port;
    struct api_door *door; /* NULL: open to everybody */
    struct api_tls *tls;   /* NULL: plain */
    struct proxy *proxy;   /* NULL: clients connect to gRPC itself */
    uint64_t now_us;       /* of this turn */
    bool ready;
    bool serving;
    bool stopping;
    bool closing;
    struct namespace_range served;
    struct api_chain chains[NAMESPACES_MAX];
    /* submit.c */
    struct link blocked;        /* struct submit, in order of arrival */
    struct share waiting_calls; /* unary ones among them */
    struct link slowed;         /* struct submit: calls that a limit holds back */
    size_t held_bytes;          /* of slowed messages, and of streams' blocked ones */
    struct share held_share;
    uint32_t streams; /* open streams of submissions */
    struct window_meter window_meter;
    /* take.c */
    struct rate_bucket many_receipts;
    /* export.c */
    struct link exports;
    unsigned exports_count;
    uint64_t exports_due_us; /* no stream has stalled before: a turn does not look at them all */
    uint64_t congestion_due_us;
    struct want wants[API_WANTS_MAX];
    bool wants_missed; /* some want found no entry */
    struct share exports_share;
    struct share wants_share;
    struct epoch_ends ends;
    /* guard.c */
    struct error_line foreign; /* why guard_network or guard_namespace refused the last call */
    /* health.c */
    struct link watchers;
    struct api_counters counters;
    /* The same counters for other threads: relaxed stores once a turn. */
    _Atomic uint64_t published[sizeof(struct api_counters) / sizeof(uint64_t)];
};

static inline struct api_chain *call_chain(const struct call *call)
{
    return &call->api->chains[call->namespace];
}

static inline const struct digest *call_chain_id(const struct call *call)
{
    return call->namespace == 0 ? &call->api->options.access.network : &call_chain(call)->id;
}

static inline struct intake *call_intake(const struct call *call)
{
    return intake_of(call->api->intake, call->namespace);
}

/* Loop thread: has the ports closed. */
void api_post_close(struct api *api);

/* Hands a request to the loop. */
void api_request(struct api *api, struct api_request *request);

#endif
