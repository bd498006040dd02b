#include "consensus/node/l1/rollups.h"

#include <inttypes.h>

#include "common/clock.h"
#include "common/log.h"
#include "consensus/node/settings.h"

/* In place of the namespace's present rollup node, if it has one. */
static void follow(struct rollups *rollups, namespace_t ns, const struct url *node)
{
    const struct runtime *runtime = rollups->runtime;
    const struct node_options *options = &runtime->options;
    const struct committee *first = &runtime->network->first.committee;
    const struct bytes prefix = ns == 0 ? options->rollup_prefix : (struct bytes){NULL, 0};

    bridge_watch_close(&rollups->bridges[ns]);
    rollups->bridges[ns] = (struct bridge_watch){
        .node = ns == 0 ? options->bridge_node : *node,
        .source = {.committee = first,
                   .namespace = ns,
                   .prefix = prefix,
                   .log = ns == 0 ? options->bridge_log : "/log"},
        .on_more = rollups->on_more,
        .context = rollups->context,
    };
    backlog_open(&rollups->backlogs[ns], runtime, rollups->stores, ns, node);
    if (ns == 0 && options->retain_for_count == 0) return;
    hold_close(rollups->holds.of[ns]);
    rollups->holds.of[ns] = ns == 0 ? hold_open(runtime->base, 0, prefix, options->retain_for,
                                                options->retain_for_count)
                                    : hold_open(runtime->base, ns, prefix, node, 1);
    hold_expect(rollups->holds.of[ns], first);
}

/* Only the member's own rollup node of namespace 0. A tenant's kernel, or a node of --retain-for that several members share,
 * could otherwise stop the whole committee. */
static void call_witness(struct rollups *rollups)
{
    struct backlog *backlog = &rollups->backlogs[0];

    if (rollups->runtime->options.bridge_node.port == 0) return;
    rollups->witness.awaited_until_us = clock_now_us() + WITNESS_PATIENCE_US;
    backlog->witness = &rollups->witness;
    backlog->on_witnessed = rollups->on_more;
    backlog->context = rollups->context;
}

void rollups_open(struct rollups *rollups,
                  const struct runtime *runtime,
                  const struct stores *stores,
                  void (*on_more)(void *context),
                  void *context)
{
    rollups->runtime = runtime;
    rollups->stores = stores;
    rollups->epochs = stores->epochs;
    rollups->on_more = on_more;
    rollups->context = context;
    call_witness(rollups);
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        const struct url *node = &runtime->options.rollup_nodes[ns];

        if (ns > 0 && node->port == 0) continue;
        if (ns > epochs_last_namespace(rollups->epochs))
            log_warn("--namespace-rollups: the committee has no namespace %u yet", ns);
        follow(rollups, ns, node);
    }
}

void rollups_close(struct rollups *rollups)
{
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        bridge_watch_close(&rollups->bridges[ns]);
        backlog_close(&rollups->backlogs[ns]);
        hold_close(rollups->holds.of[ns]);
    }
}

enum rollup_node_state rollups_node_state(const struct rollups *rollups, namespace_t ns)
{
    if (ns == 0 && rollups->is_contradicted) return ROLLUP_NODE_OTHER_HISTORY;
    if (rollups->backlogs[ns].is_replaced) return ROLLUP_NODE_REPLACED;
    const enum rollup_node_state state =
        rollup_watch_state(backlog_leading_watch(&rollups->backlogs[ns]));
    /* Observers take "replaced" for the end of the chain, but another rollup may still follow it. */
    return state == ROLLUP_NODE_REPLACED ? ROLLUP_NODE_WRONG_ROLLUP : state;
}

bool rollups_have_all_left(const struct rollups *rollups)
{
    for (namespace_t ns = 0; ns <= epochs_last_namespace(rollups->epochs); ns++)
        if (!rollups->backlogs[ns].is_replaced) return false;
    return true;
}

bool rollups_pause(const struct rollups *rollups, const struct epoch *epoch)
{
    const struct witness *witness = &rollups->witness;
    const uint64_t made = epoch->preblocks[0].made;
    const uint64_t known =
        witness->applied.index > made ? core_chain_status(epoch->core, 0).network : made;

    return epoch->end == NULL && witness_pauses(witness, known, clock_now_us());
}

