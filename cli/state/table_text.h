/* Prints the answers of /v1/tables (docs/reference/http.md#tables) for a person, in columns. */
#ifndef CLI_STATE_TABLE_TEXT_H
#define CLI_STATE_TABLE_TEXT_H

#include <jansson.h>

/* A line for each entry of the list of tables. */
void table_text_print_list(const json_t *tables);

/* A line for each row. `table` is their entry in the list of tables, which has the fields' order and types. Only in a terminal, a time is
 * a date and the address of zeros is "none", because scripts read the same columns. */
void table_text_print_rows(const json_t *table, const json_t *rows);

#endif
