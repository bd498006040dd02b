#include "consensus/node/gate/trial.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/election/election.h"
#include "consensus/signer/signer.h"

static enum status try_address(const struct trial *trial,
                               enum mesh_link link,
                               const struct authority_entry *next,
                               bool is_reached,
                               struct error_line *error)
{
    const bool is_control = link == MESH_CONTROL;
    const struct address *from = is_control ? &trial->entry->primary : &trial->entry->worker;
    const struct address *to = is_control ? &next->primary : &next->worker;
    struct sockaddr_storage address;
    socklen_t len;
    int fd;

    if (from->port == to->port && strcmp(from->host, to->host) == 0) return OK;
    if (!trial->options->follows_entry[link])
        return is_reached
                   ? OK
                   : error_line_set(error, ERR_CONFIG,
                                    "its node is started with --%s-listen, so it does not move by "
                                    "itself, and it does not answer at %s:%u",
                                    is_control ? "primary" : "worker", next->primary.host,
                                    next->primary.port);
    if (address_resolve(&address, &len, to) == OK &&
        memcmp(&address, gate_address(trial->gate, link), len) == 0)
        return OK;
    const enum status status = address_listen(&fd, to, error);
    if (status == OK) (void)close(fd);
    return status;
}

/* True for a port that this node holds now and gives up by its next start. */
static bool is_own_port(const struct trial *trial, uint16_t port)
{
    const struct authority_entry *started = &trial->options->entry;

    return port == trial->entry->primary.port || port == trial->entry->worker.port ||
           port == started->exporter.port || port == started->transactions.port ||
           port == started->http.port;
}

/* A client port moves from the address that the committee had for it at the start, `from`, to `to` at the next start.
 * It stays if a flag has made it listen elsewhere. */
static enum status try_client_port(const struct trial *trial,
                                   const char *listening,
                                   struct address from,
                                   struct address to,
                                   struct error_line *error)
{
    char text[ADDRESS_TEXT_BYTES_MAX];
    int fd;

    address_format(text, &from);
    if (listening == NULL || strcmp(listening, text) != 0) return OK;
    if (is_own_port(trial, to.port)) to.port = 0; /* only the host can be tried */
    const enum status status = address_listen(&fd, &to, error);
    if (status == OK) (void)close(fd);
    return status;
}

/* Where the HTTP port listens without --http-listen. */
static struct address on_loopback(struct address address)
{
    if (!address_is_loopback(&address)) snprintf(address.host, sizeof address.host, "127.0.0.1");
    return address;
}

static enum status try_client_ports(const struct trial *trial,
                                    const struct authority_entry *next,
                                    struct error_line *error)
{
    const struct node_options *options = trial->options;
    enum status status = try_client_port(trial, options->api.export_address,
                                         options->entry.exporter, next->exporter, error);

    if (status == OK)
        status = try_client_port(trial, options->api.transactions_address,
                                 options->entry.transactions, next->transactions, error);
    if (status == OK)
        status = try_client_port(trial, options->http_address, on_loopback(options->entry.http),
                                 on_loopback(next->http), error);
    return status;
}

static enum status try_entry(const struct trial *trial,
                             const struct committee_file *next,
                             bool is_reached,
                             struct error_line *error)
{
    const struct keyring *keyring = &trial->options->keyring;
    authority_t self;

    if (committee_file_named(&self, next, trial->entry->name) != OK ||
        !keyring_has(keyring, NULL, &next->committee.members[self]))
        return OK; /* the member would be another node */
    enum status status = OK;
    if (keyring->signer != NULL)
        status = signer_check_key(keyring->signer, &next->committee.members[self].key, error);
    if (status == OK && keyring->signer != NULL && next->last_namespace > 0)
        status =
            signer_check_namespaces(keyring->signer, &next->committee.members[self].key, error);
    if (status == OK)
        status = try_address(trial, MESH_CONTROL, &next->entries[self], is_reached, error);
    if (status == OK)
        status = try_address(trial, MESH_BULK, &next->entries[self], is_reached, error);
    return status == OK ? try_client_ports(trial, &next->entries[self], error) : status;
}

enum status trial_run(const struct trial *trial, struct bytes body, struct error_line *error)
{
    struct reader reader = reader_make(body.data, body.len);
    const bool is_reached = reader_u8(&reader) != 0;
    struct motion motion;
    uint32_t mover;

    motion_decode(&motion, &reader);
    const uint8_t version = reader.left > 0 ? reader_u8(&reader) : 0;
    if (!reader_done(&reader)) return error_line_set(error, ERR_MALFORMED, KNOCK_NO_MOTION);
    if (version > TERMS_VERSION)
        return error_line_set(
            error, ERR_VERSION,
            "its node does not support election terms of version %u, so upgrade it", version);
    enum status status =
        election_judge_motion(&mover, &motion, trial->network, clock_wall_ms(), error);
    if (status == ERR_EPOCH) return OK; /* another change came first, as the submission will say */
    if (status != OK) return status;

    struct committee_file *next = malloc(sizeof *next);
    CHECK(next != NULL);
    status = committee_file_of_change(next, &motion.change, error);
    if (status == OK) status = try_entry(trial, next, is_reached, error);
    free(next);
    return status;
}
