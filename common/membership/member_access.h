/* How a client reaches one member: with which TLS, and with which token. Every program follows these rules, so that no secret
 * goes to a host that it is not meant for. The first that applies counts:
 *
 * 1. A line of the token file with an appointed member's name, or with a star, gives that token.
 * 2. A client key gives the member's own token (common/access/admitted.h), over TLS that only this member can answer.
 * 3. A token without a name goes to the members that the user named by a URL, on that host. If the user named none, it goes to the
 *    appointed members on loopback.
 *
 * Outside loopback a token always implies TLS, unless the user's own URL says http. */
#ifndef COMMON_MEMBERSHIP_MEMBER_ACCESS_H
#define COMMON_MEMBERSHIP_MEMBER_ACCESS_H

#include "common/access/access.h"
#include "common/access/member_certificate.h"
#include "common/membership/committee_file.h"

struct member_target {
    const struct committee_file *file;
    authority_t member;
    bool is_elected;
    const struct config_list *urls; /* that the user named; NULL: none */
    bool tls;                       /* the user asks for it */
};

/* It points into itself and into the client's access, so it cannot be copied. */
struct member_access {
    struct address address;
    const struct tls_roots *tls; /* NULL: plain */
    char token[TOKEN_BYTES_MAX + 1];
    struct tls_roots pin;
    char authority[MEMBER_AUTHORITY_BYTES_MAX];
};

enum member_port { MEMBER_EXPORT, MEMBER_TRANSACTIONS, MEMBER_STATUS };

/* A member that admits keys serves its status on the export port. */
void member_access_get(struct member_access *ret,
                       const struct client_access *access,
                       const struct member_target *target,
                       enum member_port port);

/* Whether the URL has the address of one of the member's two gRPC ports. */
bool member_access_is_at(const struct authority_entry *entry, const char *url);

/* The member that has the URL's address, if possible an appointed one. False: none has. */
bool member_access_find(authority_t *ret,
                        const struct committee_file *file,
                        const struct authority_set *elected,
                        const char *url);

/* For a program that has no URL of a member: ERR_CONFIG with the remedy if its token is for none. `flag` names the file. */
enum status member_access_check_token(const struct client_access *access,
                                      const struct committee_file *file,
                                      const char *flag,
                                      struct error_line *error);

#endif
