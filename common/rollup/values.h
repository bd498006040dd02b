/* The values in a DSN kernel's storage that other programs read. A rollup node may answer anything, so each is checked. */
#ifndef COMMON_ROLLUP_VALUES_H
#define COMMON_ROLLUP_VALUES_H

#include "common/format/format.h"
#include "common/format/upgrade_records.h"
#include "common/tezos/tezos.h"

/* Bits, so that one number holds a choice of keys. */
enum rollup_key {
    ROLLUP_ACCEPTED = 1 << 0,
    ROLLUP_ACCEPTED_DIGEST = 1 << 1,
    ROLLUP_APPLIED = 1 << 2,
    ROLLUP_APPLIED_DIGEST = 1 << 3,
    ROLLUP_FORMAT = 1 << 4,
    ROLLUP_HEAD = 1 << 5,
    ROLLUP_SETTINGS = 1 << 6,
    ROLLUP_CURSOR = 1 << 7,
    ROLLUP_EPOCH = 1 << 8,
    ROLLUP_ITEMS = 1 << 9,
    ROLLUP_FORCINGS = 1 << 10,
    ROLLUP_BRIDGE = 1 << 11,
    ROLLUP_NEXT_SETTINGS = 1 << 12,
    ROLLUP_UPGRADE = 1 << 13,
    ROLLUP_UPGRADE_LAPSES = 1 << 14,
    ROLLUP_UPGRADE_EXITS = 1 << 15,
    ROLLUP_NAMESPACE = 1 << 16,
    ROLLUP_MODE = 1 << 17, /* the first kernels have it in place of the settings */
    ROLLUP_TIME = 1 << 18,
    ROLLUP_HALT = 1 << 19,
    ROLLUP_GOVERNANCE = 1 << 20,
    ROLLUP_SUCCESSOR = 1 << 21,
    ROLLUP_BRIDGE_TERMS = 1 << 22,
};
#define ROLLUP_KEYS 23u

/* How /successor begins. */
struct rollup_successor {
    uint64_t due; /* level of the replacement; 0: none waits */
    struct digest chain_id;
};

/* /state/cursor: index u64 | batch u32 | transaction u32 | count u32 | skipped u32 | faulty u32 | digest. */
#define ROLLUP_CURSOR_BYTES 60u

/* A value that the rollup lacks is zero. */
struct rollup_values {
    uint32_t present;  /* enum rollup_key */
    uint64_t accepted; /* index of the last certified pre-block taken */
    struct digest accepted_digest;
    uint64_t applied;
    struct digest applied_digest;
    uint8_t format; /* of posting */
    uint32_t head;
    struct config_settings settings;
    uint8_t cursor[ROLLUP_CURSOR_BYTES];
    uint32_t skipped; /* transactions that trapped twice, ever */
    uint32_t faulty;
    uint64_t epoch;
    uint64_t items;    /* in the log of the bridge */
    uint64_t forcings; /* of that log */
    uint8_t bridge[L1_HASH_BYTES];
    uint32_t settings_from; /* level at which the notice of the next settings ends */
    struct announcement upgrade;
    uint64_t upgrade_lapses;
    namespace_t namespace;
    struct l1_time time;
    char halt[UPGRADE_REASON_BYTES_MAX + 1]; /* why a failed upgrade has halted the rollup */
    uint8_t governance[L1_HASH_BYTES];
    struct rollup_successor successor;
    struct {
        uint8_t contract[L1_HASH_BYTES];
        uint32_t timeout;
    } bridge_terms;
};

/* Below the kernel's prefix. */
const char *rollup_key_path(enum rollup_key key);

/* Takes a rollup node's answer for a key: hex, or null. False if no kernel writes such a value. */
bool rollup_values_take(struct rollup_values *values, enum rollup_key key, const json_t *json);

/* The running kernel, which no prefix applies to. */
#define ROLLUP_KERNEL_PATH "/kernel/boot.wasm"

/* True if the answer for that path is the kernel with this root. */
bool rollup_is_kernel(const json_t *json, const struct digest *root);

#endif
