#include "common/config/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <limits.h>
#include <sodium/utils.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/file.h"
#include "common/json_parse.h"

/* ---- reading --------------------------------------------------------------------------------- */

enum status secret_file_check(struct error_line *error, const char *path, const struct stat *stat)
{
    const mode_t allowed = stat->st_uid == 0 ? 0740 : 0700;

    if ((stat->st_mode & 0777 & ~allowed) == 0) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "%s: mode %03o lets others read it; make it 600, or 640 and root's", path,
                          (unsigned)(stat->st_mode & 0777));
}

static enum status judge(struct error_line *error,
                         const char *path,
                         const struct stat *stat,
                         size_t bytes_max,
                         bool secret)
{
    if (!S_ISREG(stat->st_mode)) {
        return error_line_set(error, ERR_CONFIG, "%s: not a regular file", path);
    }
    if (secret && secret_file_check(error, path, stat) != OK) return ERR_CONFIG;
    if ((uint64_t)stat->st_size > bytes_max) {
        return error_line_set(error, ERR_CONFIG, "%s: %llu bytes, expected at most %zu", path,
                              (unsigned long long)stat->st_size, bytes_max);
    }
    return OK;
}

enum status text_file_read(struct text_file *ret_file,
                           const char *path,
                           size_t bytes_max,
                           bool secret,
                           struct error_line *error)
{
    struct stat stat;
    struct text_file file = {NULL, 0};
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

    if (fd < 0) return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
    enum status status = OK;
    if (fstat(fd, &stat) != 0)
        status = error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
    if (status == OK) status = judge(error, path, &stat, bytes_max, secret);
    if (status == OK) {
        file.text = malloc(bytes_max + 1);
        CHECK(file.text != NULL);
        if (file_read_fd(file.text, &file.len, bytes_max, fd))
            file.text[file.len] = '\0';
        else
            status = error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
    }
    close(fd);
    if (status == OK) {
        *ret_file = file;
    } else {
        text_file_free(&file);
    }
    return status;
}

void text_file_free(struct text_file *file)
{
    if (file->text == NULL) return;
    sodium_memzero(file->text, file->len);
    free(file->text);
    *file = (struct text_file){NULL, 0};
}

/* ---- encoding -------------------------------------------------------------------------------- */

#define BYTE_ORDER_MARK "\xef\xbb\xbf"
#define NO_BREAK_SPACE  "\xc2\xa0"

/* The length of `prefix` if the text has it at `at`, else 0. */
static size_t match(struct bytes text, size_t at, const char *prefix)
{
    const size_t len = strlen(prefix);

    return text.len - at >= len && memcmp(text.data + at, prefix, len) == 0 ? len : 0;
}

/* NULL unless the text begins like UTF-16 or UTF-32, with or without a byte order mark. */
static const char *encoding_problem(struct bytes text)
{
    if (text.len < 4) return NULL;
    const uint8_t *b = text.data;
    const bool has_mark = match(text, 0, "\xff\xfe") > 0 || match(text, 0, "\xfe\xff") > 0;

    if (memcmp(b, "\xff\xfe\0\0", 4) == 0 || memcmp(b, "\0\0\xfe\xff", 4) == 0)
        return "the file is UTF-32; save it as UTF-8";
    if (has_mark || (b[0] != 0 && b[1] == 0 && b[2] != 0 && b[3] == 0) ||
        (b[0] == 0 && b[1] != 0 && b[2] == 0 && b[3] != 0))
        return "the file is UTF-16; save it as UTF-8";
    return NULL;
}

/* ---- JSON ------------------------------------------------------------------------------------ */

