#include "consensus/node/epochs/old_keys.h"

#include "common/clock.h"
#include "consensus/node/epochs/list.h"

const struct committee *old_keys_open(struct epoch *epoch)
{
    epoch->old_keys.linked = epoch->file.committee;
    epoch->old_keys.linked_as = epoch->number;
    return &epoch->old_keys.linked;
}

/* The newest epoch that began long enough ago, but none before `number`. */
static uint64_t settled_epoch(const struct runtime *runtime, uint64_t number)
{
    const uint64_t before_ms = u64_minus(clock_wall_ms(), runtime->options.old_keys_us / 1000);
    const struct handover *end;

    while ((end = lineage_end(runtime->network->lineage, number)) != NULL &&
           end->last.timestamp <= before_ms)
        number++;
    return number;
}

/* Without our own new key we stay with the old one, and are refused like anybody who has that. */
static enum status follow_member(struct epoch *epoch,
                                 authority_t member,
                                 const struct committee_file *later)
{
    struct public_key *key = &epoch->old_keys.linked.members[member].network_key;
    authority_t at;

    if (committee_file_named(&at, later, epoch->file.entries[member].name) != OK) return OK;
    const struct member *now = &later->committee.members[at];
    if (memcmp(key, &now->network_key, sizeof *key) == 0) return OK;
    if (member == epoch->seat.self &&
        !keyring_network_seed(&epoch->runtime->options.keyring, epoch->seat.network_seed,
                              &now->network_key))
        return OK;
    *key = now->network_key;
    return mesh_change_key(epoch->mesh, member, epoch->seat.network_seed);
}

enum status old_keys_turn(struct epoch *epoch, struct error_line *error)
{
    static struct committee_file later; /* large */
    const uint64_t settled = settled_epoch(epoch->runtime, epoch->old_keys.linked_as);

    /* When an epoch has begun here, keys may have come that were missing. */
    if (settled == epoch->number || (settled == epoch->old_keys.linked_as &&
                                     epoch->list->marks.next == epoch->old_keys.linked_before))
        return OK;
    epoch->old_keys.linked_as = settled;
    epoch->old_keys.linked_before = epoch->list->marks.next;
    enum status status = network_file(&later, epoch->runtime->network, settled, error);
    for (authority_t i = 0; status == OK && i < epoch->file.committee.count; i++)
        if (follow_member(epoch, i, &later) != OK)
            status =
                error_line_set(error, ERR_IO, "mesh: cannot make the TLS context of a new key");
    return status;
}
