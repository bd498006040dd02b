#include "consensus/node/pacing/precheck.h"

#include <pthread.h>
#include <stdlib.h>
#include <time.h>

#include "common/key_tables/key_tables.h"
#include "consensus/core/core.h"

enum stage { STAGE_EMPTY, STAGE_WAITING, STAGE_BEGUN, STAGE_DONE };

struct place {
    enum stage stage;
    uint64_t filled_us;
    struct crypto_claim claim; /* does not change while it is BEGUN */
    bool is_valid;             /* when it is DONE */
};

enum kind { KIND_LIST, KIND_ATTESTATION, KINDS };

/* By member, then by kind. */
#define PLACES (KINDS * AUTHORITIES_MAX)

struct precheck {
    uint64_t numbers[KINDS][AUTHORITIES_MAX]; /* of each member's last message; the loop's */
    pthread_t thread;
    pthread_cond_t waiting; /* a place has become so, or the end has come */
    pthread_cond_t done;
    pthread_mutex_t lock; /* of what follows */
    bool is_closing;
    struct precheck_counters counters;
    struct place places[PLACES];
};

/* ---- the thread ------------------------------------------------------------------------------ */

/* From the last member down: the core begins with the first, so that both have work. */
static struct place *find_waiting(struct precheck *precheck)
{
    for (size_t i = PLACES; i > 0; i--)
        if (precheck->places[i - 1].stage == STAGE_WAITING) return &precheck->places[i - 1];
    return NULL;
}

/* With the lock, which it gives up meanwhile. */
static void check_place(struct precheck *precheck, struct place *place)
{
    const struct crypto_claim *claim = &place->claim;

    place->stage = STAGE_BEGUN;
    pthread_mutex_unlock(&precheck->lock);
    const bool is_valid =
        crypto_verify(claim->scope, &claim->digest, &claim->key, &claim->signature);
    pthread_mutex_lock(&precheck->lock);
    place->is_valid = is_valid;
    place->stage = STAGE_DONE;
    precheck->counters.checked++;
    pthread_cond_signal(&precheck->done);
}

static void *run(void *context)
{
    struct precheck *precheck = context;

    pthread_mutex_lock(&precheck->lock);
    while (!precheck->is_closing) {
        struct place *place = find_waiting(precheck);

        if (place != NULL)
            check_place(precheck, place);
        else
            pthread_cond_wait(&precheck->waiting, &precheck->lock);
    }
    pthread_mutex_unlock(&precheck->lock);
    return NULL;
}

/* ---- the loop -------------------------------------------------------------------------------- */

_Static_assert(sizeof(struct crypto_claim) == sizeof(enum crypto_scope) + 32 + 32 + 64,
               "claims are compared as bytes: no padding");

static struct place *find_claim(struct precheck *precheck, const struct crypto_claim *claim)
{
    for (size_t i = 0; i < PLACES; i++) {
        struct place *place = &precheck->places[i];

        if (place->stage != STAGE_EMPTY && memcmp(&place->claim, claim, sizeof *claim) == 0)
            return place;
    }
    return NULL;
}

/* With the lock. A thread that takes longer has lost its processor. */
static void await_place(struct precheck *precheck, const struct place *place)
{
    struct timespec end;

    clock_gettime(CLOCK_MONOTONIC, &end);
    end.tv_nsec += PRECHECK_WAIT_US * 1000L;
    end.tv_sec += end.tv_nsec / 1000000000;
    end.tv_nsec %= 1000000000;
    while (place->stage == STAGE_BEGUN)
        if (pthread_cond_clockwait(&precheck->done, &precheck->lock, CLOCK_MONOTONIC, &end) != 0)
            return;
}

static bool recall(bool *ret_valid, const struct crypto_claim *claim, void *context)
{
    struct precheck *precheck = context;

    pthread_mutex_lock(&precheck->lock);
    struct place *place = find_claim(precheck, claim);
    if (place != NULL && place->stage == STAGE_BEGUN) await_place(precheck, place);
    const bool is_known = place != NULL && place->stage == STAGE_DONE;
    if (is_known) {
        *ret_valid = place->is_valid;
        precheck->counters.recalled++;
    }
    if (place != NULL && place->stage != STAGE_BEGUN) place->stage = STAGE_EMPTY;
    pthread_mutex_unlock(&precheck->lock);
    return is_known || key_tables_recall(ret_valid, claim, NULL);
}

/* True when the place is empty now; it stays so until the loop fills it. */
static bool clear_place(struct precheck *precheck, struct place *place, uint64_t now_us)
{
    pthread_mutex_lock(&precheck->lock);
    if (place->stage != STAGE_BEGUN && now_us >= place->filled_us + PRECHECK_KEEP_US)
        place->stage = STAGE_EMPTY;
    const bool is_empty = place->stage == STAGE_EMPTY;
    pthread_mutex_unlock(&precheck->lock);
    return is_empty;
}

