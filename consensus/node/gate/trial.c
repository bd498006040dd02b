/* Tries what this node would have to do after a handover, before the motion is submitted: sign
 * with the next key, and listen on the next addresses. Nothing is changed.
 *
 * A trial can block the loop for a name lookup or a call to the signer, and it shows which ports
 * are free. So the node runs it only for a motion with valid signatures. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/log.h"
#include "consensus/node/internal.h"

static enum status try_address(const struct node *node,
                               enum mesh_link link,
                               const struct authority_entry *next,
                               bool is_reached,
                               struct error_line *error)
{
    const bool is_control = link == MESH_CONTROL;
    const struct address *from = is_control ? &node->entry.primary : &node->entry.worker;
    const struct address *to = is_control ? &next->primary : &next->worker;
    struct sockaddr_storage address;
    socklen_t len;
    int fd;

    if (from->port == to->port && strcmp(from->host, to->host) == 0) return OK;
    if (!node->options.follows_entry[link])
        return is_reached
                   ? OK
                   : error_line_set(error, ERR_CONFIG,
                                    "its node is started with --%s-listen, so it does not move by "
                                    "itself, and it does not answer at %s:%u",
                                    is_control ? "primary" : "worker", next->primary.host,
                                    next->primary.port);
    if (address_resolve(&address, &len, to) == OK &&
        memcmp(&address, gate_address(node->gate, link), len) == 0)
        return OK;
    const enum status status = address_listen(&fd, to, error);
    if (status == OK) (void)close(fd);
    return status;
}

/* True for a port that this node holds now and gives up by its next start. */
static bool is_own_port(const struct node *node, uint16_t port)
{
    const struct authority_entry *started = &node->options.entry;

    return port == node->entry.primary.port || port == node->entry.worker.port ||
           port == started->exporter.port || port == started->transactions.port ||
           port == started->http.port;
}

/* A client port moves from the address that the committee had for it at the start, `from`, to `to` at the next start.
 * It stays if a flag has made it listen elsewhere. */
static enum status try_client_port(const struct node *node,
                                   const char *listening,
                                   struct address from,
                                   struct address to,
                                   struct error_line *error)
{
    char text[ADDRESS_TEXT_BYTES_MAX];
    int fd;

    address_format(text, &from);
    if (listening == NULL || strcmp(listening, text) != 0) return OK;
    if (is_own_port(node, to.port)) to.port = 0; /* only the host can be tried */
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

static enum status try_client_ports(const struct node *node,
                                    const struct authority_entry *next,
                                    struct error_line *error)
{
    const struct node_options *options = &node->options;
    enum status status = try_client_port(node, options->api.export_address, options->entry.exporter,
                                         next->exporter, error);

    if (status == OK)
        status = try_client_port(node, options->api.transactions_address,
                                 options->entry.transactions, next->transactions, error);
    if (status == OK)
        status = try_client_port(node, options->http_address, on_loopback(options->entry.http),
                                 on_loopback(next->http), error);
    return status;
}

static enum status try_entry(const struct node *node,
                             const struct committee_file *next,
                             bool is_reached,
                             struct error_line *error)
{
    const struct keyring *keyring = &node->options.keyring;
    authority_t self;

    if (committee_file_named(&self, next, node->entry.name) != OK ||
        !keyring_has(keyring, NULL, &next->committee.members[self]))
        return OK; /* the member would be another node */
    enum status status = OK;
    if (keyring->signer != NULL)
        status = signer_check_key(keyring->signer, &next->committee.members[self].key, error);
    if (status == OK)
        status = try_address(node, MESH_CONTROL, &next->entries[self], is_reached, error);
    if (status == OK)
        status = try_address(node, MESH_BULK, &next->entries[self], is_reached, error);
    return status == OK ? try_client_ports(node, &next->entries[self], error) : status;
}

enum status trial_run(const struct node *node, struct bytes body, struct error_line *error)
{
    struct reader reader = reader_make(body.data, body.len);
    const bool is_reached = reader_u8(&reader) != 0;
    struct motion motion;
    uint32_t mover;

    motion_decode(&motion, &reader);
    if (!reader_done(&reader)) return error_line_set(error, ERR_MALFORMED, "it is no motion");
    enum status status = motion_judge(&mover, &motion, node->network, clock_wall_ms(), error);
    if (status == ERR_EPOCH) return OK; /* another change came first, as the submission will say */
    if (status != OK) return status;

    struct committee_file *next = malloc(sizeof *next);
    CHECK(next != NULL);
    status = committee_file_of_change(next, &motion.change, error);
    if (status == OK) status = try_entry(node, next, is_reached, error);
    free(next);
    return status;
}
