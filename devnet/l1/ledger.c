#include "devnet/l1/ledger.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/format/governance.h"
#include "common/wrapped/wrapped.h"
#include "devnet/l1/journal_times.h"
#include "devnet/l1/outbox_message.h"

#define OUTBOX CONTRACT_ROOT "/outbox"

/* The contract's version, or 0 while an installer hides the kernel. A stored rollup may lack it. */
#define VERSION_PATH CONTRACT_ROOT "/version"

/* Of a block: the last operation that it takes, and each automatic one, can add a message for each call. The direct
 * messages of one request can follow. */
#define MESSAGES_MAX (2 * LEDGER_BLOCK_MAX + (1 + LEDGER_EXECUTIONS_MAX) * CONTRACT_CALLS_MAX)

/* The first byte of an inbox message. */
#define EXTERNAL 1u

enum operation_kind { TRANSFER, EXECUTE, CLAIM };

struct operation {
    enum operation_kind kind;
    int32_t included; /* level; 0, or above the head: it waits */
    int32_t level;    /* EXECUTE: of the message */
    uint32_t
        index; /* EXECUTE: of the message. A direct message: how many come before it in its block. */
    uint64_t mutez; /* of a TRANSFER's ticket, if that is for tez */
    size_t len;
    /* TRANSFER: the inbox message, which may be a direct one. EXECUTE: the acknowledgements, each as length u32 | message.
     * CLAIM: a struct claim. */
    uint8_t data[PVM_MESSAGE_BYTES_MAX];
};

struct claim {
    uint8_t owner[L1_ADDRESS_BYTES];
    struct funds funds; /* with the amount that it got */
};

struct ledger {
    struct ledger_options options;
    bool has_bridge;
    struct contract contract;
    bool follows_kernel;  /* with the contract's version */
    bool records_version; /* in VERSION_PATH */
    FILE *journal;        /* operations as they are in memory */
    char journal_path[PATH_MAX];
    size_t count;
    struct operation *operations[LEDGER_OPERATIONS_MAX];
    struct operation automatic[LEDGER_EXECUTIONS_MAX]; /* of the last block */
    struct bytes messages[MESSAGES_MAX];
};

struct key {
    char text[64];
};

static struct key message_key(int32_t level, uint32_t index)
{
    struct key key;

    snprintf(key.text, sizeof key.text, OUTBOX "/%010d.%02u", level, index);
    return key;
}

/* An older kernel would lock what a later contract sends. The version is fixed once the kernel has stored its bridge. */
static void follow_kernel(struct ledger *ledger, const struct rollup_block *head)
{
    struct bytes value;

    if (!ledger->has_bridge || !ledger->follows_kernel ||
        !durable_value(&value, head->state, durable_path("/kernel/boot.wasm")))
        return;
    ledger->contract.version = pack_bridge_version(value);
    ledger->follows_kernel = !durable_value(&value, head->state, durable_path("/bridge"));
}

/* ---- operations ------------------------------------------------------------------------------ */

static const char *withdraw(const struct contract *contract,
                            struct durable *state,
                            struct operation *operation,
                            struct bytes message)
{
    struct writer writer = writer_make(operation->data, sizeof operation->data);
    struct contract_batch batch;

    if (!contract_read_batch(contract, &batch, message))
        return "no withdrawal from the bridge, which is the only contract here";
    const char *refusal = contract_withdraw(state, &batch);
    if (refusal != NULL) return refusal;
    for (size_t i = 0; contract->version > 1 && i < batch.count; i++) {
        uint8_t memory[128];
        struct writer one = writer_make(memory, sizeof memory);

        contract_write_acknowledgement(contract, &one, batch.calls[i].first);
        writer_u32(&writer, (uint32_t)one.len);
        writer_copy(&writer, one.data, one.len);
    }
    CHECK(!writer.failed);
    operation->len = writer.len;
    return NULL;
}

