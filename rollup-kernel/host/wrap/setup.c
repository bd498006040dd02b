/* Reads the setup file of Tezos' smart-rollup-installer:
 *
 *     instructions:
 *       - set:
 *           value: 00ff
 *           to: /path
 *
 * This is no YAML parser. It takes the keys and scalars in their order, in block or flow style, and refuses any other word. */
#include <stdlib.h>

#include "rollup-kernel/host/durable.h"
#include "rollup-kernel/host/wrap/module.h"
#include "rollup-kernel/host/wrap/wrap.h"

#define FILE_BYTES_MAX (2 * WRAP_BYTES_MAX)

struct parser {
    struct text_lines lines;
    struct text_line line;
    size_t next;        /* word of the line */
    struct bytes token; /* without punctuation and quotes */
    bool is_key;
    bool is_at_end;
    const char *problem;
};

const char *wrap_check_setup_path(struct bytes path)
{
    static const char *const reserved[] = {WRAPPED_PREFIX, "/kernel", "/readonly"};

    if (durable_check_path(path) != 0)
        return "expected a path like /a/b, of at most 240 letters, digits, dots, dashes and "
               "underscores";
    for (size_t i = 0; i < sizeof reserved / sizeof reserved[0]; i++) {
        const size_t len = strlen(reserved[i]);

        if (path.len >= len && memcmp(path.data, reserved[i], len) == 0 &&
            (path.len == len || path.data[len] == '/'))
            return "expected a path outside /dsn, /kernel and /readonly";
    }
    return NULL;
}

static void fail(struct parser *parser, const char *problem)
{
    if (parser->problem == NULL) parser->problem = problem;
    parser->is_at_end = true;
}

/* False for a word that is only punctuation. */
static bool take_word(struct parser *parser, struct bytes word)
{
    while (word.len > 0 && strchr("[{,", word.data[0]) != NULL)
        word = (struct bytes){word.data + 1, word.len - 1};
    while (word.len > 0 && strchr("]},", word.data[word.len - 1]) != NULL)
        word.len--;
    if (word.len == 0 || module_name_is(word, "-") || module_name_is(word, "---")) return false;
    parser->is_key = word.data[word.len - 1] == ':';
    word.len -= parser->is_key;
    if (word.len >= 2 && strchr("\"'", word.data[0]) != NULL &&
        word.data[word.len - 1] == word.data[0])
        word = (struct bytes){word.data + 1, word.len - 2};
    parser->token = word;
    return true;
}

static void advance(struct parser *parser)
{
    while (!parser->is_at_end) {
        if (parser->next < parser->line.count) {
            if (take_word(parser, parser->line.words[parser->next++])) return;
            continue;
        }
        const enum status status = text_lines_next(&parser->line, &parser->lines);

        parser->next = 0;
        parser->is_at_end = status != OK;
        if (status == ERR_MALFORMED) fail(parser, parser->lines.problem);
    }
}

static bool is_at_key(const struct parser *parser, const char *key)
{
    return !parser->is_at_end && parser->is_key && module_name_is(parser->token, key);
}

static struct bytes read_path(struct parser *parser)
{
    advance(parser);
    const char *problem = parser->is_at_end || parser->is_key
                              ? "expected a path after to:"
                              : wrap_check_setup_path(parser->token);

    if (problem != NULL) fail(parser, problem);
    return parser->token;
}

static struct bytes read_digits(struct parser *parser)
{
    static const char problem[] = "value: expected pairs of hex digits on one line, or \"\"";
    uint8_t byte;

    advance(parser);
    struct bytes digits = parser->token;

    if (digits.len >= 2 && memcmp(digits.data, "0x", 2) == 0)
        digits = (struct bytes){digits.data + 2, digits.len - 2};
    if (parser->is_at_end || parser->is_key || digits.len % 2 != 0) fail(parser, problem);
    for (size_t i = 0; i < digits.len && !parser->is_at_end; i += 2)
        if (!hex_decode(&byte, 1, (const char *)digits.data + i, 2)) fail(parser, problem);
    return digits;
}

static void read_set(struct writer *writer, struct parser *parser)
{
    struct bytes path = {NULL, 0}, digits = {NULL, 0};
    uint8_t byte;

    for (int fields = 0; fields < 2; fields++) {
        advance(parser);
        if (path.data == NULL && is_at_key(parser, "to"))
            path = read_path(parser);
        else if (digits.data == NULL && is_at_key(parser, "value"))
            digits = read_digits(parser);
        else
            fail(parser, "set: expected value: and to:, once each");
    }
    if (parser->problem != NULL) return;
    writer_u8(writer, (uint8_t)path.len);
    writer_copy(writer, path.data, path.len);
    writer_u32(writer, (uint32_t)(digits.len / 2));
    for (size_t i = 0; i < digits.len; i += 2) {
        (void)hex_decode(&byte, 1, (const char *)digits.data + i, 2);
        writer_u8(writer, byte);
    }
}

static void read_instructions(struct writer *writer, struct parser *parser)
{
    advance(parser);
    if (!is_at_key(parser, "instructions"))
        fail(parser, "expected instructions:, as in a setup file of smart-rollup-installer");
    for (advance(parser); !parser->is_at_end; advance(parser)) {
        if (is_at_key(parser, "set"))
            read_set(writer, parser);
        else if (is_at_key(parser, "move") || is_at_key(parser, "reveal"))
            fail(parser, "move and reveal are not supported; give the final value with set");
        else
            fail(parser, "expected - set:, or the end of the file; a value must be on one line");
    }
}

enum status wrap_read_setup(uint8_t **ret_setup,
                            size_t *ret_len,
                            const char *file,
                            struct error_line *error)
{
    struct text_file text;
    enum status status = text_file_read(&text, file, FILE_BYTES_MAX, false, error);

    if (status != OK) return status;
    uint8_t *setup = malloc(text.len + 1); /* an instruction is longer than its encoding */
    CHECK(setup != NULL);
    struct writer writer = writer_make(setup, text.len + 1);
    struct parser parser = {.lines = {.rest = {(const uint8_t *)text.text, text.len}}};

    read_instructions(&writer, &parser);
    CHECK(!writer.failed);
    if (parser.problem == NULL) {
        *ret_setup = setup;
        *ret_len = writer.len;
    } else {
        status = text_lines_error(error, file, &parser.lines, parser.problem);
        free(setup);
    }
    text_file_free(&text);
    return status;
}
