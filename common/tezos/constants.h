/* The constants of Tezos' protocol that DSN depends on, and what DSN does when one of them changes. Pure.
 *
 *   an L1 node's constants ------------+
 *   a rollup node's inbox of a level --+--> struct tezos_constants --+--> tezos_judge: a line for operators
 *   a rollup node's PVM version -------+                             +--> tezos_slots: how to publish slots
 *   an L1 block's metadata ------------+                             +--> tezos_inbox: how much to post
 *
 * A rollup node has no RPC for the constants. Its inbox states the sizes of DAL slots, in each level in which L1 attests a slot
 * of any publisher. Only an L1 node reports the rest.
 *
 * These values steer posting and nothing else. The kernel never sees them, so a wrong one costs fees or time, not agreement.
 * docs/reference/configuration.md#limits prints the table of rules. */
#ifndef COMMON_TEZOS_CONSTANTS_H
#define COMMON_TEZOS_CONSTANTS_H

#include <jansson.h>
#include <stdio.h>

#include "common/format/format.h"

/* Of an L1 node, for a block. The default ACL allows them. */
#define TEZOS_CONSTANTS_PATH "/chains/main/blocks/%s/context/constants"
#define TEZOS_METADATA_PATH  "/chains/main/blocks/%s/metadata"

/* In the durable storage of every rollup. */
#define TEZOS_PVM_KEY "/readonly/wasm_version"

/* Protocol 026. A sequencer puts no more into a larger slot, and a kernel reads no more of it. */
#define TEZOS_SLOT_BYTES     380832u
#define TEZOS_SLOT_PAGES     96u
#define TEZOS_PAGE_BYTES_MAX 4096u

/* A smaller slot may not take the headers up to a distant certificate. */
#define TEZOS_SLOT_BYTES_MIN 168000u

/* Kernels of earlier posting formats ignore a slot of more than TEZOS_SLOT_PAGES. */
#define TEZOS_LARGE_SLOTS_FORMAT 3u

enum tezos_constant {
    TEZOS_MESSAGE_SIZE,
    TEZOS_DAL_ENABLED,
    TEZOS_SLOT_SIZE,
    TEZOS_PAGE_SIZE,
    TEZOS_PAGES_PER_SLOT,
    TEZOS_NUMBER_OF_SLOTS,
    TEZOS_ATTESTATION_LAG,
    TEZOS_SLOT_VALIDITY,
    TEZOS_OPERATION_SIZE,
    TEZOS_BLOCK_SIZE,
    TEZOS_OPERATION_GAS,
    TEZOS_BLOCK_TIME,
    TEZOS_OUTBOX_MESSAGES,
    TEZOS_OUTBOX_LEVELS,
    TEZOS_COMMITMENT_PERIOD,
    TEZOS_CHALLENGE_WINDOW,
    TEZOS_LOOKAHEAD,
    TEZOS_STAKE,
    TEZOS_PROOF_SIZE,
    TEZOS_PVM_REVISION,
    TEZOS_CONSTANTS,
};

enum tezos_origin {
    TEZOS_ASSUMED, /* nobody has reported it */
    TEZOS_REPORTED,
    TEZOS_UNREADABLE, /* an answer that should have it does not; the last value holds */
};

struct tezos_constants {
    uint64_t values[TEZOS_CONSTANTS];
    enum tezos_origin origins[TEZOS_CONSTANTS];
};

struct tezos_constants tezos_constants_assumed(void);

/* These take any JSON, or NULL. False, with nothing changed, when it is not that kind of answer. */
bool tezos_constants_read_l1(struct tezos_constants *constants, const json_t *json);
bool tezos_constants_read_block(struct tezos_constants *constants,
                                const json_t *json); /* /global/block/ID, with its inbox */
bool tezos_constants_read_metadata(struct tezos_constants *constants, const json_t *json);
bool tezos_constants_read_pvm(struct tezos_constants *constants, const json_t *json);

/* What a rollup needs. */
struct tezos_rollup {
    bool uses_dal;
    uint8_t format;      /* the kernel's /format */
    uint8_t indexes[32]; /* a bit for each slot index of its settings, the lowest first */
};

/* From harmless to grave. */
enum tezos_effect {
    TEZOS_UNCHANGED, /* or this rollup does not depend on it */
    TEZOS_FOLLOWED,
    TEZOS_WARNING,  /* the rollup goes on, and an operator has to act */
    TEZOS_NO_SLOTS, /* payload has to go through the inbox */
    TEZOS_NO_POSTS, /* L1 refuses messages that sequencers have to post */
};

#define TEZOS_TEXT_BYTES 256u

struct tezos_verdict {
    enum tezos_effect effect;
    char text[TEZOS_TEXT_BYTES]; /* the constant, its value and the consequence; "" if unchanged */
    const char *remedy;          /* a constant text; "" below TEZOS_WARNING */
};

struct tezos_verdict tezos_judge(const struct tezos_constants *constants,
                                 const struct tezos_rollup *rollup,
                                 enum tezos_constant constant);

/* How a rollup in mode `dal` can use slots. The numbers are 0 if it cannot, and in other modes. */
struct tezos_slots {
    uint32_t
        capacity; /* bytes at the start of a slot that the kernel reads and a sequencer may fill */
    uint32_t padded; /* bytes to send for a slot: Octez joins contents that fit into one together */
    uint32_t count;  /* of L1's indexes */
    uint32_t lag;    /* the most levels from publication to attestation */
};

struct tezos_slots tezos_slots(const struct tezos_constants *constants,
                               const struct tezos_rollup *rollup);

/* What L1's inbox takes. Zeros stand for what is assumed. */
struct tezos_inbox {
    uint32_t operation_bytes; /* of messages, with 4 for the length of each */
    uint32_t operations;      /* so many of those fit a block */
};

struct tezos_inbox tezos_inbox(const struct tezos_constants *constants);

/* The same for the operations that so many batching keys can send in one level. Never zeros. */
struct tezos_inbox tezos_inbox_for_keys(struct tezos_inbox inbox, uint32_t keys);

/* The rules, as a table in Markdown for the manual. */
void tezos_print_rules(FILE *stream);

#endif
