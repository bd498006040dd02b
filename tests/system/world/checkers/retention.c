/* A member keeps what docs/operate/node.md and namespaces.md say. It may answer that a pre-block is gone only if its flags
 * or its disk let it prune that pre-block and no rollup may need it, or if it never had it and no other member is bound to have it. */
#include "consensus/history/ranges.h"
#include "tests/system/world/checkers/checkers.h"

/* A node can be ahead of the record by what it has not sent yet, so a refusal is judged this much later. */
#define VERDICT_DELAY (3 * SIM_SECOND)

/* One namespace at one machine, since its last wipe. */
struct holding {
    uint32_t wipes;
    struct ranges served;
    uint64_t first_kept; /* only rises, because what was pruned stays pruned under later flags */
    bool
        may_lack_beginning; /* then the rest is of no use to a rollup to come, even if the disk has room again */
};

struct refusal {
    const struct machine *machine;
    namespace_t ns;
    uint64_t last; /* of the refused pre-blocks */
    uint32_t wipes;
    const struct machine *holder; /* the machine itself, or a member from which it could fetch */
};

static struct holding holdings[MACHINES_MAX][NAMESPACES_MAX];
static uint32_t open_verdicts;
static uint64_t refusals_count;

static struct holding *holding_of(const struct machine *machine, namespace_t ns)
{
    struct holding *holding = &holdings[machine->number][ns];

    if (holding->wipes != machine->wipes) *holding = (struct holding){.wipes = machine->wipes};
    return holding;
}

bool retention_has_served(const struct machine *machine, namespace_t ns, uint64_t index)
{
    return ranges_have(&holding_of(machine, ns)->served, index);
}

/* A namespace without a rollup node is kept from pre-block 1, unless a setting says otherwise. Half of each limit is a margin for what the
 * node has and the record does not yet. */
static bool is_kept_for_later(const struct machine *machine, namespace_t ns)
{
    uint64_t limit = world.settings.early_bytes;

    if (ns == 0) return !machine->has_denied_rollup;
    if (limit == 0 || world.namespaces[ns].held_quota > 0) return true;
    if (machine->retention.bytes > 0)
        limit = u64_min(limit, machine->retention.bytes / world.namespaces_count);
    limit = u64_min(limit,
                    u64_minus(sim_disk_size(machine->host), sim_disk_used(machine->host, "/")) / 2);
    return machine->number < world.settings.members && machine->wipes == 0 &&
           machine->checkpoint_starts == 0 && record_log_bytes(ns, 1, UINT64_MAX) < limit / 2;
}

/* On disks of the simulated sizes, a node prunes once it has used half of its room, or earlier to make room for what one of
 * several namespaces holds. A quarter more is a margin for the time between two looks. */
static bool is_disk_tight(const struct machine *machine)
{
    const uint64_t used = sim_disk_used(machine->host, "/");
    const uint64_t stored =
        u64_minus(used, sim_disk_used(machine->host, DATA_DIRECTORY "/reserve"));

    return u64_minus(sim_disk_size(machine->host), used) <
           stored * (world.namespaces_count > 1 ? 4 : 1) * 5 / 4;
}

uint64_t retention_first_kept(const struct machine *machine, namespace_t ns)
{
    const struct retention *retention = &machine->retention;
    const struct rollup *rollup = &world.namespaces[ns].rollup;
    struct holding *holding = holding_of(machine, ns);
    const bool may_follow = rollup->url[0] != '\0' && (rollup->unaware >> machine->number & 1) == 0;
    const uint64_t end = u64_max(record_tip(ns), machine->status.made[ns]) + 1;
    const uint64_t by_limits = retention->bytes > 0 || is_disk_tight(machine) ? end
                               : retention->count > 0 ? u64_max(u64_minus(end, retention->count), 1)
                                                      : 1;
    const uint64_t by_rollup = u64_min(by_limits, rollup->finalized + 1);

    if (by_limits == 1 || (machine->follows >> ns & 1) != 0) return by_rollup;
    holding->may_lack_beginning |= !is_kept_for_later(machine, ns);
    if (holding->may_lack_beginning) return by_limits;
    return may_follow ? by_rollup : 1;
}

static uint64_t first_kept(const struct machine *machine, namespace_t ns)
{
    struct holding *holding = holding_of(machine, ns);

    holding->first_kept = u64_max(holding->first_kept, retention_first_kept(machine, ns));
    return holding->first_kept;
}

