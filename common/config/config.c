#include "common/config/config.h"

#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <event2/event.h>

#include "common/config/completion.h"
#include "common/config/descriptors.h"
#include "common/config/pasted.h"
#include "common/config/value.h"
#include "common/config/variables.h"
#include "common/dev_clock.h"
#include "common/file.h"
#include "common/log.h"
#include "common/version.h"

#define FILE_BYTES_MAX (1u << 20)
#define FIELDS_MAX     128u /* of one program */

static const char *const log_formats[] = {"text", "json", NULL};
static const char *const log_levels[] = {"error", "warn", "info", "debug", "trace", NULL};

const struct config_field config_common_fields[CONFIG_COMMON_FIELDS] = {
    {.name = "config",
     .kind = CONFIG_STRING,
     .offset = offsetof(struct config_common, config),
     .initial = "",
     .help = "configuration file, a JSON object"},
    {.name = "log_level",
     .kind = CONFIG_CHOICE,
     .offset = offsetof(struct config_common, log_level),
     .initial = "info",
     .choices = log_levels,
     .help =
         "verbosity of the log on stderr; SIGUSR1 raises it by one level, and SIGUSR2 resets it"},
    {.name = "log_format",
     .kind = CONFIG_CHOICE,
     .offset = offsetof(struct config_common, log_format),
     .initial = "text",
     .choices = log_formats,
     .help = "json: an object for each line, with time, level and text"},
};

/* A flag that takes one value. */
struct given_flag {
    const struct config_field *field;
    const char *value;
    bool is_replaced; /* an earlier value, by another one */
};

/* One run over the layers. */
struct loader {
    const struct config_program *program;
    void *values;
    struct config_common common;
    struct config_arguments arguments;
    struct error_line *error;
    const struct config_field *listed[CONFIG_LIST_MAX]; /* lists that this layer has begun */
    size_t listed_count;
    bool is_reload;
    const struct config_program *guest;       /* of config_load_host */
    struct given_flag given[CONFIG_LIST_MAX]; /* the first ones of the command line */
    size_t given_count;
    bool is_set[FIELDS_MAX]; /* by a file, a variable or a flag */
};

/* The i-th field of program and common together, with where its value lies; NULL at the end. */
static const struct config_field *field_at(struct loader *loader, size_t i, void **ret_values)
{
    if (i < loader->program->fields_count) {
        *ret_values = loader->values;
        return &loader->program->fields[i];
    }
    i -= loader->program->fields_count;
    *ret_values = &loader->common;
    return i < CONFIG_COMMON_FIELDS ? &config_common_fields[i] : NULL;
}

static enum status refuse(struct loader *loader,
                          const char *where,
                          const struct config_field *field,
                          const char *cause)
{
    char expected[CONFIG_EXPECTED_BYTES_MAX];
    config_expected(expected, field);
    return error_line_set(loader->error, ERR_CONFIG, "%s: expected %s%s%s", where, expected,
                          *cause == '\0' ? "" : "; ", cause);
}

static enum status clean(struct loader *loader,
                         const char *where,
                         const struct config_field *field,
                         void *values)
{
    const char *problem = config_clean(config_value_name(loader->program, field), field, values);

    return problem == NULL ? OK
                           : error_line_set(loader->error, ERR_CONFIG, "%s: %s", where, problem);
}

/* The first item of a list in a layer replaces what lower layers said. */
static void begin_value(struct loader *loader, const struct config_field *field, void *values)
{
    if (values != &loader->common) loader->is_set[field - loader->program->fields] = true;
    if (field->kind != CONFIG_LIST) return;
    for (size_t i = 0; i < loader->listed_count; i++) {
        if (loader->listed[i] == field) return;
    }
    CHECK(loader->listed_count < CONFIG_LIST_MAX);
    loader->listed[loader->listed_count++] = field;
    config_clear(field, values, true);
}

static void set_defaults(struct loader *loader)
{
    void *values;
    const struct config_field *field;

    for (size_t i = 0; (field = field_at(loader, i, &values)) != NULL; i++) {
        config_clear(field, values, false);
    }
    for (size_t i = 0; (field = field_at(loader, i, &values)) != NULL; i++) {
        if (field->initial == NULL) continue;
        CHECK(config_set_text(field, values, field->initial));
    }
}

