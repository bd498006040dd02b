/* The files that say who may use a server's ports, and what is made of them. They are read together, at the start and
 * at SIGHUP: all of them are good, or none is used. */
#ifndef COMMON_ACCESS_FILES_H
#define COMMON_ACCESS_FILES_H

#include "common/access/allow_list.h"
#include "common/access/guard.h"
#include "common/access/tls_files.h"
#include "common/access/token_table.h"
#include "common/config/config.h"

/* NULL or "": none. */
struct access_files {
    const char *tls_certificate;
    const char *tls_key;
    const char *token_file;
    const char *allow_file;
    bool
        has_one_namespace; /* the server has only `namespace`, so tokens of others have no rights */
    namespace_t namespace;
};

/* What was in them; NULL: no such file. */
struct access_set {
    struct tls_identity *tls;
    struct token_table *tokens;
    struct allow_list *allow;
};

/* ERR_CONFIG, or ERR_IO if the disk fails, with a line that names flag and file. */
enum status access_set_load(struct access_set *ret_set,
                            const struct access_files *files,
                            struct error_line *error);
void access_set_clear(struct access_set *set);

/* Of one server. Its HTTP port uses `guard` and `tls`, which follow the files. */
struct server_access {
    struct access_files files;
    struct access_set set;
    struct access_guard *guard;
    struct tls_holder *tls; /* NULL: plain */
};

/* Fails as access_set_load does. On failure there is nothing to close. The files' names stay the caller's. */
enum status server_access_open(struct server_access *ret_access,
                               const struct access_files *files,
                               const struct rates *rates,
                               struct error_line *error);

/* Reads the files again and logs what came of it. False: what was in force stays in force. */
bool server_access_reload(struct server_access *access);
void server_access_close(struct server_access *access); /* zeroed is fine */

/* Logs a warning when tokens come in the clear to an address that is not this machine's alone. */
void server_access_warn(const struct server_access *access, const char *address);

#endif