static const char *call_any_contract(struct bytes message)
{
    json_t *batch = outbox_message_json(message);
    const bool is_batch = batch != NULL;

    json_decref(batch);
    return is_batch ? NULL : "the message is no batch of transactions";
}

static const char executable[] = "executable";

static const char *status_of(const struct ledger *ledger, int32_t level, int32_t head)
{
    const int64_t cemented_for = (int64_t)head - level - ledger->options.cement_levels;

    return cemented_for < 0                               ? "pending"
           : cemented_for < ledger->options.outbox_levels ? executable
                                                          : "lost";
}

static const char *execute(const struct ledger *ledger,
                           struct durable *state,
                           struct operation *operation,
                           int32_t head)
{
    const struct key key = message_key(operation->level, operation->index);
    const char *status = status_of(ledger, operation->level, head);
    uint8_t copy[PVM_MESSAGE_BYTES_MAX];
    struct bytes message;

    if (!durable_value(&message, state, durable_path(key.text)))
        return "there is no such message, or it was executed";
    if (status != executable) return status;
    message.data = memcpy(copy, message.data, message.len);
    const char *refusal = ledger->has_bridge
                              ? withdraw(&ledger->contract, state, operation, message)
                              : call_any_contract(message);
    if (refusal == NULL) durable_delete(state, durable_path(key.text));
    return refusal;
}

static const char *transfer(const struct contract *contract,
                            struct durable *state,
                            const struct operation *operation)
{
    struct funds funds = {.amount = operation->mutez};

    if (operation->mutez == 0 &&
        !contract_read_token_deposit(contract, &funds,
                                     (struct bytes){operation->data, operation->len}))
        return NULL;
    return contract_fund(state, &funds);
}

static const char *claim(struct durable *state, struct operation *operation)
{
    struct claim claim;

    memcpy(&claim, operation->data, sizeof claim);
    const char *refusal = contract_claim(state, &claim.funds, claim.owner);
    memcpy(operation->data, &claim, sizeof claim);
    return refusal;
}

/* What is refused changes nothing. */
static const char *apply(const struct ledger *ledger,
                         struct durable *state,
                         struct operation *operation,
                         int32_t head)
{
    switch (operation->kind) {
    case TRANSFER:
        return transfer(&ledger->contract, state, operation);
    case EXECUTE:
        return execute(ledger, state, operation, head);
    case CLAIM:
        return claim(state, operation);
    }
    return NULL;
}

static bool waits(const struct operation *operation, const struct rollup_block *head)
{
    return operation->included == 0 || operation->included > head->level;
}

static bool is_direct(const struct operation *operation)
{
    return operation->kind == TRANSFER && operation->data[0] == EXTERNAL;
}

/* It shares its block with the operation before it. */
static bool is_attached(const struct operation *operation)
{
    return is_direct(operation) && operation->index > 0;
}

static const char *enqueue(struct ledger *ledger, const struct operation *operation)
{
    if (ledger->count == LEDGER_OPERATIONS_MAX) return "too many operations wait";
    if (ledger->journal != NULL && operation->kind == TRANSFER &&
        (fwrite(operation, sizeof *operation, 1, ledger->journal) != 1 ||
         fflush(ledger->journal) != 0 ||
         !journal_times_note(ledger->journal_path, sizeof *operation)))
        return "the journal cannot be written";
    struct operation *copy = malloc(sizeof *copy);
    CHECK(copy != NULL);
    *copy = *operation;
    copy->included = 0;
    ledger->operations[ledger->count++] = copy;
    return NULL;
}

static const char *simulate(struct ledger *ledger,
                            const struct rollup_block *head,
                            struct operation *operation)
{
    struct durable *state = durable_snapshot(head->state);

    for (size_t i = 0; i < ledger->count; i++)
        if (waits(ledger->operations[i], head))
            (void)apply(ledger, state, ledger->operations[i], head->level);
    const char *refusal = apply(ledger, state, operation, head->level);
    durable_close(state);
    return refusal != NULL ? refusal : enqueue(ledger, operation);
}

