#include "common/config/variables.h"

#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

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

/* Variables that a user may set in place of a field's own. To ignore one would drop access control, or the TLS of an https
 * URL. DSN_TOKEN_FILE is the token that a client sends. */
static const struct {
    const char *variable;
    const char *field;
} mistaken[] = {
    {"DSN_TOKEN_FILE", "accepted_tokens"},       {"DSN_PRIMARY_NODE_URL", "export_url"},
    {"DSN_WORKER_NODE_URL", "transactions_url"}, {"DSN_ENDPOINT", "export_url"},
    {"DSN_ENDPOINT", "transactions_url"},
};

const char *variables_mistaken_for(const struct config_field *field)
{
    for (size_t i = 0; i < sizeof mistaken / sizeof mistaken[0]; i++) {
        const char *text = getenv(mistaken[i].variable);

        if (strcmp(mistaken[i].field, field->name) == 0 && text != NULL && *text != '\0')
            return mistaken[i].variable;
    }
    return NULL;
}

static bool is_known(const struct config_program *program, const char *name)
{
    char own[CONFIG_NAME_BYTES_MAX];

    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++)
        if (strcmp(known[i], name) == 0) return true;
    for (size_t i = 0; i < program->fields_count; i++) {
        config_variable_name(own, &program->fields[i]);
        if (strcmp(own, name) == 0) return true;
    }
    return false;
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
        config_variable_name(own, &program->fields[i]);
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
