#include "rollup-kernel/host/ledger.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

#include "rollup-kernel/host/pack.h"
#include "rollup-kernel/host/pvm.h"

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
    uint8_t data[PVM_MESSAGE_BYTES_MAX]; /* the message, or who claims */
};

struct ledger {
    struct ledger_options options;
    struct rollup_identity rollup;
    bool has_bridge;
    uint8_t bridge[L1_HASH_BYTES];
    FILE *journal; /* operations as they are in memory */
    size_t count;
    struct operation *operations[LEDGER_OPERATIONS_MAX];
    struct bytes messages[LEDGER_BLOCK_MAX];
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
        if (reader.failed || address.len != L1_ADDRESS_BYTES || !micheline_is_address(address.data))
            return 0;
        if (__builtin_add_overflow(sum, mutez, &sum)) return 0;
        if (state != NULL) add(state, credit_of(address.data), mutez);
    }
    return sum;
}

static const char *withdraw(const struct ledger *ledger,
                            struct durable *state,
                            struct bytes message)
{
    struct reader reader = reader_make(message.data, message.len);
    uint8_t target[L1_ADDRESS_BYTES + 12];

    micheline_contract(target, ledger->bridge);
    memcpy(target + L1_ADDRESS_BYTES, "\0\0\0\10withdraw", 12);
    if (reader_u8(&reader) != 0 || reader_u32_be(&reader) != message.len - 5) reader_fail(&reader);
    micheline_expect(&reader, MICHELINE_PAIR);
    const uint64_t mutez = micheline_read_ticket(&reader, ledger->bridge);
    micheline_expect(&reader, MICHELINE_PAIR);
    const struct key paid = key_of("/paid/%" PRIu64, micheline_read_nat(&reader));
    const struct bytes receivers = micheline_read_list(&reader, MICHELINE_SEQUENCE);
    if (reader.failed || reader.left != sizeof target ||
        memcmp(reader.next, target, sizeof target) != 0)
        return "no withdrawal from the bridge, which is the only contract here";
    if (get(state, paid) > 0) return "paid already";
    if (mutez > get(state, key_of("/tickets"))) return "the rollup has fewer tickets";
    if (mutez == 0 || credit(NULL, receivers) != mutez) return "the ticket is not their sum";
    (void)credit(state, receivers);
    add(state, key_of("/tickets"), -mutez);
    add(state, paid, 1);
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
                           const struct operation *operation,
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
    const char *refusal = withdraw(ledger, state, message);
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
                           uint64_t mutez)
{
    struct operation operation = {.kind = TRANSFER, .mutez = mutez};
    struct writer writer = writer_make(operation.data, sizeof operation.data);

    if (!ledger->has_bridge) return "the kernel was packed without a bridge";
    writer_u16(&writer, 0); /* internal, a transfer */
    writer_u16(&writer, mutez == 0 ? MICHELINE_LEFT : MICHELINE_RIGHT);
    if (mutez > 0) writer_u16(&writer, MICHELINE_PAIR);
    micheline_write_list(&writer, MICHELINE_BYTES, data.data, data.len);
    if (mutez > 0) micheline_write_ticket(&writer, ledger->bridge, mutez);
    writer_copy(&writer, ledger->bridge, sizeof ledger->bridge);
    writer_copy(&writer, source, L1_ACCOUNT_BYTES);
    writer_copy(&writer, ledger->rollup.address, sizeof ledger->rollup.address);
    CHECK(!writer.failed);
    operation.len = writer.len;
    return enqueue(ledger, &operation);
}

const char *ledger_deposit(struct ledger *ledger,
                           const uint8_t source[L1_ACCOUNT_BYTES],
                           struct bytes receiver,
                           uint64_t mutez)
{
    if (receiver.len > LEDGER_RECEIVER_BYTES_MAX) return "a receiver has at most 256 bytes";
    if (mutez < LEDGER_MUTEZ_MIN) return "a deposit is at least 1 tez";
    if (mutez > 1ull << 50) return "there are not so many tez";
    return forward(ledger, source, receiver, mutez);
}

const char *ledger_force(struct ledger *ledger,
                         const uint8_t source[L1_ACCOUNT_BYTES],
                         struct bytes transaction)
{
    if (transaction.len == 0 || transaction.len > LEDGER_TRANSACTION_BYTES_MAX)
        return "a transaction has 1 to 4000 bytes";
    return forward(ledger, source, transaction, 0);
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
        (void)apply(ledger, state, operation, head->level);
        if (operation->kind == TRANSFER)
            ledger->messages[messages++] = (struct bytes){operation->data, operation->len};
    }
    ledger->count = kept;
    *ret_messages = ledger->messages;
    return messages;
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
