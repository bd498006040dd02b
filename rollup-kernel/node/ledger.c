#include "rollup-kernel/node/ledger.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

#include "rollup-kernel/host/host.h"

#define ROOT   "/readonly/l1"
#define OUTBOX "/outbox/%010d.%02u"

enum operation_kind { TRANSFER, EXECUTE, CLAIM };

struct operation {
    enum operation_kind kind;
    int32_t included; /* level; 0, or above the head: it waits */
    int32_t level;    /* EXECUTE: of the message */
    uint32_t index;
    uint64_t mutez; /* of a TRANSFER's ticket; what a CLAIM got */
    size_t len;
    uint8_t data[PVM_MESSAGE_BYTES_MAX]; /* the inbox message that it causes, or who claims */
};

struct ledger {
    struct ledger_options options;
    struct rollup_identity rollup;
    bool has_bridge;
    uint8_t bridge[L1_HASH_BYTES];
    FILE *journal; /* operations as they are in memory */
    size_t count;
    struct operation *operations[LEDGER_OPERATIONS_MAX];
    struct operation automatic[LEDGER_EXECUTIONS_MAX]; /* of the last block */
    struct bytes messages[LEDGER_BLOCK_MAX + LEDGER_EXECUTIONS_MAX];
};

/* ---- the state ------------------------------------------------------------------------------- */

struct key {
    char text[128];
};

__attribute__((format(printf, 1, 2))) static struct key key_of(const char *format, ...)
{
    struct key key = {ROOT};
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(key.text + strlen(ROOT), sizeof key.text - strlen(ROOT), format, arguments);
    va_end(arguments);
    return key;
}

static struct key credit_of(const uint8_t address[L1_ADDRESS_BYTES])
{
    char hex[2 * L1_ADDRESS_BYTES + 1];

    hex_encode(hex, address, L1_ADDRESS_BYTES);
    return key_of("/credits/%s", hex);
}

static uint64_t get(const struct durable *state, struct key key)
{
    return durable_number(state, durable_path(key.text));
}

static void add(struct durable *state, struct key key, uint64_t more)
{
    durable_set_number(state, durable_path(key.text), get(state, key) + more);
}

/* ---- operations ------------------------------------------------------------------------------ */

/* Credits the receivers, with a `state`; their sum, or 0 when it is no list of them. */
static uint64_t credit(struct durable *state, struct bytes receivers)
{
    struct reader reader = reader_make(receivers.data, receivers.len);
    uint64_t sum = 0;

    while (reader.left > 0) {
        micheline_expect(&reader, MICHELINE_PAIR);
        const struct bytes address = micheline_read_list(&reader, MICHELINE_BYTES);
        const uint64_t mutez = micheline_read_nat(&reader);
        if (reader.failed || address.len != L1_ADDRESS_BYTES) return 0;
        if (!micheline_is_address(address.data) && !bridge_is_tz5(address.data)) return 0;
        if (__builtin_add_overflow(sum, mutez, &sum)) return 0;
        if (state != NULL) add(state, credit_of(address.data), mutez);
    }
    return sum;
}

static bool parse_withdrawal(struct ledger_withdrawal *ret,
                             const struct ledger *ledger,
                             struct bytes message)
{
    struct reader reader = reader_make(message.data, message.len);
    uint8_t target[L1_ADDRESS_BYTES + 12];

    micheline_contract(target, ledger->bridge);
    memcpy(target + L1_ADDRESS_BYTES, "\0\0\0\10withdraw", 12);
    if (reader_u8(&reader) != 0 || reader_u32_be(&reader) != message.len - 5) reader_fail(&reader);
    micheline_expect(&reader, MICHELINE_PAIR);
    struct reader ticket = reader;
    ret->contract = ledger->bridge;
    ret->is_pair = reader_u16(&ticket) == MICHELINE_PAIR;
    ret->mutez = bridge_read_ticket(&reader, ledger->bridge);
    micheline_expect(&reader, MICHELINE_PAIR);
    ret->first = micheline_read_nat(&reader);
    ret->receivers = micheline_read_list(&reader, MICHELINE_SEQUENCE);
    return !reader.failed && reader.left == sizeof target &&
           memcmp(reader.next, target, sizeof target) == 0;
}

