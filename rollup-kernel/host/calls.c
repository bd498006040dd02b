/* The host functions of smart_rollup_core (Tezos, wasm_2_0_0, revisions 6 and 7), over the durable
 * tree and the level at hand. The codes and the order of checks are those of Octez' host_funcs.ml. Sizes and offsets are
 * signed there, and most calls answer a negative one with DURABLE_GENERIC. */
#include <stdio.h>
#include <stdlib.h>

#include "common/format/format.h"
#include "rollup-kernel/host/pvm_state.h"

#define OUTPUT_BYTES_MAX      4096u
#define REVEAL_PAGE_BYTES_MAX 4096u
#define METADATA_BYTES        24u

/* Tags of the generic reveal. */
#define REVEAL_PREIMAGE       0u
#define REVEAL_METADATA       1u
#define REVEAL_SLOT           2u
#define REVEAL_DAL_PARAMETERS 3u

static struct pvm *machine(struct engine_call *call)
{
    return call->context;
}

static uint32_t code(int32_t value)
{
    return (uint32_t)value;
}

/* Memory of the kernel; NULL when it is not its own. An empty range is valid at any address. */
static uint8_t *memory(struct engine_call *call, uint32_t at, uint32_t len)
{
    if (len == 0) return call->memory;
    return (uint64_t)at + len <= call->memory_bytes ? call->memory + at : NULL;
}

/* At most `max` bytes of an answer into the kernel's memory: how many, or the code that ends the call. What is not
 * written may lie outside. A negative `max` stops the machine for good. */
static uint32_t put(struct engine_call *call, uint32_t to, uint32_t max, struct bytes answer)
{
    const uint32_t taken = answer.len < max ? (uint32_t)answer.len : max;
    uint8_t *target = memory(call, to, taken);

    if (max > INT32_MAX) longjmp(call->end, ENGINE_STUCK);
    if (taken == 0) return 0;
    if (target == NULL) return code(DURABLE_MEMORY_ACCESS);
    memcpy(target, answer.data, taken);
    return taken;
}

/* An outbox message or a request to reveal; 0 or the code that ends the call. */
static int32_t message_argument(struct bytes *ret_message,
                                struct engine_call *call,
                                uint32_t at,
                                uint32_t len)
{
    *ret_message = (struct bytes){memory(call, at, len), len};
    if (len > INT32_MAX) return DURABLE_GENERIC;
    if (len > OUTPUT_BYTES_MAX) return DURABLE_IO_TOO_LARGE;
    return ret_message->data == NULL ? DURABLE_MEMORY_ACCESS : 0;
}

/* A path argument; 0 or the code that ends the call. Some calls make other checks before they answer DURABLE_READONLY. */
static int32_t path_argument(struct bytes *ret_path,
                             struct engine_call *call,
                             uint32_t at,
                             uint32_t len,
                             bool write)
{
    if (len > INT32_MAX) return DURABLE_GENERIC;
    if (len > DURABLE_PATH_BYTES_MAX) return DURABLE_KEY_TOO_LARGE;
    const uint8_t *text = memory(call, at, len);
    if (text == NULL) return DURABLE_MEMORY_ACCESS;
    *ret_path = (struct bytes){text, len};
    if (len == 0) return write ? DURABLE_READONLY : 0; /* the root */
    return write ? durable_check_writable(*ret_path) : durable_check_path(*ret_path);
}

static uint32_t call_read_input(struct engine_call *call, uint32_t info, uint32_t to, uint32_t max)
{
    struct pvm *pvm = machine(call);
    uint32_t capacity = max < PVM_MESSAGE_BYTES_MAX ? max : PVM_MESSAGE_BYTES_MAX;
    /* This call alone does not touch the last byte (check_address of the machine's host functions). */
    uint8_t *target = memory(call, to, capacity + 1);
    uint8_t *fields = memory(call, info, 8 + 1);

    if (target == NULL || fields == NULL || max > INT32_MAX) return code(DURABLE_MEMORY_ACCESS);
    if (pvm->next == pvm->inbox.count) return 0;
    struct bytes message = pvm->inbox.items[pvm->next];
    uint32_t len = message.len < capacity ? (uint32_t)message.len : capacity;
    memcpy(target, message.data, len); /* first, as in Octez, in case the two overlap */
    struct writer writer = writer_make(fields, 8);
    writer_u32(&writer, (uint32_t)pvm->level);
    writer_u32(&writer, (uint32_t)pvm->next);
    pvm->next++;
    return len;
}

