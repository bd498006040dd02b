/* What a Byzantine member makes an honest one do, each second: signatures that are checked, rows that are looked up, and
 * bytes that are sent, all for one member. Bounded whatever it sends: else one member keeps another from its work. A
 * step counts for whose message it takes, or whose certificates it is still working through. */
#include "common/format/crypto.h"
#include "consensus/core/step/state.h"
#include "tests/sim/world.h"

#define WINDOW_US 1000000u

static uint64_t verified; /* signatures, by cores and checkers */
static uint64_t verified_in_steps;
static uint64_t made;

/* The linker puts it before every call of crypto_verify (--wrap). */
bool __real_crypto_verify(enum crypto_scope scope,
                          const struct digest *digest,
                          const struct public_key *key,
                          const struct signature *signature);
bool __wrap_crypto_verify(enum crypto_scope scope,
                          const struct digest *digest,
                          const struct public_key *key,
                          const struct signature *signature);

bool __wrap_crypto_verify(enum crypto_scope scope,
                          const struct digest *digest,
                          const struct public_key *key,
                          const struct signature *signature)
{
    verified++;
    return __real_crypto_verify(scope, digest, key, signature);
}

void __real_crypto_sign(struct signature *ret_signature,
                        enum crypto_scope scope,
                        const struct digest *digest,
                        const struct secret_key *key);
void __wrap_crypto_sign(struct signature *ret_signature,
                        enum crypto_scope scope,
                        const struct digest *digest,
                        const struct secret_key *key);

void __wrap_crypto_sign(struct signature *ret_signature,
                        enum crypto_scope scope,
                        const struct digest *digest,
                        const struct secret_key *key)
{
    made++;
    __real_crypto_sign(ret_signature, scope, digest, key);
}

void check_work_signatures(uint64_t *ret_verified, uint64_t *ret_made)
{
    *ret_verified = verified_in_steps;
    *ret_made = made;
}

/* Adds, and fails above a bound. */
static void add(struct sim_node *node, authority_t cause, struct work_done done)
{
    struct world *world = node->world;
    struct work_done *sum = &world->checkers.work[node->index][cause];

    if (cause == node->index || world_is_honest(world, cause)) return;
    if (world->now_us >= sum->since_us + WINDOW_US)
        *sum = (struct work_done){.since_us = world->now_us};
    sum->checks += done.checks;
    sum->rows += done.rows;
    sum->bytes += done.bytes;
    if (sum->checks > WORK_CHECKS_MAX || sum->rows > WORK_ROWS_MAX || sum->bytes > WORK_BYTES_MAX)
        world_fail(
            world, FAILURE_SAFETY,
            "node %u works for node %u only: %llu signatures, %llu rows, %llu bytes within a "
            "second",
            node->index, cause, (unsigned long long)sum->checks, (unsigned long long)sum->rows,
            (unsigned long long)sum->bytes);
}

struct work_step check_work_begin(const struct sim_node *node, const struct core_event *event)
{
    const struct chunk *chunk = &node->core->synchronizer.chunk;
    authority_t cause = event->kind == CORE_EVENT_MESSAGE ? event->peer : node->index;

    if (chunk->state != CHUNK_EMPTY) cause = chunk->peer;
    return (struct work_step){.cause = cause, .verified = verified};
}

void check_work_end(struct sim_node *node, const struct work_step *step)
{
    verified_in_steps += verified - step->verified;
    add(node, step->cause, (struct work_done){.checks = verified - step->verified});
}

void check_work_served(struct sim_node *node, authority_t peer, size_t rows, size_t bytes)
{
    add(node, peer, (struct work_done){.rows = rows, .bytes = bytes});
}