/* An address whose host and port are fields of their own has no variable. DSN_HTTP_LISTEN is the node's, and would open the
 * loopback port of each other program in that environment. */
static bool has_parts(const struct config_program *program, const struct config_field *field)
{
    for (size_t i = 0; field->kind == CONFIG_ADDRESS && i < program->fields_count; i++)
        if (&program->fields[i] != field && program->fields[i].offset == field->offset) return true;
    return false;
}

static enum status load_environment(struct loader *loader)
{
    void *values;
    const struct config_field *field;

    loader->listed_count = 0;
    for (size_t i = 0; (field = field_at(loader, i, &values)) != NULL; i++) {
        char name[CONFIG_NAME_BYTES_MAX];

        config_variable_name(name, field);
        const char *text = getenv(name);
        if (text == NULL || has_parts(loader->program, field)) continue;
        begin_value(loader, field, values);
        if (!config_set_text(field, values, text))
            return refuse(loader, name, field, config_cause(field, text));
        if (clean(loader, name, field, values) != OK) return ERR_CONFIG;
    }
    return OK;
}

static const struct config_field *find_field(struct loader *loader,
                                             const char *name,
                                             size_t len,
                                             void **ret_values)
{
    const struct config_field *field;
    for (size_t i = 0; (field = field_at(loader, i, ret_values)) != NULL; i++) {
        if (strlen(field->name) == len && memcmp(field->name, name, len) == 0) return field;
    }
    return NULL;
}

/* It follows a link to the file, such as one in /etc/dsn. */
static void expand_folder(json_t *json, const char *path)
{
    const char *text = json_string_value(json);
    char *expanded;

    if (text == NULL || strncmp(text, CONFIG_FOLDER, strlen(CONFIG_FOLDER)) != 0) return;
    char *real = realpath(path, NULL);
    if (real == NULL) return;
    CHECK(asprintf(&expanded, "%s/%s", dirname(real), text + strlen(CONFIG_FOLDER)) > 0);
    CHECK(json_string_set_nocheck(json, expanded) == 0);
    free(expanded);
    free(real);
}

static enum status load_object(struct loader *loader, const char *path, json_t *root)
{
    const char *key;
    json_t *json;

    if (!json_is_object(root)) {
        return error_line_set(loader->error, ERR_CONFIG, "%s: expected a JSON object", path);
    }
    json_object_foreach(root, key, json)
    {
        void *values;
        char where[sizeof loader->error->text];
        const struct config_field *field = find_field(loader, key, strlen(key), &values);
        if (field == NULL && loader->program->host != NULL) continue;
        if (field == NULL && loader->guest != NULL &&
            find_field(&(struct loader){.program = loader->guest}, key, strlen(key), &values) !=
                NULL) {
            (void)error_line_set(loader->error, OK, "%s: %s: unknown field", path, key);
            continue;
        }
        if (field == NULL || field == &config_common_fields[0]) {
            return error_line_set(loader->error, ERR_CONFIG, "%s: %s: unknown field", path, key);
        }
        begin_value(loader, field, values);
        snprintf(where, sizeof where / 2, "%s: %s", path, key);
        expand_folder(json, path);
        for (size_t i = 0; i < json_array_size(json); i++)
            expand_folder(json_array_get(json, i), path);
        if (!config_set_json(field, values, json))
            return refuse(loader, where, field, config_json_cause(field, json));
        if (clean(loader, where, field, values) != OK) return ERR_CONFIG;
    }
    return OK;
}

static enum status load_file(struct loader *loader, const char *path)
{
    json_t *root;
    FILE *stream = fopen(path, "re");

    loader->listed_count = 0;
    if (stream == NULL) {
        return error_line_set(loader->error, file_blame(ERR_IO), "%s: cannot be read: %s", path,
                              strerror(errno));
    }
    const enum status parsed = text_json_read(&root, path, stream, FILE_BYTES_MAX, loader->error);
    fclose(stream);
    if (parsed != OK) return file_blame(parsed);
    enum status status = load_object(loader, path, root);
    json_decref(root);
    return status;
}

