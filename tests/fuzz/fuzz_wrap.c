/* A guest is refused in one line for a reason of its own, or becomes a module that the engine accepts. So does a setup file. */
#include <stdlib.h>

#include "rollup-kernel/host/host.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/memory_file.h"

static void check_refusal(const struct error_line *error)
{
    CHECK(error->text[0] != '\0');
    CHECK(strchr(error->text, '\n') == NULL);
}

static void check_guest(struct bytes guest)
{
    const struct wrap_request request = {.flags = guest.len % 2 * WRAPPED_LEAVE, .steps = 1};
    struct error_line error = {""};
    struct wrapped_options options;
    struct wrap_imports imports;
    uint8_t *wrapped;
    size_t len;
    const enum status status = wrap_kernel(&wrapped, &len, guest, &request, &error);

    CHECK(status != ERR_CORRUPT); /* it has validated its result */
    if (status != OK) {
        check_refusal(&error);
        return;
    }
    CHECK(module_is_kernel((struct bytes){wrapped, len}));
    CHECK(wrapped_read_options(&options, (struct bytes){wrapped, len}));
    CHECK(memcmp(wrapped + options.guest_at, guest.data, options.guest_len) == 0);
    wrap_list_imports(&imports, guest);
    free(wrapped);
}

static void check_setup(const uint8_t *data, size_t size)
{
    struct wrap_request request = {.steps = 1};
    struct error_line error = {""};
    struct wrap_setup setup;
    uint8_t *wrapped;
    size_t len;

    if (wrap_read_setup(&setup, memory_file(0, data, size), "", (struct bytes){data, 0}, &error) !=
        OK) {
        check_refusal(&error);
        return;
    }
    /* The request is checked before the guest. */
    request.setup = (struct bytes){setup.data, setup.len};
    CHECK(wrap_kernel(&wrapped, &len, (struct bytes){data, size}, &request, &error) ==
          ERR_MALFORMED);
    free(setup.data);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size > 0 && data[0] == 0)
        check_guest((struct bytes){data, size});
    else
        check_setup(data, size);
    return 0;
}
