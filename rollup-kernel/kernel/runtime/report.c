#include "rollup-kernel/kernel/runtime/report.h"

#include "rollup-kernel/kernel/dsn_kernel.h"
#include "rollup-kernel/kernel/runtime/fault.h"

#define ENTRY_HEAD_BYTES 3u
#define NAME_BYTES_MAX   32u

/* The reason and the mark of truncation always fit. */
#define RESERVED_BYTES (2 * ENTRY_HEAD_BYTES + OUTCOME_REASON_BYTES_MAX)

/* The sandbox explains every other trap. */
#define ENGINE_TRAP                                                                             \
    "an access out of bounds, a call through a pointer of the wrong type, or an invalid state " \
    "name"

static struct outcome outcome;
static uint8_t entries[OUTCOME_BYTES_MAX - OUTCOME_HEAD_BYTES];
static size_t used;

static uint8_t failure[OUTCOME_REASON_BYTES_MAX];
static size_t failure_len;
static bool has_failed;

/* Later entries are dropped too, so that no field follows the wrong event. */
static bool is_truncated;

void report_begin(enum outcome_kind kind)
{
    outcome = (struct outcome){.kind = kind};
    used = 0;
    failure_len = 0;
    is_truncated = false;
}

struct outcome *report_outcome(void)
{
    outcome.entries = (struct bytes){entries, used};
    return &outcome;
}

/* A callback can be stopped at any point, so `used` changes last. */
static void append(enum outcome_tag tag, struct bytes first, struct bytes second)
{
    struct writer writer = writer_make(entries + used, sizeof entries - used);

    writer_u8(&writer, (uint8_t)tag);
    writer_u16(&writer, (uint16_t)(first.len + second.len));
    writer_copy(&writer, first.data, first.len);
    writer_copy(&writer, second.data, second.len);
    __asm__ volatile("" ::: "memory");
    used += writer.len;
}

void report_add(enum outcome_tag tag, struct bytes first, struct bytes second)
{
    const uint64_t needed = (uint64_t)used + ENTRY_HEAD_BYTES + first.len + second.len;

    if (is_truncated) return;
    if (needed <= sizeof entries - RESERVED_BYTES) {
        append(tag, first, second);
    } else {
        is_truncated = true;
        append(OUTCOME_TRUNCATED, NO_KEY, NO_KEY);
    }
}

struct sandbox_result report_run(const struct callback *callback, uint32_t steps_max)
{
    has_failed = false;
    struct sandbox_result result = sandbox_run(callback, steps_max);

    if (has_failed && (result.cause == OUTCOME_CAUSE_TRAP || result.cause == OUTCOME_CAUSE_NONE))
        result.cause = OUTCOME_CAUSE_APPLICATION;
    if (result.cause != OUTCOME_CAUSE_APPLICATION) failure_len = 0;
    if (result.cause == OUTCOME_CAUSE_TRAP)
        dsn_set_failure(fault_text().data, (uint32_t)fault_text().len);
    return result;
}

struct bytes report_reason(void)
{
    return (struct bytes){failure, failure_len};
}

/* Keeps the entries whose tag has its bit in `tags`. */
static void keep_only(uint32_t tags)
{
    struct bytes rest = {entries, used};
    struct outcome_entry entry;

    dsn_charge((uint32_t)used * 100);
    used = 0;
    while (outcome_next_entry(&entry, &rest)) {
        const size_t bytes = ENTRY_HEAD_BYTES + entry.bytes.len;

        if ((tags >> entry.tag & 1) == 0) continue;
        memmove(entries + used, entry.bytes.data - ENTRY_HEAD_BYTES, bytes);
        used += bytes;
    }
}

#define KERNEL_TAGS                                                          \
    (1u << OUTCOME_SENDER | 1u << OUTCOME_ACTION | 1u << OUTCOME_DEPOSITED | \
     1u << OUTCOME_DEPOSITED_TOKEN | 1u << OUTCOME_TIMER_SET)

void report_drop_all(void)
{
    keep_only(KERNEL_TAGS);
    is_truncated = false;
}

void report_drop_events(void)
{
    keep_only(KERNEL_TAGS | 1u << OUTCOME_DEBUG | 1u << OUTCOME_TRUNCATED);
}

void report_end(enum outcome_status status, enum outcome_cause cause, struct bytes reason)
{
    outcome.status = status;
    outcome.cause = cause;
    if (cause == OUTCOME_CAUSE_TRAP && reason.len == 0) reason = text_view(ENGINE_TRAP);
    if (reason.len > 0) append(OUTCOME_REASON, reason, NO_KEY);
}

/* ---- application/calls.h and tokens.h -------------------------------------------------------- */

void dsn_set_failure(const uint8_t *reason, uint32_t len)
{
    failure_len = (size_t)u64_min(len, sizeof failure);
    if (failure_len > 0) memcpy(failure, reason, failure_len);
    has_failed = true;
}

static struct bytes name_view(const char *name)
{
    const struct bytes view = text_view(name);

    CHECK(view.len <= NAME_BYTES_MAX);
    return view;
}

static void add_field(enum outcome_tag tag, const char *field, struct bytes value)
{
    const struct bytes name = name_view(field);
    uint8_t head[1 + NAME_BYTES_MAX];

    head[0] = (uint8_t)name.len;
    memcpy(head + 1, name.data, name.len);
    report_add(tag, (struct bytes){head, 1 + name.len}, value);
}

void dsn_emit(const char *name)
{
    report_add(OUTCOME_EVENT, name_view(name), NO_KEY);
}

void dsn_emit_number(const char *field, uint64_t number)
{
    add_field(OUTCOME_NUMBER, field, KEY(number));
}

void dsn_emit_text(const char *field, const uint8_t *text, uint32_t len)
{
    add_field(OUTCOME_TEXT, field, (struct bytes){text, len});
}

void dsn_emit_address(const char *field, const struct dsn_address *address)
{
    add_field(OUTCOME_ADDRESS, field, KEY(*address));
}

void dsn_emit_token(const char *field, const struct dsn_token *token)
{
    add_field(OUTCOME_TOKEN, field, KEY(*token));
}

void dsn_emit_amount_bytes(const char *field, const uint8_t little_endian[sizeof(dsn_amount)])
{
    add_field(OUTCOME_AMOUNT, field, (struct bytes){little_endian, sizeof(dsn_amount)});
}

void dsn_debug_text(const uint8_t *line, uint32_t len)
{
    report_add(OUTCOME_DEBUG, (struct bytes){line, len}, NO_KEY);
}

void dsn_debug_number(const char *label, uint64_t number)
{
    uint8_t digits[1 + 20];
    struct writer writer = writer_make(digits, sizeof digits);

    writer_u8(&writer, ' ');
    text_write_number(&writer, number, 1);
    report_add(OUTCOME_DEBUG, text_view(label), writer_view(&writer));
}