static bool reaches_quorum(const struct epoch *epoch)
{
    struct authority_set reached = {0};

    for (authority_t a = 0; a < epoch->file.committee.count; a++) {
        struct mesh_peer_status peer = {.up = true};

        if (a != epoch->seat.self) mesh_get_peer(&peer, epoch->mesh, a);
        if (peer.up) authority_set_add(&reached, a);
    }
    return committee_stake(&epoch->file.committee, &reached) >= epoch->file.committee.quorum;
}

static void hear_witness(struct rollups *rollups)
{
    const struct epoch *epoch = epochs_present(rollups->epochs);
    const bool runs = epoch != NULL && epoch->mesh != NULL;
    const struct chain_status chain =
        runs ? core_chain_status(epoch->core, 0) : (struct chain_status){0};
    const bool is_settled =
        runs && chain.handover == 0 && chain.made >= chain.network && reaches_quorum(epoch);
    const bool was_contradicted = rollups->is_contradicted;

    if (rollups->witness.awaited_until_us > 0) rollups->on_more(rollups->context);
    rollups->is_contradicted =
        witness_turn(&rollups->witness, chain.network, is_settled, clock_now_us());
    if (rollups->is_contradicted && !was_contradicted)
        log_error("rollups: the rollup has applied a pre-block %" PRIu64
                  " that is not in the committee's history, which ends at %" PRIu64
                  ". This member signs nothing and takes no transactions. Either a quorum has lost "
                  "its stores or runs on old copies, or the rollup node is wrong: "
                  "docs/operate/runbook.md#safety-alarms",
                  rollups->witness.applied.index, chain.network);
    if (was_contradicted && !witness_objects(&rollups->witness, chain.network))
        log_info("rollups: the rollup agrees with the committee's history again");
}

/* False if there is no file, or it is invalid. An editor may be writing it. */
static bool reread(struct url ret[NAMESPACES_MAX], struct rollups *rollups)
{
    struct error_line problem = {""};
    const enum status status =
        settings_reread_rollup_nodes(ret, &rollups->runtime->options, &problem);

    if (problem.text[0] != '\0' && strcmp(problem.text, rollups->file_problem.text) != 0)
        log_warn("rollups: %s; the rollup nodes stay as they are", problem.text);
    rollups->file_problem = problem;
    return status == OK;
}

static void follow_new_entries(struct rollups *rollups)
{
    struct url named[NAMESPACES_MAX];
    bool is_read = false;

    for (namespace_t ns = 1; ns <= epochs_last_namespace(rollups->epochs); ns++) {
        const struct url *old = &rollups->bridges[ns].node, *node = &named[ns];

        if (rollups_node_state(rollups, ns) == ROLLUP_NODE_OK) continue;
        if (!is_read && !reread(named, rollups)) return;
        is_read = true;
        if (node->port == 0 || url_is_same(node, old)) continue;
        log_info("rollups: the rollup node of namespace %u is now %s:%u", ns, node->host,
                 node->port);
        follow(rollups, ns, node);
    }
}

/* A network with one namespace may order transactions for no rollup at all. */
static void report_missing_nodes(struct rollups *rollups)
{
    const namespace_t last = epochs_last_namespace(rollups->epochs);

    for (namespace_t ns = 0; last > 0 && ns <= last; ns++) {
        if (rollups->is_reported[ns] || rollups_node_state(rollups, ns) != ROLLUP_NODE_NONE ||
            (ns == 0 && rollups->runtime->options.has_no_rollup))
            continue;
        rollups->is_reported[ns] = true;
        log_warn("rollups: namespace %u has no rollup node, so this member reports none of its "
                 "deposits, and does not know its backlog or what it needs; set %s",
                 ns, ns == 0 ? "--rollup-node-url" : "--namespace-rollups");
    }
}

void rollups_begin_epoch(struct rollups *rollups)
{
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        backlog_publish(&rollups->backlogs[ns]);
}

void rollups_turn(struct rollups *rollups)
{
    hear_witness(rollups);
    follow_new_entries(rollups);
    report_missing_nodes(rollups);
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        bridge_watch_ask(&rollups->bridges[ns], rollups->runtime->base);
}

bool rollups_are_named(const struct rollups *rollups, const struct epoch *epoch)
{
    for (namespace_t ns = 0; ns <= epoch->file.last_namespace; ns++)
        if (rollups->holds.of[ns] == NULL) return false;
    return true;
}

bool rollups_have_passed(const struct rollups *rollups, const struct epoch *epoch)
{
    for (namespace_t ns = 0; ns <= epoch->file.last_namespace; ns++)
        if (hold_last_free(&rollups->holds, ns) < epoch_end_index(epoch, ns)) return false;
    return true;
}
