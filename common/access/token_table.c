#include "common/access/token_table.h"

#include <sodium/utils.h>
#include <stdlib.h>
#include <strings.h>

#include "common/config/config.h"
#include "common/format/format.h"

struct entry {
    struct digest digest; /* of the token */
    uint8_t rights;       /* bits 1 << enum token_right */
    uint32_t namespaces;  /* a bit for each that it may use */
    uint8_t name_len;
    char name[TOKEN_NAME_BYTES_MAX];
};

struct token_table {
    size_t count;
    struct entry entries[2 * TOKENS_MAX]; /* of two files, after token_table_merge */
};

bool token_is_valid(struct bytes word)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~+/=";

    if (word.len < TOKEN_BYTES_MIN || word.len > TOKEN_BYTES_MAX) return false;
    for (size_t i = 0; i < word.len; i++)
        if (memchr(allowed, word.data[i], sizeof allowed - 1) == NULL) return false;
    return true;
}

static bool is_word(struct bytes word, const char *text)
{
    return word.len == strlen(text) && memcmp(word.data, text, word.len) == 0;
}

static bool read_right(uint8_t *rights, struct bytes word)
{
    static const struct {
        const char *name;
        uint8_t rights;
    } known[] = {
        {"read", 1u << TOKEN_READ},
        {"submit", 1u << TOKEN_SUBMIT},
        {"admin", 1u << TOKEN_ADMIN | 1u << TOKEN_READ | 1u << TOKEN_SUBMIT},
    };

    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (!is_word(word, known[i].name)) continue;
        *rights |= known[i].rights;
        return true;
    }
    return false;
}

/* The part after "namespaces=" or "namespace="; no data if the word is something else. */
static struct bytes binding_of(struct bytes word)
{
    const uint8_t *equals = memchr(word.data, '=', word.len);
    const struct bytes name = {word.data, equals == NULL ? 0 : (size_t)(equals - word.data)};

    if (!is_word(name, "namespaces") && !is_word(name, "namespace")) return (struct bytes){NULL, 0};
    return (struct bytes){equals + 1, word.len - name.len - 1};
}

static bool read_namespaces(uint32_t *namespaces, struct bytes list)
{
    uint32_t ns = 0, digits = 0;

    for (size_t i = 0; i <= list.len; i++) {
        if (i == list.len || list.data[i] == ',') {
            if (digits == 0) return false;
            *namespaces |= 1u << ns;
            ns = digits = 0;
            continue;
        }
        if (list.data[i] < '0' || list.data[i] > '9') return false;
        ns = 10 * ns + (uint32_t)(list.data[i] - '0');
        digits++;
        if (ns >= NAMESPACES_MAX) return false;
    }
    return true;
}

/* NULL, or what is wrong with the words after the token. */
static const char *read_grants(struct entry *entry, const struct text_line *line)
{
    for (size_t i = 2; i < line->count; i++) {
        const struct bytes binding = binding_of(line->words[i]);

        if (binding.data != NULL && !read_namespaces(&entry->namespaces, binding))
            return "expected numbers from 0 to 31 after namespaces=, with commas and no spaces";
        if (binding.data == NULL && !read_right(&entry->rights, line->words[i]))
            return "a right is not one of read, submit, admin, or namespaces=N,N";
    }
    if (entry->namespaces == 0) entry->namespaces = UINT32_MAX;
    return entry->rights == 0 ? "expected read, submit or admin at the end of the line" : NULL;
}

static bool is_taken(const struct token_table *table, const struct entry *entry)
{
    for (size_t i = 0; i < table->count; i++) {
        const struct entry *other = &table->entries[i];
        if (digest_equal(&other->digest, &entry->digest)) return true;
        if (other->name_len == entry->name_len &&
            memcmp(other->name, entry->name, entry->name_len) == 0)
            return true;
    }
    return false;
}

struct token_table *token_table_new(void)
{
    struct token_table *table = calloc(1, sizeof *table);

    CHECK(table != NULL);
    return table;
}