/* Field of a flag: --name, --no-name (then `*ret_negated`), or -n. */
static const struct config_field *find_flag(struct loader *loader,
                                            const char *flag,
                                            size_t len,
                                            void **ret_values,
                                            bool *ret_negated)
{
    char name[CONFIG_NAME_BYTES_MAX];
    const struct config_field *field;

    *ret_negated = false;
    if (len == 2 && flag[0] == '-' && flag[1] != '-') {
        for (size_t i = 0; (field = field_at(loader, i, ret_values)) != NULL; i++) {
            if (field->short_name == flag[1]) return field;
        }
        return NULL;
    }
    if (len < 3 || len >= sizeof name || strncmp(flag, "--", 2) != 0) return NULL;
    if (memchr(flag, '_', len) != NULL) return NULL;

    len -= 2;
    memcpy(name, flag + 2, len);
    for (size_t i = 0; i < len; i++) {
        if (name[i] == '-') name[i] = '_';
    }
    field = find_field(loader, name, len, ret_values);
    if (field != NULL || len < 4 || memcmp(name, "no_", 3) != 0) return field;

    *ret_negated = true;
    field = find_field(loader, name + 3, len - 3, ret_values);
    return field != NULL && field->kind == CONFIG_BOOL ? field : NULL;
}

static void note_flag(struct loader *loader, const struct config_field *field, const char *value)
{
    if (field->kind == CONFIG_LIST) return;
    for (size_t i = 0; i < loader->given_count; i++) {
        struct given_flag *given = &loader->given[i];

        if (given->field != field) continue;
        given->is_replaced |= strcmp(given->value, value) != 0;
        return;
    }
    if (loader->given_count < CONFIG_LIST_MAX)
        loader->given[loader->given_count++] = (struct given_flag){field, value, false};
}

/* The values stay out of the log, because one may be a secret. */
static void warn_of_replaced_flags(const struct loader *loader)
{
    for (size_t i = 0; i < loader->given_count; i++) {
        char flag[CONFIG_NAME_BYTES_MAX];

        if (!loader->given[i].is_replaced) continue;
        config_flag_name(flag, loader->given[i].field);
        log_warn("config: --%s: given more than once; only the last value applies", flag);
    }
}

/* Takes the flag at argv[*at] and, if it has one, the value behind it. */
static enum status load_flag(struct loader *loader, int argc, char *const *argv, int *at)
{
    const char *flag = argv[*at];
    size_t len = strcspn(flag, "=");
    const char *value = flag[len] == '=' ? flag + len + 1 : NULL;
    void *values;
    bool negated;
    const struct config_field *field = find_flag(loader, flag, len, &values, &negated);
    const struct config_program *other =
        loader->guest != NULL ? loader->guest : loader->program->host;
    const bool is_passed_over = field == NULL && other != NULL;

    if (is_passed_over)
        field = find_flag(&(struct loader){.program = other}, flag, len, &values, &negated);
    if (field == NULL) {
        return error_line_set(loader->error, ERR_CONFIG, "%.*s: unknown flag (see --help)",
                              (int)len, flag);
    }
    if (field->kind == CONFIG_BOOL && value == NULL) value = negated ? "false" : "true";
    if (value == NULL) {
        if (*at + 1 >= argc) {
            return error_line_set(loader->error, ERR_CONFIG, "%s: needs a value", flag);
        }
        value = argv[++*at];
    }
    if (is_passed_over) return OK;
    char where[CONFIG_NAME_BYTES_MAX + 2];
    snprintf(where, sizeof where, "%.*s", (int)len, flag);
    begin_value(loader, field, values);
    if (!config_set_text(field, values, value))
        return refuse(loader, where, field, config_cause(field, value));
    note_flag(loader, field, value);
    return clean(loader, where, field, values);
}

static enum status load_command_line(struct loader *loader, int argc, char *const *argv)
{
    bool flags = true;

