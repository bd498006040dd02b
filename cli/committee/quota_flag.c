#include "cli/committee/quota_flag.h"

#include <inttypes.h>
#include <stdio.h>

/* "held" or "held_bytes". NULL: no field has this name. */
static const struct quota_field *field_named(const char *name)
{
    const struct quota_field *field;

    for (size_t i = 0; (field = quota_field(i)) != NULL; i++) {
        const size_t stem = strcspn(field->name, "_");

        if (strcmp(name, field->name) == 0 ||
            (strlen(name) == stem && strncmp(name, field->name, stem) == 0))
            break;
    }
    return field;
}

static enum status apply(struct committee_file *file, const char *item, struct error_line *error)
{
    char which[16], name[16];
    int size_at = 0;
    uint64_t first = 0, bytes;

    if (sscanf(item, "%15[^:]:%15[^=]=%n", which, name, &size_at) != 2 || size_at == 0)
        return error_line_set(error, ERR_CONFIG,
                              "--quotas: %s: expected NAMESPACE:NAME=SIZE, such as 1:held=20GiB",
                              item);
    const bool is_all = strcmp(which, "all") == 0;
    if (!is_all && (quantity_number(&first, which) != NULL || first > file->last_namespace))
        return error_line_set(error, ERR_CONFIG,
                              "--quotas: %s: expected all, or a namespace from 0 to %u", item,
                              file->last_namespace);
    const struct quota_field *field = field_named(name);
    if (field == NULL)
        return error_line_set(error, ERR_CONFIG,
                              "--quotas: %s: expected held, daily or burst after the colon", item);
    const char *problem = quantity_size(&bytes, item + size_at);
    if (problem != NULL && *problem != '\0')
        return error_line_set(error, ERR_CONFIG, "--quotas: %s: %s", item, problem);
    if (problem != NULL || (bytes > 0 && (bytes < field->min || bytes > field->max)))
        return error_line_set(error, ERR_CONFIG,
                              "--quotas: %s: expected 0, or a size from %" PRIu64 "KiB to %" PRIu64
                              "MiB",
                              item, field->min >> 10, field->max >> 20);
    for (uint64_t ns = first; ns <= (is_all ? file->last_namespace : first); ns++)
        quota_set(&file->quotas[ns], field, bytes);
    return OK;
}

enum status quota_flag_apply(struct committee_file *file,
                             const struct config_list *items,
                             struct error_line *error)
{
    for (size_t i = 0; i < items->count; i++) {
        const enum status status = apply(file, items->items[i], error);

        if (status != OK) return status;
    }
    for (namespace_t ns = 0; ns <= file->last_namespace; ns++)
        if (file->quotas[ns].burst_bytes > 0 && file->quotas[ns].daily_bytes == 0)
            return error_line_set(error, ERR_CONFIG,
                                  "--quotas: namespace %u has a burst, so expected %u:daily=SIZE "
                                  "or %u:burst=0",
                                  ns, ns, ns);
    return OK;
}

void quota_flag_print(const struct committee_file *file)
{
    for (namespace_t ns = 0; ns <= file->last_namespace; ns++) {
        const struct quota *quota = &file->quotas[ns];

        if (!quota_is_set(quota)) continue;
        printf("quota of namespace %u:", ns);
        if (quota->held_bytes > 0) printf(" %" PRIu64 " held bytes", quota->held_bytes);
        if (quota->daily_bytes > 0)
            printf("%s %" PRIu64 " bytes a day for each member, in bursts of %" PRIu64,
                   quota->held_bytes > 0 ? ";" : "", quota->daily_bytes, quota_burst_bytes(quota));
        printf("\n");
    }
}

/* The first namespace that has this quota; above `last_namespace` if none has. */
static namespace_t first_with(const struct committee_file *file, const struct quota_field *field)
{
    namespace_t ns = 0;

    while (ns <= file->last_namespace && quota_get(&file->quotas[ns], field) == 0)
        ns++;
    return ns;
}

void quota_flag_print_missing(const struct committee_file *now, const struct committee_file *next)
{
    for (namespace_t ns = (namespace_t)(now->last_namespace + 1); ns <= next->last_namespace;
         ns++) {
        const struct quota_field *field;

        if (!quota_is_set(&next->quotas[ns]))
            printf("note: the new namespace %u has no quota, because it inherits none\n", ns);
        for (size_t i = 0; (field = quota_field(i)) != NULL; i++) {
            const namespace_t other = first_with(next, field);
            const int stem = (int)strcspn(field->name, "_");

            if (other > now->last_namespace || quota_get(&next->quotas[ns], field) > 0) continue;
            printf("note: namespace %u has the quota %.*s, and the new namespace %u does not; for "
                   "the same, add --quotas %u:%.*s=%" PRIu64 " to dsn committee next\n",
                   other, stem, field->name, ns, ns, stem, field->name,
                   quota_get(&next->quotas[other], field));
        }
    }
}
