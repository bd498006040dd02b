/* Reads a setup file by the rules of the crate tezos-smart-rollup-installer-config, which derives them with serde_yaml. */
#include <math.h>
#include <stdlib.h>

#include "rollup-kernel/host/wrap/document.h"
#include "rollup-kernel/host/wrap/module.h"
#include "rollup-kernel/host/wrap/setup.h"

/* An alias makes the reader visit the keys of a map again. */
#define KEYS_MAX DOCUMENT_NODES_MAX

/* Of a key in a message, and of a scalar that is tested for being a number. */
#define SHOWN_BYTES_MAX  40
#define NUMBER_BYTES_MAX 128u

enum key { INSTRUCTIONS, SET, MOVE, REVEAL, VALUE, FROM, TO, OTHER, KEYS };
static const char *const names[] = {"instructions", "set", "move", "reveal", "value", "from", "to"};

struct walk {
    struct setup_reader *reader;
    struct document document;
    uint32_t keys;
};

/* The last entry of each key in a map. */
struct entries {
    uint32_t total;
    uint32_t count[KEYS];
    const struct document_node *key[KEYS];
    const struct document_node *value[KEYS];
    const struct document_node *tagged; /* a key but set and move whose value has a local tag */
};

static enum status refuse(const struct walk *walk,
                          const struct document_node *node,
                          const char *problem)
{
    (void)error_line_set(walk->reader->error, ERR_MALFORMED, "%s:%u: %s", walk->reader->file,
                         node->line, problem);
    return ERR_MALFORMED;
}

static void warn_of_key(const struct walk *walk, const struct document_node *key)
{
    if (key == NULL || walk->reader->warning->text[0] != '\0') return;
    (void)error_line_set(walk->reader->warning, OK,
                         "%s:%u: the key \"%.*s\" has no effect here, as in "
                         "smart-rollup-installer; check its name and indentation",
                         walk->reader->file, key->line, SHOWN_BYTES_MAX,
                         document_text(&walk->document, key).data);
}

/* For what the installer refuses, although its meaning is clear. */
static void warn_of_habit(const struct setup_reader *reader, uint32_t line, const char *habit)
{
    if (reader->warning->text[0] != '\0') return;
    (void)error_line_set(reader->warning, OK,
                         "%s:%u: %s was skipped, but smart-rollup-installer refuses it",
                         reader->file, line, habit);
}

static bool skip_prefix(struct bytes *text, const char *prefix)
{
    const size_t len = strlen(prefix);

    if (text->len < len || memcmp(text->data, prefix, len) != 0) return false;
    *text = (struct bytes){text->data + len, text->len - len};
    return true;
}

/* ---- nodes ----------------------------------------------------------------------------------- */

static bool is_word(struct bytes text, const char *lower, const char *title, const char *upper)
{
    return module_name_is(text, lower) || module_name_is(text, title) ||
           module_name_is(text, upper);
}

/* To YAML, a no-break space is part of the key. */
static bool has_no_break_indent(struct bytes key)
{
    return key.len >= 2 && memcmp(key.data, "\xc2\xa0", 2) == 0;
}

/* To YAML, an indent of no-break spaces and the marks after it are part of the key. */
static bool looks_like_set(struct bytes key)
{
    static const char marks[] = " \t-[{,\"'";

    while (key.len > 0 && (key.data[0] >= 0x80 || strchr(marks, key.data[0]) != NULL))
        key = (struct bytes){key.data + 1, key.len - 1};
    while (key.len > 0 && strchr(marks, key.data[key.len - 1]) != NULL)
        key.len--;
    return module_name_is(key, "set");
}

static bool is_null(const struct walk *walk, const struct document_node *node)
{
    if (node == NULL) return true;
    if (!node->is_plain || node->tag > DOCUMENT_NULL_TAG) return false;
    const struct bytes text = document_text(&walk->document, node);

    if (text.len == 0) return node->tag == DOCUMENT_NO_TAG;
    return module_name_is(text, "~") || is_word(text, "null", "Null", "NULL");
}

/* Digits with a leading zero are a text. */
static bool is_number(struct bytes text)
{
    const char *start = (const char *)text.data;
    char *end;

    if (text.len > NUMBER_BYTES_MAX ||
        (text.len > 1 && start[0] == '0' && strspn(start, "0123456789") == text.len))
        return false;
    const double number = strtod(start, &end);

    return isfinite(number) && end == start + text.len;
}