#define NO_BRIDGE "the kernel was packed without a bridge, or is wrapped; see /l1/transfer"

const char *ledger_deposit(struct ledger *ledger,
                           const struct rollup_block *head,
                           const struct contract_deposit *deposit)
{
    struct operation operation = {.kind = TRANSFER};
    struct writer writer = writer_make(operation.data, sizeof operation.data);

    if (!ledger->has_bridge) return NO_BRIDGE;
    follow_kernel(ledger, head);
    const char *refusal = contract_write_deposit(&ledger->contract, &writer, deposit);
    if (refusal != NULL) return refusal;
    operation.len = writer.len;
    if (deposit->funds.is_token) return simulate(ledger, head, &operation);
    operation.mutez = (uint64_t)deposit->funds.amount;
    return enqueue(ledger, &operation);
}

const char *ledger_force(struct ledger *ledger,
                         const uint8_t source[L1_ACCOUNT_BYTES],
                         struct bytes transaction)
{
    struct operation operation = {.kind = TRANSFER};
    struct writer writer = writer_make(operation.data, sizeof operation.data);

    if (!ledger->has_bridge) return NO_BRIDGE;
    const char *refusal = contract_write_force(&ledger->contract, &writer, source, transaction);
    operation.len = writer.len;
    return refusal != NULL ? refusal : enqueue(ledger, &operation);
}

const char *ledger_transfer(struct ledger *ledger, struct bytes message)
{
    struct operation operation = {.kind = TRANSFER, .len = message.len};

    if (message.len < 2 || message.len > sizeof operation.data ||
        memcmp(message.data, "\0", 2) != 0)
        return "a transfer begins with 0000, and has at most 4096 bytes";
    memcpy(operation.data, message.data, message.len);
    return enqueue(ledger, &operation);
}

const char *ledger_call(struct ledger *ledger,
                        const uint8_t sender[L1_HASH_BYTES],
                        const uint8_t source[L1_ACCOUNT_BYTES],
                        struct bytes parameter)
{
    uint8_t message[PVM_MESSAGE_BYTES_MAX];
    struct writer writer = writer_make(message, sizeof message);

    writer_u16(&writer, 0); /* internal, and a transfer */
    writer_copy(&writer, parameter.data, parameter.len);
    writer_copy(&writer, sender, L1_HASH_BYTES);
    writer_copy(&writer, source, L1_ACCOUNT_BYTES);
    writer_copy(&writer, ledger->contract.rollup, L1_HASH_BYTES);
    if (parameter.len == 0 || writer.failed) return "data: a parameter has 1 to 4033 bytes";
    return ledger_transfer(ledger, writer_view(&writer));
}

bool ledger_take_direct(struct ledger *ledger,
                        struct ledger_request *request,
                        struct bytes external)
{
    struct operation operation = {.kind = TRANSFER, .len = 1 + external.len, .data = {EXTERNAL}};
    struct reader reader = reader_make(external.data, external.len);
    const uint8_t frame = reader_u8(&reader);
    const struct bytes address = reader_view(&reader, L1_HASH_BYTES);

    if (ledger->journal == NULL || reader_u8(&reader) != WRAPPED_TAG_DIRECT || frame != 0 ||
        memcmp(address.data, ledger->contract.rollup, L1_HASH_BYTES) != 0 ||
        operation.len > sizeof operation.data)
        return false;
    memcpy(operation.data + 1, external.data, external.len);
    const size_t bytes = sizeof(uint32_t) + external.len;

    if (request->count == LEDGER_BLOCK_MAX || request->bytes + bytes > INBOX_LEVEL_BYTES_MAX)
        *request = (struct ledger_request){0};
    operation.index = request->count;
    if (enqueue(ledger, &operation) != NULL) return false;
    request->count++;
    request->bytes += bytes;
    return true;
}

