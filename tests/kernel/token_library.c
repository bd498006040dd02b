/* A kernel that uses the library, with a bridge. If the test has written /allow, it takes tokens and sends back half of each,
 * and keeps results. */
#include "rollup-kernel/kernel/dsn_kernel.h"
#include "rollup-kernel/kernel/host.h"

#define AT(path) path, sizeof(path) - 1

static void send_back_half(void)
{
    uint8_t token[41], amount[16];

    CHECK(dsn_deposited_token(token, amount));
    amount[0] /= 2;
    dsn_add_result(amount, sizeof amount);
    CHECK(dsn_withdraw_token(dsn_refund_address(), token, amount));
}

void kernel_run(void)
{
    static uint8_t message[HOST_MESSAGE_BYTES_MAX];
    struct host_message_info info;
    struct dsn_item item;
    enum dsn_event event;
    int32_t len;

    store_write(AT("/kernel/env/reboot"), 0, "", 0);
    CHECK(dsn_open("/dsn"));
#ifdef ALLOWS_UPGRADES
    dsn_allow_upgrades();
#endif
    if (store_has(AT("/allow")) > 0) dsn_allow_tokens();
    if (store_has(AT("/allow")) > 0) dsn_keep_results();
    while ((len = read_input(&info, message, sizeof message)) > 0)
        dsn_message(info.level, message, (uint32_t)len);
    while ((event = dsn_next(&item)) >= DSN_TRANSACTION)
        send_back_half();
    if (event == DSN_IDLE) store_delete(AT("/kernel/env/reboot"));
}