static void write_route(struct writer *writer, const struct ledger *ledger, const uint8_t *source)
{
    writer_copy(writer, ledger->bridge, sizeof ledger->bridge);
    writer_copy(writer, source, L1_ACCOUNT_BYTES);
    writer_copy(writer, ledger->rollup.address, sizeof ledger->rollup.address);
    CHECK(!writer->failed);
}

static void acknowledge(struct operation *operation, const struct ledger *ledger, uint64_t first)
{
    static const uint8_t executor[L1_ACCOUNT_BYTES];
    struct writer writer = writer_make(operation->data, sizeof operation->data);

    writer_u16(&writer, 0); /* internal, a transfer */
    writer_u16(&writer, MICHELINE_RIGHT);
    writer_u16(&writer, MICHELINE_RIGHT);
    micheline_write_nat(&writer, first);
    write_route(&writer, ledger, executor);
    operation->len = writer.len;
}

static const char *withdraw(const struct ledger *ledger,
                            struct durable *state,
                            struct operation *operation,
                            struct bytes message)
{
    struct ledger_withdrawal call;

    if (!parse_withdrawal(&call, ledger, message))
        return "no withdrawal from the bridge, which is the only contract here";
    const struct key paid = key_of("/paid/%" PRIu64, call.first);
    /* Tezos moves the ticket before it runs the contract. */
    if (call.mutez > get(state, key_of("/tickets"))) return "the rollup has fewer tickets";
    if (get(state, paid) > 0) return "paid already";
    if (call.mutez == 0 || credit(NULL, call.receivers) != call.mutez)
        return "the ticket is not their sum";
    (void)credit(state, call.receivers);
    add(state, key_of("/tickets"), -call.mutez);
    add(state, paid, 1);
    if (ledger->options.is_version_2) acknowledge(operation, ledger, call.first);
    return NULL;
}

static const char *status_of(const struct ledger *ledger, int32_t level, int32_t head)
{
    const int64_t cemented_for = (int64_t)head - level - ledger->options.cement_levels;

    return cemented_for < 0                               ? "pending"
           : cemented_for < ledger->options.outbox_levels ? "executable"
                                                          : "lost";
}

static const char *execute(const struct ledger *ledger,
                           struct durable *state,
                           struct operation *operation,
                           int32_t head)
{
    const struct key key = key_of(OUTBOX, operation->level, operation->index);
    const char *status = status_of(ledger, operation->level, head);
    uint8_t copy[PVM_MESSAGE_BYTES_MAX];
    struct bytes message;

    if (!durable_value(&message, state, durable_path(key.text)))
        return "there is no such message, or it was executed";
    if (strcmp(status, "executable") != 0) return status;
    message.data = memcpy(copy, message.data, message.len);
    const char *refusal = withdraw(ledger, state, operation, message);
    if (refusal == NULL) durable_delete(state, durable_path(key.text));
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
        if (operation->mutez > 0) add(state, key_of("/tickets"), operation->mutez);
        break;
    case EXECUTE:
        return execute(ledger, state, operation, head);
    case CLAIM:
        operation->mutez = get(state, credit_of(operation->data));
        if (operation->mutez == 0) return "no credit";
        add(state, credit_of(operation->data), -operation->mutez);
        break;
    }
    return NULL;
}

static bool waits(const struct operation *operation, const struct rollup_block *head)
{
    return operation->included == 0 || operation->included > head->level;
}