static uint32_t call_write_output(struct engine_call *call, uint32_t from, uint32_t len)
{
    struct pvm *pvm = machine(call);
    struct bytes message;
    const int32_t refused = message_argument(&message, call, from, len);

    if (refused != 0) return code(refused);
    if (pvm->outbox.count == PVM_OUTBOX_MAX) return code(DURABLE_OUTBOX_FULL);
    message_list_add(&pvm->outbox, message, (struct bytes){NULL, 0});
    return 0;
}

static void call_write_debug(struct engine_call *call, uint32_t from, uint32_t len)
{
    struct pvm *pvm = machine(call);
    const uint8_t *text = memory(call, from, len);

    if (text != NULL && pvm->options.debug != NULL) {
        pvm->options.debug(pvm->options.context, (struct bytes){text, len});
    }
}

static uint32_t call_store_has(struct engine_call *call, uint32_t at, uint32_t len)
{
    struct bytes path;
    int32_t refused = path_argument(&path, call, at, len, false);

    return code(refused != 0 ? refused : durable_has(machine(call)->durable, path));
}

static uint32_t call_store_exists(struct engine_call *call, uint32_t at, uint32_t len)
{
    struct bytes path;
    int32_t refused = path_argument(&path, call, at, len, false);

    return code(refused != 0 ? refused : durable_has(machine(call)->durable, path) != 0);
}

static uint32_t call_store_delete(struct engine_call *call, uint32_t at, uint32_t len)
{
    struct bytes path;
    int32_t refused = path_argument(&path, call, at, len, true);

    if (refused == 0) durable_delete(machine(call)->durable, path);
    return code(refused);
}

static uint32_t call_store_delete_value(struct engine_call *call, uint32_t at, uint32_t len)
{
    struct bytes path;
    int32_t refused = path_argument(&path, call, at, len, true);

    if (refused == 0) durable_delete_value(machine(call)->durable, path);
    return code(refused);
}

static uint32_t call_store_copy(struct engine_call *call,
                                uint32_t from_at,
                                uint32_t from_len,
                                uint32_t to_at,
                                uint32_t to_len)
{
    struct bytes from, to;
    int32_t refused = path_argument(&from, call, from_at, from_len, false);

    if (refused == 0) refused = path_argument(&to, call, to_at, to_len, true);
    return code(refused != 0 ? refused : durable_copy(machine(call)->durable, from, to));
}

static uint32_t call_store_move(struct engine_call *call,
                                uint32_t from_at,
                                uint32_t from_len,
                                uint32_t to_at,
                                uint32_t to_len)
{
    struct bytes from, to;
    int32_t refused = path_argument(&from, call, from_at, from_len, true);

    if (refused != 0 && refused != DURABLE_READONLY) return code(refused);
    const int32_t target_refused = path_argument(&to, call, to_at, to_len, true);
    if (target_refused != 0) refused = target_refused;
    if (refused == 0) refused = durable_move(machine(call)->durable, from, to);
    const struct pvm_watcher *watcher = machine(call)->watcher;
    if (refused == 0 && watcher != NULL)
        watcher->moved(watcher->context, machine(call)->durable, to);
    return code(refused);
}

static uint32_t call_store_value_size(struct engine_call *call, uint32_t at, uint32_t len)
{
    struct bytes path, value;
    int32_t refused = path_argument(&path, call, at, len, false);

    if (refused != 0) return code(refused);
    if (!durable_value(&value, machine(call)->durable, path)) return code(DURABLE_NOT_A_VALUE);
    return (uint32_t)value.len;
}

