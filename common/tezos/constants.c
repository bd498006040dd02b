#include "common/tezos/constants.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/tezos/answer.h"

/* ---- the table ------------------------------------------------------------------------------- */

struct constant {
    const char *name;   /* in L1's answer, unless it is derived */
    uint64_t assumed;   /* mainnet's, in protocol 026 */
    const char *object; /* that it is in; NULL: the top */
    bool is_for_dal;
    bool is_derived;
};

#define DAL "dal_parametric", .is_for_dal = true

/* Octez' batcher leaves this much of an operation for its branch, source, signature and numbers (batcher_constants.ml). */
#define OPERATION_OVERHEAD 161u
#define OPERATION_BYTES    (INBOX_OPERATION_BYTES_MAX + OPERATION_OVERHEAD)

/* A sequencer plans with no larger operation, so that a request to the batcher stays small. */
#define OPERATION_BYTES_MAX (256u * 1024u)

/* Of a block's lists of operations. */
#define MANAGER_PASS 3u

static const struct constant table[TEZOS_CONSTANTS] = {
    [TEZOS_MESSAGE_SIZE] = {.name = "smart_rollup_message_size_limit", INBOX_MESSAGE_BYTES_MAX + 1},
    [TEZOS_DAL_ENABLED] = {.name = "feature_enable", 1, DAL},
    [TEZOS_SLOT_SIZE] = {.name = "slot_size", TEZOS_SLOT_BYTES, DAL},
    [TEZOS_PAGE_SIZE] = {.name = "page_size", TEZOS_SLOT_BYTES / TEZOS_SLOT_PAGES, DAL},
    [TEZOS_PAGES_PER_SLOT] = {.name = "slot_size / page_size",
                              TEZOS_SLOT_PAGES,
                              DAL,
                              .is_derived = true},
    [TEZOS_NUMBER_OF_SLOTS] = {.name = "number_of_slots", 160, DAL},
    [TEZOS_ATTESTATION_LAG] = {.name = "attestation_lag", 5, DAL},
    [TEZOS_SLOT_VALIDITY] = {.name = "dal_attested_slots_validity_lag",
                             241920,
                             "smart_rollup_reveal_activation_level",
                             .is_for_dal = true},
    [TEZOS_OPERATION_SIZE] = {.name = "max_operation_data_length", OPERATION_BYTES},
    [TEZOS_BLOCK_SIZE] = {.name = "max_size of manager operations",
                          INBOX_LEVEL_BYTES_MAX,
                          .is_derived = true},
    [TEZOS_OPERATION_GAS] = {.name = "hard_gas_limit_per_operation", 1040000},
    [TEZOS_BLOCK_TIME] = {.name = "minimal_block_delay", 6},
    [TEZOS_OUTBOX_MESSAGES] = {.name = "smart_rollup_max_outbox_messages_per_level", 100},
    [TEZOS_OUTBOX_LEVELS] = {.name = "smart_rollup_max_active_outbox_levels", 151200},
    [TEZOS_COMMITMENT_PERIOD] = {.name = "smart_rollup_commitment_period_in_blocks", 150},
    [TEZOS_CHALLENGE_WINDOW] = {.name = "smart_rollup_challenge_window_in_blocks", 201600},
    [TEZOS_LOOKAHEAD] = {.name = "smart_rollup_max_lookahead_in_blocks", 432000},
    [TEZOS_STAKE] = {.name = "smart_rollup_stake_amount", UINT64_C(10000000000)},
    [TEZOS_PROOF_SIZE] = {.name = "smart_rollup_max_wrapped_proof_binary_size", 30000},
    [TEZOS_PVM_REVISION] = {.name = "revision of wasm_version", 7, .is_derived = true},
};

/* What else decides whether a rule is broken. */
enum condition {
    ALWAYS,
    EARLIER_KERNEL, /* only a kernel before TEZOS_LARGE_SLOTS_FORMAT breaks it */
    FIRST_INDEX,    /* `min` is one more than that index of the rollup's settings */
    LAST_INDEX,
};

/* DSN follows a value from `min` to `max`. Of a constant's rules, the first one that is broken counts. */
struct rule {
    enum tezos_constant constant;
    enum condition condition;
    uint64_t min;
    uint64_t max;
    enum tezos_effect effect;
    const char *consequence;
    const char *remedy;
};

#define ANY        UINT64_MAX
#define BY_INBOX   "sequencers publish no slots and post through the inbox"
#define TO_INBOX   "change the rollup's mode to inbox or reveal (dsn settings)"
#define TO_UPGRADE "upgrade DSN"