static const char *enqueue(struct ledger *ledger, const struct operation *operation)
{
    if (ledger->count == LEDGER_OPERATIONS_MAX) return "too many operations wait";
    if (ledger->journal != NULL && operation->kind == TRANSFER &&
        (fwrite(operation, sizeof *operation, 1, ledger->journal) != 1 ||
         fflush(ledger->journal) != 0))
        return "the journal cannot be written";
    struct operation *copy = malloc(sizeof *copy);
    CHECK(copy != NULL);
    *copy = *operation;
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

/* The bridge's transfer: with a ticket unless `mutez` is 0. */
static const char *forward(struct ledger *ledger,
                           const uint8_t *source,
                           struct bytes data,
                           uint64_t mutez,
                           const uint8_t *refund)
{
    struct operation operation = {.kind = TRANSFER, .mutez = mutez};
    struct writer writer = writer_make(operation.data, sizeof operation.data);

    if (!ledger->has_bridge) return "the kernel was packed without a bridge";
    writer_u16(&writer, 0); /* internal, a transfer */
    writer_u16(&writer, mutez == 0 ? MICHELINE_LEFT : MICHELINE_RIGHT);
    if (mutez > 0 && ledger->options.is_version_2) {
        writer_u16(&writer, MICHELINE_LEFT);
        writer_u16(&writer, MICHELINE_PAIR);
        micheline_write_list(&writer, MICHELINE_BYTES, refund, L1_ADDRESS_BYTES);
    }
    if (mutez > 0) writer_u16(&writer, MICHELINE_PAIR);
    micheline_write_list(&writer, MICHELINE_BYTES, data.data, data.len);
    if (mutez > 0) micheline_write_ticket(&writer, ledger->bridge, mutez);
    write_route(&writer, ledger, source);
    operation.len = writer.len;
    return enqueue(ledger, &operation);
}

const char *ledger_deposit(struct ledger *ledger,
                           const uint8_t source[L1_ACCOUNT_BYTES],
                           struct bytes receiver,
                           uint64_t mutez)
{
    uint8_t refund[L1_ADDRESS_BYTES] = {0};

    memcpy(refund + 1, source, L1_ACCOUNT_BYTES);
    return ledger_deposit_with_refund(ledger, source, receiver, mutez, refund);
}

const char *ledger_deposit_with_refund(struct ledger *ledger,
                                       const uint8_t source[L1_ACCOUNT_BYTES],
                                       struct bytes receiver,
                                       uint64_t mutez,
                                       const uint8_t refund[L1_ADDRESS_BYTES])
{
    if (!ledger->options.is_version_2 &&
        (refund[0] != 0 || memcmp(refund + 1, source, L1_ACCOUNT_BYTES) != 0))
        return "a refund address needs --bridge-version 2";
    if (receiver.len > BRIDGE_RECEIVER_BYTES_MAX) return "a receiver has at most 256 bytes";
    if (mutez < BRIDGE_MUTEZ_MIN) return "a deposit is at least 1 tez";
    if (mutez > 1ull << 50) return "there are not so many tez";
    return forward(ledger, source, receiver, mutez, refund);
}

const char *ledger_force(struct ledger *ledger,
                         const uint8_t source[L1_ACCOUNT_BYTES],
                         struct bytes transaction)
{
    if (transaction.len == 0 || transaction.len > BRIDGE_TRANSACTION_BYTES_MAX)
        return "a transaction has 1 to 4000 bytes";
    return forward(ledger, source, transaction, 0, NULL);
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

const char *ledger_execute(struct ledger *ledger,
                           const struct rollup_block *head,
                           int32_t level,
                           uint32_t index)
{
    return simulate(ledger, head,
                    &(struct operation){.kind = EXECUTE, .level = level, .index = index});
}

const char *ledger_claim(struct ledger *ledger,
                         uint64_t *ret_mutez,
                         const struct rollup_block *head,
                         const uint8_t address[L1_ADDRESS_BYTES])
{
    struct operation operation = {.kind = CLAIM};

    memcpy(operation.data, address, L1_ADDRESS_BYTES);
    const char *refusal = simulate(ledger, head, &operation);
    *ret_mutez = operation.mutez;
    return refusal;
}

/* ---- blocks ---------------------------------------------------------------------------------- */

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
    if (operation->len > 0)
        ledger->messages[executor->messages++] = (struct bytes){operation->data, operation->len};
}

size_t ledger_next_block(const struct bytes **ret_messages,
                         struct ledger *ledger,
                         struct durable *state,
                         const struct rollup_block *head,
                         int32_t finalized)
{
    size_t kept = 0, messages = 0;

    for (uint32_t i = 0; i < head->outbox.count && ledger->has_bridge; i++) {
        const struct key key = key_of(OUTBOX, head->level, i);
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
        operation->included = messages < LEDGER_BLOCK_MAX ? head->level + 1 : 0;
        if (operation->included == 0) continue;
        if (apply(ledger, state, operation, head->level) == NULL && operation->len > 0)
            ledger->messages[messages++] = (struct bytes){operation->data, operation->len};
    }
    ledger->count = kept;
    struct executor executor = {ledger, state, head->level, 0, messages};
    if (ledger->options.executes) ledger_pending(ledger, head, execute_automatically, &executor);
    *ret_messages = ledger->messages;
    return executor.messages;
}

void ledger_pending(const struct ledger *ledger,
                    const struct rollup_block *head,
                    ledger_visit *visit,
                    void *context)
{
    struct bytes name;
    char text[32], *dot;

    for (size_t i = 0; durable_nth_key(&name, head->state, durable_path(ROOT "/outbox"), i); i++) {
        snprintf(text, sizeof text, "%.*s", (int)name.len, (const char *)name.data);
        const int32_t level = (int32_t)strtol(text, &dot, 10);
        visit(context, level, (uint32_t)strtoul(dot + 1, NULL, 10),
              status_of(ledger, level, head->level));
    }
    for (uint32_t i = 0; i < head->outbox.count; i++)
        visit(context, head->level, i, "pending");
}

bool ledger_find_withdrawal(struct ledger_withdrawal *ret,
                            const struct ledger *ledger,
                            const struct rollup_block *head,
                            int32_t level,
                            uint32_t index)
{
    const struct key key = key_of(OUTBOX, level, index);
    struct bytes message;

    if (level == head->level && index < head->outbox.count)
        return parse_withdrawal(ret, ledger, head->outbox.messages[index]);
    return durable_value(&message, head->state, durable_path(key.text)) &&
           parse_withdrawal(ret, ledger, message);
}

/* ---- life ------------------------------------------------------------------------------------ */

enum status ledger_open(struct ledger **ret_ledger,
                        const struct ledger_options *options,
                        const struct rollup_identity *rollup,
                        const struct rollup_block *head,
                        struct error_line *error)
{
    static struct config config;
    struct operation operation;
    struct bytes kernel;
    FILE *journal = options->journal == NULL ? NULL : fopen(options->journal, "a+be");

    if (options->journal != NULL && journal == NULL)
        return error_line_set(error, ERR_IO, "%s: %s", options->journal, strerror(errno));
    struct ledger *ledger = calloc(1, sizeof *ledger);
    CHECK(ledger != NULL);
    ledger->options = *options;
    if (options->outbox_levels == 0) ledger->options.outbox_levels = LEDGER_OUTBOX_LEVELS;
    ledger->rollup = *rollup;
    ledger->has_bridge = durable_value(&kernel, head->state, durable_path("/kernel/boot.wasm")) &&
                         pack_read_config(&config, kernel) == OK && config.has_bridge;
    memcpy(ledger->bridge, config.bridge.contract, sizeof ledger->bridge);
    /* An upgrade installs a kernel that need not be packed; the bridge stays in storage. */
    struct bytes stored;
    if (durable_value(&stored, head->state, durable_path("/bridge")) &&
        stored.len == sizeof config.bridge) {
        ledger->has_bridge = true;
        memcpy(ledger->bridge, stored.data, sizeof ledger->bridge);
    }
    while (journal != NULL && fread(&operation, sizeof operation, 1, journal) == 1)
        if (operation.kind == TRANSFER && operation.len <= sizeof operation.data)
            (void)enqueue(ledger, &operation);
    ledger->journal = journal;
    *ret_ledger = ledger;
    return OK;
}

void ledger_close(struct ledger *ledger)
{
    if (ledger == NULL) return;
    for (size_t i = 0; i < ledger->count; i++)
        free(ledger->operations[i]);
    if (ledger->journal != NULL) fclose(ledger->journal);
    free(ledger);
}
