/* The guest's host functions for its inbox, outbox, debug log and reveals. Checks are in the order of Tezos' host_funcs.ml. */
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/wrapper/level.h"
#include "rollup-kernel/kernel/wrapper/outbox.h"
#include "rollup-kernel/kernel/wrapper/pointers.h"
#include "rollup-kernel/kernel/wrapper/progress.h"
#include "rollup-kernel/kernel/wrapper/run_limits.h"

enum { REVEAL_PREIMAGE = 0, REVEAL_METADATA = 1, REVEAL_DAL_PARAMETERS = 3 };

int32_t guest_read_input(uint32_t info, uint32_t to, uint32_t capacity)
{
    const struct host_message_info place = {(int32_t)progress.level, (int32_t)progress.next_id};
    const uint32_t most = capacity < HOST_MESSAGE_BYTES_MAX ? capacity : HOST_MESSAGE_BYTES_MAX;

    if (!limits_charge_call(0)) return GUEST_STOPPED;
    /* Tezos wants one more byte behind each. */
    if (guest_memory(info, sizeof place + 1) == NULL || capacity > INT32_MAX ||
        guest_memory(to, most + 1) == NULL)
        return GUEST_MEMORY_ACCESS;
    const struct bytes message = level_next_message();
    if (message.len == 0) return 0;
    const int32_t len = guest_put(to, most, message.data, (uint32_t)message.len);
    guest_put(info, sizeof place, &place, sizeof place);
    return len;
}

/* Begins a call that takes at most a message's bytes from the guest. */
static int32_t take(struct bytes *ret_bytes, uint32_t from, uint32_t len)
{
    *ret_bytes = (struct bytes){guest_memory(from, len), len};
    if (!limits_charge_call(len <= HOST_MESSAGE_BYTES_MAX ? len : 0)) return GUEST_STOPPED;
    if (len > INT32_MAX) return GUEST_NEGATIVE;
    if (len > HOST_MESSAGE_BYTES_MAX) return GUEST_IO_TOO_LARGE;
    return ret_bytes->data == NULL ? GUEST_MEMORY_ACCESS : 0;
}

int32_t guest_write_output(uint32_t from, uint32_t len)
{
    struct bytes message;
    const int32_t error = take(&message, from, len);

    if (error != 0) return error;
    if (!outbox_append(message)) return GUEST_OUTBOX_FULL;
    progress_add_write("o", 1);
    progress_add_write(message.data, len);
    progress_note(WRAPPED_RUN_CHANGED);
    return 0;
}

void guest_write_debug(uint32_t from, uint32_t len)
{
    const uint8_t *text = guest_memory(from, len);

    if (limits_charge_call(text == NULL ? 0 : len) && text != NULL)
        write_debug((const char *)text, len);
}

/* ---- reveals --------------------------------------------------------------------------------- */

static int32_t put_metadata(uint32_t to, uint32_t capacity)
{
    return guest_put(to, capacity, progress.metadata, sizeof progress.metadata);
}

/* Tezos answers a malformed hash with the empty page. */
static int32_t put_preimage(struct bytes hash, uint32_t to, uint32_t capacity)
{
    uint8_t page[HOST_MESSAGE_BYTES_MAX];
    int32_t len = 0;

    if (!limits_charge_call(sizeof page)) return GUEST_STOPPED;
    if (hash.len == PAGE_HASH_BYTES && hash.data[0] == 0)
        len = reveal_preimage(hash.data, PAGE_HASH_BYTES, page, sizeof page);
    return len < 0 ? len : guest_put(to, capacity, page, (uint32_t)len);
}

/* The guest gets no slots, but may fail without these: the slots, lag, slot size and page size of protocol 026. */
static int32_t put_dal_parameters(uint32_t to, uint32_t capacity)
{
    static const uint32_t values[] = {160, 5, 380832, 3967};
    uint8_t bytes[sizeof values / sizeof values[0] * sizeof(uint64_t)];
    struct writer writer = writer_make(bytes, sizeof bytes);

    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++)
        writer_u64_be(&writer, values[i]);
    return guest_put(to, capacity, bytes, sizeof bytes);
}

int32_t guest_reveal_metadata(uint32_t to, uint32_t capacity)
{
    return limits_charge_call(0) ? put_metadata(to, capacity) : GUEST_STOPPED;
}

int32_t guest_reveal_preimage(uint32_t hash, uint32_t len, uint32_t to, uint32_t capacity)
{
    struct bytes bytes;
    const int32_t error = take(&bytes, hash, len);

    return error != 0 ? error : put_preimage(bytes, to, capacity);
}

int32_t guest_reveal(uint32_t request, uint32_t len, uint32_t to, uint32_t capacity)
{
    struct bytes bytes;
    const int32_t error = take(&bytes, request, len);

    if (error != 0) return error;
    if (len > 0 && bytes.data[0] == REVEAL_PREIMAGE)
        return put_preimage((struct bytes){bytes.data + 1, len - 1}, to, capacity);
    if (len == 1 && bytes.data[0] == REVEAL_METADATA) return put_metadata(to, capacity);
    if (len == 1 && bytes.data[0] == REVEAL_DAL_PARAMETERS) return put_dal_parameters(to, capacity);
    return guest_put(to, capacity, "", 0); /* as for a slot that was not attested */
}