/* What an editor or a habit left at `end`, where the parser stopped; NULL if it is nothing known. */
static const char *json_problem(struct bytes text, const json_error_t *where)
{
    const size_t end = u64_min((uint64_t)where->position, text.len);

    if (json_error_code(where) == json_error_invalid_utf8)
        return "a character is not UTF-8; save the file as UTF-8";
    if (text.len == 0) return "the file is empty";
    if (end == 0 || json_error_code(where) == json_error_premature_end_of_input) return NULL;
    const uint8_t last = text.data[end - 1];
    size_t before = end - 1;

    if (json_error_code(where) != json_error_invalid_syntax &&
        json_error_code(where) != json_error_end_of_input_expected)
        return NULL;
    if (last == '#' || last == '/') return "JSON has no comments";
    if (last == '\'') return "JSON strings take double quotes";
    if (last == '`') return "remove the Markdown code fence";
    if (last > 0x7f) return "a typographic quote, no-break space or similar character; use ASCII";
    if (strstr(where->text, "invalid escape") == where->text) return "write a backslash twice";
    if (strstr(where->text, "invalid token") == where->text)
        return "text takes double quotes; true, false and null are in lower case; JSON has no NaN, "
               "Infinity or leading zeros";
    while (before > 0 && text.data[before - 1] <= ' ')
        before--;
    if ((last == '}' || last == ']') && before > 0 && text.data[before - 1] == ',')
        return "JSON allows no comma after the last item";
    return NULL;
}

json_t *text_json_parse(struct bytes text, size_t flags, const char *name, struct error_line *error)
{
    const char *problem = encoding_problem(text);
    json_error_t where;

    if (problem != NULL) {
        (void)error_line_set(error, ERR_MALFORMED, "%s:1: %s", name, problem);
        return NULL;
    }
    if (text.len == 0) text.data = (const uint8_t *)""; /* an empty body has none */
    const size_t mark = match(text, 0, BYTE_ORDER_MARK);
    text = (struct bytes){text.data + mark, text.len - mark};
    json_t *json = json_parse(&where, text, flags);
    if (json != NULL) return json;
    problem = json_problem(text, &where);
    (void)error_line_set(error, ERR_MALFORMED, "%s:%d: %s%s%s", name, where.line,
                         error_line_unquoted(where.text), problem == NULL ? "" : ": ",
                         problem == NULL ? "" : problem);
    return NULL;
}

enum status text_json_read(json_t **ret,
                           const char *name,
                           FILE *stream,
                           size_t bytes_max,
                           struct error_line *error)
{
    uint8_t *text = malloc(bytes_max + 1);
    enum status status = OK;

    CHECK(text != NULL);
    const size_t len = fread(text, 1, bytes_max + 1, stream);
    if (ferror(stream))
        status = error_line_set(error, ERR_IO, "%s: %s", name, strerror(errno));
    else if (len > bytes_max)
        status = error_line_set(error, ERR_TOO_LARGE, "%s: larger than %g MiB", name,
                                (double)bytes_max / (1 << 20));
    else if ((*ret = text_json_parse((struct bytes){text, len}, JSON_REJECT_DUPLICATES, name,
                                     error)) == NULL)
        status = ERR_MALFORMED;
    free(text);
    return status;
}

/* ---- lines ----------------------------------------------------------------------------------- */

/* The length of the blank at `at`, or 0. Files that were concatenated have byte order marks inside. */
static size_t blank_len(struct bytes line, size_t at)
{
    return match(line, at, " ") + match(line, at, "\t") + match(line, at, NO_BREAK_SPACE) +
           match(line, at, BYTE_ORDER_MARK);
}

/* Cuts the first line off, without its end. */
static struct bytes cut_line(struct bytes *rest)
{
    struct bytes line = {rest->data, 0};

    while (line.len < rest->len && line.data[line.len] != '\n' && line.data[line.len] != '\r')
        line.len++;
    const size_t end_len = match(*rest, line.len, "\r\n") > 0 ? 2 : line.len < rest->len;
    rest->data += line.len + end_len;
    rest->len -= line.len + end_len;
    return line;
}

