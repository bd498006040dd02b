#include "consensus/api/window.h"

#include <dlfcn.h>
#include <grpc/grpc.h>
#include <stdatomic.h>

#include "common/format/format.h"

#define HOOK_SYMBOL "_ZN9grpc_core6chttp252g_test_only_transport_target_window_estimates_mockerE"

/* The core version of gRPC 1.51. No header declares the hook, so its layout is unknown in any other release. */
#define HOOK_CORE_VERSION "29.0.0"

/* The intake is the bottleneck while calls wait for it, or waited for this share of the last period. */
#define SATURATED_PERCENT 75u

static _Atomic uint32_t open_streams;
static atomic_bool is_saturated;

void window_report(struct window_meter *meter, uint64_t now_us, uint32_t streams, bool is_blocked)
{
    const uint64_t elapsed_us = now_us - meter->period_start_us;

    atomic_store_explicit(&open_streams, streams, memory_order_relaxed);
    if (meter->is_blocked) meter->blocked_us += now_us - meter->last_us;
    meter->is_blocked = is_blocked;
    meter->last_us = now_us;
    if (elapsed_us >= WINDOW_PERIOD_US) {
        meter->was_saturated = meter->blocked_us * 100 >= elapsed_us * SATURATED_PERCENT;
        meter->period_start_us = now_us;
        meter->blocked_us = 0;
    }
    atomic_store_explicit(&is_saturated, is_blocked || meter->was_saturated, memory_order_relaxed);
}

uint32_t window_next(uint32_t current)
{
    const uint64_t limit =
        u64_min(WINDOW_BYTES_MAX, WINDOW_BUDGET_BYTES / u64_max(open_streams, 1));

    if (current < WINDOW_BYTES_MIN) return WINDOW_BYTES_MIN;
    return is_saturated || current > limit / 2 ? current : 2 * current;
}

/* The hook is a C++ object with a virtual destructor and one virtual method, laid out by the Itanium C++ ABI. */
struct hook {
    const struct hook_methods *methods;
};

struct hook_methods {
    void (*destructors[2])(struct hook *hook); /* gRPC never calls them */
    double (*next_window)(struct hook *hook, double current);
};

static double next_window(struct hook *hook, double current)
{
    (void)hook;
    return window_next((uint32_t)current);
}

bool window_install(void)
{
    static const struct hook_methods methods = {.next_window = next_window};
    static struct hook hook = {&methods};

    if (strcmp(grpc_version_string(), HOOK_CORE_VERSION) != 0) return false;
    struct hook **installed = dlsym(RTLD_DEFAULT, HOOK_SYMBOL);
    if (installed != NULL && *installed == NULL) *installed = &hook;
    return installed != NULL;
}
