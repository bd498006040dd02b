#include "common/access/files.h"

#include "common/config/fields.h"
#include "common/file.h"
#include "common/log.h"

static bool is_set(const char *text)
{
    return text != NULL && text[0] != '\0';
}

enum status access_set_load(struct access_set *ret_set,
                            const struct access_files *files,
                            struct error_line *error)
{
    struct access_set set = {NULL, NULL, NULL};
    struct error_line line = {""};
    const char *flag = "--tls-certificate, --tls-key";
    enum status status = OK;

    if (is_set(files->tls_certificate) != is_set(files->tls_key))
        return error_line_set(error, ERR_CONFIG,
                              "--tls-certificate and --tls-key: one needs the other");
    if (is_set(files->tls_certificate))
        status = tls_identity_load(&set.tls, files->tls_certificate, files->tls_key, &line);
    if (status == OK && is_set(files->token_file)) {
        flag = "--accepted-tokens";
        status = token_table_load(&set.tokens, files->token_file, &line);
        if (status == OK && files->has_one_namespace)
            token_table_restrict(set.tokens, files->namespace);
    }
    if (status == OK && is_set(files->allow_file)) {
        flag = "--allow-file";
        status = allow_list_load(&set.allow, files->allow_file, &line);
    }
    if (status == OK) {
        *ret_set = set;
        return OK;
    }
    status = file_blame(status);
    access_set_clear(&set);
    return error_line_set(error, status, "%s: %s", flag, line.text);
}

void access_set_clear(struct access_set *set)
{
    tls_identity_free(set->tls);
    token_table_free(set->tokens);
    allow_list_free(set->allow);
    *set = (struct access_set){NULL, NULL, NULL};
}

/* ---- of one server --------------------------------------------------------------------------- */

enum status server_access_open(struct server_access *ret_access,
                               const struct access_files *files,
                               const struct rates *rates,
                               struct error_line *error)
{
    struct access_set set;
    const enum status status = access_set_load(&set, files, error);

    if (status != OK) return status;
    *ret_access = (struct server_access){
        .files = *files,
        .set = set,
        .guard = access_guard_new(rates),
        .tls = set.tls == NULL ? NULL : tls_holder_new(set.tls),
    };
    access_guard_set_tokens(ret_access->guard, token_table_clone(set.tokens));
    return OK;
}

bool server_access_reload(struct server_access *access)
{
    struct access_set fresh;
    struct error_line error = {""};

    if (access_set_load(&fresh, &access->files, &error) != OK) {
        log_error("access: SIGHUP: %s; what was in force stays in force", error.text);
        return false;
    }
    access_set_clear(&access->set);
    access->set = fresh;
    access_guard_set_tokens(access->guard, token_table_clone(fresh.tokens));
    if (access->tls != NULL) tls_holder_set(access->tls, fresh.tls);
    log_info("access: SIGHUP: read again: %zu tokens, %zu keys%s",
             fresh.tokens == NULL ? 0 : token_table_count(fresh.tokens),
             fresh.allow == NULL ? 0 : fresh.allow->count,
             fresh.tls == NULL ? "" : ", certificate");
    return true;
}

void server_access_close(struct server_access *access)
{
    access_set_clear(&access->set);
    access_guard_free(access->guard);
    tls_holder_free(access->tls);
    access->guard = NULL;
    access->tls = NULL;
}

void server_access_warn(const struct server_access *access, const char *address)
{
    struct address parsed;

    if (access->set.tokens == NULL || access->tls != NULL) return;
    if (address_parse(&parsed, address) != OK || address_is_loopback(&parsed)) return;
    log_warn("access: bearer tokens come in the clear on %s; set --tls-certificate", address);
}
