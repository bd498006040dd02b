#include "common/config/key_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium/randombytes.h>
#include <sodium/utils.h>
#include <stdio.h>
#include <strings.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/config/text_file.h"
#include "common/directory.h"
#include "common/format/format.h"

#define KEY_DIGITS     (2 * KEY_SEED_BYTES)

#define FILE_BYTES_MAX 65536u

/* Of a public key, in the name of its file. */
#define NAME_BYTES 8u

void key_seed_random(uint8_t ret_seed[KEY_SEED_BYTES])
{
    randombytes_buf(ret_seed, KEY_SEED_BYTES);
}

enum status key_file_create(const char *path,
                            const uint8_t seed[KEY_SEED_BYTES],
                            struct error_line *error)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        enum status status = errno == EEXIST ? ERR_CONFLICT : ERR_IO;
        const char *why =
            errno == EEXIST ? "exists, a key file is never overwritten" : strerror(errno);
        return error_line_set(error, status, "%s: %s", path, why);
    }

    char line[KEY_DIGITS + 1];
    hex_encode(line, seed, KEY_SEED_BYTES);
    line[KEY_DIGITS] = '\n';
    bool written = write(fd, line, sizeof line) == (ssize_t)sizeof line && fsync(fd) == 0 &&
                   directory_sync_parent(path);
    int why = errno;
    sodium_memzero(line, sizeof line);
    close(fd);
    if (written) return OK;

    unlink(path);
    return error_line_set(error, ERR_IO, "%s: cannot write: %s", path, strerror(why));
}

static const char *const tezos_prefixes[] = {"unencrypted:", "encrypted:", "edsk",  "spsk",
                                             "p2sk",         "BLsk",       "edesk", "spesk",
                                             "p2esk",        "BLesk"};

/* What the first word of a file is, if not a key. The word itself may be a secret and is not shown. */
static const char *describe(struct bytes word)
{
    CHECK(word.data != NULL);
    /* A blank, a line end, a comment or the file's final 0 follows the word and ends each span. */
    const char *text = (const char *)word.data;
    const size_t prefix = strncasecmp(text, "0x", 2) == 0 ? 2 : 0;
    const size_t digits = strspn(text + prefix, "0123456789abcdefABCDEF");
    const size_t base64 =
        strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=");

    if (prefix + digits == word.len)
        return digits < KEY_DIGITS ? "it has too few hex digits" : "it has too many hex digits";
    if (strncmp(text, "-----", 5) == 0) return "this is a PEM file; dsn keygen makes a key";
    for (size_t i = 0; i < sizeof tezos_prefixes / sizeof tezos_prefixes[0]; i++)
        if (strncmp(text, tezos_prefixes[i], strlen(tezos_prefixes[i])) == 0)
            return "this is a Tezos key; dsn keygen makes a key";
    if (text[0] == '{' || (base64 == word.len && word.len % 4 == 0 && word.len >= 44 &&
                           word.len != KEY_DIGITS && prefix == 0))
        return "this is base64 or JSON, as in the Narwhal-based DSN, whose keys cannot be used; "
               "dsn keygen makes a new key";
    return "it has a character that is not a hex digit";
}

const char *key_word_decode(uint8_t *ret_seed, struct bytes word)
{
    return text_hex_decode(ret_seed, KEY_SEED_BYTES, word) ? NULL : describe(word);
}

/* NULL, or what is wrong with the text. */
static const char *parse_key(uint8_t *ret_seed,
                             struct text_lines *lines,
                             const struct key_form *form)
{
    struct text_line line;
    enum status status = text_lines_next(&line, lines);

    if (status != OK) return status == ERR_NOT_FOUND ? "the file holds no key" : lines->problem;
    const char *problem = form->decode(ret_seed, line.words[0]);
    if (problem != NULL) return problem;
    if (line.count == 1 && text_lines_next(&line, lines) == ERR_NOT_FOUND) return NULL;
    return "more text follows the key";
}

/* A limit of 1, and not 0: where dumps go to a program, Linux heeds no other. */
static void leave_no_dump(void)
{
    struct rlimit core;

    CHECK(getrlimit(RLIMIT_CORE, &core) == 0);
    core.rlim_cur = core.rlim_max < 1 ? core.rlim_max : 1;
    CHECK(setrlimit(RLIMIT_CORE, &core) == 0);
}

enum status key_file_read(uint8_t ret_seed[KEY_SEED_BYTES],
                          const char *path,
                          struct error_line *error)
{
    static const struct key_form form = {"one line of 64 hex digits", key_word_decode};

    return key_file_read_form(ret_seed, path, &form, error);
}

enum status key_file_read_form(uint8_t ret_seed[KEY_SEED_BYTES],
                               const char *path,
                               const struct key_form *form,
                               struct error_line *error)
{
    struct text_file file;
    uint8_t seed[KEY_SEED_BYTES];

    leave_no_dump();
    const enum status status = text_file_read(&file, path, FILE_BYTES_MAX, true, error);
    if (status != OK) return status;
    struct text_lines lines = {.rest = {(const uint8_t *)file.text, file.len}};
    const char *problem = parse_key(seed, &lines, form);
    if (problem == NULL) memcpy(ret_seed, seed, sizeof seed);
    sodium_memzero(seed, sizeof seed);
    text_file_free(&file);
    if (problem == NULL) return OK;
    return error_line_set(error, ERR_MALFORMED, "%s: expected %s; %s", path, form->expected,
                          problem);
}

/* The length of PATH in PATH.HEX; of any other path, all of it. */
static size_t stem_len(const char *path)
{
    const char *dot = strrchr(path, '.');
    uint8_t unused[NAME_BYTES];

    return dot != NULL && hex_decode(unused, sizeof unused, dot + 1, strlen(dot + 1))
               ? (size_t)(dot - path)
               : strlen(path);
}

void key_file_beside(char *ret, size_t len, const char *path, const struct public_key *key)
{
    char hex[2 * NAME_BYTES + 1];

    hex_encode(hex, key->bytes, NAME_BYTES);
    snprintf(ret, len, "%.*s.%s", (int)stem_len(path), path, hex);
}

static bool holds_key(const char *path)
{
    uint8_t seed[KEY_SEED_BYTES];
    struct error_line ignored;
    const enum status status = key_file_read(seed, path, &ignored);

    sodium_memzero(seed, sizeof seed);
    return status == OK;
}

const char *key_file_or_heir(char *ret, size_t len, const char *path)
{
    CHECK(path != NULL);
    const char *slash = strrchr(path, '/');
    const char *name = slash != NULL ? slash + 1 : path;
    const size_t stem = stem_len(name);
    const int folder = (int)(name - path);

    snprintf(ret, len, "%.*s.", folder, path);
    DIR *directory = access(path, F_OK) != 0 ? opendir(ret) : NULL;
    snprintf(ret, len, "%s", path);
    if (directory == NULL) return ret;
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        if (strncmp(entry->d_name, name, stem) != 0 || stem_len(entry->d_name) != stem ||
            entry->d_name[stem] == '\0')
            continue;
        snprintf(ret, len, "%.*s%s", folder, path, entry->d_name);
        if (holds_key(ret)) break;
    }
    (void)closedir(directory);
    return ret;
}