const char *ledger_execute(struct ledger *ledger,
                           const struct rollup_block *head,
                           int32_t level,
                           uint32_t index)
{
    return simulate(ledger, head,
                    &(struct operation){.kind = EXECUTE, .level = level, .index = index});
}

const char *ledger_claim(struct ledger *ledger,
                         struct funds *funds,
                         const struct rollup_block *head,
                         const uint8_t address[L1_ADDRESS_BYTES])
{
    struct operation operation = {.kind = CLAIM};
    struct claim claim = {.funds = *funds};

    memcpy(claim.owner, address, sizeof claim.owner);
    memcpy(operation.data, &claim, sizeof claim);
    const char *refusal = simulate(ledger, head, &operation);
    memcpy(&claim, operation.data, sizeof claim);
    *funds = claim.funds;
    return refusal;
}

/* ---- blocks ---------------------------------------------------------------------------------- */

/* Adds the inbox messages of an operation that was applied to the block's `count`, and returns the new count. */
static size_t add_messages(struct ledger *ledger, size_t count, const struct operation *operation)
{
    struct reader reader = reader_make(operation->data, operation->len);

    while (reader.left > 0) {
        const size_t len = operation->kind == EXECUTE ? reader_u32(&reader) : reader.left;

        CHECK(count < MESSAGES_MAX);
        ledger->messages[count++] = reader_view(&reader, len);
    }
    return count;
}

struct executor {
    struct ledger *ledger;
    struct durable *state;
    int32_t head;
    size_t executed, messages;
};

/* Like Octez, it tries a failing message again in each block. */
static void execute_automatically(void *context, int32_t level, uint32_t index, const char *status)
{
    struct executor *executor = context;
    struct ledger *ledger = executor->ledger;

    if (executor->executed == LEDGER_EXECUTIONS_MAX || strcmp(status, "executable") != 0) return;
    struct operation *operation = &ledger->automatic[executor->executed];
    *operation = (struct operation){.kind = EXECUTE, .level = level, .index = index};
    if (execute(ledger, executor->state, operation, executor->head) != NULL) return;
    executor->executed++;
    executor->messages = add_messages(ledger, executor->messages, operation);
}

/* A wrapped kernel is packed with a bridge that has no contract. It may come by an installer or an upgrade. */
static void notice_wrapper(struct ledger *ledger, const struct rollup_block *head)
{
    struct bytes progress;

    if (durable_value(&progress, head->state, durable_path(WRAPPED_PROGRESS_PATH)))
        ledger->has_bridge = false;
}

static void record_version(const struct ledger *ledger, struct durable *state)
{
    if (!ledger->has_bridge || !ledger->records_version ||
        durable_number(state, durable_path(VERSION_PATH)) > 0)
        return;
    durable_set_number(state, durable_path(VERSION_PATH),
                       ledger->follows_kernel ? 0 : ledger->contract.version);
}

size_t ledger_next_block(const struct bytes **ret_messages,
                         struct ledger *ledger,
                         struct durable *state,
                         const struct rollup_block *head,
                         int32_t finalized)
{
    size_t kept = 0, messages = 0;
    uint32_t direct = 0; /* messages in the block */
    bool is_full = false;

    notice_wrapper(ledger, head);
    follow_kernel(ledger, head);
    record_version(ledger, state);
    for (uint32_t i = 0; i < head->outbox.count; i++) {
        const struct key key = message_key(head->level, i);
        durable_set(state, durable_path(key.text), head->outbox.messages[i]);
    }
    for (size_t i = 0; i < ledger->count; i++) {
        struct operation *operation = ledger->operations[i];

        if (!waits(operation, head) && operation->included <= finalized) {
            free(operation);
            continue;
        }
        ledger->operations[kept++] = operation;
        if (!waits(operation, head)) continue;
        if (is_attached(operation) ? direct == LEDGER_BLOCK_MAX
                                   : direct > 0 || messages >= LEDGER_BLOCK_MAX)
            is_full = true;
        operation->included = is_full ? 0 : head->level + 1;
        if (is_full) continue;
        direct += is_direct(operation);
        if (apply(ledger, state, operation, head->level) == NULL)
            messages = add_messages(ledger, messages, operation);
    }
    ledger->count = kept;
    struct executor executor = {ledger, state, head->level, 0, messages};
    if (ledger->options.executes) ledger_pending(ledger, head, execute_automatically, &executor);
    *ret_messages = ledger->messages;
    return executor.messages;
}

