#include "common/access/allow_list.h"

#include <stdlib.h>

#include "common/config/config.h"
#include "common/format/format.h"

/* Copies VALUE of "name=VALUE"; false for another word. */
static bool value_of(char *ret, size_t capacity, struct bytes word, const char *name)
{
    const size_t at = strlen(name);

    if (word.len <= at || word.len - at > capacity || memcmp(word.data, name, at) != 0 ||
        word.data[at] != '=')
        return false;
    memcpy(ret, word.data + at + 1, word.len - at - 1);
    ret[word.len - at - 1] = '\0';
    return true;
}

/* NULL, or what is wrong with the word. */
static const char *read_limit(struct allow_entry *entry, struct bytes word)
{
    static const char expected[] =
        "expected transactions=NUMBER or bytes=SIZE, once each, after the key";
    const char *problem = "";
    char value[64];

    if (!entry->has_transactions && value_of(value, sizeof value, word, "transactions")) {
        entry->has_transactions = true;
        problem = quantity_number(&entry->rates.transactions, value);
    } else if (!entry->has_bytes && value_of(value, sizeof value, word, "bytes")) {
        entry->has_bytes = true;
        problem = quantity_size(&entry->rates.bytes, value);
    }
    if (problem != NULL) return *problem == '\0' ? expected : problem;
    return u64_max(entry->rates.transactions, entry->rates.bytes) > RATE_MAX ? expected : NULL;
}

/* NULL, or what is wrong with the line. */
static const char *read_line(struct allow_entry *ret, const struct text_line *line)
{
    *ret = (struct allow_entry){.has_bytes = false};
    if (!text_is_name(line->words[0], ALLOW_NAME_BYTES_MAX))
        return "expected a name of at most 32 letters, digits, dots, dashes and underscores";
    memcpy(ret->name, line->words[0].data, line->words[0].len);
    if (line->count < 2 || !text_hex_decode(ret->key.bytes, sizeof ret->key.bytes, line->words[1]))
        return "expected a public key of 64 hex digits after the name";
    if (!crypto_key_is_valid(&ret->key)) return "the key is not a good Ed25519 public key";
    for (size_t i = 2; i < line->count; i++) {
        const char *problem = read_limit(ret, line->words[i]);
        if (problem != NULL) return problem;
    }
    return NULL;
}

static int compare(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct public_key));
}
_Static_assert(offsetof(struct allow_entry, key) == 0, "compare looks at the key");

static bool has_name(const struct allow_list *list, const char *name)
{
    for (size_t i = 0; i < list->count; i++)
        if (strcmp(list->entries[i].name, name) == 0) return true;
    return false;
}

static const char *add_line(struct allow_list *list, const struct text_line *line)
{
    struct allow_entry entry;
    const char *wrong = read_line(&entry, line);

    if (wrong != NULL) return wrong;
    if (list->count == ALLOW_ENTRIES_MAX) return "more than 4096 keys";
    if (has_name(list, entry.name)) return "the name is taken by a line above";
    if (list->count % 64 == 0) {
        list->entries = realloc(list->entries, (list->count + 64) * sizeof *list->entries);
        CHECK(list->entries != NULL);
    }
    list->entries[list->count++] = entry;
    return NULL;
}

/* Sorts; the name of a key that is there twice, or NULL. */
static const char *sort(struct allow_list *list)
{
    qsort(list->entries, list->count, sizeof *list->entries, compare);
    for (size_t i = 1; i < list->count; i++)
        if (compare(&list->entries[i - 1], &list->entries[i]) == 0) return list->entries[i].name;
    return NULL;
}

enum status allow_list_parse(struct allow_list **ret_list,
                             const char *path,
                             struct bytes text,
                             struct error_line *error)
{
    struct text_lines lines = {.rest = text};
    struct text_line line;
    const char *wrong = NULL;
    enum status status = OK;
    struct allow_list *list = calloc(1, sizeof *list);

    CHECK(list != NULL);
    while (wrong == NULL && (status = text_lines_next(&line, &lines)) != ERR_NOT_FOUND)
        wrong = status == OK ? add_line(list, &line) : lines.problem;
    status = OK;
    if (wrong != NULL) {
        status = text_lines_error(error, path, &lines, wrong);
    } else if (list->count == 0) {
        status = error_line_set(error, ERR_MALFORMED, "%s: holds no key", path);
    } else if ((wrong = sort(list)) != NULL) {
        status = error_line_set(error, ERR_MALFORMED, "%s: %s: another name has the same key", path,
                                wrong);
    }
    if (status == OK) {
        *ret_list = list;
    } else {
        allow_list_free(list);
    }
    return status;
}

enum status allow_list_load(struct allow_list **ret_list,
                            const char *path,
                            struct error_line *error)
{
    struct text_file file;
    enum status status = text_file_read(&file, path, ALLOW_FILE_BYTES_MAX, false, error);

    if (status != OK) return status;
    struct bytes text = {(const uint8_t *)file.text, file.len};
    status = allow_list_parse(ret_list, path, text, error);
    text_file_free(&file);
    return status;
}

void allow_list_free(struct allow_list *list)
{
    if (list == NULL) return;
    free(list->entries);
    free(list);
}