static void fill_place(struct precheck *precheck,
                       struct place *place,
                       const struct crypto_claim *claim,
                       uint64_t now_us)
{
    pthread_mutex_lock(&precheck->lock);
    *place = (struct place){.stage = STAGE_WAITING, .claim = *claim, .filled_us = now_us};
    pthread_mutex_unlock(&precheck->lock);
    pthread_cond_signal(&precheck->waiting);
}

struct signed_message {
    enum kind kind;
    authority_t signer;
    uint64_t number; /* the round of a list, the index of a pre-block */
    union {
        struct vote_list list;
        struct wire_attestation attestation;
    };
};

static bool read_signed(struct signed_message *ret, struct bytes message)
{
    struct reader reader = reader_make(message.data, message.len);
    const uint8_t kind = reader_u8(&reader);

    if (kind == WIRE_VOTES) {
        vote_list_decode(&ret->list, &reader);
        ret->kind = KIND_LIST;
        ret->signer = ret->list.voter;
        ret->number = ret->list.round;
    } else if (kind == WIRE_ATTESTATION) {
        wire_read_attestation(&ret->attestation, &reader);
        ret->kind = KIND_ATTESTATION;
        ret->signer = ret->attestation.authority;
        ret->number = ret->attestation.index;
    } else {
        return false;
    }
    return reader_done(&reader);
}

static struct crypto_claim make_claim(const struct signed_message *said,
                                      const struct committee *committee)
{
    const struct public_key key = committee->members[said->signer].key;
    struct digest digest;

    if (said->kind == KIND_ATTESTATION)
        return (struct crypto_claim){SCOPE_PREBLOCK, said->attestation.digest, key,
                                     said->attestation.signature};
    vote_list_digest(&digest, &said->list, committee);
    return (struct crypto_claim){SCOPE_VOTES, digest, key, said->list.signature};
}

/* True when we and those whose `numbers` are this one are a quorum. */
static bool has_quorum(const uint64_t *numbers,
                       uint64_t number,
                       const struct committee *committee,
                       authority_t self)
{
    stake_t stake = 0;

    for (authority_t a = 0; a < committee->count; a++)
        if (a == self || numbers[a] == number) stake += committee->members[a].stake;
    return stake >= committee->quorum;
}

void precheck_message(struct precheck *precheck,
                      const struct committee *committee,
                      authority_t self,
                      authority_t peer,
                      struct bytes message,
                      uint64_t now_us)
{
    struct signed_message said;

    CHECK(peer < committee->count);
    if (!read_signed(&said, message) || said.signer != peer) return;
    struct place *place = &precheck->places[KINDS * peer + said.kind];
    uint64_t *numbers = precheck->numbers[said.kind];
    if (!has_quorum(numbers, said.number, committee, self) &&
        clear_place(precheck, place, now_us)) {
        const struct crypto_claim claim = make_claim(&said, committee);

        fill_place(precheck, place, &claim, now_us);
    }
    numbers[peer] = said.number;
}

struct precheck_counters precheck_get_counters(struct precheck *precheck)
{
    pthread_mutex_lock(&precheck->lock);
    const struct precheck_counters counters = precheck->counters;
    pthread_mutex_unlock(&precheck->lock);
    return counters;
}

/* ---- life ------------------------------------------------------------------------------------ */

struct precheck *precheck_open(void)
{
    struct precheck *precheck = calloc(1, sizeof *precheck);

    CHECK(precheck != NULL);
    CHECK(pthread_mutex_init(&precheck->lock, NULL) == 0);
    CHECK(pthread_cond_init(&precheck->waiting, NULL) == 0);
    CHECK(pthread_cond_init(&precheck->done, NULL) == 0);
    CHECK(pthread_create(&precheck->thread, NULL, run, precheck) == 0);
    (void)pthread_setname_np(precheck->thread, "precheck");
    crypto_set_recall(recall, precheck);
    return precheck;
}

void precheck_close(struct precheck *precheck)
{
    if (precheck == NULL) return;
    crypto_set_recall(key_tables_recall, NULL);
    pthread_mutex_lock(&precheck->lock);
    precheck->is_closing = true;
    pthread_mutex_unlock(&precheck->lock);
    pthread_cond_signal(&precheck->waiting);
    CHECK(pthread_join(precheck->thread, NULL) == 0);
    pthread_cond_destroy(&precheck->done);
    pthread_cond_destroy(&precheck->waiting);
    pthread_mutex_destroy(&precheck->lock);
    free(precheck);
}