static struct bytes trim(struct bytes line)
{
    size_t begin = 0, end = 0;

    for (size_t at = 0; at < line.len;) {
        const size_t blank = blank_len(line, at);
        if (blank == 0 && end == 0) begin = at;
        at += blank > 0 ? blank : 1;
        if (blank == 0) end = at;
    }
    return (struct bytes){line.data + begin, end - begin};
}

enum status text_file_normalize(struct text_file *file, const char *path, struct error_line *error)
{
    struct bytes rest = {(const uint8_t *)file->text, file->len};
    const char *problem = encoding_problem(rest);
    size_t len = 0;

    if (problem != NULL) return error_line_set(error, ERR_MALFORMED, "%s: %s", path, problem);
    while (rest.len > 0) {
        const struct bytes line = trim(cut_line(&rest));
        memmove(file->text + len, line.data, line.len);
        len += line.len;
        if (line.len > 0 && len < file->len) file->text[len++] = '\n';
    }
    sodium_memzero(file->text + len, file->len - len);
    file->len = len;
    return len > 0 ? OK : error_line_set(error, ERR_MALFORMED, "%s: the file is empty", path);
}

/* Words up to a comment. NULL, or what is wrong with the line. */
static const char *split(struct text_line *ret_line, struct bytes line)
{
    size_t at = 0;

    ret_line->count = 0;
    for (size_t i = 0; i < line.len; i++)
        if ((line.data[i] < ' ' && line.data[i] != '\t') || line.data[i] == 0x7f)
            return "a control character; expected plain text";
    for (;;) {
        while (blank_len(line, at) > 0)
            at += blank_len(line, at);
        if (at == line.len || line.data[at] == '#') return NULL;
        if (ret_line->count == TEXT_WORDS_MAX) return "more than 8 words; a comment begins with #";
        const size_t begin = at;
        for (; at < line.len && blank_len(line, at) == 0 && line.data[at] != '#'; at++)
            if (line.data[at] > '~') return "a character that is not ASCII, outside a # comment";
        ret_line->words[ret_line->count++] = (struct bytes){line.data + begin, at - begin};
    }
}

enum status text_lines_next(struct text_line *ret_line, struct text_lines *lines)
{
    while (lines->rest.len > 0) {
        lines->problem = lines->number == 0 ? encoding_problem(lines->rest) : NULL;
        const struct bytes line = cut_line(&lines->rest);

        lines->number++;
        if (lines->problem == NULL) lines->problem = split(ret_line, line);
        if (lines->problem != NULL) return ERR_MALFORMED;
        if (ret_line->count > 0) return OK;
    }
    return ERR_NOT_FOUND;
}

bool text_hex_decode(void *ret, size_t len, struct bytes word)
{
    const size_t prefix = match(word, 0, "0x") + match(word, 0, "0X");

    return hex_decode(ret, len, (const char *)word.data + prefix, word.len - prefix);
}

const char *text_hex_digits(const char *text)
{
    return text[0] == '0' && (text[1] == 'x' || text[1] == 'X') ? text + 2 : text;
}

enum status text_lines_error(struct error_line *error,
                             const char *path,
                             const struct text_lines *lines,
                             const char *text)
{
    return error_line_set(error, ERR_MALFORMED, "%s:%u: %s", path, lines->number, text);
}

bool text_is_name(struct bytes word, size_t bytes_max)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

    if (word.len == 0 || word.len > bytes_max) return false;
    for (size_t i = 0; i < word.len; i++)
        if (memchr(allowed, word.data[i], sizeof allowed - 1) == NULL) return false;
    return true;
}

enum status file_replace(const char *path, struct bytes content, struct error_line *error)
{
    const enum status status = file_write_atomic(path, &content, 1, FILE_DURABLE);

    if (status == OK) return OK;
    if (status == ERR_TOO_LARGE)
        return error_line_set(error, ERR_IO, "%s: the path is too long", path);
    return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
}
