#include "rollup-kernel/host/wrap/wrap.h"

#include <inttypes.h>
#include <stdlib.h>

#include "rollup-kernel/host/embedded.h"
#include "rollup-kernel/host/kernel_module.h"
#include "rollup-kernel/host/pack.h"
#include "rollup-kernel/host/wrap/merge.h"
#include "rollup-kernel/host/wrap/setup.h"

_Static_assert(WRAP_BYTES_MAX + CONFIG_BYTES_MAX + 64 <= (size_t)16 << 20, "room for packing");

/* ---- imports --------------------------------------------------------------------------------- */

static bool has_name(const struct wrap_imports *imports, struct bytes name)
{
    for (size_t i = 0; i < imports->count; i++)
        if (imports->names[i].len == name.len &&
            memcmp(imports->names[i].data, name.data, name.len) == 0)
            return true;
    return false;
}

bool wrap_has_import(const struct wrap_imports *imports, const char *name)
{
    return has_name(imports, (struct bytes){(const uint8_t *)name, strlen(name)});
}

static void list_imports(struct wrap_imports *ret_imports, const struct module *guest)
{
    ret_imports->count = 0;
    for (uint32_t i = 0; i < guest->imports_count; i++) {
        if (has_name(ret_imports, guest->imports[i].name)) continue;
        CHECK(ret_imports->count < WRAP_IMPORTS_MAX);
        ret_imports->names[ret_imports->count++] = guest->imports[i].name;
    }
}

void wrap_list_imports(struct wrap_imports *ret_imports, struct bytes guest)
{
    struct module module;
    const char *feature = module_read(&module, guest);

    CHECK(feature == NULL);
    list_imports(ret_imports, &module);
    module_close(&module);
}

/* ---- refusals -------------------------------------------------------------------------------- */

static enum status check_request(const struct wrap_request *request, struct error_line *error)
{
    const bool leaves = (request->flags & WRAPPED_LEAVE) != 0;

    CHECK((request->flags & ~(uint32_t)(WRAPPED_LEAVE | WRAPPED_NEW_COMMITTEE | WRAPPED_ISOLATE |
                                        WRAPPED_REPLAYS)) == 0);
    if (request->steps == 0 || request->steps > WRAP_STEPS_MAX)
        return error_line_set(error, ERR_CONFIG, "--steps: expected 1 to %" PRIu64, WRAP_STEPS_MAX);
    if (leaves && (request->flags & WRAPPED_NEW_COMMITTEE) != 0)
        return error_line_set(error, ERR_CONFIG,
                              "--new-committee: not with --leave, after which there is none");
    if (leaves && request->setup.len > 0)
        return error_line_set(error, ERR_CONFIG,
                              "--setup: not with --leave; only a rollup's first wrapped kernel "
                              "writes those values");
    return setup_check(request->setup, error);
}

static enum status check_kind(struct bytes guest, struct error_line *error)
{
    struct wrapped_options options;
    struct digest root;

    if (wrapped_read_options(&options, guest))
        return error_line_set(error, ERR_CONFLICT,
                              "the kernel is wrapped already; expected the bare kernel");
    if (pack_read_root(&root, guest))
        return error_line_set(
            error, ERR_CONFLICT,
            "the kernel is an installer of dsn kernel pack; wrap the bare kernel, "
            "and then pack that with --installer");
    return OK;
}

/* It reads no inbox, and has a path for the kernel that it assembles. The wrapper would refuse that kernel. */
static bool is_sdk_installer(const struct module *guest)
{
    static const char *const paths[] = {"/installer/kernel/", "/__installer_kernel/"};
    struct wrap_imports imports;

    list_imports(&imports, guest);
    if (wrap_has_import(&imports, "read_input")) return false;
    for (uint32_t i = 0; i < guest->data_count; i++)
        for (size_t k = 0; k < sizeof paths / sizeof paths[0]; k++)
            if (memmem(guest->data[i].items.data, guest->data[i].items.len, paths[k],
                       strlen(paths[k])) != NULL)
                return true;
    return false;
}

/* ---- merging --------------------------------------------------------------------------------- */

static enum status read_modules(struct merge *merge, struct bytes guest, struct error_line *error)
{
    if (!kernel_module_check(guest, error->text, sizeof error->text)) return ERR_MALFORMED;
    const char *feature = module_read(&merge->wrapper, embedded_wrapper_wasm());

    CHECK(feature == NULL);
    feature = module_read(&merge->guest, guest);
    if (feature != NULL) return error_line_set(error, ERR_MALFORMED, "the kernel uses %s", feature);
    const enum status status = merge_link(merge, error);

    if (status != OK || !is_sdk_installer(&merge->guest)) return status;
    return error_line_set(error, ERR_CONFLICT,
                          "the kernel is an installer of smart-rollup-installer; wrap the kernel "
                          "that it installs, with the installer's setup file as --setup");
}

static enum status write_module(struct merge *merge,
                                const struct wrap_request *request,
                                struct error_line *error)
{
    uint8_t *memory = malloc(WRAP_BYTES_MAX);
    char reason[sizeof error->text];

    CHECK(memory != NULL);
    merge->out.writer = writer_make(memory, WRAP_BYTES_MAX);
    const enum status status = merge_survey_code(merge, error);

    if (status != OK) return status;
    merge_emit_module(merge, request);
    if (merge->out.writer.failed)
        return error_line_set(error, ERR_TOO_LARGE,
                              "the wrapped kernel would have more than %zu bytes, which a "
                              "sequencer cannot copy from its rollup node",
                              WRAP_BYTES_MAX);
    if (kernel_module_check(writer_view(&merge->out.writer), reason, sizeof reason)) return OK;
    return error_line_set(error, ERR_CORRUPT, "after DSN's additions, %s", reason);
}

enum status wrap_kernel(uint8_t **ret_wrapped,
                        size_t *ret_len,
                        struct bytes guest,
                        const struct wrap_request *request,
                        struct error_line *error)
{
    struct merge merge = {.setup = request->setup};
    enum status status = check_request(request, error);

    if ((request->flags & WRAPPED_LEAVE) != 0) merge.bare = guest;
    if (status == OK) status = check_kind(guest, error);
    if (status == OK) status = read_modules(&merge, guest, error);
    if (status == OK) status = write_module(&merge, request, error);
    if (status == OK) {
        *ret_len = merge.out.writer.len;
        *ret_wrapped = realloc(merge.out.writer.data, *ret_len);
        CHECK(*ret_wrapped != NULL);
        merge.out.writer.data = NULL;
    }
    merge_close(&merge);
    return status;
}
