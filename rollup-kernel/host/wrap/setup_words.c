/* Reads the `set` instructions of a file as release 0.3.0 did, because users have such files. It takes keys and scalars in their
 * order, so indentation, tabs, dashes, brackets, commas and a 0x do not matter. It also notes what could mean something else. */
#include "rollup-kernel/host/wrap/module.h"
#include "rollup-kernel/host/wrap/setup.h"

struct words {
    struct text_lines lines;
    struct text_line line;
    size_t next;        /* word of the line */
    struct bytes token; /* without punctuation and quotes */
    bool is_key;
    bool follows_brace;
    bool follows_list_mark; /* [ or a dash */
    bool ends_with_comma;   /* the text so far */
    int32_t lists;          /* that are open */
    bool failed;
    struct setup_doubt doubt;
};

static void note_doubt(struct words *words, const char *problem)
{
    if (words->doubt.problem == NULL)
        words->doubt = (struct setup_doubt){problem, words->lines.number};
}

/* The text ends with a zero byte. */
static bool is_all(const uint8_t *text, size_t len, const char *allowed)
{
    return len > 0 && strspn((const char *)text, allowed) >= len;
}

static void check_value(struct words *words)
{
    const struct bytes value = words->token;
    const uint8_t *after = value.data + value.len;

    if (words->follows_brace && value.len > 0 && value.data[0] > '9')
        note_doubt(words, "value: expected pairs of hex digits, not a {{ template }}");
    if (words->follows_list_mark && is_all(value.data, value.len, "0123456789") &&
        value.data[0] != '0')
        note_doubt(words, "value: expected pairs of hex digits, not a list of decimal numbers");
    if (after[0] != '#') return;
    const size_t digits = strcspn((const char *)after + 1, " \t\r\n");

    /* An odd number of digits cannot be the rest of a value. */
    if (digits % 2 == 0 && is_all(after + 1, digits, "0123456789abcdefABCDEF"))
        note_doubt(words, "value: expected pairs of hex digits; put a space before a # comment");
}

/* False for a word that is only punctuation. */
static bool take_word(struct words *words, struct bytes word)
{
    words->ends_with_comma = word.data[word.len - 1] == ',';
    for (; word.len > 0 && strchr("[{,", word.data[0]) != NULL; word.data++, word.len--) {
        words->lists += word.data[0] == '[';
        words->follows_list_mark |= word.data[0] == '[';
        words->follows_brace |= word.data[0] == '{';
    }
    for (; word.len > 0 && strchr("]},", word.data[word.len - 1]) != NULL; word.len--)
        words->lists -= word.data[word.len - 1] == ']';
    if (word.len == 0 || module_name_is(word, "-") || module_name_is(word, "---")) {
        words->follows_list_mark |= word.len == 1;
        return false;
    }
    words->is_key = word.data[word.len - 1] == ':';
    word.len -= words->is_key;
    if (word.len >= 2 && strchr("\"'", word.data[0]) != NULL &&
        word.data[word.len - 1] == word.data[0])
        word = (struct bytes){word.data + 1, word.len - 2};
    words->token = word;
    return true;
}

/* False at the end of the text. */
static bool advance(struct words *words)
{
    words->follows_brace = words->follows_list_mark = false;
    for (;;) {
        while (words->next < words->line.count)
            if (take_word(words, words->line.words[words->next++])) return true;
        const enum status status = text_lines_next(&words->line, &words->lines);

        words->next = 0;
        words->failed = status == ERR_MALFORMED;
        if (status != OK) return false;
    }
}

static bool is_at_key(const struct words *words, const char *key)
{
    return words->is_key && module_name_is(words->token, key);
}

static bool read_scalar(struct bytes *scalar, struct words *words)
{
    const bool is_value = is_at_key(words, "value");

    if (scalar->data != NULL || !advance(words) || words->is_key) return false;
    *scalar = words->token;
    if (is_value) check_value(words);
    return true;
}

static bool read_set(struct writer *encoded, struct words *words)
{
    struct bytes path = {NULL, 0}, digits = {NULL, 0};

    while (path.data == NULL || digits.data == NULL) {
        if (!advance(words) || !(is_at_key(words, "to") || is_at_key(words, "value"))) return false;
        if (!read_scalar(is_at_key(words, "to") ? &path : &digits, words)) return false;
    }
    if (digits.len >= 2 && memcmp(digits.data, "0x", 2) == 0)
        digits = (struct bytes){digits.data + 2, digits.len - 2};
    return setup_check_path(path) == NULL && setup_add_set(encoded, path, digits);
}

bool setup_read_words(struct writer *encoded, struct setup_doubt *ret_doubt, struct bytes text)
{
    struct words words = {.lines = {.rest = text}};

    CHECK(text.data[text.len] == 0);
    if (!advance(&words) || !is_at_key(&words, "instructions")) return false;
    while (advance(&words))
        if (!is_at_key(&words, "set") || !read_set(encoded, &words)) return false;
    if (words.lists > 0 && words.ends_with_comma)
        note_doubt(&words, "the file is cut off; expected another instruction or a ]");
    *ret_doubt = words.doubt;
    return !words.failed && !encoded->failed;
}
