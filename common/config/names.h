/* One documented name for each kind of flag.
 *
 * Released programs gave one kind of flag several names, and each must keep working as a flag, in a file and in the environment.
 * So a program's table keeps the released name, and a row of names.c gives the documented one. The loader takes both. Help,
 * completion and the manual show only the documented name, and --help-all adds the others. */
#ifndef COMMON_CONFIG_NAMES_H
#define COMMON_CONFIG_NAMES_H

#include "common/config/fields.h"
#include "common/config/value.h"

#define NAMES_HELP_BYTES_MAX 512u

/* Stands for the two fields with a program's HTTP host and port. It has no variable in these programs: DSN_HTTP_LISTEN has
 * always been the node's, and one environment often serves several programs. */
extern const struct config_field names_http_listen;

/* The program's field that has this documented name under another one; or names_http_listen; or NULL. */
const struct config_field *names_find(const struct config_program *program,
                                      const char *name,
                                      size_t len);

/* Sets the two fields of names_http_listen. False if `text` is not host:port. */
bool names_set_http_listen(const struct config_program *program, void *values, const char *text);

/* The field with its documented name, if a variable of that name sets it. Else as it is. */
struct config_field names_rename(const struct config_program *program,
                                 const struct config_field *field);

/* Records that a setting was given under the name in the program's table, if that is an earlier one. */
void names_note_earlier(const struct config_program *program, const struct config_field *field);

/* Checks a configuration file, whose values are valid, for settings under two names. ERR_CONFIG if one value would replace
 * another that is not empty. Otherwise `line` gets a warning, or is left alone. */
enum status names_check_file(const struct config_program *program,
                             json_t *root,
                             const char *path,
                             struct error_line *line);

/* True for the variable of a documented name, in any program. */
bool names_has_variable(const char *variable);

/* A field as users see it. `field` points into the texts, so the struct cannot be copied. */
struct names_shown {
    struct config_field field;
    char initial[ADDRESS_TEXT_BYTES_MAX];
    char help[NAMES_HELP_BYTES_MAX];
};

/* For --help. False if the field is hidden, or is shown as a part of another one. */
bool names_show(struct names_shown *ret,
                const struct config_program *program,
                const struct config_field *field);

/* For the rest of --help-all: under the name in its table. False if --help has that name. */
bool names_show_hidden(struct names_shown *ret,
                       const struct config_program *program,
                       const struct config_field *field);

#endif
