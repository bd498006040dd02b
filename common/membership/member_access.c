#include "common/membership/member_access.h"

#include <stdio.h>
#include <strings.h>

#include "common/access/admitted.h"

static bool has_address(const struct url *url, const struct address *address)
{
    return url->port == address->port && strcasecmp(url->host, address->host) == 0;
}

bool member_access_is_at(const struct authority_entry *entry, const char *url)
{
    struct url parsed;

    return url_parse(&parsed, url) == OK &&
           (has_address(&parsed, &entry->exporter) || has_address(&parsed, &entry->transactions));
}

bool member_access_find(authority_t *ret,
                        const struct committee_file *file,
                        const struct authority_set *elected,
                        const char *url)
{
    bool is_found = false;

    for (authority_t i = 0; i < file->committee.count; i++) {
        if (!member_access_is_at(&file->entries[i], url)) continue;
        if (!is_found || !authority_set_has(elected, i)) *ret = i;
        is_found = true;
    }
    return is_found;
}

/* Rule 3. A member chooses its own addresses, so one of them may be another member's. */
static bool gets_bare_token(const struct member_target *target, const struct address *address)
{
    const struct authority_entry *entry = &target->file->entries[target->member];
    bool is_named = false;

    if (target->is_elected) return false;
    if (target->urls == NULL || target->urls->count == 0) return address_is_loopback(address);
    for (size_t i = 0; i < target->urls->count; i++) {
        struct url url;

        is_named |= member_access_is_at(entry, target->urls->items[i]) &&
                    url_parse(&url, target->urls->items[i]) == OK &&
                    strcasecmp(address->host, url.host) == 0;
    }
    return is_named;
}

void member_access_get(struct member_access *ret,
                       const struct client_access *access,
                       const struct member_target *target,
                       enum member_port port)
{
    static const struct tls_roots system_roots;
    const struct authority_entry *entry = &target->file->entries[target->member];
    const struct public_key *key = &target->file->committee.members[target->member].network_key;
    const char *token = target->is_elected ? NULL : client_access_token_of(access, entry->name);
    const bool is_pinned = token == NULL && access->has_key;

    *ret = (struct member_access){.address = port == MEMBER_TRANSACTIONS ? entry->transactions
                                             : port == MEMBER_EXPORT || is_pinned ? entry->exporter
                                                                                  : entry->http};
    if (is_pinned) {
        member_certificate_authority(ret->authority, key);
        ret->pin = (struct tls_roots){.text = ret->authority, .name = MEMBER_TLS_NAME};
        ret->tls = &ret->pin;
        (void)admitted_token(ret->token, access->seed, key);
        return;
    }
    if (token == NULL) token = gets_bare_token(target, &ret->address) ? access->token : "";
    (void)snprintf(ret->token, sizeof ret->token, "%s", token);
    if (target->tls || (token[0] != '\0' && !address_is_loopback(&ret->address)))
        ret->tls = access->roots != NULL ? access->roots : &system_roots;
}

enum status member_access_check_token(const struct client_access *access,
                                      const struct committee_file *file,
                                      const char *flag,
                                      struct error_line *error)
{
    if (access->token[0] == '\0' || access->has_key) return OK;
    for (authority_t i = 0; i < file->committee.count; i++)
        if (address_is_loopback(&file->entries[i].exporter)) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "%s: the token is for no member; write a line `MEMBER TOKEN` for each "
                          "member, or `* TOKEN` if one organisation runs them all",
                          flag);
}
