/* Somebody else's kernel, with the library below a prefix. It allows upgrades when the test has written /allow. */
#include "rollup-kernel/kernel/dsn_kernel.h"
#include "rollup-kernel/kernel/host.h"

#define AT(path) path, sizeof path - 1

void kernel_run(void)
{
    static uint8_t message[HOST_MESSAGE_BYTES_MAX];
    struct host_message_info info;
    struct dsn_item item;
    enum dsn_event event;
    int32_t len;

    store_write(AT("/kernel/env/reboot"), 0, "", 0);
    CHECK(dsn_open("/dsn"));
    if (store_has(AT("/allow")) > 0) dsn_allow_upgrades();
    while ((len = read_input(&info, message, sizeof message)) > 0)
        dsn_message(info.level, message, (uint32_t)len);
    event = dsn_next(&item);
    if (event >= DSN_TRANSACTION) dsn_stop(); /* the shortest runs there are */
    if (event == DSN_IDLE) store_delete(AT("/kernel/env/reboot"));
}