    loader->listed_count = 0;
    loader->given_count = 0;
    loader->arguments.count = 0;
    for (int i = 1; i < argc; i++) {
        if (flags && strcmp(argv[i], "--") == 0) {
            flags = false;
            continue;
        }
        if (flags && argv[i][0] == '-' && argv[i][1] != '\0') {
            enum status status = load_flag(loader, argc, argv, &i);
            if (status != OK) return status;
            continue;
        }
        if (loader->arguments.count >= loader->program->arguments_max) {
            return error_line_set(loader->error, ERR_CONFIG, "unexpected argument \"%s\"", argv[i]);
        }
        loader->arguments.items[loader->arguments.count++] = argv[i];
    }
    return OK;
}

/* Only texts, lists and addresses can be. */
static bool is_empty(const struct config_field *field, const void *values)
{
    const void *at = (const char *)values + field->offset;

    if (field->kind == CONFIG_STRING) {
        const char *text = *(char *const *)at;
        return text == NULL || *text == '\0';
    }
    if (field->kind == CONFIG_LIST) return ((const struct config_list *)at)->count == 0;
    return field->kind == CONFIG_ADDRESS && *(const char *)at == '\0';
}

/* Refuses a field that no layer gave a value, if it is required or if another variable seems to be meant for it. */
static enum status check_unset(struct loader *loader)
{
    for (size_t i = 0; i < loader->program->fields_count; i++) {
        const struct config_field *field = &loader->program->fields[i];
        const char *mistaken = variables_mistaken_for(field);
        char name[CONFIG_NAME_BYTES_MAX];

        if (loader->is_set[i] && !is_empty(field, loader->values)) continue;
        if (mistaken != NULL) {
            config_variable_name(name, field);
            return error_line_set(loader->error, ERR_CONFIG,
                                  "%s: this program does not read it; set %s, or unset it",
                                  mistaken, name);
        }
        if (field->initial != NULL) continue;
        config_flag_name(name, field);
        return error_line_set(loader->error, ERR_CONFIG, "--%s: required", name);
    }
    return OK;
}

static bool is_regular_file(const char *path)
{
    struct stat found;

    return stat(path, &found) == 0 && S_ISREG(found.st_mode);
}

/* The layers in order. The command line is read twice: it also names the file, which ranks below
 * it. */
static enum status load_layers(struct loader *loader, int argc, char *const *argv)
{
    enum status status;
    set_defaults(loader);
    if ((status = load_environment(loader)) != OK) return status;
    if ((status = load_command_line(loader, argc, argv)) != OK) return status;
    if (loader->is_reload && !is_regular_file(loader->common.config)) return ERR_NOT_FOUND;
    if (*loader->common.config != '\0') {
        if (loader->guest != NULL && !is_regular_file(loader->common.config)) return ERR_NOT_FOUND;
        char *path = loader->common.config;
        loader->common.config = NULL;
        status = load_file(loader, path);
        free(path);
        if (status != OK) return status;
        if ((status = load_environment(loader)) != OK) return status;
        if ((status = load_command_line(loader, argc, argv)) != OK) return status;
    }
    return check_unset(loader);
}

static void check_table(const struct config_program *program)
{
    CHECK(program->arguments_max <= CONFIG_LIST_MAX && program->fields_count <= FIELDS_MAX);
    for (size_t i = 0; i < program->fields_count; i++) {
        const struct config_field *field = &program->fields[i];
        CHECK(strlen(field->name) + sizeof "DSN_" <= CONFIG_NAME_BYTES_MAX);
        CHECK((field->kind == CONFIG_CHOICE) == (field->choices != NULL));
        /* Only texts, lists and addresses can be without a value. */
        CHECK(field->initial != NULL || field->kind == CONFIG_STRING ||
              field->kind == CONFIG_LIST || field->kind == CONFIG_ADDRESS);
    }
}

/* Any of them may be a path, but for a table's key. The copies of those that change last until the next call. */
static enum status clean_arguments(struct loader *loader)
{
    static char *copies[CONFIG_LIST_MAX];
    struct config_arguments *arguments = &loader->arguments;

    for (size_t i = 0; i < arguments->count; i++) {
        const bool is_key = i == 1 && strcmp(loader->program->name, "dsn table") == 0;

        free(copies[i]);
        CHECK((copies[i] = strdup(arguments->items[i])) != NULL);
        const char *problem = pasted_clean(&copies[i], is_key ? PASTED_LINE : PASTED_PATH);
        if (problem != NULL)
            return error_line_set(loader->error, ERR_CONFIG, "argument %zu: %s", i + 1, problem);
        if (strcmp(copies[i], arguments->items[i]) != 0) arguments->items[i] = copies[i];
    }
    return OK;
}

