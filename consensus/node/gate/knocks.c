/* The node's side of its gate: whose link it is, and the answers to knocks (common/membership/knock.h). */
#include "common/log.h"
#include "common/membership/membership.h"
#include "consensus/node/internal.h"

static struct mesh *find_mesh(void *context, const struct digest *committee)
{
    const struct node *node = context;

    if (committee == NULL) committee = &node->network->first.committee.digest;
    for (const struct epoch *epoch = node->oldest; epoch != NULL; epoch = epoch->next)
        if (digest_equal(&epoch->file.committee.digest, committee)) return epoch->mesh;
    return NULL;
}

static enum status check_keys(const struct node *node, struct bytes body, struct error_line *error)
{
    struct reader reader = reader_make(body.data, body.len);
    struct member member;

    reader_copy(&reader, &member.key, sizeof member.key);
    reader_copy(&reader, &member.network_key, sizeof member.network_key);
    if (reader_done(&reader) && keyring_has(&node->options.keyring, NULL, &member)) return OK;
    return error_line_set(error, ERR_MISSING, "its node cannot read these keys");
}

static bool answer_knock(void *context, struct writer *answer, const struct knock *knock)
{
    struct node *node = context;
    const struct lineage *lineage = node->network->lineage;
    const struct committee *committee = lineage_newest(lineage);
    struct error_line error;
    enum status status = OK;

    while (committee != NULL && !digest_equal(&committee->digest, &knock->committee))
        committee = lineage_committee(lineage, committee->epoch - 1);
    if (committee == NULL) return false;
    if (knock->kind == KNOCK_HANDOVERS)
        lineage_encode(answer, lineage, committee->epoch);
    else if (knock->kind == KNOCK_KEYS && migrator_may_have_old_rollup(node))
        status = error_line_set(&error, ERR_CONFLICT,
                                "a committee change permanently stops each rollup with a kernel "
                                "of release 5b4c319; if this network has none, add --force");
    else if (knock->kind == KNOCK_KEYS)
        status = check_keys(node, knock->body, &error);
    else if (knock->kind == KNOCK_TRIAL)
        status = trial_run(node, knock->body, &error);
    else
        status = motions_take(node, knock->body, &error);
    if (status != OK) writer_copy(answer, error.text, strlen(error.text));
    return true;
}

enum status knocks_open(struct node *node, char *ret_error)
{
    struct gate_options options = {
        .base = node->base, .find = find_mesh, .answer = answer_knock, .context = node};

    memcpy(options.listen, node->options.mesh.listen, sizeof options.listen);
    return gate_open(&node->gate, &options, ret_error, NODE_ERROR_BYTES);
}

static bool differ(const struct address *a, const struct address *b)
{
    return a->port != b->port || strcmp(a->host, b->host) != 0;
}

static void move_port(struct node *node,
                      enum mesh_link link,
                      const struct address *from,
                      const struct address *to)
{
    char error[NODE_ERROR_BYTES] = "its name does not resolve";
    struct sockaddr_storage address = {0};
    socklen_t len;

    if (!node->options.follows_entry[link] || !differ(from, to)) return;
    if (address_resolve(&address, &len, to) == OK &&
        gate_listen(node->gate, link, &address, error, sizeof error) == OK)
        log_info("mesh: listening on %s:%u from now on", to->host, to->port);
    else
        log_warn("mesh: this member is dialled at %s:%u from now on, and stays where it is: %s",
                 to->host, to->port, error);
}

void knocks_move(struct node *node, const struct authority_entry *entry)
{
    const struct authority_entry *before = &node->entry;

    move_port(node, MESH_CONTROL, &before->primary, &entry->primary);
    move_port(node, MESH_BULK, &before->worker, &entry->worker);
    if (differ(&before->exporter, &entry->exporter) ||
        differ(&before->transactions, &entry->transactions) || differ(&before->http, &entry->http))
        log_warn("node: the ports for clients move to their new addresses at the next start");
    node->entry = *entry;
}