/* Only the fields of a reveal have YAML's types. For the others, every scalar is a text. */
static bool is_text(const struct walk *walk, const struct document_node *node)
{
    if (node->kind != DOCUMENT_SCALAR) return false;
    if (node->tag != DOCUMENT_NO_TAG) return node->tag == DOCUMENT_TEXT_TAG;
    const struct bytes text = document_text(&walk->document, node);

    return !node->is_plain ||
           !(is_null(walk, node) || is_number(text) || is_word(text, "true", "True", "TRUE") ||
             is_word(text, "false", "False", "FALSE"));
}

static enum status read_map(struct entries *ret_entries,
                            struct walk *walk,
                            const struct document_node *map,
                            const char *expected)
{
    *ret_entries = (struct entries){0};
    if (map->kind != DOCUMENT_MAP) return refuse(walk, map, expected);
    for (const struct document_node *at = map + 1; at < document_after(map);
         at = document_after(document_after(at))) {
        const struct document_node *key = document_resolve(&walk->document, at);
        enum key name = 0;

        if (++walk->keys > KEYS_MAX)
            return refuse(walk, map,
                          "aliases repeat too much; expected at most 10000000 keys in all");
        if (key->kind != DOCUMENT_SCALAR) return refuse(walk, key, expected);
        while (name < OTHER && !module_name_is(document_text(&walk->document, key), names[name]))
            name++;
        const bool is_ignored = map == walk->document.nodes ? name != INSTRUCTIONS : name == OTHER;

        if (is_ignored && looks_like_set(document_text(&walk->document, key)))
            return refuse(walk, key,
                          "this set is outside the list; expected it below instructions:, "
                          "after a dash, and indented with ordinary spaces");
        if (is_ignored && walk->reader->outside_line == 0) walk->reader->outside_line = key->line;
        if (is_ignored && has_no_break_indent(document_text(&walk->document, key)))
            warn_of_key(walk, key);
        ret_entries->total++;
        ret_entries->count[name]++;
        ret_entries->key[name] = key;
        ret_entries->value[name] = document_resolve(&walk->document, document_after(at));
        if (name != SET && name != MOVE && ret_entries->value[name]->has_local_tag)
            ret_entries->tagged = key;
    }
    return OK;
}

/* The map has `first` and `to`, and nothing else. */
static enum status read_fields(struct entries *ret_fields,
                               struct walk *walk,
                               const struct document_node *map,
                               enum key first,
                               const char *expected)
{
    const enum status status = read_map(ret_fields, walk, map, expected);

    if (status != OK) return status;
    if (ret_fields->total == 2 && ret_fields->value[first] != NULL && ret_fields->value[TO] != NULL)
        return OK;
    return refuse(walk, ret_fields->key[OTHER] != NULL ? ret_fields->key[OTHER] : map, expected);
}

static enum status read_path(struct bytes *ret_path,
                             const struct walk *walk,
                             const struct document_node *node)
{
    *ret_path = node->kind == DOCUMENT_SCALAR ? document_text(&walk->document, node) : SETUP_EMPTY;
    const char *problem = setup_check_path(*ret_path);

    return problem == NULL ? OK : refuse(walk, node, problem);
}

/* ---- instructions ---------------------------------------------------------------------------- */

static enum status read_set(struct walk *walk, const struct document_node *map)
{
    struct entries fields;
    struct bytes to;
    enum status status =
        read_fields(&fields, walk, map, VALUE, "set: expected value: and to:, once each");

    if (status == OK) status = read_path(&to, walk, fields.value[TO]);
    if (status != OK) return status;
    const struct document_node *value = fields.value[VALUE];

    if (value->kind != DOCUMENT_SCALAR)
        return refuse(walk, value,
                      "value: expected pairs of hex digits, not a list, a map or a {{ template }}");
    struct bytes digits = document_text(&walk->document, value);

    if (skip_prefix(&digits, "0x")) warn_of_habit(walk->reader, value->line, "value: the 0x");
    struct writer *encoded = &walk->reader->encoded;

    if (!setup_add_set(encoded, to, digits))
        return refuse(walk, value,
                      "value: expected pairs of hex digits, without spaces or line breaks");
    if (encoded->failed) return OK; /* the caller reports that */
    const struct bytes added = {encoded->data + encoded->len - digits.len / 2, digits.len / 2};

    return setup_rules_check(walk->reader, fields.value[TO]->line, to, added);
}

