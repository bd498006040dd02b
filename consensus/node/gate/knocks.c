#include "consensus/node/gate/knocks.h"

#include "common/log.h"
#include "common/membership/membership.h"
#include "consensus/node/driver/driver.h"
#include "consensus/node/gate/trial.h"

static struct mesh *find_mesh(void *context, const struct digest *committee)
{
    const struct knocks *knocks = context;

    if (committee == NULL) committee = &knocks->runtime->network->first.committee.digest;
    for (const struct epoch *epoch = knocks->epochs->oldest; epoch != NULL; epoch = epoch->next)
        if (digest_equal(&epoch->file.committee.digest, committee)) return epoch->mesh;
    return NULL;
}

static enum status check_keys(const struct knocks *knocks,
                              struct bytes body,
                              struct error_line *error)
{
    struct reader reader = reader_make(body.data, body.len);
    struct member member;

    reader_copy(&reader, &member.key, sizeof member.key);
    reader_copy(&reader, &member.network_key, sizeof member.network_key);
    if (reader_done(&reader) && keyring_has(&knocks->runtime->options.keyring, NULL, &member))
        return OK;
    return error_line_set(error, ERR_MISSING, "its node cannot read these keys");
}

static enum status run_trial(const struct knocks *knocks,
                             struct bytes body,
                             struct error_line *error)
{
    const struct trial trial = {
        .options = &knocks->runtime->options,
        .network = knocks->runtime->network,
        .entry = &knocks->entry,
        .gate = knocks->gate,
    };

    return trial_run(&trial, body, error);
}

static enum status take_motion(struct knocks *knocks, struct bytes body, struct error_line *error)
{
    struct epoch *epoch = epochs_present(knocks->epochs);

    if (epoch == NULL) return error_line_set(error, ERR_EPOCH, "this node is no member");
    const enum status status = motions_take(knocks->motions, epoch, body, error);
    if (status == OK) epoch_feed(epoch, &(struct core_event){.kind = CORE_EVENT_TIMER});
    return status;
}

static bool answer_knock(void *context, struct writer *answer, const struct knock *knock)
{
    struct knocks *knocks = context;
    const struct lineage *lineage = knocks->runtime->network->lineage;
    const struct committee *committee = lineage_newest(lineage);
    struct error_line error;
    enum status status = OK;

    while (committee != NULL && !digest_equal(&committee->digest, &knock->committee))
        committee = lineage_committee(lineage, committee->epoch - 1);
    if (committee == NULL) return false;
    if (knock->kind == KNOCK_HANDOVERS)
        lineage_encode_whole(answer, lineage, committee->epoch);
    else if (knock->kind == KNOCK_KEYS && migrator_may_have_old_rollup(knocks->migrator))
        status = error_line_set(&error, ERR_CONFLICT,
                                "a committee change permanently stops each rollup with a kernel "
                                "of release 5b4c319; if this network has none, add --force");
    else if (knock->kind == KNOCK_KEYS)
        status = check_keys(knocks, knock->body, &error);
    else if (knock->kind == KNOCK_SEATS)
        elector_write_report(answer, knocks->elector, knock->body);
    else if (knock->kind == KNOCK_TRIAL)
        status = run_trial(knocks, knock->body, &error);
    else
        status = take_motion(knocks, knock->body, &error);
    if (status != OK) writer_copy(answer, error.text, strlen(error.text));
    return true;
}

enum status knocks_open(struct knocks *knocks, char *ret_error)
{
    struct gate_options options = {.base = knocks->runtime->base,
                                   .find = find_mesh,
                                   .answer = answer_knock,
                                   .context = knocks};

    knocks->entry = knocks->runtime->options.entry;
    memcpy(options.listen, knocks->runtime->options.mesh.listen, sizeof options.listen);
    return gate_open(&knocks->gate, &options, ret_error, NODE_ERROR_BYTES);
}

void knocks_close(struct knocks *knocks)
{
    gate_close(knocks->gate);
}

static bool differ(const struct address *a, const struct address *b)
{
    return a->port != b->port || strcmp(a->host, b->host) != 0;
}

static void move_port(struct knocks *knocks,
                      enum mesh_link link,
                      const struct address *from,
                      const struct address *to)
{
    char error[NODE_ERROR_BYTES] = "its name does not resolve";
    struct sockaddr_storage address = {0};
    socklen_t len;

    if (!knocks->runtime->options.follows_entry[link] || !differ(from, to)) return;
    if (address_resolve(&address, &len, to) == OK &&
        gate_listen(knocks->gate, link, &address, error, sizeof error) == OK)
        log_info("mesh: listening on %s:%u from now on", to->host, to->port);
    else
        log_warn("mesh: this member is dialled at %s:%u from now on, and stays where it is: %s",
                 to->host, to->port, error);
}

void knocks_move(struct knocks *knocks, const struct authority_entry *entry)
{
    const struct authority_entry *before = &knocks->entry;

    move_port(knocks, MESH_CONTROL, &before->primary, &entry->primary);
    move_port(knocks, MESH_BULK, &before->worker, &entry->worker);
    if (differ(&before->exporter, &entry->exporter) ||
        differ(&before->transactions, &entry->transactions) || differ(&before->http, &entry->http))
        log_warn("node: the ports for clients move to their new addresses at the next start");
    knocks->entry = *entry;
}