static uint64_t call_store_list_size(struct engine_call *call, uint32_t at, uint32_t len)
{
    struct bytes path;
    int32_t refused = path_argument(&path, call, at, len, false);

    if (refused != 0) return (uint64_t)(int64_t)refused;
    return durable_list_size(machine(call)->durable, path);
}

/* Turns Octez' index of a key into that of durable_nth_key. Octez keeps a value under the name "@", which sorts after '-', '.' and
 * the digits. It lists more than two keys in this order only while they are not on its disk, so no engine can match it beyond that. */
static uint64_t key_position(const struct durable *durable, struct bytes path, uint64_t n)
{
    struct bytes name;

    if (!durable_value(&name, durable, path) || !durable_nth_key(&name, durable, path, n)) return n;
    const bool follows_value = n > 0 && name.data[0] > '@';

    if (follows_value) return n;
    return durable_nth_key(&name, durable, path, n + 1) && name.data[0] < '@' ? n + 1 : 0;
}

static uint32_t call_store_get_nth_key(struct engine_call *call,
                                       uint32_t at,
                                       uint32_t len,
                                       uint64_t n,
                                       uint32_t to,
                                       uint32_t max)
{
    struct bytes path, name;
    int32_t refused = path_argument(&path, call, at, len, false);

    if (refused != 0) return code(refused);
    const struct durable *durable = machine(call)->durable;
    if (durable_has(durable, path) == 0) return code(DURABLE_NOT_A_NODE);
    if (!durable_nth_key(&name, durable, path, key_position(durable, path, n)))
        return code(DURABLE_BAD_INDEX);
    return put(call, to, max, name);
}

static uint32_t call_store_read(struct engine_call *call,
                                uint32_t at,
                                uint32_t len,
                                uint32_t offset,
                                uint32_t to,
                                uint32_t max)
{
    struct bytes path, value;
    int32_t refused = path_argument(&path, call, at, len, false);

    if (refused != 0) return code(refused);
    if (max > DURABLE_IO_BYTES_MAX && max <= INT32_MAX) return code(DURABLE_IO_TOO_LARGE);
    if (!durable_value(&value, machine(call)->durable, path)) return code(DURABLE_NOT_A_VALUE);
    if (offset >= value.len) return code(DURABLE_INVALID_ACCESS);
    if (max > INT32_MAX) return code(DURABLE_GENERIC);
    return put(call, to, max, (struct bytes){value.data + offset, value.len - offset});
}

/* A rollup from before protocol 026 keeps it until the next protocol. A sequencer's copy of the storage has no version. */
static bool has_revision_6(const struct durable *durable)
{
    static const char sixth[] = "2.0.0-r6";
    struct bytes version;

    return durable_value(&version, durable, durable_path(PVM_VERSION_PATH)) &&
           version.len == strlen(sixth) && memcmp(version.data, sixth, version.len) == 0;
}

static uint32_t call_store_write(struct engine_call *call,
                                 uint32_t at,
                                 uint32_t len,
                                 uint32_t offset,
                                 uint32_t from,
                                 uint32_t n)
{
    struct bytes path;
    int32_t refused = path_argument(&path, call, at, len, true);

    if (refused != 0 && refused != DURABLE_READONLY) return code(refused);
    if (n > DURABLE_IO_BYTES_MAX) {
        struct bytes value;

        (void)durable_value(&value, machine(call)->durable, path);
        if (value.len + n > DURABLE_VALUE_BYTES_MAX) return code(DURABLE_VALUE_TOO_LARGE);
        if (!has_revision_6(machine(call)->durable)) return code(DURABLE_IO_TOO_LARGE);
    }
    const uint8_t *data = memory(call, from, n);
    if (data == NULL) return code(DURABLE_MEMORY_ACCESS);
    if (refused != 0) return code(refused);
    if (n > DURABLE_IO_BYTES_MAX) return code(DURABLE_IO_TOO_LARGE);
    if (offset > INT32_MAX) return code(DURABLE_GENERIC);
    const struct pvm_watcher *watcher = machine(call)->watcher;
    if (offset == 0 && watcher != NULL &&
        !watcher->may_write(watcher->context, machine(call)->durable, path))
        longjmp(call->end, ENGINE_TRAPPED);
    return code(durable_write(machine(call)->durable, path, offset, (struct bytes){data, n}));
}

