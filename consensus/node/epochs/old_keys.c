/* Which network keys get a link of an epoch that has ended.
 *
 * At first those of that epoch: its members are finishing it, and a machine that has left has no others. A little after
 * a handover, those that it names for the same members. So who has stolen a key loses all links, and its owner, however
 * late, catches up with the new one. The time is the handover's own, the same for all and after each start. */
#include "common/clock.h"
#include "consensus/node/internal.h"

/* The newest epoch that began long enough ago, but none before `number`. */
static uint64_t settled_epoch(const struct node *node, uint64_t number)
{
    const uint64_t before_ms = u64_minus(clock_wall_ms(), node->options.old_keys_us / 1000);
    const struct handover *end;

    while ((end = lineage_end(node->network->lineage, number)) != NULL &&
           end->last.timestamp <= before_ms)
        number++;
    return number;
}

/* Without our own new key we stay with the old one, and are refused like anybody who has that. */
static enum status follow_member(struct epoch *epoch,
                                 authority_t member,
                                 const struct committee_file *later)
{
    struct public_key *key = &epoch->linked.members[member].network_key;
    authority_t at;

    if (committee_file_named(&at, later, epoch->file.entries[member].name) != OK) return OK;
    const struct member *now = &later->committee.members[at];
    if (memcmp(key, &now->network_key, sizeof *key) == 0) return OK;
    if (member == epoch->seat.self &&
        !keyring_network_seed(&epoch->node->options.keyring, epoch->seat.network_seed,
                              &now->network_key))
        return OK;
    *key = now->network_key;
    return mesh_change_key(epoch->mesh, member, epoch->seat.network_seed);
}

enum status old_keys_turn(struct epoch *epoch, struct error_line *error)
{
    static struct committee_file later; /* large */
    const struct node *node = epoch->node;
    const uint64_t settled = settled_epoch(node, epoch->linked_as);

    /* When an epoch has begun here, keys may have come that were missing. */
    if (settled == epoch->number ||
        (settled == epoch->linked_as && node->marks.next == epoch->linked_before))
        return OK;
    epoch->linked_as = settled;
    epoch->linked_before = node->marks.next;
    enum status status = network_file(&later, node->network, settled, error);
    for (authority_t i = 0; status == OK && i < epoch->file.committee.count; i++)
        if (follow_member(epoch, i, &later) != OK)
            status =
                error_line_set(error, ERR_IO, "mesh: cannot make the TLS context of a new key");
    return status;
}
