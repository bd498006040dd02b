/* dsn doctor: how it reaches the members, and where the offline key is. */
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/committee/doctor.h"
#include "consensus/node/node.h"

/* The members admit each other's network keys to read. */
static void take_network_key(struct doctor *doctor)
{
    const struct public_key *key =
        &doctor->network.newest.committee.members[doctor->self].network_key;
    struct keyring keyring = {0};
    struct error_line ignored;

    doctor->access.key = *key;
    doctor->access.has_key =
        keyring_read(&keyring.network, doctor->settings.network_key, &ignored) == OK &&
        keyring_network_seed(&keyring, doctor->access.seed, key);
    explicit_bzero(&keyring, sizeof keyring);
}

static bool is_wildcard(const struct address *address)
{
    return strcmp(address->host, "0.0.0.0") == 0 || strcmp(address->host, "::") == 0;
}

/* The node's certificate is for its host in the committee file, also where the doctor reaches it on loopback. */
static void call_as_member(struct doctor *doctor)
{
    const struct doctor_settings *settings = &doctor->settings;
    const struct authority_entry *entry = &doctor->network.newest.entries[doctor->self];
    const char *token = client_access_token_of(&doctor->access, entry->name);
    const bool admits_keys = settings->admitted[0] != '\0';
    struct roll_call_own own = {.member = doctor->self,
                                .address = doctor_own_address(doctor, DOCTOR_HTTP_PORT),
                                .token = token != NULL ? token : doctor->access.token};
    struct tls_roots roots;

    if (is_wildcard(&own.address))
        (void)address_of_host(&own.address, "127.0.0.1", own.address.port);
    if (settings->tls_certificate[0] != '\0' || settings->tls) {
        roots = *doctor->access.roots;
        if (address_is_loopback(&own.address) && strchr(entry->http.host, ':') == NULL)
            roots.name = entry->http.host;
        own.tls = &roots;
    }
    if (admits_keys) take_network_key(doctor);
    const bool uses_key = admits_keys && own.token[0] == '\0' &&
                          (settings->accepted_tokens[0] != '\0' || own.tls != NULL);
    roll_call(doctor->answers, &doctor->network, &doctor->access, uses_key ? NULL : &own,
              settings->timeout);
    roll_call_expect_name(&doctor->answers[doctor->self], entry->name);
}

void doctor_call_members(struct doctor *doctor)
{
    if (doctor->self < AUTHORITIES_MAX)
        call_as_member(doctor);
    else
        roll_call(doctor->answers, &doctor->network, &doctor->access, NULL,
                  doctor->settings.timeout);
}

/* It looks only where dsn committee join puts that key, or has put it. A member on loopback is a trial. */
void doctor_check_offline_key(struct doctor *doctor)
{
    static const char *const suffixes[] = {"/offline-key", ".offline-key"};
    char real[PATH_MAX], path[PATH_MAX + sizeof "/offline-key"];

    if (doctor->self == AUTHORITIES_MAX ||
        address_is_loopback(&doctor->network.newest.entries[doctor->self].primary) ||
        realpath(key_file_or_heir(path, PATH_MAX, doctor->settings.network_key), real) == NULL)
        return;
    const char *folder = dirname(real);
    for (size_t i = 0; i < sizeof suffixes / sizeof suffixes[0]; i++) {
        (void)snprintf(path, sizeof path, "%s%s", folder, suffixes[i]);
        if (access(path, F_OK) == 0)
            wrong(
                doctor, "key", "move it to another machine",
                "%s: whoever takes this machine also gets the offline key, and so keeps the member",
                path);
    }
}
