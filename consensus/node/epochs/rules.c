#include "consensus/node/epochs/rules.h"

#include <stdio.h>
#include <stdlib.h>

#include "consensus/node/epochs/list.h"

#define META_RULE       META_KEY("rule") /* its place in commit_rule_names, from 1 */

#define ABOUT_BYTES_MAX 1024u

/* In the order of commit_rule_names. */
static const struct commit_parameters commit_rules[] = {
    {.stride = 2},
    {.stride = 1},
    {.stride = 1, .fast = true},
    {.stride = 1, .fast = true, .every = true},
};

#define RULES_COUNT (sizeof commit_rules / sizeof commit_rules[0])

/* `kept`: META_RULE. The flag is for the present epoch: one that has ended stays with the rule that it had. */
static size_t choose_rule(const struct epoch *epoch, uint64_t kept)
{
    const bool has_ended = lineage_end(epoch->runtime->network->lineage, epoch->number) != NULL;
    const char *name = epoch->file.commit_rule;
    size_t rule = 0;

    if (name == NULL && has_ended && kept > 0 && kept <= RULES_COUNT) return (size_t)kept - 1;
    if (name == NULL) name = epoch->runtime->options.commit_rule;
    while (commit_rule_names[rule] != name)
        rule++;
    return rule;
}

struct commit_parameters rules_commit_parameters(const struct epoch *epoch)
{
    return commit_rules[epoch->rules.commit_rule];
}

enum status rules_keep(struct epoch *epoch,
                       struct store *store,
                       struct store_batch *batch,
                       char *ret_error)
{
    const uint64_t kept = store_number(store, META_RULE);

    epoch->rules.commit_rule = choose_rule(epoch, kept);
    const uint8_t row[8] = {(uint8_t)(epoch->rules.commit_rule + 1)};
    if (kept == row[0]) return OK;
    /* Who has ordered nothing yet may mend a wrong flag. */
    if (kept == 0 || store_number(store, META_ORDERING) == 0) {
        store_batch_put(batch, TABLE_META, META_RULE, (struct bytes){row, sizeof row});
        return OK;
    }
    snprintf(ret_error, NODE_ERROR_BYTES,
             "commit_rule: this epoch has run under %s, not %s; restore that rule, and change it "
             "with dsn committee next",
             kept <= RULES_COUNT ? commit_rule_names[kept - 1] : "another",
             commit_rule_names[epoch->rules.commit_rule]);
    return ERR_CONFIG;
}

static size_t write_about(char ret[ABOUT_BYTES_MAX], const struct epoch *epoch)
{
    return (size_t)snprintf(
        ret, ABOUT_BYTES_MAX,
        "version %s\ncommit_rule %s\ngc_depth %u\nschedule_window "
        "%u\nexecuted_window %u\npreblock_batches %u\npreblock_bytes %u\nhistory 1\n"
        "short_refs 1\n",
        DSN_VERSION, commit_rule_names[epoch->rules.commit_rule], GC_DEPTH, SCHEDULE_WINDOW,
        EXECUTED_WINDOW, PREBLOCK_BATCHES_MAX, PREBLOCK_BYTES_MAX);
}

void rules_tell(struct epoch *epoch, authority_t peer)
{
    char body[1 + ABOUT_BYTES_MAX] = {WIRE_ABOUT};
    const size_t len = 1 + write_about(body + 1, epoch);
    struct buffer *frame = buffer_frame((struct bytes){(uint8_t *)body, len});

    epoch->rules.versions[peer][0] = '\0';
    (void)mesh_send(epoch->mesh, peer, MESH_CONTROL, frame);
    buffer_unref(frame);
}

static bool is_same(struct bytes a, struct bytes b)
{
    return a.len == b.len && memcmp(a.data, b.data, a.len) == 0;
}

/* Printable; empty when there is none. */
static struct bytes value_of(struct bytes about, struct bytes name)
{
    struct text_lines lines = {.rest = {about.data, u64_min(about.len, ABOUT_BYTES_MAX)}};
    struct text_line line;

    while (text_lines_next(&line, &lines) == OK)
        if (line.count == 2 && is_same(line.words[0], name)) return line.words[1];
    return (struct bytes){about.data, 0};
}

#define WORD(word) (int)(word).len, (const char *)(word).data

void rules_compare(struct epoch *epoch, authority_t peer, struct bytes about)
{
    char own[ABOUT_BYTES_MAX], reason[160];
    struct text_lines lines = {.rest = {(uint8_t *)own, write_about(own, epoch)}};
    struct text_line line;

    if (value_of(about, META_KEY("history")).len > 0)
        authority_set_add(&epoch->rules.suppliers, peer);
    else
        authority_set_remove(&epoch->rules.suppliers, peer);
    if (value_of(about, META_KEY("short_refs")).len > 0) mesh_use_short_refs(epoch->mesh, peer);
    while (text_lines_next(&line, &lines) == OK) {
        const struct bytes its = value_of(about, line.words[0]);

        if (lines.number == 1)
            snprintf(epoch->rules.versions[peer], sizeof epoch->rules.versions[peer], "%.*s",
                     WORD(its));
        if (lines.number == 1 || its.len == 0 || is_same(its, line.words[1])) continue;
        snprintf(reason, sizeof reason, "refused: %.*s is %.*s here, and there %.*s",
                 WORD(line.words[0]), WORD(line.words[1]), WORD(its));
        mesh_cut(epoch->mesh, peer, MESH_CONTROL, reason);
        return;
    }
}
