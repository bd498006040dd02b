#include "common/config/names.h"

#include <fnmatch.h>

/* docs/reference/flags.md lists these too. */
static const struct rename {
    const char *program;
    const char *name;  /* documented */
    const char *field; /* in the program's table */
    const char *port;  /* only for http_listen: `field` has the host, and this one the port */
} renames[] = {
    {.program = "dsn-sequencer", .name = "http_listen", .field = "rpc_addr", .port = "rpc_port"},
    {.program = "dsn-feeder", .name = "http_listen", .field = "rpc_addr", .port = "rpc_port"},
    {.program = "dsn-observer", .name = "http_listen", .field = "http_addr", .port = "http_port"},
    {.program = "dsn-sequencer", .name = "export_url", .field = "primary_node_url"},
    {.program = "dsn-feeder", .name = "export_url", .field = "primary_node_url"},
    {.program = "dsn-observer", .name = "export_url", .field = "primary_node_url"},
    {.program = "dsn-listener", .name = "export_url", .field = "endpoint"},
    {.program = "dsn snapshot export", .name = "export_url", .field = "endpoint"},
    {.program = "dsn snapshot fetch", .name = "export_url", .field = "endpoint"},
    {.program = "dsn-sequencer", .name = "transactions_url", .field = "worker_node_url"},
    {.program = "dsn-observer", .name = "transactions_url", .field = "worker_node_url"},
    {.program = "dsn-spammer", .name = "transactions_url", .field = "endpoint"},
    {.program = "dsn submit", .name = "transactions_url", .field = "endpoint"},
    {.program = "dsn-node", .name = "accepted_tokens", .field = "token_file"},
    {.program = "dsn-sequencer", .name = "accepted_tokens", .field = "token_file"},
    {.program = "dsn-observer", .name = "accepted_tokens", .field = "token_file"},
};

#define RENAMES (sizeof renames / sizeof renames[0])

/* Flags that have no effect, or serve only DSN's tests. */
static const char *const hidden_patterns[] = {"precheck", "test_*"};

const struct config_field names_http_listen = {.name = "http_listen", .kind = CONFIG_ADDRESS};

void config_flag_name(char *ret, const struct config_field *field)
{
    snprintf(ret, CONFIG_NAME_BYTES_MAX, "%s", field->name);
    for (char *c = ret; *c != '\0'; c++) {
        if (*c == '_') *c = '-';
    }
}

void config_variable_name(char *ret, const struct config_field *field)
{
    snprintf(ret, CONFIG_NAME_BYTES_MAX, "DSN_%s", field->name);
    for (char *c = ret; *c != '\0'; c++) {
        if (*c >= 'a' && *c <= 'z') *c = (char)(*c - 'a' + 'A');
    }
}

static const struct config_field *field_of(const struct config_program *program, const char *name)
{
    size_t i = 0;

    while (i < program->fields_count && strcmp(program->fields[i].name, name) != 0)
        i++;
    CHECK(i < program->fields_count);
    return &program->fields[i];
}

static const struct rename *find_by_name(const struct config_program *program,
                                         const char *name,
                                         size_t len)
{
    for (const struct rename *row = renames; row < renames + RENAMES; row++) {
        if (strcmp(row->program, program->name) != 0) continue;
        if (strlen(row->name) == len && memcmp(row->name, name, len) == 0) return row;
    }
    return NULL;
}

static const struct rename *find_by_field(const struct config_program *program,
                                          const struct config_field *field)
{
    for (const struct rename *row = renames; row < renames + RENAMES; row++) {
        if (strcmp(row->program, program->name) != 0) continue;
        if (strcmp(row->field, field->name) == 0) return row;
        if (row->port != NULL && strcmp(row->port, field->name) == 0) return row;
    }
    return NULL;
}

const struct config_field *names_find(const struct config_program *program,
                                      const char *name,
                                      size_t len)
{
    const struct rename *row = find_by_name(program, name, len);

    if (row == NULL) return NULL;
    return row->port != NULL ? &names_http_listen : field_of(program, row->field);
}

bool names_set_http_listen(const struct config_program *program, void *values, const char *text)
{
    const struct rename *row =
        find_by_name(program, names_http_listen.name, strlen(names_http_listen.name));
    struct address address;
    char port[8];

    CHECK(row != NULL);
    if (!config_set_text(&names_http_listen, &address, text)) return false;
    (void)snprintf(port, sizeof port, "%u", address.port);
    return config_set_text(field_of(program, row->field), values, address.host) &&
           config_set_text(field_of(program, row->port), values, port);
}

struct config_field names_rename(const struct config_program *program,
                                 const struct config_field *field)
{
    const struct rename *row = find_by_field(program, field);
    struct config_field renamed = *field;

    if (row != NULL && row->port == NULL) renamed.name = row->name;
    return renamed;
}

bool names_has_variable(const char *variable)
{
    for (size_t i = 0; i < RENAMES; i++) {
        char name[CONFIG_NAME_BYTES_MAX];

        config_variable_name(name, &(struct config_field){.name = renames[i].name});
        if (strcmp(name, variable) == 0) return true;
    }
    return false;
}

static bool is_hidden(const struct config_field *field)
{
    for (size_t i = 0; i < sizeof hidden_patterns / sizeof hidden_patterns[0]; i++) {
        if (fnmatch(hidden_patterns[i], field->name, 0) == 0) return true;
    }
    return false;
}

static void show_http_listen(struct names_shown *ret,
                             const struct config_field *host,
                             const struct config_field *port)
{
    char host_variable[CONFIG_NAME_BYTES_MAX], port_variable[CONFIG_NAME_BYTES_MAX];

    config_variable_name(host_variable, host);
    config_variable_name(port_variable, port);
    (void)snprintf(ret->initial, sizeof ret->initial, "%s:%s", host->initial, port->initial);
    (void)snprintf(ret->help, sizeof ret->help,
                   "%s; port 0 picks a free one and prints it; in the environment, set %s and %s",
                   host->help, host_variable, port_variable);
    ret->field = names_http_listen;
    ret->field.initial = ret->initial;
    ret->field.help = ret->help;
}

bool names_show(struct names_shown *ret,
                const struct config_program *program,
                const struct config_field *field)
{
    const struct rename *row = find_by_field(program, field);

    if (is_hidden(field) || (row != NULL && strcmp(row->field, field->name) != 0)) return false;
    if (row != NULL && row->port != NULL)
        show_http_listen(ret, field, field_of(program, row->port));
    else
        ret->field = names_rename(program, field);
    return true;
}

bool names_show_hidden(struct names_shown *ret,
                       const struct config_program *program,
                       const struct config_field *field)
{
    const struct rename *row = find_by_field(program, field);
    char flag[CONFIG_NAME_BYTES_MAX];

    if (row == NULL && !is_hidden(field)) return false;
    ret->field = *field;
    if (row == NULL) return true;
    config_flag_name(flag, &(struct config_field){.name = row->name});
    (void)snprintf(ret->help, sizeof ret->help, "earlier name of %s--%s",
                   row->port != NULL ? "a part of " : "", flag);
    ret->field.help = ret->help;
    return true;
}
