#include "common/config/completion.h"

#include "common/config/value.h"

/* The program's fields, then those of every program. */
static const struct config_field *field_at(const struct config_program *program, size_t i)
{
    return i < program->fields_count ? &program->fields[i]
                                     : &config_common_fields[i - program->fields_count];
}

static bool is_flag_of(const char *word, const struct config_field *field)
{
    char name[CONFIG_NAME_BYTES_MAX];

    if (word[0] != '-' || word[1] == '\0') return false;
    if (word[1] != '-') return word[1] == field->short_name && word[2] == '\0';
    config_flag_name(name, field);
    return strcmp(word + 2, name) == 0;
}

static void print_values(FILE *stream,
                         const struct config_program *program,
                         const struct config_field *field)
{
    const char *name = config_value_name(program, field);

    if (strcmp(name, "FILE") == 0) fputs(":file\n", stream);
    if (strcmp(name, "DIR") == 0) fputs(":directory\n", stream);
    for (size_t i = 0; field->choices != NULL && field->choices[i] != NULL; i++)
        fprintf(stream, "%s\t\n", field->choices[i]);
}

static void print_flags(FILE *stream, const struct config_program *program)
{
    for (size_t i = 0; i < program->fields_count + CONFIG_COMMON_FIELDS; i++) {
        const struct config_field *field = field_at(program, i);
        char name[CONFIG_NAME_BYTES_MAX];

        if (config_is_hidden(field)) continue;
        config_flag_name(name, field);
        fprintf(stream, "--%s\t%.*s\n", name, (int)strcspn(field->help, ";\n"), field->help);
    }
    fputs("--help\tshow the flags and an example\n", stream);
}

static bool takes_files(const char *arguments)
{
    return strstr(arguments, "FILE") != NULL || strstr(arguments, ".wasm") != NULL ||
           strstr(arguments, ".json") != NULL || strstr(arguments, "MOTION") != NULL;
}

void completion_print(FILE *stream,
                      const struct config_program *program,
                      const char *previous,
                      const char *current)
{
    for (size_t i = 0; i < program->fields_count + CONFIG_COMMON_FIELDS; i++) {
        const struct config_field *field = field_at(program, i);

        if (field->kind == CONFIG_BOOL || !is_flag_of(previous, field)) continue;
        print_values(stream, program, field);
        return;
    }
    if (current[0] == '-' || program->arguments == NULL)
        print_flags(stream, program);
    else if (takes_files(program->arguments))
        fputs(":file\n", stream);
}