/* Replaces the journal's last `count` transfers with those in memory, so that a new rollup gets the same log. */
static bool rewrite_journal(struct ledger *ledger, size_t count)
{
    const int fd = fileno(ledger->journal);
    struct stat file;

    if (fstat(fd, &file) != 0 ||
        ftruncate(fd, file.st_size - (off_t)(count * sizeof(struct operation))) != 0)
        return false;
    for (size_t i = 0; i < ledger->count; i++)
        if (ledger->operations[i]->kind == TRANSFER &&
            fwrite(ledger->operations[i], sizeof(struct operation), 1, ledger->journal) != 1)
            return false;
    return fflush(ledger->journal) == 0;
}

/* An operation with those that are attached to it. */
struct group {
    struct operation **first;
    size_t count;
};

/* False if the group is lost. */
static bool undo_group(struct group group, struct faults *faults)
{
    const bool is_lost = faults_lose(faults);

    faults->counts[is_lost ? FAULTS_UNDONE_LOST : FAULTS_UNDONE_RETURNED]++;
    for (size_t i = 0; i < group.count; i++) {
        group.first[i]->included = 0;
        if (is_lost) free(group.first[i]);
    }
    return !is_lost;
}

enum status ledger_undo(struct ledger *ledger,
                        struct faults *faults,
                        int32_t level,
                        struct error_line *error)
{
    struct operation **list = malloc(sizeof ledger->operations);
    struct group *groups = calloc(ledger->count + 1, sizeof *groups);
    size_t kept = 0, staying = 0, transfers = 0;

    CHECK(list != NULL && groups != NULL);
    memcpy(list, ledger->operations, sizeof ledger->operations);
    for (size_t i = 0; i < ledger->count;) {
        struct group group = {&list[i], 0};

        do {
            transfers += list[i++]->kind == TRANSFER;
            group.count++;
        } while (i < ledger->count && is_attached(list[i]));
        if (group.first[0]->included > level && !undo_group(group, faults)) continue;
        /* Blocks take operations from the front, so those that stay in a block come first. */
        const bool stays = group.first[0]->included != 0;
        staying += stays;
        const size_t at = stays ? kept : staying + faults_place(faults, kept - staying + 1);
        groups[kept++] = groups[at];
        groups[at] = group;
    }
    ledger->count = 0;
    for (size_t i = 0; i < kept; i++)
        for (size_t k = 0; k < groups[i].count; k++)
            ledger->operations[ledger->count++] = groups[i].first[k];
    free(groups);
    free(list);
    if (ledger->journal == NULL || rewrite_journal(ledger, transfers)) return OK;
    return error_line_set(error, ERR_IO, "the journal of transfers: %s", strerror(errno));
}

void ledger_pending(const struct ledger *ledger,
                    const struct rollup_block *head,
                    ledger_visit *visit,
                    void *context)
{
    struct bytes name;
    char text[32], *dot;

    for (size_t i = 0; durable_nth_key(&name, head->state, durable_path(OUTBOX), i); i++) {
        snprintf(text, sizeof text, "%.*s", (int)name.len, (const char *)name.data);
        const int32_t level = (int32_t)strtol(text, &dot, 10);
        visit(context, level, (uint32_t)strtoul(dot + 1, NULL, 10),
              status_of(ledger, level, head->level));
    }
    for (uint32_t i = 0; i < head->outbox.count; i++)
        visit(context, head->level, i, "pending");
}

struct bytes ledger_message(const struct rollup_block *head, int32_t level, uint32_t index)
{
    const struct key key = message_key(level, index);
    struct bytes message;