static enum status read_move(struct walk *walk, const struct document_node *map)
{
    struct entries fields;
    struct bytes from, to;
    enum status status =
        read_fields(&fields, walk, map, FROM, "move: expected from: and to:, once each");

    if (status == OK) status = read_path(&from, walk, fields.value[FROM]);
    if (status == OK) status = read_path(&to, walk, fields.value[TO]);
    if (status == OK) setup_add_move(&walk->reader->encoded, from, to);
    return status;
}

static enum status read_reveal(const struct walk *walk, const struct entries *fields)
{
    const struct document_node *hash = fields->value[REVEAL];
    const struct bytes digits = document_text(&walk->document, hash);
    uint8_t root[PAGE_HASH_BYTES];
    struct error_line reason;
    struct bytes to;
    enum status status = read_path(&to, walk, fields->value[TO]);

    if (status != OK) return status;
    if (!hex_decode(root, sizeof root, (const char *)digits.data, digits.len) || root[0] != 0)
        return refuse(walk, hash,
                      "reveal: expected a root hash of 66 hex digits that begins with 00");
    status = setup_add_reveal(walk->reader, to, root, &reason);
    if (status == OK) return OK;
    return error_line_set(walk->reader->error, status, "%s:%u: reveal: %s", walk->reader->file,
                          hash->line, reason.text);
}

static enum status read_instruction(struct walk *walk, const struct document_node *map)
{
    static const char expected[] = "expected one instruction: set: or move: with its fields "
                                   "indented below it, or reveal: HASH with to: beside it";
    struct entries entries;
    const enum status status = read_map(&entries, walk, map, expected);

    if (status != OK) return status;
    const bool is_set = !is_null(walk, entries.value[SET]);
    const bool is_move = !is_null(walk, entries.value[MOVE]);
    const bool is_reveal = entries.count[REVEAL] == 1 && entries.count[TO] == 1 &&
                           is_text(walk, entries.value[REVEAL]) && is_text(walk, entries.value[TO]);

    if (is_set + is_move + is_reveal != 1 || entries.count[SET] > 1 || entries.count[MOVE] > 1)
        return refuse(walk, map, expected);
    if (entries.tagged != NULL)
        return refuse(walk, entries.tagged, "expected a value without a !tag");
    for (enum key key = 0; key < KEYS; key++)
        if (key != SET && key != MOVE && !(is_reveal && (key == REVEAL || key == TO)))
            warn_of_key(walk, entries.key[key]);
    if (!is_set && walk->reader->rules.count > 0)
        return refuse(walk, map, "expected set:, because the kernel has rules for each value");
    if (is_reveal) return read_reveal(walk, &entries);
    return is_set ? read_set(walk, entries.value[SET]) : read_move(walk, entries.value[MOVE]);
}

static enum status read_root(struct walk *walk, const struct document_node *root)
{
    static const char expected[] =
        "expected instructions: once, as in a setup file of smart-rollup-installer";
    struct entries entries;
    enum status status = read_map(&entries, walk, root, expected);
    const struct document_node *list = entries.value[INSTRUCTIONS];

    if (status != OK) return status;
    if (list == NULL) return refuse(walk, root, expected);
    if (entries.count[INSTRUCTIONS] > 1) return refuse(walk, entries.key[INSTRUCTIONS], expected);
    if (list->kind != DOCUMENT_LIST && !(list->is_plain && list->len == 0))
        return refuse(walk, list, "instructions: expected a list, with a dash before each item");
    for (enum key key = MOVE; key < OTHER; key++) /* other keys are the usual place for anchors */
        warn_of_key(walk, entries.key[key]);
    for (const struct document_node *at = list + 1; status == OK && at < document_after(list);
         at = document_after(at)) {
        status = read_instruction(walk, document_resolve(&walk->document, at));
        if (walk->reader->encoded.failed)
            return error_line_set(walk->reader->error, ERR_TOO_LARGE,
                                  "%s:%u: expected at most %zu bytes of paths and values, because "
                                  "the wrapped kernel holds them",
                                  walk->reader->file, at->line, WRAP_BYTES_MAX);
    }
    return status;
}

enum status setup_read_yaml(struct setup_reader *reader, struct bytes text)
{
    struct walk walk = {.reader = reader};

    if (skip_prefix(&text, "\xef\xbb\xbf")) warn_of_habit(reader, 1, "the byte order mark");
    enum status status = document_read(&walk.document, text, reader->file, reader->error);

    if (status == OK) status = read_root(&walk, walk.document.nodes);
    document_close(&walk.document);
    return status;
}