static enum status load(struct loader *loader, int argc, char *const *argv)
{
    check_table(loader->program);
    enum status status = load_layers(loader, argc, argv);
    if (status == OK) status = clean_arguments(loader);
    free(loader->common.config);
    if (status != OK) config_free(loader->values, loader->program);
    return status;
}

enum status config_load(void *values,
                        struct config_arguments *ret_arguments,
                        const struct config_program *program,
                        int argc,
                        char *const *argv,
                        struct error_line *error)
{
    struct loader loader = {.program = program, .values = values, .error = error};
    enum status status = load(&loader, argc, argv);
    if (status == OK && ret_arguments != NULL) *ret_arguments = loader.arguments;
    return status;
}

enum status config_reload(void *values,
                          const struct config_program *program,
                          int argc,
                          char *const *argv,
                          struct error_line *error)
{
    struct loader loader = {
        .program = program, .values = values, .error = error, .is_reload = true};

    return load(&loader, argc, argv);
}

enum status config_load_host(void *values,
                             const struct config_program *program,
                             int argc,
                             char *const *argv,
                             struct error_line *error)
{
    struct loader loader = {
        .program = program->host, .values = values, .error = error, .guest = program};

    error->text[0] = '\0';
    return load(&loader, argc, argv);
}

void config_free(void *values, const struct config_program *program)
{
    for (size_t i = 0; i < program->fields_count; i++) {
        config_clear(&program->fields[i], values, true);
    }
}

static bool has_flag(int argc, char *const *argv, const char *flag)
{
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
        if (strcmp(argv[i], flag) == 0) return true;
    }
    return false;
}

/* False if the command line asks for none. */
static bool print_help(const struct config_program *program, int argc, char *const *argv)
{
    const bool is_whole = has_flag(argc, argv, "--help-all");

    if (argc > 2 && strcmp(argv[1], "--help-complete") == 0) {
        completion_print(stdout, program, argc > 3 ? argv[argc - 2] : "", argv[argc - 1]);
        return true;
    }
    if (has_flag(argc, argv, "--help-markdown")) {
        config_print_markdown(stdout, program);
        if (is_whole) config_print_hidden_markdown(stdout, program);
        return true;
    }
    if (!is_whole && !has_flag(argc, argv, "--help") && !has_flag(argc, argv, "-h")) return false;
    config_print_help(stdout, program);
    if (is_whole) config_print_hidden(stdout, program);
    return true;
}

static void log_libevent(int severity, const char *text)
{
    if (severity >= EVENT_LOG_WARN) log_warn("libevent: %s", text);
}

int config_start(void *values,
                 struct config_arguments *ret_arguments,
                 const struct config_program *program,
                 int argc,
                 char *const *argv)
{
    struct error_line error;
    struct loader loader = {.program = program, .values = values, .error = &error};

    descriptors_reserve_standard();
    if (print_help(program, argc, argv)) return EXIT_SUCCESS;
    if (has_flag(argc, argv, "--version")) {
        version_print(program->name);
        return EXIT_SUCCESS;
    }
    const enum status status = load(&loader, argc, argv);
    if (status != OK) {
        variables_warn_unknown(program); /* a misspelled one may be the cause */
        log_plain("%s: %s", program->name, error.text);
        return status == ERR_IO ? EXIT_FAILURE : EXIT_USAGE;
    }
    log_set_level((enum log_level)loader.common.log_level);
    log_set_json(loader.common.log_format == 1);
    log_take_signals();
    variables_warn_unknown(program);
    if (!dev_clock_follow())
        log_warn("config: " DEV_CLOCK_VARIABLE
                 ": ignored; only dsn dev can set it, for the programs that it starts");
    warn_of_replaced_flags(&loader);
    event_set_log_callback(log_libevent); /* by itself it would wait for stderr */
    if (ret_arguments != NULL) *ret_arguments = loader.arguments;
    return CONFIG_RUN;
}