/* A sequencer pads each slot to more than half of its size, and sends five in a request. */
#define SLOT_BYTES_MAX (4u << 20)

/* The kernel's SLOT_AGE_MAX: it forgets a slot so many levels after the publication. */
#define SLOT_LEVELS_MAX 120u

/* The lag that backpressure allows for without an L1 node. */
#define USUAL_LAG_MAX 8u

static const struct rule rules[] = {
    {TEZOS_MESSAGE_SIZE, ALWAYS, INBOX_MESSAGE_BYTES_MAX + 1, ANY, TEZOS_NO_POSTS,
     "L1 refuses the sequencers' messages that exceed this size", TO_UPGRADE},
    {TEZOS_DAL_ENABLED, ALWAYS, 1, 1, TEZOS_NO_SLOTS, BY_INBOX, TO_INBOX},
    {TEZOS_SLOT_SIZE, ALWAYS, TEZOS_SLOT_BYTES_MIN, SLOT_BYTES_MAX, TEZOS_NO_SLOTS, BY_INBOX,
     TO_INBOX},
    {TEZOS_PAGE_SIZE, ALWAYS, TEZOS_SLOT_BYTES_MIN / TEZOS_SLOT_PAGES, TEZOS_PAGE_BYTES_MAX,
     TEZOS_NO_SLOTS, BY_INBOX, TO_INBOX},
    {TEZOS_PAGES_PER_SLOT, EARLIER_KERNEL, 0, TEZOS_SLOT_PAGES, TEZOS_NO_SLOTS,
     "the rollup's kernel ignores every DAL slot, so " BY_INBOX,
     "upgrade the kernel (dsn upgrade), or change the mode (dsn settings)"},
    {TEZOS_NUMBER_OF_SLOTS, FIRST_INDEX, 0, ANY, TEZOS_NO_SLOTS, BY_INBOX,
     "give the rollup lower slot indexes (dsn settings)"},
    {TEZOS_NUMBER_OF_SLOTS, LAST_INDEX, 0, ANY, TEZOS_WARNING,
     "sequencers use only the slot indexes that L1 has",
     "give the rollup lower slot indexes (dsn settings)"},
    {TEZOS_ATTESTATION_LAG, ALWAYS, 0, SLOT_LEVELS_MAX, TEZOS_NO_SLOTS, BY_INBOX, TO_INBOX},
    {TEZOS_ATTESTATION_LAG, ALWAYS, 0, USUAL_LAG_MAX, TEZOS_WARNING,
     "members without an L1 node count the longer wait for a slot as backlog, and refuse "
     "submissions sooner",
     "give the members --l1-node-url, or raise their --backlog-levels"},
    {TEZOS_SLOT_VALIDITY, ALWAYS, SLOT_LEVELS_MAX, ANY, TEZOS_WARNING,
     "sequencers publish a slot again if the kernel has not read it within that many levels",
     "watch the fees"},
    {TEZOS_OPERATION_SIZE, ALWAYS, OPERATION_BYTES, ANY, TEZOS_WARNING,
     "a batching key carries less than sequencers plan for, and a kernel may not fit an "
     "origination",
     "give the rollup node more batching keys than --batching-keys, and originate with an "
     "installer"},
    {TEZOS_BLOCK_SIZE, ALWAYS, OPERATION_BYTES, ANY, TEZOS_WARNING,
     "no block takes a full operation of the rollup node's batcher", TO_UPGRADE},
    {TEZOS_OPERATION_GAS, ALWAYS, 1040000, ANY, TEZOS_WARNING,
     "the bridge and bond contracts were not tested with less gas",
     "try a withdrawal on a test network"},
    {TEZOS_BLOCK_TIME, ALWAYS, 6, ANY, TEZOS_WARNING,
     "notices and the bridge's timeout end too soon in a kernel that does not measure block times, "
     "such as the plain kernel; other kernels wait more levels",
     "upgrade an affected kernel; until then raise --notice (dsn settings), which does not "
     "lengthen the bridge's timeout"},
    {TEZOS_OUTBOX_MESSAGES, ALWAYS, 100, ANY, TEZOS_WARNING,
     "L1 does not execute a level's outbox messages beyond this number",
     "send those messages again (dsn bridge resend)"},
    {TEZOS_OUTBOX_LEVELS, ALWAYS, 151200, 151200, TEZOS_WARNING,
     "the clients, and dsn bridge without an L1 node, misjudge when a withdrawal expires",
     "upgrade the clients, and give dsn bridge --l1-node-url"},
    {TEZOS_CHALLENGE_WINDOW, ALWAYS, 0, 201600, TEZOS_WARNING,
     "a kernel that does not measure block times treats withdrawals as expired too early",
     "upgrade such a kernel; if the window exceeds two weeks, "
     "upgrade DSN and every kernel"},
    {TEZOS_LOOKAHEAD, ALWAYS, 0, 432000, TEZOS_WARNING,
     "a refutation game may need pages that a feeder has deleted after 30 days",
     "keep a copy of the revealed pages"},
    {TEZOS_STAKE, ALWAYS, 0, UINT64_C(10000000000), TEZOS_WARNING,
     "a new staker needs more tez than operator.sh asks for",
     "fund the staker's key with the constant's value, in mutez"},
    {TEZOS_PROOF_SIZE, ALWAYS, 30000, ANY, TEZOS_WARNING,
     "refutation was not tested with smaller proofs", TO_UPGRADE},
    /* A rollup from before protocol 026 has revision 6 until 027. The two differ only in the error code of a store_write that is
     * too long, and also outside the memory or to a read-only path (Octez, lib_scoru_wasm/host_funcs.ml). */
    {TEZOS_PVM_REVISION, ALWAYS, 6, 7, TEZOS_WARNING,
     "sequencers compute their optimistic state by the rules and limits of revision 7",
     TO_UPGRADE ", and watch the metric dsn_sequencer_divergences_total until then"},
};
#define RULES (sizeof rules / sizeof rules[0])

