#include "common/access/client_access.h"

#include <sodium/utils.h>
#include <stdlib.h>

#include "common/file.h"

#define ANY_MEMBER     "*"
#define NAME_BYTES_MAX 63u /* of a member */

struct member_token {
    char member[NAME_BYTES_MAX + 1];
    char token[TOKEN_BYTES_MAX + 1];
};

bool client_access_any_tls(const struct config_list *urls)
{
    for (size_t i = 0; i < urls->count; i++)
        if (strncmp(urls->items[i], "https://", 8) == 0) return true;
    return false;
}

/* ---- the token file -------------------------------------------------------------------------- */

static const char *find_token(const struct client_access *access, const char *member)
{
    for (size_t i = 0; i < access->member_tokens_count; i++)
        if (strcmp(access->member_tokens[i].member, member) == 0)
            return access->member_tokens[i].token;
    return NULL;
}

const char *client_access_token_of(const struct client_access *access, const char *member)
{
    const char *token = find_token(access, member);

    return token != NULL ? token : find_token(access, ANY_MEMBER);
}

static void append_token(struct client_access *access, const struct member_token *token)
{
    if (access->member_tokens == NULL) access->member_tokens = calloc(TOKENS_MAX, sizeof *token);
    CHECK(access->member_tokens != NULL);
    access->member_tokens[access->member_tokens_count++] = *token;
}

static bool take_line(struct client_access *access, const struct text_line *line)
{
    const struct bytes name = line->words[0], word = line->words[line->count - 1];
    struct member_token token = {0};

    if (line->count > 2 || !token_is_valid(word) || access->token[0] != '\0') return false;
    if (line->count == 1) {
        memcpy(access->token, word.data, word.len);
        return access->member_tokens_count == 0;
    }
    if (name.len >= sizeof token.member) return false;
    memcpy(token.member, name.data, name.len);
    memcpy(token.token, word.data, word.len);
    if ((strcmp(token.member, ANY_MEMBER) != 0 && !text_is_name(name, NAME_BYTES_MAX)) ||
        find_token(access, token.member) != NULL || access->member_tokens_count == TOKENS_MAX)
        return false;
    append_token(access, &token);
    return true;
}

static enum status read_tokens(struct client_access *access,
                               const char *path,
                               struct error_line *error)
{
    struct text_file file;
    struct text_line line;
    enum status status = text_file_read(&file, path, TOKEN_FILE_BYTES_MAX, true, error);

    if (status != OK) return status;
    struct text_lines lines = {.rest = {(const uint8_t *)file.text, file.len}};
    while ((status = text_lines_next(&line, &lines)) == OK && take_line(access, &line)) {
    }
    text_file_free(&file);
    if (status == ERR_NOT_FOUND && (access->token[0] != '\0' || access->member_tokens_count > 0))
        return OK;
    if (lines.problem != NULL) return text_lines_error(error, path, &lines, lines.problem);
    return error_line_set(error, ERR_MALFORMED,
                          "%s: expected one token of 16 to 256 letters, digits and -._~+/=, or one "
                          "line `MEMBER TOKEN` for each member",
                          path);
}

/* ---- life ------------------------------------------------------------------------------------ */

static enum status fail(struct client_access *access,
                        enum status status,
                        const char *flag,
                        const struct error_line *line,
                        struct error_line *error)
{
    status = file_blame(status);
    client_access_clear(access);
    return error_line_set(error, status, "%s: %s", flag, line->text);
}

enum status client_access_load(struct client_access *ret_access,
                               bool tls,
                               const char *tls_ca,
                               const char *token_flag,
                               const char *token_file,
                               struct error_line *error)
{
    struct error_line line = {""};
    enum status status = OK;

    *ret_access = (struct client_access){0};
    if (token_file[0] != '\0') status = read_tokens(ret_access, token_file, &line);
    if (status != OK) return fail(ret_access, status, token_flag, &line, error);
    if (tls || tls_ca[0] != '\0') status = tls_roots_load(&ret_access->roots, tls_ca, &line);
    return status == OK ? OK : fail(ret_access, status, "--tls-ca", &line, error);
}

enum status client_access_add_key(struct client_access *access,
                                  const char *path,
                                  struct error_line *error)
{
    struct error_line line = {""};
    struct secret_key secret;

    if (path == NULL || path[0] == '\0') return OK;
    const enum status status = key_file_read(access->seed, path, &line);
    if (status != OK) return fail(access, status, "--client-key", &line, error);
    crypto_key_pair(&access->key, &secret, access->seed);
    sodium_memzero(&secret, sizeof secret);
    access->has_key = true;
    return OK;
}

bool client_access_knows_members(const struct client_access *access)
{
    return access->has_key || access->member_tokens_count > 0;
}

void client_access_copy(struct client_access *ret, const struct client_access *access)
{
    *ret = *access;
    ret->roots = access->roots != NULL ? tls_roots_copy(access->roots) : NULL;
    ret->member_tokens = NULL;
    ret->member_tokens_count = 0;
    for (size_t i = 0; i < access->member_tokens_count; i++)
        append_token(ret, &access->member_tokens[i]);
}

void client_access_clear(struct client_access *access)
{
    if (access == NULL) return;
    tls_roots_free(access->roots);
    for (size_t i = 0; i < access->member_tokens_count; i++)
        sodium_memzero(&access->member_tokens[i], sizeof access->member_tokens[i]);
    free(access->member_tokens);
    sodium_memzero(access, sizeof *access);
}