static uint32_t call_store_create(struct engine_call *call,
                                  uint32_t at,
                                  uint32_t len,
                                  uint32_t size)
{
    struct durable *durable = machine(call)->durable;
    struct bytes path;
    int32_t refused = path_argument(&path, call, at, len, true);

    if (refused != 0 && refused != DURABLE_READONLY) return code(refused);
    if (size > DURABLE_VALUE_BYTES_MAX) return code(DURABLE_VALUE_TOO_LARGE);
    if (refused != 0) return code(refused);
    if (durable_has(durable, path) % 2 == 1) return code(DURABLE_EXISTS);
    uint8_t *zeros = calloc(size > 0 ? size : 1, 1);
    if (zeros == NULL) return code(DURABLE_GENERIC);
    durable_set(durable, path, (struct bytes){zeros, size});
    free(zeros);
    return 0;
}

static uint32_t call_store_get_hash(struct engine_call *call,
                                    uint32_t at,
                                    uint32_t len,
                                    uint32_t to,
                                    uint32_t max)
{
    struct digest hash;
    struct bytes path;
    int32_t refused = path_argument(&path, call, at, len, false);

    if (refused != 0) return code(refused);
    if (durable_has(machine(call)->durable, path) == 0) return code(DURABLE_NOT_A_NODE);
    durable_hash(&hash, machine(call)->durable, path);
    return put(call, to, max, (struct bytes){hash.bytes, sizeof hash.bytes});
}

/* What the machine answers for a request that names no data. */
static uint32_t reveal_nothing(struct engine_call *call, uint32_t max)
{
    return put(call, 0, max, (struct bytes){NULL, 0});
}

/* The page of a hash (00 | digest) into the kernel. A page that cannot be had ends the run, to be
 * redone: the machine would wait inside of it. */
static uint32_t reveal_page(struct engine_call *call, struct bytes hash, uint32_t to, uint32_t max)
{
    struct pvm *pvm = machine(call);
    uint8_t page[REVEAL_PAGE_BYTES_MAX];
    struct digest wanted, got;

    if (hash.len != PAGE_HASH_BYTES || hash.data[0] != 0) return reveal_nothing(call, max);
    if (pvm->options.reveal == NULL)
        return reveal_nothing(call, max); /* ahead of L1 a page may come in the next level */
    memcpy(wanted.bytes, hash.data + 1, sizeof wanted.bytes);
    crypto_hash_one(&got, "", 0);
    if (digest_equal(&got, &wanted)) return reveal_nothing(call, max); /* needs no file */
    const size_t len = pvm->options.reveal(pvm->options.context, page, &wanted);
    if (len > 0 && len <= sizeof page) {
        crypto_hash_one(&got, page, len);
        if (digest_equal(&got, &wanted)) return put(call, to, max, (struct bytes){page, len});
    }
    pvm->missing = wanted;
    longjmp(call->end, ENGINE_SUSPENDED);
}

static uint32_t call_reveal_preimage(struct engine_call *call,
                                     uint32_t hash,
                                     uint32_t len,
                                     uint32_t to,
                                     uint32_t max)
{
    struct bytes request;
    const int32_t refused = message_argument(&request, call, hash, len);

    return refused != 0 ? code(refused) : reveal_page(call, request, to, max);
}

static uint32_t call_reveal_metadata(struct engine_call *call, uint32_t to, uint32_t max)
{
    const struct pvm_options *options = &machine(call)->options;
    uint8_t metadata[METADATA_BYTES];
    struct writer writer = writer_make(metadata, sizeof metadata);

    writer_copy(&writer, options->address, sizeof options->address);
    writer_u32_be(&writer, (uint32_t)options->origination_level);
    return put(call, to, max, (struct bytes){metadata, sizeof metadata});
}