/* ---- reading --------------------------------------------------------------------------------- */

struct tezos_constants tezos_constants_assumed(void)
{
    struct tezos_constants constants = {.origins = {TEZOS_ASSUMED}};

    for (size_t i = 0; i < TEZOS_CONSTANTS; i++)
        constants.values[i] = table[i].assumed;
    return constants;
}

static void report(struct tezos_constants *constants, enum tezos_constant constant, uint64_t value)
{
    constants->values[constant] = value;
    constants->origins[constant] = TEZOS_REPORTED;
}

static void count_pages(struct tezos_constants *constants)
{
    report(constants, TEZOS_PAGES_PER_SLOT,
           constants->values[TEZOS_SLOT_SIZE] / u64_max(constants->values[TEZOS_PAGE_SIZE], 1));
}

static bool read_digits(uint64_t *ret_value, const char *text)
{
    const size_t len = text == NULL ? 0 : strspn(text, "0123456789");

    if (len == 0 || len > 19 || text[len] != '\0') return false;
    *ret_value = strtoull(text, NULL, 10);
    return true;
}

/* L1 writes numbers of 64 bits as text. */
static bool read_number(uint64_t *ret_value, const json_t *json)
{
    if (json_is_boolean(json))
        *ret_value = json_is_true(json);
    else if (json_is_integer(json) && json_integer_value(json) >= 0)
        *ret_value = (uint64_t)json_integer_value(json);
    else
        return read_digits(ret_value, json_string_value(json));
    return true;
}

bool tezos_constants_read_l1(struct tezos_constants *constants, const json_t *json)
{
    struct tezos_constants next = *constants;
    bool has_any = false;

    for (enum tezos_constant i = 0; i < TEZOS_CONSTANTS; i++) {
        const json_t *object =
            table[i].object == NULL ? json : json_object_get(json, table[i].object);

        if (table[i].is_derived) continue;
        const bool is_read = read_number(&next.values[i], json_object_get(object, table[i].name));
        next.origins[i] = is_read ? TEZOS_REPORTED : TEZOS_UNREADABLE;
        has_any = has_any || is_read;
    }
    if (!has_any) return false;
    count_pages(&next);
    *constants = next;
    return true;
}

static uint32_t read_u16_be(struct reader *reader)
{
    const uint32_t high = reader_u8(reader);

    return high << 8 | reader_u8(reader);
}

/* 00 05 | published level i32 | number of slots u16 | slot size i32 | page size u16 | ...
 * Only the protocol can write it: a user's message begins with 01. */
