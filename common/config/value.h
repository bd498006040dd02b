/* One value from text or JSON into its place, and what to say when it does not fit. */
#ifndef COMMON_CONFIG_VALUE_H
#define COMMON_CONFIG_VALUE_H

#include <jansson.h>

#include "common/config/config.h"

#define CONFIG_EXPECTED_BYTES_MAX 256u

/* Stores a value; false when text or JSON is not one that the field allows. Lists are appended to.
 */
bool config_set_text(const struct config_field *field, void *values, const char *text);
bool config_set_json(const struct config_field *field, void *values, const json_t *json);

/* After that: pasted_clean of a text or list, by its config_value_name. NULL, or why the value is refused. */
const char *config_clean(const char *value_name, const struct config_field *field, void *values);

/* Why such a value was refused; "" when config_expected says it all. */
const char *config_cause(const struct config_field *field, const char *text);
const char *config_json_cause(const struct config_field *field, const json_t *json);

/* Puts a field into the state of holding nothing; frees what it held when `free_old`. */
void config_clear(const struct config_field *field, void *values, bool free_old);

/* "a duration from 1ms to 10s", to follow "expected ". `ret` takes CONFIG_EXPECTED_BYTES_MAX bytes.
 */
void config_expected(char *ret, const struct config_field *field);

/* "batch_delay" to "batch-delay" and to "DSN_BATCH_DELAY". `ret` takes CONFIG_NAME_BYTES_MAX bytes.
 */
#define CONFIG_NAME_BYTES_MAX 64u
void config_flag_name(char *ret, const struct config_field *field);
void config_variable_name(char *ret, const struct config_field *field);

/* What --help calls the value, such as FILE or URL; "" for a switch. */
const char *config_value_name(const struct config_program *program,
                              const struct config_field *field);

/* True for a flag that serves only DSN's tests. Its name begins with test_. */
bool config_is_hidden(const struct config_field *field);

/* What --help-all adds to the help, and to the table of --help-markdown: the hidden flags. */
void config_print_hidden(FILE *stream, const struct config_program *program);
void config_print_hidden_markdown(FILE *stream, const struct config_program *program);

/* Fields that every program has. */
struct config_common {
    char *config;
    uint32_t log_level;
    uint32_t log_format;
};
extern const struct config_field config_common_fields[];
#define CONFIG_COMMON_FIELDS 3u

#endif