static void on_status(const struct machine *machine)
{
    for (namespace_t ns = 0; ns < world.namespaces_count; ns++)
        (void)first_kept(machine, ns);
}

static void on_preblock(const struct machine *machine, namespace_t ns, const struct subdag *subdag)
{
    ranges_add(&holding_of(machine, ns)->served, (struct range){subdag->id, subdag->id + 1});
}

/* A member that has been there from the beginning without a gap, so that it cannot have denied having the pre-block. */
static const struct machine *find_holder(namespace_t ns, uint64_t index)
{
    for (const struct machine *other = machines; other < machines + world.settings.members; other++)
        if (!other->is_leaving && other->wipes + other->checkpoint_starts == 0 &&
            retention_has_served(other, ns, index) && first_kept(other, ns) <= index)
            return other;
    return NULL;
}

static void judge(void *argument)
{
    const struct refusal *refusal = argument;
    const struct machine *machine = refusal->machine, *holder = refusal->holder;

    sim_sleep(VERDICT_DELAY);
    open_verdicts--;
    if (machine->wipes != refusal->wipes || refusal->last < first_kept(machine, refusal->ns) ||
        refusal->last < first_kept(holder, refusal->ns))
        return;
    sim_fail("retention: %s says that pre-block %" PRIu64 " of namespace %u is gone, but must keep "
             "all from %" PRIu64 ", and %s has served it",
             machine->name, refusal->last, refusal->ns, first_kept(machine, refusal->ns),
             holder->name);
}

static void on_pruned(const struct machine *machine, namespace_t ns, uint64_t index, uint64_t next)
{
    struct refusal refusal = {machine, ns, u64_max(index, u64_minus(next, 1)), machine->wipes,
                              machine};

    refusals_count++;
    world_note("  %s says that pre-blocks %" PRIu64 " to %" PRIu64 " of namespace %u are gone",
               machine->name, index, refusal.last, ns);
    while (refusal.last >= index && !retention_has_served(machine, ns, refusal.last))
        refusal.last--;
    if (refusal.last < u64_max(index, first_kept(machine, ns))) {
        refusal.last = u64_max(index, u64_minus(next, 1));
        refusal.holder =
            machine->is_member && !machine->is_leaving ? find_holder(ns, refusal.last) : NULL;
    }
    if (refusal.holder == NULL || machine->is_rotten) return;
    open_verdicts++;
    world_start(judge, memcpy(sim_allocate(sizeof refusal), &refusal, sizeof refusal));
}

/* Reads again all that the machine must keep. */
static void read_again(void *argument)
{
    const struct machine *machine = argument;

    for (namespace_t ns = 0; ns < world.namespaces_count; ns++)
        if (first_kept(machine, ns) <= clients_read_position(machine, ns))
            clients_read_again(machine, ns, first_kept(machine, ns));
}

/* By the next rest, a rollup's progress or lower flags could excuse what a recovery has lost. */
static void on_log(const struct machine *machine, const char *line)
{
    if (strstr(line, "node: recovered ") != NULL)
        world_start(read_again, &machines[machine->number]);
}

static void at_rest(void)
{
    const uint32_t count = members_count() * world.namespaces_count;

    for (uint32_t i = 0; i < members_count(); i++)
        read_again(member_at(i));
    for (uint32_t i = 0; i < count; i++) {
        const struct machine *machine = member_at(i);
        const namespace_t ns = (namespace_t)(i / members_count());
        uint64_t since = sim_now();

        for (uint64_t at; (at = clients_read_position(machine, ns)) < record_tip(ns);) {
            world_keep_waiting(since,
                               "%s does not serve pre-block %" PRIu64 " of namespace %u again",
                               machine->name, at + 1, ns);
            if (clients_read_position(machine, ns) > at) since = sim_now();
        }
    }
    while (open_verdicts > 0)
        sim_sleep(SIM_SECOND);
}

static void report(FILE *out)
{
    fprintf(out, "pruned ranges %" PRIu64 ", ", refusals_count);
}

const struct checker retention_checker = {.on_preblock = on_preblock,
                                          .on_pruned = on_pruned,
                                          .on_log = on_log,
                                          .on_status = on_status,
                                          .at_rest = at_rest,
                                          .report = report};
