/* Bearer tokens: who may read, submit or administer. A file (mode 0600) names them, one per line:
 *
 *     # name    token                                       rights
 *     monitor   o3ZyJ6n1mXk0Qd8vRt2wYbGf                     read
 *     wallet    Zr5xN8cPq1LwTe7uHs4vKdJm                     read submit
 *     tenant    Hb2mV7xKq4TzLc9dWs0eYn5R                     read submit namespaces=1,3
 *
 * A token is 16 to 256 letters, digits and -._~+/=; `admin` includes the other rights. Only a hash
 * of each token is kept, and a token is compared with all of them by hash, in a time that does not
 * depend on either. Tokens are never part of an error or a log line: names are.
 *
 * A table does not change; a new one takes its place. */
#ifndef COMMON_ACCESS_TOKEN_TABLE_H
#define COMMON_ACCESS_TOKEN_TABLE_H

#include "common/config/config.h"
#include "common/format/format.h"

#define TOKENS_MAX           1024u
#define TOKEN_FILE_BYTES_MAX (512u * 1024u)
#define TOKEN_NAME_BYTES_MAX 32u
#define TOKEN_BYTES_MIN      16u
#define TOKEN_BYTES_MAX      256u

/* What something needs. ADMIN is 0, so that what names no right is closed rather than open. */
enum token_right {
    TOKEN_ADMIN,
    TOKEN_READ,
    TOKEN_SUBMIT,
    TOKEN_OPEN, /* nothing: anybody may */
};

enum token_answer {
    TOKEN_GOOD,
    TOKEN_UNKNOWN,   /* no token, or none of the table's */
    TOKEN_FORBIDDEN, /* known, without the right */
};

struct token_table;

/* Reads a table from text; `path` is for the error line. ERR_MALFORMED; a table without a token
 * would lock everybody out and is refused. */
enum status token_table_parse(struct token_table **ret_table,
                              const char *path,
                              struct bytes text,
                              struct error_line *error);
enum status token_table_load(struct token_table **ret_table,
                             const char *path,
                             struct error_line *error);

/* For a table that is not in use yet. token_table_add returns NULL, or what is wrong with the line. */
struct token_table *token_table_new(void);
const char *token_table_add(struct token_table *table, const struct text_line *line);

/* Once, after the last token_table_add. The two may use the same names. NULL is fine for `other`. */
void token_table_merge(struct token_table *table, const struct token_table *other);

bool token_is_valid(struct bytes word);

struct token_table *token_table_clone(const struct token_table *table); /* NULL of NULL */
void token_table_free(struct token_table *table);                       /* NULL is fine */

size_t token_table_count(const struct token_table *table);

/* Judges the value of an Authorization header, "Bearer TOKEN"; {NULL, 0} when there was none. */
enum token_answer token_table_judge(const struct token_table *table,
                                    enum token_right right,
                                    struct bytes authorization);

/* False when the token is bound to other namespaces, or unknown. */
bool token_table_has_namespace(const struct token_table *table,
                               namespace_t ns,
                               struct bytes authorization);

/* For a server of one namespace, before the table is in use: tokens that are bound to others lose their rights. */
void token_table_restrict(struct token_table *table, namespace_t ns);

#endif
