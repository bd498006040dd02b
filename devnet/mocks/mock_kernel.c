#include "devnet/mocks/mock_kernel.h"

#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/file.h"
#include "common/format/format.h"
#include "common/log.h"
#include "rollup-kernel/host/host.h"

static const struct timeval look_again = {.tv_usec = 200000};

struct mock_kernel {
    const char *path;
    struct dev_stamp seen;
    struct event *timer;
    bool (*on_changed)(void *context, struct dev_stamp now);
    void *context;
};

bool mock_kernel_is_built(const char *kernel)
{
    static struct config config;
    struct error_line ignored; /* reported when the file is read as a packed kernel */
    uint8_t *data;
    size_t len;

    if (kernel_file_read(&data, &len, kernel, &ignored) != OK) return false;
    const bool is_built =
        len > 0 && pack_read_config(&config, (struct bytes){data, len}) == ERR_NOT_FOUND;
    free(data);
    return is_built;
}

static enum status write_packed(const char *packed,
                                struct bytes wasm,
                                const struct config *config,
                                struct error_line *error)
{
    uint8_t *data;
    size_t len;
    const enum status status = pack_kernel(&data, &len, wasm, config);

    if (status != OK)
        return error_line_set(error, ERR_CONFIG, "--kernel: cannot be packed: %s",
                              status == ERR_VERSION ? "it is too old; rebuild it with this release"
                                                    : status_text(status));
    const enum status written = file_replace(packed, (struct bytes){data, len}, error);
    free(data);
    return written;
}

enum status mock_kernel_refuse_wrapping(const char *setup,
                                        const struct wrap_flags *flags,
                                        struct error_line *error)
{
    static const char rule[] =
        "only for a --kernel that is not DSN's, and not wrapped yet, with --mock-rollup";
    const char *flag = wrap_flags_changed(flags);

    if (setup[0] != '\0') return error_line_set(error, ERR_CONFIG, "--setup: %s", rule);
    return flag == NULL ? OK : error_line_set(error, ERR_CONFIG, "--mock-%s: %s", flag + 2, rule);
}

/* Replaces `*data`. */
static enum status wrap(uint8_t **data,
                        size_t *len,
                        const struct mock_kernel_source *source,
                        struct error_line *error)
{
    struct wrap_request request = wrap_flags_request(&source->wrapping);
    struct wrap_setup setup = {0};
    struct error_line reason;
    uint8_t *guest = *data;

    if (source->setup[0] != '\0' && wrap_read_setup(&setup, source->setup, source->preimages,
                                                    (struct bytes){guest, *len}, &reason) != OK)
        return error_line_set(error, ERR_CONFIG, "--setup: %s", reason.text);
    for (size_t i = 0; i < WRAP_SETUP_WARNINGS; i++)
        if (setup.warnings[i].text[0] != '\0') log_warn("--setup: %s", setup.warnings[i].text);
    request.flags |= WRAPPED_REPLAYS;
    request.setup = (struct bytes){setup.data, setup.len};
    const enum status status =
        wrap_kernel(data, len, (struct bytes){guest, *len}, &request, &reason);
    free(setup.data);
    if (status != OK)
        return error_line_set(error, ERR_CONFIG, "--kernel: %s: %s", source->kernel, reason.text);
    free(guest);
    return OK;
}

static enum status set_application(struct config *config,
                                   struct bytes wasm,
                                   const char *parameters,
                                   struct error_line *error)
{
    if (pack_is_wrapped(wasm)) {
        pack_wrapped(config, BRIDGE_TIMEOUT);
        if (parameters[0] == '\0') return OK;
        return error_line_set(error, ERR_CONFIG,
                              "--parameters: not for a kernel that is not DSN's; see --setup");
    }
    if (!pack_own_application(config, parameters))
        return error_line_set(error, ERR_CONFIG, "--parameters: expected hex of at most %zu bytes",
                              sizeof config->application - 1);
    config->has_bridge = true; /* any address will do: the mock is its own L1 */
    if (pack_is_stock_kernel(wasm)) {
        config->has_bridge = false;
        config->application[0] = CONFIG_APPLICATION_LOG;
        config->application_len = 1;
    }
    return OK;
}

enum status mock_kernel_pack(bool *ret_is_wrapped,
                             const char *packed,
                             const struct mock_kernel_source *source,
                             const struct committee *committee,
                             struct config_namespace ns,
                             struct error_line *error)
{
    static struct config config;
    enum status status = OK;
    uint8_t *data;
    size_t len;

    config = (struct config){.committee = *committee,
                             .namespace = ns,
                             .application_len = 1,
                             .application = {CONFIG_APPLICATION_LOG}};
    if (source->kernel == NULL) {
        *ret_is_wrapped = false;
        if (access(packed, F_OK) == 0) return OK;
        return write_packed(packed, engine_builtin_wasm(), &config, error);
    }
    status = kernel_file_read(&data, &len, source->kernel, error);
    if (status != OK) return file_blame(status);
    if (!source->is_custom && pack_is_foreign((struct bytes){data, len}))
        status = wrap(&data, &len, source, error);
    else
        status = mock_kernel_refuse_wrapping(source->setup, &source->wrapping, error);
    const struct bytes wasm = {data, len};
    if (status == OK) status = set_application(&config, wasm, source->parameters, error);
    config.bridge.timeout = source->bridge_timeout;
    config.has_governance = source->governance[0] != '\0';
    if (status == OK && config.has_governance &&
        base58_decode(config.governance, BASE58_CONTRACT, source->governance) != OK)
        status = error_line_set(error, ERR_CONFIG, "--governance: expected a KT1 address");
    if (status == OK) status = write_packed(packed, wasm, &config, error);
    if (status == OK) *ret_is_wrapped = pack_is_wrapped(wasm);
    free(data);
    return status;
}

static void on_timer(evutil_socket_t fd, short what, void *context)
{
    struct mock_kernel *watch = context;
    const struct dev_stamp now = dev_stamp_of(watch->path);

    (void)fd;
    (void)what;
    event_add(watch->timer, &look_again);
    if (now.inode == 0) return; /* it was removed, and may come again */
    if (!dev_stamp_equal(now, watch->seen) && watch->on_changed(watch->context, now))
        watch->seen = now;
}

struct mock_kernel *mock_kernel_watch(struct event_base *base,
                                      const char *kernel,
                                      struct dev_stamp seen,
                                      bool (*on_changed)(void *context, struct dev_stamp now),
                                      void *context)
{
    struct mock_kernel *watch = calloc(1, sizeof *watch);

    CHECK(watch != NULL);
    *watch = (struct mock_kernel){
        .path = kernel, .seen = seen, .on_changed = on_changed, .context = context};
    watch->timer = event_new(base, -1, 0, on_timer, watch);
    CHECK(watch->timer != NULL);
    event_add(watch->timer, &look_again);
    return watch;
}

void mock_kernel_close(struct mock_kernel *watch)
{
    if (watch == NULL) return;
    event_free(watch->timer);
    free(watch);
}
