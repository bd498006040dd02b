/* Everything that was ever sent or sealed, for the checkers and the adversary: headers by digest,
 * the votes seen for them, and batches by number. */
#ifndef TESTS_SIM_REGISTRY_H
#define TESTS_SIM_REGISTRY_H

#include "common/format/batch.h"
#include "common/format/codec.h"
#include "common/format/crypto.h"

struct world;
struct packet;

struct known_header {
    struct digest digest;
    authority_t author;
    round_t round;
    uint64_t created_at;
    uint64_t sent_us; /* when it was first sent */
    struct authority_set voters;
    stake_t stake;
    uint32_t parents_count;
    struct digest *parents;
    uint32_t payload_count;
    struct digest *payload;
    struct batch_id *ids;  /* what it says of each */
    struct packet *packet; /* HEADER body */
    uint64_t ordered;      /* sequence that ordered it; 0: none yet */
    struct known_header *next_in_round;
    struct known_header *next_in_bucket;
};

struct sim_batch {
    struct digest digest;
    uint32_t bytes;
    uint32_t transactions;
    struct batch_id id;
    authority_t author; /* who sealed it; an adversary may put another one into `id` */
    uint64_t sealed_us;
    const struct known_header *named_by; /* a header of the member in `id`; NULL: none */
    bool certified;    /* acknowledged as certified by a node that told its client */
    bool accepted;     /* acknowledged as accepted */
    uint64_t executed; /* index of the pre-block that holds it; 0: none yet */

    struct authority_set deniers;     /* sent NO_BATCH to a member that was repairing it */
    struct authority_set given_up_by; /* stopped their latest repair of it */
};

#define REGISTRY_BUCKETS 65536u

struct registry {
    struct known_header **headers; /* REGISTRY_BUCKETS chains by digest */
    struct known_header **rounds;  /* chains by round */
    size_t rounds_capacity;
    round_t top_round; /* highest round with a certified header */
    uint64_t headers_count;
    struct sim_batch *batches;
    uint64_t batches_count;
    uint64_t batches_capacity;
    uint64_t *batch_slots; /* open addressing: batch number + 1 */
    uint64_t batch_slots_count;
};

void registry_open(struct registry *registry);
void registry_close(struct registry *registry);

struct known_header *registry_find(const struct registry *registry, const struct digest *digest);
struct known_header *registry_round(const struct registry *registry, round_t round);

/* Takes note of a control message that leaves a member. Returns the header a HEADER message carries
 * when it was new, else NULL. */
struct known_header *registry_note(struct world *world, struct packet *packet);
void registry_note_vote(struct world *world, const struct digest *digest, authority_t voter);

/* Stake of distinct authors with a certified header of `round`. */
stake_t registry_certified_stake(const struct world *world, round_t round);

/* The certified headers of a round, one per author; `ret` takes SIM_NODES_MAX. Returns how many. */
uint32_t registry_certified(const struct world *world, struct known_header **ret, round_t round);
bool registry_is_certified(const struct world *world, const struct known_header *header);

/* A new batch; its number. */
uint64_t registry_add_batch(struct registry *registry, const struct sim_batch *batch);
struct sim_batch *registry_batch(struct registry *registry, uint64_t number);

/* Another batch with the same author and number was executed: that is so when a member started from an old copy of its
 * store and counted on from there. What it promises then is worth nothing. */
bool registry_number_is_used(const struct registry *registry, const struct sim_batch *batch);

/* Number of the batch with this digest, UINT64_MAX when unknown. */
uint64_t registry_find_batch(const struct registry *registry, const struct digest *digest);

#endif