    if (level == head->level && index < head->outbox.count) return head->outbox.messages[index];
    CHECK(durable_value(&message, head->state, durable_path(key.text)));
    return message;
}

/* ---- life ------------------------------------------------------------------------------------ */

static void choose_version(struct ledger *ledger,
                           const struct rollup_identity *rollup,
                           const struct rollup_block *head)
{
    const struct ledger_options *options = &ledger->options;
    uint32_t *version = &ledger->contract.version;

    ledger->records_version = head->level == rollup->origination_level ||
                              durable_has(head->state, durable_path(VERSION_PATH)) > 0;
    *version = options->version;
    if (*version == 0)
        *version = ledger->records_version
                       ? (uint32_t)durable_number(head->state, durable_path(VERSION_PATH))
                       : options->unrecorded_version;
    ledger->follows_kernel = *version == 0;
    follow_kernel(ledger, head);
}

/* A new rollup begins with the first committee again, and without announcements. */
static bool is_decision(const struct operation *transfer)
{
    const size_t len = u64_minus(transfer->len, 2 + 2 * L1_HASH_BYTES + L1_ACCOUNT_BYTES);
    struct bytes body;

    return governance_decode(&body, (struct bytes){transfer->data + 2, len}) != GOVERNANCE_NONE;
}

enum status ledger_open(struct ledger **ret_ledger,
                        const struct ledger_options *options,
                        const struct rollup_identity *rollup,
                        const struct rollup_block *head,
                        struct error_line *error)
{
    static struct config config;
    struct operation operation;
    struct bytes kernel = {0};
    FILE *journal = options->journal == NULL ? NULL : fopen(options->journal, "a+be");

    if (options->journal != NULL && journal == NULL)
        return error_line_set(error, ERR_IO, "%s: %s", options->journal, strerror(errno));
    struct ledger *ledger = calloc(1, sizeof *ledger);
    CHECK(ledger != NULL);
    ledger->options = *options;
    if (options->outbox_levels == 0) ledger->options.outbox_levels = LEDGER_OUTBOX_LEVELS;
    memcpy(ledger->contract.rollup, rollup->address, L1_HASH_BYTES);
    ledger->has_bridge = durable_value(&kernel, head->state, durable_path("/kernel/boot.wasm")) &&
                         pack_read_config(&config, kernel) == OK && config.has_bridge;
    memcpy(ledger->contract.hash, config.bridge.contract, L1_HASH_BYTES);
    /* An upgrade installs a kernel that need not be packed; the bridge stays in storage. */
    struct bytes stored;
    if (durable_value(&stored, head->state, durable_path("/bridge")) &&
        stored.len == sizeof config.bridge) {
        ledger->has_bridge = true;
        memcpy(ledger->contract.hash, stored.data, L1_HASH_BYTES);
    }
    notice_wrapper(ledger, head);
    choose_version(ledger, rollup, head);
    while (journal != NULL && fread(&operation, sizeof operation, 1, journal) == 1)
        if (operation.kind == TRANSFER && operation.len <= sizeof operation.data &&
            !is_decision(&operation))
            (void)enqueue(ledger, &operation);
    ledger->journal = journal;
    if (journal != NULL) (void)snprintf(ledger->journal_path, PATH_MAX, "%s", options->journal);
    *ret_ledger = ledger;
    return OK;
}

enum status ledger_cut_journal(const char *journal, uint64_t time_ms, struct error_line *error)
{
    if (journal_times_cut(journal, sizeof(struct operation), time_ms)) return OK;
    return error_line_set(error, ERR_IO, "%s: %s", journal, strerror(errno));
}

void ledger_close(struct ledger *ledger)
{
    if (ledger == NULL) return;
    for (size_t i = 0; i < ledger->count; i++)
        free(ledger->operations[i]);
    if (ledger->journal != NULL) fclose(ledger->journal);
    free(ledger);
}
