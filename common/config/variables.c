#include "common/config/variables.h"

#include <strings.h>
#include <unistd.h>

#include "common/config/names.h"
#include "common/config/value.h"
#include "common/log.h"

/* One environment often serves several programs, so each knows the variables of all. */
static const char *const known[] = {
    "DSN_CACHE",         /* scripts/download.sh */
    "DSN_SOURCE_MIRROR", /* scripts/download.sh */
    "DSN_TOOLS",         /* scripts/setup.sh */
    "DSN_RELEASE_BUILD", /* tests/lib/release.py */
#include "setting_names.inc"
};

static bool is_known(const struct config_program *program, const char *name)
{
    char own[CONFIG_NAME_BYTES_MAX];

    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++)
        if (strcmp(known[i], name) == 0) return true;
    for (size_t i = 0; i < program->fields_count; i++) {
        config_variable_name(own, &program->fields[i]);
        if (strcmp(own, name) == 0) return true;
    }
    return names_has_variable(name);
}

/* True if the names differ only in case and in one character that is added, left out or replaced. */
static bool is_similar(const char *a, const char *b)
{
    for (; *a != '\0' && strncasecmp(a, b, 1) == 0; a++)
        b++;
    const char *a_next = a + (*a != '\0'), *b_next = b + (*b != '\0');

    return strcasecmp(a_next, b) == 0 || strcasecmp(a, b_next) == 0 ||
           strcasecmp(a_next, b_next) == 0;
}

static void warn(const struct config_program *program, const char *name)
{
    char own[CONFIG_NAME_BYTES_MAX];

    for (size_t i = 0; i < program->fields_count; i++) {
        const struct config_field renamed = names_rename(program, &program->fields[i]);

        config_variable_name(own, &renamed);
        if (!is_similar(own, name)) config_variable_name(own, &program->fields[i]);
        if (!is_similar(own, name)) continue;
        log_warn("config: %s: unknown variable, ignored; did you mean %s?", name, own);
        return;
    }
    log_warn("config: %s: unknown variable, ignored (see --help)", name);
}

void variables_warn_unknown(const struct config_program *program)
{
    for (char **entry = environ; entry != NULL && *entry != NULL; entry++) {
        char name[2 * CONFIG_NAME_BYTES_MAX];

        if (strncmp(*entry, "DSN_", 4) != 0) continue;
        snprintf(name, sizeof name, "%.*s", (int)strcspn(*entry, "="), *entry);
        if (!is_known(program, name)) warn(program, name);
    }
}
