#include "consensus/node/l1/rollups.h"

#include "common/log.h"

void rollups_open(struct rollups *rollups,
                  const struct runtime *runtime,
                  const struct epoch_list *epochs,
                  void (*on_more)(void *context),
                  void *context)
{
    const struct node_options *options = &runtime->options;
    const struct committee *first = &runtime->network->first.committee;

    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        const struct address *node = &options->rollup_nodes[ns];

        if (ns > 0 && node->port == 0) continue;
        if (ns > epochs_last_namespace(epochs))
            log_warn("--namespace-rollups: the committee has no namespace %u yet", ns);
        rollups->bridges[ns] = (struct bridge_watch){
            .node = ns == 0 ? options->bridge_node : *node,
            .path = ns == 0 ? options->bridge_log : "/log",
            .prefix = ns == 0 ? options->rollup_prefix : (struct bytes){(const uint8_t *)"", 0},
            .committee = first,
            .namespace = ns,
            .on_more = on_more,
            .context = context,
        };
        backlog_open(&rollups->backlogs[ns], runtime, epochs, ns);
        if (ns == 0 && options->retain_for_count == 0) continue;
        rollups->holds.of[ns] =
            ns == 0 ? hold_open(runtime->base, 0, options->retain_for, options->retain_for_count)
                    : hold_open(runtime->base, ns, node, 1);
        hold_expect(rollups->holds.of[ns], first);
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

void rollups_turn(struct rollups *rollups, struct event_base *base)
{
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        bridge_watch_ask(&rollups->bridges[ns], base);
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
