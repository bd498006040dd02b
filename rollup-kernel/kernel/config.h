/* What a kernel is originated with: its first committee, its settings and its application, in a
 * custom section named `config` behind the code of kernel.wasm, so that the origination commits to
 * it.
 *
 *   section   00 | ULEB128 length of the rest | 06 "config" | body | length of body u32 LE
 *   body      version u8 (1) | committee record | governance option<20> | bridge option<20, timeout u32> | settings
 *             | application vec<u8>
 *   settings  mode u8 | publishers vec<21> | slots 32 | from u64 | notice u32 | number u64
 *
 * Above namespace 0 the body begins with: version u8 (2) | chain id 32 | namespace u8. The committee is then that of the
 * namespace's first epoch.
 *
 * The body is BCS. The section is the last of the file: the kernel finds the body from the end. The committee record is
 * that of common/format/committee.h. */
#ifndef KERNEL_CONFIG_H
#define KERNEL_CONFIG_H

#include "common/format/format.h"
#include "rollup-kernel/kernel/bridge_format.h"
#include "rollup-kernel/kernel/module.h"

#define CONFIG_VERSION           1u
#define CONFIG_VERSION_NAMESPACE 2u

/* As it is packed, and at /namespace. Neither has it in namespace 0, where it is all zero. */
struct config_namespace {
    struct digest chain_id;
    namespace_t number;
};
#define CONFIG_NAMESPACE_BYTES 33u
_Static_assert(sizeof(struct config_namespace) == CONFIG_NAMESPACE_BYTES, "it has no padding");

/* The value of /format: what a poster may send. A kernel without that value takes format 1. */
#define POSTING_FORMAT_SEGMENTS    1u /* segments, pages and DSN1 slots */
#define POSTING_FORMAT_BUNDLES     2u /* pages, bundles and DSN2 slots */
#define POSTING_FORMAT_LARGE_SLOTS 3u /* also when L1's slots have more than 96 pages */

/* In mode `reveal` the kernel reveals headers at most this far ahead of the last applied one. */
#define REVEAL_HEADERS_MAX 4096u

/* A day: whoever runs a rollup node has that long to give it what it will need. */
#define SETTINGS_NOTICE 14400u

/* Fails the reader when the bytes are no settings. */
void config_settings_decode(struct config_settings *ret_settings, struct reader *reader);
void config_settings_encode(struct writer *writer, const struct config_settings *settings);

static inline bool config_has_slot(const struct config_settings *settings, uint8_t slot)
{
    return (settings->slots[slot / 8] >> slot % 8) & 1;
}

/* First byte of the application bytes; the rest is the application's own. */
enum config_application {
    CONFIG_APPLICATION_LOG = 1,
    CONFIG_APPLICATION_COUNTER = 2,
    CONFIG_APPLICATION_OWN = 3, /* the one that the kernel was built for */
};

#define CONFIG_CONTRACT_BYTES        20u
#define CONFIG_APPLICATION_BYTES_MAX 64u
#define CONFIG_BYTES_MAX                                                \
    (1u + CONFIG_NAMESPACE_BYTES + COMMITTEE_RECORD_BYTES_MAX +         \
     2u * (1u + CONFIG_CONTRACT_BYTES) + 4u + SETTINGS_BYTES_MAX + 1u + \
     CONFIG_APPLICATION_BYTES_MAX)

/* As it is packed, and at /bridge: little-endian. */
struct config_bridge {
    uint8_t contract[CONFIG_CONTRACT_BYTES]; /* KT1 hash */
    uint32_t
        timeout; /* T of bridge.h, levels. 0 in a state ahead of L1, which has no levels to go by */
};

/* Twelve hours; below one, a jam on L1 could upset the order though the committee did its work. */
#define BRIDGE_TIMEOUT     7200u
#define BRIDGE_TIMEOUT_MIN 600u

/* Anybody may have a message of withdrawals sent again, by the external message 06 | first number u64, when it may have expired:
 * L1 cements after 201,600 levels, and executes for 151,200 more. Tests, which a short timeout gives away, wait less. */
#define BRIDGE_TAG_AGAIN 6u

static inline uint32_t config_again_levels(const struct config_bridge *packed)
{
    return packed->timeout < BRIDGE_TIMEOUT_MIN ? 20 * packed->timeout : 201600 + 151200;
}

/* Of the message that announces another kernel (upgrade.h). */
#define UPGRADE_TAG 4u

/* What page messages have in the place of a pre-block's index. The tree is like that of a batch. */
#define UPGRADE_INDEX (UINT64_MAX - 4u)

/* How long a ripe kernel waits for its handover: a week. Whoever deposits after the notice has no time to leave, so that time
 * must end. */
#define UPGRADE_LAPSE_LEVELS 100800u

/* How long after its notice a kernel or settings can still take effect: 2T for the log, and 48 days. That is seven weeks by default.
 * The longest wait for exits on a punctual L1 is that for a doubtful receiver (exits.h), which takes 38.5 days. */
static inline uint64_t config_stale_levels(const struct config_bridge *packed)
{
    return 2 * (uint64_t)packed->timeout + 48 * 14400u;
}

/* The least notice of another kernel: time to leave by the bridge against the committee's will, which takes 2T. A week, or more
 * with a longer T than the usual one; tests wait less. */
static inline uint64_t config_upgrade_levels(const struct config_bridge *packed)
{
    return 14 * u64_max(packed->timeout, packed->timeout < BRIDGE_TIMEOUT_MIN ? 0 : BRIDGE_TIMEOUT);
}

struct config {
    struct committee committee;
    struct config_settings settings;
    bool has_governance;
    bool has_bridge;
    uint8_t governance[CONFIG_CONTRACT_BYTES]; /* KT1 hash */
    struct config_bridge bridge;
    uint32_t application_len; /* at least 1 */
    uint8_t application[CONFIG_APPLICATION_BYTES_MAX];
    struct config_namespace namespace;
};

/* A body taken apart. All views are into its memory. */
struct config_view {
    uint64_t epoch;
    struct bytes record;     /* the committee record */
    struct bytes governance; /* 20 bytes, or none */
    struct bytes bridge;
    struct bytes settings;
    struct bytes application;
    struct bytes namespace; /* none in namespace 0 */
};

/* Takes a body apart. The members are only counted: whoever packs a kernel has
 * checked them, and its originator has committed to them. ERR_VERSION, ERR_MALFORMED, or ERR_CONFIG (mode or
 * application not known). */
enum status config_parse(struct config_view *ret_view, struct bytes body);

/* The same as config_parse with every member checked (common/format/committee.h). Not in the kernel. */
enum status config_decode(struct config *ret_config, struct bytes body);

/* The same for a wrapped kernel, whose bridge has no contract and may be in mode reveal. */
enum status config_decode_wrapped(struct config *ret_config, struct bytes body);

/* Writes a body. Not in the kernel. */
void config_encode(struct writer *writer, const struct config *config);

#endif
