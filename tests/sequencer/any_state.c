/* A kernel whose transactions write any state, also what no application could. A transaction is a list of
 *
 *   length of the path u8 | path | 1 + length of the value u32, or 0 to delete | value */
#include "rollup-kernel/kernel/dsn_kernel.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/storage.h"

#define REBOOT_PATH "/kernel/env/reboot"

static void apply(struct reader transaction)
{
    struct path path;

    while (transaction.left > 0) {
        path.len = reader_u8(&transaction);
        CHECK(path.len <= sizeof path.text);
        reader_copy(&transaction, path.text, path.len);
        const uint32_t size = reader_u32(&transaction);
        const struct bytes value = reader_view(&transaction, size > 0 ? size - 1 : 0);

        CHECK(!transaction.failed);
        storage_delete(&path);
        if (size > 0) storage_write_at(&path, 0, value.data, (uint32_t)value.len);
    }
}

static bool run(void)
{
    static uint8_t message[HOST_MESSAGE_BYTES_MAX];
    struct host_message_info info;
    enum dsn_event event;
    struct dsn_item item;
    int32_t len;

    while ((len = read_input(&info, message, sizeof message)) > 0)
        dsn_message(info.level, message, (uint32_t)len);
    while ((event = dsn_next(&item)) >= DSN_TRANSACTION)
        if (event == DSN_TRANSACTION) apply(reader_make(item.data, item.len));
    return event == DSN_AGAIN;
}

void kernel_run(void)
{
    storage_write(REBOOT_PATH, NULL, 0);
    if (!dsn_open("") || !run()) storage_delete_at(REBOOT_PATH);
}
