#include "rollup-kernel/kernel/apps/outbox.h"

#include "rollup-kernel/application/application.h"
#include "rollup-kernel/kernel/dsn_kernel.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/storage.h"

const uint8_t *outbox_item_source;

static void message_path(struct path *ret_path, uint64_t number)
{
    path_set_item(ret_path, "/out", number);
}

void outbox_add(const void *message, uint32_t len)
{
    const uint64_t number = storage_read_u64("/stage/out") + 1;
    struct path path;

    CHECK(len > 0);
    CHECK(len <= OUTBOX_MESSAGE_BYTES_MAX);
    message_path(&path, number);
    storage_delete(&path); /* of a step that was undone */
    storage_write_at(&path, 0, message, len);
    storage_write_u64("/stage/out", number);
}

bool withdraw(const uint8_t address[L1_ADDRESS_BYTES], uint64_t mutez)
{
    return dsn_withdraw(address, &mutez);
}

void refund(struct bytes receiver, uint64_t mutez, const struct application_context *context)
{
    uint8_t signer[L1_ADDRESS_BYTES] = {0};

    (void)receiver;
    CHECK(context->source != NULL);
    memcpy(signer + 1, context->source, L1_ACCOUNT_BYTES);
    CHECK(withdraw(context->source == outbox_item_source ? dsn_refund_address() : signer, mutez));
}

void outbox_send(void)
{
    static uint8_t message[OUTBOX_MESSAGE_BYTES_MAX];
    const uint64_t count = storage_read_u64("/state/out");
    uint64_t sent = storage_read_u64("/out/sent");
    struct path path;

    message_path(&path, sent);
    storage_delete(&path); /* a trap may have left it */
    for (; sent < count; sent++) {
        message_path(&path, sent + 1);
        const uint32_t len = storage_read_at(&path, 0, message, sizeof message);
        storage_write_u64("/out/sent", sent + 1);
        if (write_output(message, len) != 0) {
            storage_write_u64("/out/sent", sent); /* no room in this level */
            return;
        }
        storage_delete(&path);
    }
}
