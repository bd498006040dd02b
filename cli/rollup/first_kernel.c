/* Whether the rollup was originated with the first kernel, and with nothing else. */
#include <stdlib.h>

#include "cli/rollup/audit.h"
#include "common/json_fields.h"

#define CHECK_NAME "origination"

static bool is_same(struct bytes a, struct bytes b)
{
    return a.len == b.len && (a.len == 0 || memcmp(a.data, b.data, a.len) == 0);
}

static bool ends_with(struct bytes whole, struct bytes end)
{
    return whole.len >= end.len &&
           is_same((struct bytes){whole.data + whole.len - end.len, end.len}, end);
}

/* No contract can originate a rollup, so internal operations do not count. */
static json_t *find_operation(struct audit *audit)
{
    json_t *operations = audit_ask_l1(audit, audit->first_level, "operations/3");
    json_t *operation, *content, *found = NULL;
    size_t i, j;

    json_array_foreach(operations, i, operation)
    {
        json_array_foreach(json_object_get(operation, "contents"), j, content)
        {
            const json_t *result =
                json_object_get(json_object_get(content, "metadata"), "operation_result");

            if (json_has_text(content, "kind", "smart_rollup_originate") &&
                json_has_text(result, "status", "applied") &&
                json_has_text(result, "address", audit->settings.rollup))
                found = content;
        }
    }
    json_incref(found);
    json_decref(operations);
    return found;
}

/* A kernel that the user has built gets the configuration that the origination states. */
static void pack_like(struct audit *audit, struct bytes originated)
{
    struct audit_file *kernel = &audit->kernels[0];
    uint8_t *packed;
    size_t len;

    if (pack_read_config(&audit->config, originated) != OK ||
        pack_kernel(&packed, &len, audit_bytes(kernel), &audit->config) != OK)
        return;
    audit->kernels[audit->kernels_count++] = *kernel; /* an upgrade may return to it */
    kernel->data = packed;
    kernel->len = len;
    page_tree(&kernel->root, packed, len, NULL, NULL);
    audit->has_config = true;
}

/* Tools read the first section named `config`, while the kernel reads the end of its file. */
static bool ends_with_config(const struct audit *audit)
{
    const struct bytes kernel = audit_bytes(&audit->kernels[0]);
    uint8_t body[CONFIG_BYTES_MAX + sizeof(uint32_t)];
    struct writer writer = writer_make(body, sizeof body);

    config_encode(&writer, &audit->config);
    writer_u32(&writer, (uint32_t)writer.len);
    return !writer.failed && ends_with(kernel, writer_view(&writer));
}

static void judge_installer(struct audit *audit, struct bytes originated)
{
    const char *path = audit->kernels[0].path;
    uint8_t *ours;
    size_t len;

    pack_installer(&ours, &len, audit_bytes(&audit->kernels[0]), NULL, NULL);
    const size_t root_at = len - sizeof(struct digest);
    const bool names_kernel = ends_with(originated, (struct bytes){ours + root_at, len - root_at});
    const bool is_ours = is_same(originated, (struct bytes){ours, len});
    free(ours);

    audit->is_genuine =
        is_ours || (names_kernel && is_same(originated, audit_bytes(&audit->installer)));
    if (audit->is_genuine)
        audit_report(audit, AUDIT_OK, CHECK_NAME,
                     is_ours ? TRUSTS_L1 : TRUSTS_L1 " and --installer",
                     "at level %d, with the installer of %s", audit->first_level, path);
    else if (names_kernel)
        audit_report(audit, AUDIT_WRONG, CHECK_NAME, TRUSTS_L1,
                     "the installer names %s, but has unknown code, which may have planted a "
                     "balance; for another build of DSN, see --installer",
                     path);
    else
        audit_report(audit, AUDIT_WRONG, CHECK_NAME, TRUSTS_L1,
                     "it is neither %s nor its installer, and may have planted a balance", path);
}

static void judge(struct audit *audit, struct bytes originated)
{
    const struct audit_file *kernel = &audit->kernels[0];

    if (!audit->has_config) pack_like(audit, originated);
    if (!audit->has_config || !json_has_text(audit->origination, "pvm_kind", "wasm_2_0_0")) {
        audit_report(audit, AUDIT_WRONG, CHECK_NAME, TRUSTS_L1,
                     "it is neither %s nor its installer", kernel->path);
    } else if (!pack_takes_first_layout(audit_bytes(kernel)) && !ends_with_config(audit)) {
        audit_report(audit, AUDIT_WRONG, CHECK_NAME, NULL,
                     "%s would start with another configuration than it shows", kernel->path);
    } else if (is_same(originated, audit_bytes(kernel))) {
        audit->is_genuine = true;
        audit_report(audit, AUDIT_OK, CHECK_NAME, TRUSTS_L1, "at level %d, with %s",
                     audit->first_level, kernel->path);
    } else {
        judge_installer(audit, originated);
    }
}

void audit_origination(struct audit *audit)
{
    audit->origination = find_operation(audit);
    if (audit->origination == NULL) {
        audit_report(audit, AUDIT_UNCHECKED, CHECK_NAME, NULL,
                     "the L1 node shows no receipt of it at level %d; an archive node keeps it",
                     audit->first_level);
        return;
    }
    struct audit_file originated = audit_decode(json_object_get(audit->origination, "kernel"));

    judge(audit, audit_bytes(&originated));
    free(originated.data);
}
