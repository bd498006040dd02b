/* Small configuration files of lines and words: read whole, with a bound, and taken apart.
 *
 *     # a comment, also behind words
 *     word word word
 *
 * Words are printable ASCII, separated by spaces, no-break spaces or tabs. A comment may hold anything but control
 * characters. Lines end with LF, CR LF or CR. In these files and in JSON files, a UTF-8 byte order mark is ignored, and
 * UTF-16 is refused by name. */
#ifndef COMMON_CONFIG_TEXT_FILE_H
#define COMMON_CONFIG_TEXT_FILE_H

#include <stdio.h>

#include "common/config/error_line.h"

#define TEXT_WORDS_MAX 8u

/* A file's bytes with a final 0 behind them. */
struct text_file {
    char *text;
    size_t len;
};

struct stat;

/* Whether the mode of a file with a secret is right: nobody but its owner may do anything with it, or, when
 * that is root, its group may read it: so a service gets secrets that it cannot change (Kubernetes, Debian's
 * ssl-cert). Else ERR_CONFIG with a line. */
enum status secret_file_check(struct error_line *error, const char *path, const struct stat *stat);

/* Reads a regular file of at most `bytes_max`. `secret`: its mode must be that of one. ERR_IO: it cannot be
 * read; ERR_CONFIG: its kind, mode or size. */
enum status text_file_read(struct text_file *ret_file,
                           const char *path,
                           size_t bytes_max,
                           bool secret,
                           struct error_line *error);

/* For a file that a library parses: lines end with LF, and lose the blanks and byte order marks around them; empty ones go.
 * ERR_MALFORMED with a line for UTF-16, or if nothing is left. */
enum status text_file_normalize(struct text_file *file, const char *path, struct error_line *error);

/* Wipes and frees. */
void text_file_free(struct text_file *file);

/* Replaces a file as a whole and durably, or leaves it as it was. Everybody may read it. ERR_IO. */
enum status file_replace(const char *path, struct bytes content, struct error_line *error);

/* ---- JSON ------------------------------------------------------------------------------------ */

struct json_t;

/* Reads a stream, which may be a pipe, to its end as one JSON object or array without duplicate keys. `name` is for the
 * error line. ERR_IO, ERR_TOO_LARGE, ERR_MALFORMED. */
enum status text_json_read(struct json_t **ret,
                           const char *name,
                           FILE *stream,
                           size_t bytes_max,
                           struct error_line *error);

/* The same for a text in memory, because people also send files as request bodies. Both skip a byte order mark. `flags` are
 * those of json_loadb. NULL with a line that begins with "NAME:LINE: " and names the syntax error. */
struct json_t *text_json_parse(struct bytes text,
                               size_t flags,
                               const char *name,
                               struct error_line *error);

/* ---- lines ----------------------------------------------------------------------------------- */

struct text_lines {
    struct bytes rest;
    uint32_t number;     /* of the line returned last, from 1 */
    const char *problem; /* after ERR_MALFORMED: the cause */
};

struct text_line {
    struct bytes words[TEXT_WORDS_MAX]; /* views */
    size_t count;                       /* at least 1 */
};

/* The next line that holds a word. ERR_NOT_FOUND at the end; ERR_MALFORMED: a forbidden character,
 * or more than TEXT_WORDS_MAX words. */
enum status text_lines_next(struct text_line *ret_line, struct text_lines *lines);

/* "name.txt:3: " and the text, as a line of error; ERR_MALFORMED. */
enum status text_lines_error(struct error_line *error,
                             const char *path,
                             const struct text_lines *lines,
                             const char *text);

/* Exactly `len` bytes in hex, with or without 0x. */
bool text_hex_decode(void *ret, size_t len, struct bytes word);

/* What follows 0x, or else the whole text. */
const char *text_hex_digits(const char *text);

/* A name of 1 to `bytes_max` letters, digits, dots, dashes and underscores. */
bool text_is_name(struct bytes word, size_t bytes_max);

#endif
