#include "cli/election/control.h"

#include "cli/kernel/deciders.h"

static stake_t quorum_of(stake_t total)
{
    return total - (total - 1) / 3;
}

struct phrase {
    char text[96];
};

/* As a number of members, if they all have the same stake. The appointed members come first. */
static struct phrase appointed_with(stake_t needed, const struct committee *committee, size_t count)
{
    const stake_t each = committee->members[0].stake;
    stake_t total = 0;
    bool is_even = true;
    struct phrase phrase;

    for (size_t i = 0; i < count; i++) {
        total += committee->members[i].stake;
        is_even = is_even && committee->members[i].stake == each;
    }
    if (is_even)
        (void)snprintf(phrase.text, sizeof phrase.text, "%" PRIu64 " of the %zu appointed members",
                       (needed + each - 1) / each, count);
    else
        (void)snprintf(phrase.text, sizeof phrase.text,
                       "%" PRIu64 " of the appointed stake %" PRIu64, needed, total);
    return phrase;
}

/* False if the node does not tell. */
static bool print_rollup(namespace_t ns, const char *url, const char *now, const char *earlier)
{
    struct error_line error;
    bool has_rule;

    if (deciders_ask_kernel(&has_rule, &(struct server){url, url, "", "", ELECTION_ASK_US},
                            &error) != OK) {
        printf("note: namespace %u: its kernel is not known: %s\n", ns, error.text);
        return false;
    }
    if (has_rule)
        printf("namespace %u: its kernel needs %s for settings and upgrades\n", ns, now);
    else
        printf("WARNING: namespace %u: its kernel is of a release before 0.5.0, and needs %s for "
               "settings and upgrades once all seats are taken; upgrade the kernel first\n",
               ns, earlier);
    return true;
}

const char *election_rollup_url(char buffer[ROLLUP_URL_BYTES],
                                const struct election_flags *flags,
                                namespace_t ns)
{
    struct url nodes[NAMESPACES_MAX] = {0};
    struct error_line unused;

    if (ns == 0 && flags->rollup_node_url[0] != '\0') return flags->rollup_node_url;
    (void)config_read_rollup_nodes(nodes, &flags->namespace_rollups, &unused);
    if (nodes[ns].port == 0) return NULL;
    rollup_case_url(buffer, &(struct rollup_case){.namespace = ns, .node = nodes[ns]});
    return buffer;
}

static void print_rollups(const struct election_session *session,
                          const char *now,
                          const char *earlier)
{
    char buffer[ROLLUP_URL_BYTES];
    bool knows_all = true;

    for (namespace_t ns = 0; ns <= session->petition.network.newest.last_namespace; ns++) {
        const char *url = election_rollup_url(buffer, &session->flags, ns);

        if (url == NULL || !print_rollup(ns, url, now, earlier)) knows_all = false;
    }
    if (!knows_all)
        printf("note: for settings and upgrades, a kernel of a release before 0.5.0 needs %s once "
               "all seats are taken; upgrade such a kernel first; --rollup-node-url and "
               "--namespace-rollups check that\n",
               earlier);
}

void election_print_control(const struct election_session *session)
{
    const struct election_terms *terms = &session->terms;
    const struct committee_file *file = &session->petition.next;
    const struct committee *committee = &file->committee;
    const struct authority_set elected = terms_elected(file);
    const stake_t appointed = committee->total - committee_stake(committee, &elected);
    const stake_t total = appointed + (stake_t)terms->seats * terms->stake;
    authority_t count = 0;

    if (!terms_are_guarded(terms, file)) {
        printf("signers: once all seats are taken, a later change needs stake %" PRIu64
               " of %" PRIu64 ", and the appointed members have only %" PRIu64 "\n",
               quorum_of(total), total, appointed);
        return;
    }
    while (count < committee->count && !authority_set_has(&elected, count))
        count++;
    const struct phrase now = appointed_with(quorum_of(appointed), committee, count);
    const struct phrase earlier = appointed_with(quorum_of(total), committee, count);

    printf("signers: a later change of the committee needs %s\n", now.text);
    if (strcmp(now.text, earlier.text) != 0) print_rollups(session, now.text, earlier.text);
}
