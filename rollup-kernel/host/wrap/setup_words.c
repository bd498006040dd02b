/* Reads the `set` instructions of a file that the installer refuses, because users have such files from earlier releases. It takes
 * keys and scalars in their order, so indentation, tabs, dashes, commas and a 0x do not matter. It refuses what could mean
 * something else: a scalar in brackets or in a list, one that a # cuts, and a list that stays open, as in a cut file. */
#include "rollup-kernel/host/wrap/module.h"
#include "rollup-kernel/host/wrap/setup.h"

struct words {
    struct text_lines lines;
    struct text_line line;
    const uint8_t *end; /* of the text */
    size_t next;        /* word of the line */
    struct bytes token; /* without punctuation and quotes */
    bool is_key;
    bool follows_punctuation;
    int32_t lists; /* that are open */
    bool failed;
};

/* As in `00#ff`, where YAML sees no comment. */
static bool is_cut(const struct words *words, struct bytes word)
{
    const uint8_t *after = word.data + word.len;

    return words->end - after >= 2 && after[0] == '#' && after[1] > ' ';
}

/* False for a word that is only punctuation. */
static bool take_word(struct words *words, struct bytes word)
{
    for (; word.len > 0 && strchr("[{,", word.data[0]) != NULL; word.data++, word.len--) {
        words->lists += word.data[0] == '[';
        words->follows_punctuation = true;
    }
    for (; word.len > 0 && strchr("]},", word.data[word.len - 1]) != NULL; word.len--)
        words->lists -= word.data[word.len - 1] == ']';
    if (word.len == 0 || module_name_is(word, "-") || module_name_is(word, "---")) {
        words->follows_punctuation = true;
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
    words->follows_punctuation = false;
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
    if (scalar->data != NULL || !advance(words)) return false;
    *scalar = words->token;
    return !words->is_key && !words->follows_punctuation && !is_cut(words, words->token);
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

bool setup_read_words(struct writer *encoded, struct bytes text)
{
    struct words words = {.lines = {.rest = text}, .end = text.data + text.len};

    if (!advance(&words) || !is_at_key(&words, "instructions")) return false;
    while (advance(&words))
        if (!is_at_key(&words, "set") || !read_set(encoded, &words)) return false;
    return !words.failed && words.lists <= 0 && !encoded->failed;
}
