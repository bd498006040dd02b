#include "sequencer/ahead/guest.h"

#include <stdio.h>

#include "common/format/governance.h"
#include "common/log.h"

#define SETTINGS_PATH WRAPPED_PREFIX "/settings"

struct wrapped_progress guest_progress(const struct durable *state)
{
    struct wrapped_progress progress;
    struct bytes value;

    (void)durable_value(&value, state, durable_path(WRAPPED_PROGRESS_PATH));
    (void)wrapped_read_progress(&progress, value);
    return progress;
}

/* ---- on the runner's thread ------------------------------------------------------------------ */

static size_t reveal(void *preimages, uint8_t *ret_page, const struct digest *digest)
{
    return preimages == NULL ? 0 : preimages_get(preimages, ret_page, digest);
}

static void log_output(void *context, struct bytes text)
{
    (void)context;
    while (text.len > 0 && text.data[text.len - 1] == '\n')
        text.len--;
    if (text.len > 0)
        log_debug("kernel: %.*s", (int)u64_min(text.len, LOG_LINE_BYTES_MAX), text.data);
}

/* ---- on the loop ----------------------------------------------------------------------------- */

static size_t count_chains(const struct durable *state)
{
    return durable_list_size(state, durable_path(WRAPPED_PREFIX CHAINS_PATH));
}

void guest_start(struct guest *guest, struct pvm_options *machine, struct durable *state)
{
    struct reader settings = durable_reader(state, SETTINGS_PATH);

    guest->chains = count_chains(state);
    guest->is_closed = false;
    guest->obstacle[0] = '\0';
    machine->reveal = reveal;
    machine->debug = log_output;
    machine->context = guest->preimages;
    /* The machine waits for each preimage. DSN's own pages come as messages here, so the wrapper must not ask for them. */
    if (reader_u8(&settings) == CONFIG_MODE_REVEAL)
        durable_write(state, durable_path(SETTINGS_PATH), 0,
                      (struct bytes){&(uint8_t){CONFIG_MODE_INBOX}, 1});
}

static const char *find_closure(const struct guest *guest, const struct durable *state)
{
    if ((guest_progress(state).flags & WRAPPED_HAS_COMMITTEE) == 0)
        return "the guest has installed a kernel that leaves DSN";
    return count_chains(state) != guest->chains ? "the guest has installed another committee" : "";
}

/* Deposits then wait, although the log counts them as applied. */
static void report_held_items(struct guest *guest, const struct durable *state)
{
    const struct wrapped_progress progress = guest_progress(state);
    const bool holds_items = progress.held_done < progress.held_end;

    if (holds_items && !guest->holds_items)
        log_warn("optimistic: the guest reads no messages; those from L1 wait, and transactions "
                 "are dropped");
    if (!holds_items && guest->holds_items)
        log_info("optimistic: the guest has read the waiting messages from L1");
    guest->holds_items = holds_items;
}

bool guest_end_run(struct guest *guest, struct pvm *pvm, enum pvm_result result)
{
    struct durable *state = pvm_durable(pvm);
    char line[sizeof guest->obstacle] = "", hex[2 * sizeof(struct digest) + 1];

    report_held_items(guest, state);
    (void)snprintf(line, sizeof line, "%s", find_closure(guest, state));
    guest->is_closed = line[0] != '\0';
    if (!guest->is_closed && result == PVM_WAITING) {
        hex_encode(hex, pvm_missing(pvm)->bytes, sizeof(struct digest));
        (void)snprintf(line, sizeof line, "the guest waits for the file 00%s in --preimages", hex);
    }
    if (line[0] != '\0' && strcmp(line, guest->obstacle) != 0) log_warn("optimistic: %s", line);
    memcpy(guest->obstacle, line, sizeof line);
    return line[0] == '\0';
}

/* ---- reading a state ------------------------------------------------------------------------- */

uint64_t guest_steps(const struct durable *state)
{
    const struct wrapped_progress progress = guest_progress(state);

    return progress.runs + progress.done;
}

static bool has_levels(const struct durable *state, const struct wrapped_progress *progress)
{
    struct reader tail = durable_reader(state, WRAPPED_PREFIX "/state/app/tail");

    return progress->done < reader_u64(&tail);
}

bool guest_has_work(const struct durable *state)
{
    const struct wrapped_progress progress = guest_progress(state);

    return has_levels(state, &progress) || (progress.flags & WRAPPED_MAY_APPLY) != 0;
}

/* With an empty queue, the guest has had all that the cursor has passed, except for the transactions of an open entry. */
bool guest_is_whole(const struct durable *state)
{
    const struct wrapped_progress progress = guest_progress(state);
    struct reader cursor = durable_reader(state, WRAPPED_PREFIX "/state/cursor");
    struct reader results = durable_reader(state, WRAPPED_PREFIX "/state/results");

    (void)reader_view(&cursor, sizeof(uint64_t) + 2 * sizeof(uint32_t));
    const uint32_t transactions = reader_u32_be(&cursor); /* of the next pre-block */
    (void)reader_view(&results, 2 * sizeof(uint64_t));
    const uint64_t marked_items = reader_u64(&results);
    return !has_levels(state, &progress) && transactions == 0 && marked_items == progress.items;
}

static bool read_record(struct wrapped_unread *ret_record,
                        struct reader ring,
                        uint64_t count,
                        uint64_t age)
{
    const uint64_t at = (count - age) % WRAPPED_UNREAD_MAX * sizeof *ret_record;

    if (age > u64_min(count, WRAPPED_UNREAD_MAX) || at + sizeof *ret_record > ring.left)
        return false;
    memcpy(ret_record, ring.next + at, sizeof *ret_record);
    return true;
}

bool guest_read_record(struct wrapped_unread *ret_record,
                       const struct durable *state,
                       struct guest_records records,
                       uint64_t age)
{
    return read_record(ret_record, durable_reader(state, records.path), records.count, age);
}

/* The records are in the order of their pre-blocks, so one of an earlier pre-block shows that none of this one is overwritten. */
static enum guest_answer has_record(const struct durable *state,
                                    struct guest_records records,
                                    const struct wrapped_unread *place)
{
    const struct reader ring = durable_reader(state, records.path);
    struct wrapped_unread record;

    for (uint64_t age = 1; age <= records.count; age++) {
        if (!read_record(&record, ring, records.count, age)) return GUEST_UNKNOWN;
        if (record.index < place->index) return GUEST_NO;
        if (memcmp(&record, place, sizeof record) == 0) return GUEST_YES;
    }
    return GUEST_NO;
}

struct guest_fate guest_find_fate(const struct durable *state,
                                  const struct wrapped_unread *place,
                                  uint32_t wrapper)
{
    const struct wrapped_progress progress = guest_progress(state);
    const struct guest_records unread = {WRAPPED_UNREAD_PATH, progress.unread};
    const struct guest_records dropped = {WRAPPED_DROPPED_PATH, progress.dropped};
    const uint64_t version = u64_min(wrapper, progress.options.version);
    const enum guest_answer is_unread =
        version >= 2 ? has_record(state, unread, place) : GUEST_UNKNOWN;
    struct guest_fate fate = {0};

    if (is_unread != GUEST_UNKNOWN) fate.has_read = is_unread == GUEST_YES ? GUEST_NO : GUEST_YES;
    if (version >= 3) fate.is_dropped = has_record(state, dropped, place);
    return fate;
}
