/* The sequencer's side of octez-smart-rollup-node's RPC, which dsn-rollup serves too. Calls are asynchronous on one
 * event loop and end with exactly one callback, at the latest when the client is closed.
 *
 * Used, beside the reads of common/served/served.h: global/smart_rollup_address, health,
 * global/last_cemented_commitment, local/last_published_commitment, global/monitor_blocks (a stream; while it is down
 * global/block/head/hash and /level are polled), global/block/{id}/durable/wasm_2_0_0/{value,subkeys}, version,
 * local/batcher/injection, local/batcher/queue/{id}, and for slots global/block/{id}, local/dal/slot/indices and
 * local/dal/batcher/injection; of a feeder, status. State comes from one node, the batcher and the publisher of slots
 * may be others. */
#ifndef SEQUENCER_ROLLUP_CLIENT_H
#define SEQUENCER_ROLLUP_CLIENT_H

#include "common/config/config.h"
#include "common/tezos/tezos.h"

struct event_base;
struct tls_roots;
struct rollup_client;

struct rollup_client_options {
    struct url node;
    struct url batcher;
    struct url publisher;             /* of slots */
    const struct tls_roots *node_tls; /* NULL: plain HTTP; outlives the client */
    const struct tls_roots *batcher_tls;
    const struct tls_roots *publisher_tls;

    /* A new head, from the stream or from polling. */
    void (*on_head)(void *context, int32_t level, const char *hash);
    void *context;
};

/* Begins to follow heads. Never NULL. */
struct rollup_client *rollup_client_open(struct event_base *base,
                                         const struct rollup_client_options *options);

/* Calls under way fail; their callbacks must not begin new ones. NULL is fine. */
void rollup_client_close(struct rollup_client *client);

/* True while the last contact with the node was good. */
bool rollup_client_is_up(const struct rollup_client *client);

/* `json` lives during the callback; NULL when there is no answer of status 200, and then `failure` is a line. */
typedef void rollup_done(void *context, const json_t *json, const char *failure);

void rollup_get(struct rollup_client *client,
                rollup_done *done,
                void *context,
                const char *format,
                ...) __attribute__((format(printf, 4, 5)));

/* Durable storage at a block: a string of hex or null; an array of names. */
void rollup_get_value(struct rollup_client *client,
                      rollup_done *done,
                      void *context,
                      const char *block,
                      const char *path);
void rollup_get_subkeys(struct rollup_client *client,
                        rollup_done *done,
                        void *context,
                        const char *block,
                        const char *path);

/* The same on behalf of a client of the API. However many of these wait, no other call waits for them. */
void rollup_get_value_for_guest(struct rollup_client *client,
                                rollup_done *done,
                                void *context,
                                const char *block,
                                const char *path);
void rollup_get_subkeys_for_guest(struct rollup_client *client,
                                  rollup_done *done,
                                  void *context,
                                  const char *block,
                                  const char *path);

/* How many calls on behalf of clients have not ended. */
uint32_t rollup_client_guests(const struct rollup_client *client);

/* The hash of the finalized block, likewise. */
void rollup_get_for_guest(struct rollup_client *client,
                          rollup_done *done,
                          void *context,
                          const char *path);

/* Any GET, likewise. `done` gets the reply whatever its status. */
void rollup_relay_for_guest(struct rollup_client *client,
                            tezos_done *done,
                            void *context,
                            const char *path);

/* The indexes that slots are published on from now on; then their contents, whole slots of `each` bytes one after the
 * other, which take the indexes in ascending order. Each is sent as `sent` bytes: its start, or all of it and zeros. */
void rollup_set_slots(struct rollup_client *client,
                      rollup_done *done,
                      void *context,
                      const uint8_t *indexes,
                      uint32_t count);
void rollup_publish(struct rollup_client *client,
                    rollup_done *done,
                    void *context,
                    const uint8_t *slots,
                    uint32_t each,
                    uint32_t sent,
                    uint32_t count);

/* In mode `reveal` the publisher is a feeder: an object whose `last` is the pre-block up to which all pages are there. */
void rollup_get_feeder(struct rollup_client *client, rollup_done *done, void *context);

/* POST of an array of hex strings; answers with an array of ids. */
void rollup_inject(struct rollup_client *client,
                   rollup_done *done,
                   void *context,
                   const json_t *messages,
                   bool drop_duplicate);

/* Status of an injected message, at the batcher. */
void rollup_get_message(struct rollup_client *client,
                        rollup_done *done,
                        void *context,
                        const char *id);

#endif
