/* Our own kernel: what the library (dsn_kernel.h) gives, in the order of its header, to an application. The flag for another
 * run is set first and removed last, so that a run that traps is followed by another one. */
#include "rollup-kernel/kernel/apps/builtin.h"
#include "rollup-kernel/kernel/apps/outbox.h"
#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/dsn_kernel.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/storage.h"

#define REBOOT_PATH "/kernel/env/reboot"

/* False when there were no messages, which only the first run of a level has. */
static bool read_inbox(void)
{
    static uint8_t message[HOST_MESSAGE_BYTES_MAX];
    struct host_message_info info;
    bool any = false;

    for (;;) {
        const int32_t len = read_input(&info, message, sizeof message);
        if (len <= 0) return any;
        dsn_message(info.level, message, (uint32_t)len);
        any = true;
    }
}

static const struct application *start_application(void)
{
    static uint8_t config[CONFIG_APPLICATION_BYTES_MAX];
    const uint32_t len = storage_read("/application", config, sizeof config);
#ifdef APPLICATION_OWN
    const struct application *chosen = &application;
#else
    const struct application *chosen =
        config[0] == CONFIG_APPLICATION_LOG ? &application_log : &application_counter;
#endif

    if (chosen->init != NULL) chosen->init((struct bytes){config + 1, len - 1});
    return chosen;
}

static void apply(const struct application *chosen,
                  enum dsn_event event,
                  const struct dsn_item *item)
{
    const struct application_context context = {item->preblock, item->batch, item->transaction,
                                                item->source};

    if (HAS_BRIDGE) outbox_item_source = item->source;
    if (HAS_BRIDGE && event == DSN_DEPOSIT) {
        (chosen->deposit != NULL ? chosen->deposit : refund)((struct bytes){item->data, item->len},
                                                             item->mutez, &context);
    } else if (event != DSN_END_PREBLOCK) {
        chosen->apply((struct bytes){item->data, item->len}, &context);
    } else if (chosen->end_block != NULL) {
        chosen->end_block(item->preblock);
    }
    if (item->is_last && chosen->save != NULL) chosen->save();
}

/* True when there is more to do in this level. */
static bool run(void)
{
    const struct application *chosen = NULL;
    const bool is_first = read_inbox();
    enum dsn_event event;
    struct dsn_item item;

    if (!is_first) chosen = start_application();
    while ((event = dsn_next(&item)) >= DSN_TRANSACTION)
        apply(chosen, event, &item);
#ifdef APPLICATION_OWN
    if (is_first) outbox_send();
#endif
    return event == DSN_AGAIN;
}

void kernel_run(void)
{
    storage_write(REBOOT_PATH, NULL, 0);
    if (dsn_open("")) {
        dsn_allow_upgrades();
        if (run()) return;
    }
    storage_delete_at(REBOOT_PATH);
}
