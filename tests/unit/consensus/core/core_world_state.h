/* The nodes and letters of core_world.c. */
#ifndef TESTS_UNIT_CONSENSUS_CORE_CORE_WORLD_STATE_H
#define TESTS_UNIT_CONSENSUS_CORE_CORE_WORLD_STATE_H

#include "tests/unit/consensus/core/core_world.h"
#include "tests/unit/consensus/core/core_world_store.h"

#define PREBLOCKS_MAX 65536u

struct held_batch {
    struct batch_info info;
    uint32_t bytes;
};

struct node {
    struct core *core; /* NULL: stopped */
    void *memory;
    size_t memory_len;
    uint64_t life; /* messages to an earlier life are lost */
    struct table tables[CORE_TABLES];
    struct held_batch *batches;
    size_t batches_count;
    size_t batches_capacity;
    struct digest *preblocks; /* by index */
    uint64_t delivered;
    uint64_t certified;
    struct digest *executed;
    size_t executed_count;
    size_t executed_capacity;
    const char *alarm;
    bool ready;
};

enum letter_kind { LETTER_MESSAGE, LETTER_BATCH, LETTER_UP };

struct letter {
    uint64_t at_us;
    uint64_t order;
    enum letter_kind kind;
    uint32_t from;
    uint32_t to;
    uint64_t life;
    uint8_t *body;
    size_t len;
    struct held_batch batch;
    bool streamed;
};

struct world {
    struct world_options options;
    struct committee committee;
    struct secret_key keys[WORLD_NODES_MAX];
    struct node nodes[WORLD_NODES_MAX];
    bool cut[WORLD_NODES_MAX][WORLD_NODES_MAX];
    struct letter *letters; /* binary heap by (at_us, order) */
    size_t letters_count;
    size_t letters_capacity;
    uint64_t order;
    uint64_t now_us;
    uint64_t batches_made;
    uint8_t lost_kind; /* of messages; 0: none */
    world_watcher *watcher;
    void *watcher_context;
};

#endif