/* `request`: level published i32 | slot u8 | page i16, big-endian. */
static uint32_t reveal_slot(struct engine_call *call,
                            struct bytes request,
                            uint32_t to,
                            uint32_t max)
{
    struct pvm *pvm = machine(call);
    struct reader reader = reader_make(request.data, request.len);
    const int32_t published = (int32_t)reader_u32_be(&reader);
    const uint8_t slot = reader_u8(&reader);
    uint32_t number = (uint32_t)reader_u8(&reader) << 8;
    uint8_t page[REVEAL_PAGE_BYTES_MAX];

    number |= reader_u8(&reader);
    if (!reader_done(&reader) || pvm->options.slot_page == NULL) return reveal_nothing(call, max);
    const int32_t len = pvm->options.slot_page(pvm->options.context, page, published, slot, number);
    if (len >= 0) return put(call, to, max, (struct bytes){page, (size_t)len});
    if (len == PVM_SLOT_WAITS) {
        pvm->missing = (struct digest){{0}};
        longjmp(call->end, ENGINE_SUSPENDED);
    }
    snprintf(pvm->failure, sizeof pvm->failure,
             "the kernel asked for slot %u of level %d, which nobody can answer yet: a rollup node "
             "ends here",
             slot, published);
    pvm->error = pvm->failure;
    longjmp(call->end, ENGINE_NODE_ENDS);
}

/* Of protocol 026: the slots of a level, the attestation lag, and the sizes of a slot and of a page. */
static uint32_t reveal_dal_parameters(struct engine_call *call, uint32_t to, uint32_t max)
{
    uint8_t parameters[4 * sizeof(uint64_t)];
    struct writer writer = writer_make(parameters, sizeof parameters);

    writer_u64_be(&writer, 160);
    writer_u64_be(&writer, 5);
    writer_u64_be(&writer, 380832);
    writer_u64_be(&writer, 3967);
    return put(call, to, max, writer_view(&writer));
}

/* Preimages, metadata, pages of slots and the DAL's parameters. */
static uint32_t call_reveal(struct engine_call *call,
                            uint32_t payload,
                            uint32_t len,
                            uint32_t to,
                            uint32_t max)
{
    struct bytes request;
    const int32_t refused = message_argument(&request, call, payload, len);
    const uint8_t *data = request.data;

    if (refused != 0) return code(refused);
    if (len == 1 && data[0] == REVEAL_DAL_PARAMETERS) return reveal_dal_parameters(call, to, max);
    if (len == 1 && data[0] == REVEAL_METADATA) return call_reveal_metadata(call, to, max);
    if (len > 1 && data[0] == REVEAL_PREIMAGE) {
        return reveal_page(call, (struct bytes){data + 1, len - 1}, to, max);
    }
    if (len > 1 && data[0] == REVEAL_SLOT)
        return reveal_slot(call, (struct bytes){data + 1, len - 1}, to, max);
    return reveal_nothing(call, max);
}

const struct engine_host host_calls = {
    .read_input = call_read_input,
    .write_output = call_write_output,
    .write_debug = call_write_debug,
    .store_has = call_store_has,
    .store_exists = call_store_exists,
    .store_delete = call_store_delete,
    .store_delete_value = call_store_delete_value,
    .store_copy = call_store_copy,
    .store_move = call_store_move,
    .store_value_size = call_store_value_size,
    .store_list_size = call_store_list_size,
    .store_get_nth_key = call_store_get_nth_key,
    .store_read = call_store_read,
    .store_write = call_store_write,
    .store_create = call_store_create,
    .store_get_hash = call_store_get_hash,
    .reveal_preimage = call_reveal_preimage,
    .reveal_metadata = call_reveal_metadata,
    .reveal = call_reveal,
};
