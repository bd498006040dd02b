#include "common/config/names.h"

#include <fnmatch.h>
#include <stdatomic.h>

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

/* By row of `renames`. Code that finds a wrong value has no access to the loader. */
static atomic_bool is_earlier_given[RENAMES];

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

void names_note_earlier(const struct config_program *program, const struct config_field *field)
{
    const struct rename *row = find_by_field(program, field);

    if (row != NULL && strcmp(row->field, field->name) == 0) is_earlier_given[row - renames] = true;
}

struct names_flag names_given(const char *flag)
{
    struct names_flag given;

    (void)snprintf(given.text, sizeof given.text, "%s", flag);
    for (size_t i = 0; i < RENAMES; i++) {
        char name[CONFIG_NAME_BYTES_MAX], earlier[CONFIG_NAME_BYTES_MAX];

        config_flag_name(name, &(struct config_field){.name = renames[i].name});
        config_flag_name(earlier, &(struct config_field){.name = renames[i].field});
        if (is_earlier_given[i] && strcmp(name, flag + strlen("--")) == 0)
            (void)snprintf(given.text, sizeof given.text, "--%s (now --%s)", earlier, name);
    }
    return given;
}

/* A new reference to what the documented name in a file says about `key`, which is an earlier name of the row. */
static json_t *documented_value(const struct rename *row, const json_t *root, const char *key)
{
    json_t *value = json_object_get(root, row->name);
    struct address address;

    if (row->port == NULL) return json_incref(value);
    CHECK(config_set_text(&names_http_listen, &address, json_string_value(value)));
    return strcmp(key, row->port) == 0 ? json_integer(address.port) : json_string(address.host);
}

enum status names_check_file(const struct config_program *program,
                             json_t *root,
                             const char *path,
                             struct error_line *line)
{
    bool has_documented[RENAMES] = {false}; /* before the present key */
    const char *key;
    json_t *value;

    json_object_foreach(root, key, value)
    {
        const struct rename *row = find_by_name(program, key, strlen(key));

        if (row != NULL) has_documented[row - renames] = true;
        row = find_by_field(program, &(struct config_field){.name = key});
        if (row == NULL || json_object_get(root, row->name) == NULL) continue;
        json_t *documented = documented_value(row, root, key);
        const json_t *first = has_documented[row - renames] ? documented : value;
        /* The items of both lists apply. */
        const bool is_lost = field_of(program, key)->kind != CONFIG_LIST &&
                             !json_equal(documented, value) &&
                             !(json_is_string(first) && json_string_length(first) == 0);

        json_decref(documented);
        (void)error_line_set(line, OK,
                             "%s: %s is an earlier name of %s%s; expected only one of them", path,
                             key, row->port != NULL ? "a part of " : "", row->name);
        if (is_lost) return ERR_CONFIG;
    }
    return OK;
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