static void read_message(struct tezos_constants *constants, int32_t level, const json_t *json)
{
    uint8_t head[2 + 4 + 2 + 4 + 2];

    if (json_string_length(json) < 2 * sizeof head ||
        !hex_decode(head, sizeof head, json_string_value(json), 2 * sizeof head))
        return;
    struct reader reader = reader_make(head, sizeof head);
    if (read_u16_be(&reader) != 5) return;
    const uint64_t lag = u64_minus((uint64_t)level, reader_u32_be(&reader));
    report(constants, TEZOS_NUMBER_OF_SLOTS, read_u16_be(&reader));
    report(constants, TEZOS_SLOT_SIZE, reader_u32_be(&reader));
    report(constants, TEZOS_PAGE_SIZE, read_u16_be(&reader));
    count_pages(constants);
    /* One slot's lag is only a lower bound of the constant. */
    if (lag > constants->values[TEZOS_ATTESTATION_LAG])
        report(constants, TEZOS_ATTESTATION_LAG, lag);
}

bool tezos_constants_read_block(struct tezos_constants *constants, const json_t *json)
{
    const json_t *messages = json_object_get(json, "messages");
    int32_t level;

    if (!json_is_array(messages) || !rollup_read_level(&level, json_object_get(json, "level")))
        return false;
    for (size_t i = 0; i < json_array_size(messages); i++)
        read_message(constants, level, json_array_get(messages, i));
    return true;
}

bool tezos_constants_read_metadata(struct tezos_constants *constants, const json_t *json)
{
    const json_t *passes = json_object_get(json, "max_operation_list_length");
    uint64_t bytes;

    if (!json_is_array(passes)) return false;
    if (read_number(&bytes, json_object_get(json_array_get(passes, MANAGER_PASS), "max_size")))
        report(constants, TEZOS_BLOCK_SIZE, bytes);
    else
        constants->origins[TEZOS_BLOCK_SIZE] = TEZOS_UNREADABLE;
    return true;
}

bool tezos_constants_read_pvm(struct tezos_constants *constants, const json_t *json)
{
    static const char prefix[] = "2.0.0-r";
    uint8_t text[64] = {0};
    uint64_t revision;
    size_t len;

    if (!json_is_string(json)) return false;
    if (rollup_read_hex(text, &len, sizeof text - 1, json) &&
        memcmp(text, prefix, sizeof prefix - 1) == 0 &&
        read_digits(&revision, (const char *)text + sizeof prefix - 1))
        report(constants, TEZOS_PVM_REVISION, revision);
    else
        constants->origins[TEZOS_PVM_REVISION] = TEZOS_UNREADABLE;
    return true;
}

/* ---- judging --------------------------------------------------------------------------------- */

/* The rule with the bounds that it has for this rollup. */
static struct rule rule_for(struct rule rule, const struct tezos_rollup *rollup)
{
    if (rule.condition == EARLIER_KERNEL && rollup->format >= TEZOS_LARGE_SLOTS_FORMAT)
        rule.max = ANY;
    for (uint32_t i = 0; i < 8 * sizeof rollup->indexes; i++) {
        if ((rollup->indexes[i / 8] >> i % 8 & 1) == 0) continue;
        if (rule.condition == LAST_INDEX || (rule.condition == FIRST_INDEX && rule.min == 0))
            rule.min = i + 1;
    }
    return rule;
}

#define RANGE_BYTES 48u

static const char *range_text(char ret[RANGE_BYTES], const struct rule *rule)
{
    if (rule->min == rule->max)
        (void)snprintf(ret, RANGE_BYTES, "%" PRIu64, rule->min);
    else if (rule->max == ANY)
        (void)snprintf(ret, RANGE_BYTES, "at least %" PRIu64, rule->min);
    else if (rule->min == 0)
        (void)snprintf(ret, RANGE_BYTES, "at most %" PRIu64, rule->max);
    else
        (void)snprintf(ret, RANGE_BYTES, "%" PRIu64 " to %" PRIu64, rule->min, rule->max);
    return ret;
}

struct tezos_verdict tezos_judge(const struct tezos_constants *constants,
                                 const struct tezos_rollup *rollup,
                                 enum tezos_constant constant)
{
    struct tezos_verdict verdict = {.effect = TEZOS_UNCHANGED, .remedy = ""};
    char range[RANGE_BYTES];

