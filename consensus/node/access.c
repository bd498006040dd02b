#include "consensus/node/access.h"

#include <stdio.h>

#include "common/access/admitted.h"
#include "common/access/member_certificate.h"
#include "common/election/election.h"
#include "common/file.h"
#include "common/log.h"

static bool admits_keys(const struct runtime *runtime)
{
    return runtime->options.admitted_file != NULL;
}

static enum status read_admitted(struct node_access *access,
                                 const char *path,
                                 struct error_line *error)
{
    struct text_file fresh;
    struct error_line line;

    access->admitted_stat = (struct stat){0};
    (void)stat(path, &access->admitted_stat);
    const enum status status = admitted_read(&fresh, path, &line);
    if (status != OK) return error_line_set(error, file_blame(status), "--admitted: %s", line.text);
    text_file_free(&access->admitted);
    access->admitted = fresh;
    return OK;
}

static bool has_admitted_changed(const struct node_access *access, const char *path)
{
    const struct stat *before = &access->admitted_stat;
    struct stat now = {0};

    (void)stat(path, &now);
    return now.st_ino != before->st_ino || now.st_size != before->st_size ||
           memcmp(&now.st_mtim, &before->st_mtim, sizeof now.st_mtim) != 0;
}

/* An elected member could be anybody, so it is not admitted unasked. */
static void make_tokens(struct node_access *access, const struct runtime *runtime)
{
    const struct committee_file *file = &runtime->network->newest;
    const struct authority_set elected = terms_elected(file);
    const struct bytes text = {(const uint8_t *)access->admitted.text, access->admitted.len};
    struct public_key own;
    struct secret_key secret;
    struct error_line error;

    token_table_free(access->tokens);
    access->tokens = token_table_new();
    CHECK(admitted_add(access->tokens, access->network_seed, "", text, &error) ==
          OK); /* as when it was read */
    crypto_key_pair(&own, &secret, access->network_seed);
    explicit_bzero(&secret, sizeof secret);
    admitted_add_reader(access->tokens, access->network_seed, &own);
    for (authority_t i = 0; i < file->committee.count; i++)
        if (!authority_set_has(&elected, i))
            admitted_add_reader(access->tokens, access->network_seed,
                                &file->committee.members[i].network_key);
    token_table_merge(access->tokens, access->files.set.tokens);
    access->epoch = file->committee.epoch;
    if (access->guard != NULL)
        access_guard_set_tokens(access->guard, token_table_clone(access->tokens));
}

/* Gives the API what it needs, next to the limits that are there already. */
static void apply(struct node_access *access, struct runtime *runtime)
{
    struct api_access *api = &runtime->options.api.access;

    if (admits_keys(runtime)) make_tokens(access, runtime);
    api->tokens = admits_keys(runtime) ? access->tokens : access->files.set.tokens;
    api->allow = access->files.set.allow;
    api->tls = access->files.set.tls;
    api->member_tls = access->identity;
    if (runtime->api != NULL) api_set_access(runtime->api, api);
}

/* A client that asks for the host by name must get the certificate of --tls-certificate, if there is one. */
static void take_network_key(struct node_access *access,
                             const struct runtime *runtime,
                             const uint8_t network_seed[KEY_SEED_BYTES])
{
    const char *host = access->files.set.tls == NULL ? runtime->options.entry.exporter.host : NULL;

    if (access->identity != NULL && memcmp(access->network_seed, network_seed, KEY_SEED_BYTES) == 0)
        return;
    memcpy(access->network_seed, network_seed, KEY_SEED_BYTES);
    tls_identity_free(access->identity);
    access->identity = member_certificate_issue(network_seed, host);
}

/* False if this member has none in that committee. */
static bool take_seat(struct node_access *access,
                      const struct runtime *runtime,
                      const struct committee_file *file)
{
    struct seat seat;
    const bool has_seat =
        keyring_find(&runtime->options.keyring, &seat, file, runtime->options.entry.name);

    if (has_seat) take_network_key(access, runtime, seat.network_seed);
    explicit_bzero(&seat, sizeof seat);
    return has_seat;
}

/* A removed member still serves, and a new one waits with the key of its flag. */
static void take_last_seat(struct node_access *access, const struct runtime *runtime)
{
    static struct committee_file file; /* large */
    const struct network *network = runtime->network;
    struct error_line unused;

    access->has_seat = take_seat(access, runtime, &network->newest);
    for (uint64_t epoch = network->newest.committee.epoch;
         access->identity == NULL && epoch-- > network->first.committee.epoch;)
        if (network_file(&file, network, epoch, &unused) == OK)
            (void)take_seat(access, runtime, &file);
    if (access->identity == NULL)
        take_network_key(access, runtime, runtime->options.keyring.network.seed);
}

enum status node_access_open(struct node_access *access, struct runtime *runtime, char *ret_error)
{
    const struct rates none = {0, 0};
    const struct node_options *options = &runtime->options;
    struct error_line error = {""};
    enum status status = server_access_open(&access->files, &options->access_files, &none, &error);

    if (status == OK && admits_keys(runtime))
        status = read_admitted(access, options->admitted_file, &error);
    if (status != OK) {
        snprintf(ret_error, NODE_ERROR_BYTES, "%.500s", error.text);
        return status;
    }
    if (admits_keys(runtime) && options->api.has_proxy) access->guard = access_guard_new(&none);
    if (admits_keys(runtime)) take_last_seat(access, runtime);
    apply(access, runtime);
    if (options->http_address != NULL) server_access_warn(&access->files, options->http_address);
    return OK;
}

void node_access_close(struct node_access *access)
{
    server_access_close(&access->files);
    text_file_free(&access->admitted);
    tls_identity_free(access->identity);
    token_table_free(access->tokens);
    access_guard_free(access->guard);
    explicit_bzero(access, sizeof *access);
}

void node_access_turn(struct node_access *access, struct runtime *runtime)
{
    const struct committee_file *newest = &runtime->network->newest;
    const char *path = runtime->options.admitted_file;
    struct error_line error;

    if (!admits_keys(runtime)) return;
    const bool is_new_epoch = access->epoch != newest->committee.epoch;
    const bool has_new_file = has_admitted_changed(access, path);
    const bool had_seat = access->has_seat && !is_new_epoch;

    /* A member's new keys may come after its handover. */
    if (!had_seat) access->has_seat = take_seat(access, runtime, newest);
    if (has_new_file && read_admitted(access, path, &error) == OK)
        log_info("access: read %s again", path);
    else if (has_new_file)
        log_error("access: %s; what was in force stays in force", error.text);
    if (is_new_epoch || has_new_file || access->has_seat != had_seat) apply(access, runtime);
}

void node_access_reload(struct node_access *access, struct runtime *runtime)
{
    if (server_access_reload(&access->files)) apply(access, runtime);
}