const char *token_table_add(struct token_table *table, const struct text_line *line)
{
    struct entry entry = {.rights = 0};

    if (!text_is_name(line->words[0], TOKEN_NAME_BYTES_MAX))
        return "expected a name of at most 32 letters, digits, dots, dashes and underscores";
    if (line->count < 2 || !token_is_valid(line->words[1]))
        return "expected a token of 16 to 256 letters, digits and -._~+/= after the name";
    const char *wrong = read_grants(&entry, line);
    if (wrong != NULL) return wrong;
    entry.name_len = (uint8_t)line->words[0].len;
    memcpy(entry.name, line->words[0].data, line->words[0].len);
    crypto_hash_one(&entry.digest, line->words[1].data, line->words[1].len);
    if (is_taken(table, &entry)) return "the name, key or token is taken by a line above";
    if (table->count == TOKENS_MAX) return "more than 1024 tokens";
    table->entries[table->count++] = entry;
    return NULL;
}

enum status token_table_parse(struct token_table **ret_table,
                              const char *path,
                              struct bytes text,
                              struct error_line *error)
{
    struct text_lines lines = {.rest = text};
    struct text_line line;
    const char *wrong = NULL;
    enum status status;
    struct token_table *table = token_table_new();

    while (wrong == NULL && (status = text_lines_next(&line, &lines)) != ERR_NOT_FOUND)
        wrong = status == OK ? token_table_add(table, &line) : lines.problem;
    if (wrong == NULL && table->count > 0) {
        *ret_table = table;
        return OK;
    }
    token_table_free(table);
    if (wrong != NULL) return text_lines_error(error, path, &lines, wrong);
    return error_line_set(error, ERR_MALFORMED, "%s: holds no token", path);
}

enum status token_table_load(struct token_table **ret_table,
                             const char *path,
                             struct error_line *error)
{
    struct text_file file;
    enum status status = text_file_read(&file, path, TOKEN_FILE_BYTES_MAX, true, error);

    if (status != OK) return status;
    struct bytes text = {(const uint8_t *)file.text, file.len};
    status = token_table_parse(ret_table, path, text, error);
    text_file_free(&file);
    return status;
}

struct token_table *token_table_clone(const struct token_table *table)
{
    if (table == NULL) return NULL;
    struct token_table *clone = malloc(sizeof *clone);
    CHECK(clone != NULL);
    *clone = *table;
    return clone;
}

void token_table_merge(struct token_table *table, const struct token_table *other)
{
    if (other == NULL) return;
    CHECK(table->count <= TOKENS_MAX && other->count <= TOKENS_MAX);
    memcpy(table->entries + table->count, other->entries, other->count * sizeof *other->entries);
    table->count += other->count;
}

void token_table_free(struct token_table *table)
{
    free(table);
}

size_t token_table_count(const struct token_table *table)
{
    return table->count;
}

/* What a token may do. `namespaces` is 0 only for an unknown one. */
struct grant {
    unsigned rights;
    uint32_t namespaces;
};

static struct grant find_grant(const struct token_table *table, struct bytes authorization)
{
    static const char scheme[] = "Bearer ";
    const size_t scheme_len = sizeof scheme - 1;
    struct grant grant = {0, 0};
    struct digest digest;

    if (authorization.len <= scheme_len ||
        strncasecmp((const char *)authorization.data, scheme, scheme_len) != 0)
        return grant;
    if (authorization.len - scheme_len > TOKEN_BYTES_MAX) return grant;
    crypto_hash_one(&digest, authorization.data + scheme_len, authorization.len - scheme_len);
    /* Every entry is looked at, found or not. */
    for (size_t i = 0; i < table->count; i++) {
        const struct entry *entry = &table->entries[i];
        unsigned same = sodium_memcmp(entry->digest.bytes, digest.bytes, sizeof digest.bytes) == 0;
        grant.rights |= (0u - same) & entry->rights;
        grant.namespaces |= (0u - same) & entry->namespaces;
    }
    return grant;
}

enum token_answer token_table_judge(const struct token_table *table,
                                    enum token_right right,
                                    struct bytes authorization)
{
    if (right == TOKEN_OPEN) return TOKEN_GOOD;
    const struct grant grant = find_grant(table, authorization);
    if (grant.namespaces == 0) return TOKEN_UNKNOWN;
    return (grant.rights >> right & 1u) != 0 ? TOKEN_GOOD : TOKEN_FORBIDDEN;
}

bool token_table_has_namespace(const struct token_table *table,
                               namespace_t ns,
                               struct bytes authorization)
{
    return (find_grant(table, authorization).namespaces >> ns & 1u) != 0;
}

void token_table_restrict(struct token_table *table, namespace_t ns)
{
    for (size_t i = 0; i < table->count; i++)
        if ((table->entries[i].namespaces >> ns & 1u) == 0) table->entries[i].rights = 0;
}