    CHECK(constant < TEZOS_CONSTANTS);
    const char *name = table[constant].name;
    const uint64_t value = constants->values[constant];
    if (table[constant].is_for_dal && !rollup->uses_dal) return verdict;
    for (size_t i = 0; i < RULES; i++) {
        if (rules[i].constant != constant) continue;
        const struct rule rule = rule_for(rules[i], rollup);
        if (rule.min <= value && value <= rule.max) continue;
        verdict.effect = rule.effect;
        verdict.remedy = rule.remedy;
        (void)snprintf(verdict.text, sizeof verdict.text,
                       "Tezos' %s is %" PRIu64 ", expected %s: %s", name, value,
                       range_text(range, &rule), rule.consequence);
        return verdict;
    }
    if (constants->origins[constant] == TEZOS_UNREADABLE) {
        verdict.effect = TEZOS_WARNING;
        verdict.remedy = TO_UPGRADE;
        (void)snprintf(verdict.text, sizeof verdict.text,
                       "Tezos' %s is missing or not a number: DSN assumes %" PRIu64, name, value);
    } else if (value != table[constant].assumed) {
        verdict.effect = TEZOS_FOLLOWED;
        (void)snprintf(verdict.text, sizeof verdict.text,
                       "Tezos' %s is %" PRIu64 ", not %" PRIu64 ": DSN works with that", name,
                       value, table[constant].assumed);
    }
    return verdict;
}

struct tezos_slots tezos_slots(const struct tezos_constants *constants,
                               const struct tezos_rollup *rollup)
{
    const uint64_t *values = constants->values;

    if (!rollup->uses_dal) return (struct tezos_slots){0};
    for (enum tezos_constant i = 0; i < TEZOS_CONSTANTS; i++)
        if (tezos_judge(constants, rollup, i).effect == TEZOS_NO_SLOTS)
            return (struct tezos_slots){0};
    const uint64_t pages = u64_min(values[TEZOS_PAGES_PER_SLOT], TEZOS_SLOT_PAGES);
    const uint64_t capacity = u64_min(pages * values[TEZOS_PAGE_SIZE], TEZOS_SLOT_BYTES);
    return (struct tezos_slots){
        .capacity = (uint32_t)capacity,
        .padded = (uint32_t)u64_max(capacity, values[TEZOS_SLOT_SIZE] / 2 + 1),
        .count = (uint32_t)u64_min(values[TEZOS_NUMBER_OF_SLOTS], 8 * sizeof rollup->indexes),
        .lag = (uint32_t)values[TEZOS_ATTESTATION_LAG],
    };
}

struct tezos_inbox tezos_inbox(const struct tezos_constants *constants)
{
    const uint64_t bytes = u64_min(
        u64_max(constants->values[TEZOS_OPERATION_SIZE], OPERATION_BYTES), OPERATION_BYTES_MAX);
    const uint64_t operations = u64_min(constants->values[TEZOS_BLOCK_SIZE] / bytes, UINT32_MAX);

    return (struct tezos_inbox){.operation_bytes = (uint32_t)bytes - OPERATION_OVERHEAD,
                                .operations = (uint32_t)u64_max(operations, 1)};
}

struct tezos_inbox tezos_inbox_for_keys(struct tezos_inbox inbox, uint32_t keys)
{
    if (inbox.operations == 0)
        inbox = (struct tezos_inbox){INBOX_OPERATION_BYTES_MAX,
                                     INBOX_LEVEL_BYTES_MAX / OPERATION_BYTES};
    inbox.operations = (uint32_t)u64_min(inbox.operations, u64_max(keys, 1));
    return inbox;
}

/* ---- the manual ------------------------------------------------------------------------------ */

void tezos_print_rules(FILE *stream)
{
    char range[RANGE_BYTES];

    (void)fputs("| Constant | Assumed | DSN follows | Otherwise | `/readyz` | Remedy |\n"
                "|---|---|---|---|---|---|\n",
                stream);
    for (size_t i = 0; i < RULES; i++) {
        const struct rule *rule = &rules[i];
        const struct constant *constant = &table[rule->constant];
        const char *const follows[] = {
            [ALWAYS] = "",
            [EARLIER_KERNEL] = ("any; with a kernel of [posting "
                                "format](../spec/posting.md#posting-formats) 1 or 2, "),
            [FIRST_INDEX] = "above the rollup's lowest slot index",
            [LAST_INDEX] = "above the rollup's highest slot index",
        };

        (void)fprintf(stream, "| %s%s | %" PRIu64 " | %s%s | %s | %d | %s |\n",
                      constant->is_for_dal ? "DAL: " : "", constant->name, constant->assumed,
                      follows[rule->condition],
                      rule->condition < FIRST_INDEX ? range_text(range, rule) : "",
                      rule->consequence, rule->effect > TEZOS_WARNING ? 503 : 200, rule->remedy);
    }
}
