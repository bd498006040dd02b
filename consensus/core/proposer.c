#include "consensus/core/proposer.h"

void proposer_place(struct proposer *proposer,
                    struct region *region,
                    const struct committee *committee,
                    const struct core_parameters *parameters,
                    authority_t self)
{
    CHECK(self < committee->count);
    /* Genesis is the quorum of round 0. */
    *proposer = (struct proposer){
        .parameters = parameters, .committee = committee, .self = self, .waiting = true};
    proposer->late = region_take(region, sizeof *proposer->late * committee->count);
}

void proposer_set_slower(struct proposer *proposer, uint32_t doublings)
{
    proposer->delay_us_min = proposer->parameters->header_delay_us_min << doublings;
    proposer->patience_us = doublings > 0 ? proposer->delay_us_min : 0;
    proposer->pace_us = proposer->parameters->header_delay_us_min << u64_minus(doublings, 1);
}

static void add_sample(struct proposer_lag *lag, uint64_t sample_us)
{
    lag->samples_us[lag->count++ % PROPOSER_SAMPLES] =
        (uint32_t)u64_min(sample_us, PROPOSER_DELAY_US_MAX);
}

/* The largest sample but `above`, which are taken out; 0 when there is none. */
static uint32_t take_largest(uint32_t *samples, size_t count, size_t above)
{
    uint32_t sample = 0;

    for (size_t taken = 0; count > 0 && taken <= above; taken++) {
        size_t largest = 0;

        for (size_t i = 1; i < count; i++) {
            if (samples[i] > samples[largest]) largest = i;
        }
        sample = samples[largest];
        samples[largest] = 0;
    }
    return sample;
}

static void note_trip(struct proposer *proposer, uint64_t trip_us)
{
    add_sample(&proposer->trips, trip_us);
    struct proposer_lag trips = proposer->trips;
    const size_t count = u64_min(trips.count, PROPOSER_SAMPLES);

    proposer->shortest_us = trip_us;
    for (size_t i = 0; i < count; i++)
        proposer->shortest_us = u64_min(proposer->shortest_us, trips.samples_us[i]);
    proposer->delay_us = take_largest(trips.samples_us, count, count / 2) / 2;
}

uint64_t proposer_delay_us(const struct proposer *proposer)
{
    const struct core_parameters *parameters = proposer->parameters;
    const uint64_t delay_us = u64_max(proposer->delay_us, proposer->delay_us_min);

    return u64_max(u64_min(delay_us, parameters->header_delay_us_max),
                   parameters->anchor_wait_us_min);
}

uint64_t proposer_retry_us(const struct proposer *proposer)
{
    return u64_max(proposer->parameters->retry_delay_us,
                   u64_min(PROPOSER_RETRY_DELAYS * proposer_delay_us(proposer), CORE_RETRY_US_MAX));
}

static struct proposer_lane *lane_of(struct proposer *proposer, round_t round)
{
    return &proposer->lanes[round % proposer->parameters->lanes];
}

/* The least time between two own headers that spreads the lanes over a round trip. */
static uint64_t spacing_us(const struct proposer *proposer)
{
    const uint32_t lanes = proposer->parameters->lanes;

    if (lanes == 1) return 0;
    return 2 * proposer_delay_us(proposer) * PROPOSER_SPACING_PERCENT / 100 / lanes;
}

void proposer_note_round(struct proposer *proposer, round_t round, uint64_t now_us)
{
    CHECK(round >= proposer->round);
    for (round_t r = u64_max(proposer->round, u64_minus(round, PROPOSER_ROUNDS)) + 1; r <= round;
         r++) {
        proposer->quorum_us[r % PROPOSER_ROUNDS] = now_us;
    }
    if (round > proposer->round && round == lane_of(proposer, round)->round)
        note_trip(proposer, now_us - lane_of(proposer, round)->proposed_us);
    proposer->round = round;
    if (!proposer->waiting && proposer_has_free_lane(proposer)) {
        proposer->waiting = true;
        proposer->wait_since_us = now_us;
    }
}

/* How long after the quorum a header or a certificate still counts as punctual. */
static uint64_t tolerance_us(const struct proposer *proposer)
{
    const uint64_t delay_us = proposer_delay_us(proposer);

    return u64_min(u64_max(delay_us / 2, proposer->patience_us), delay_us);
}

void proposer_note_certificate(struct proposer *proposer,
                               round_t round,
                               authority_t author,
                               uint64_t now_us)
{
    const uint32_t window = PROPOSER_LATE_WINDOW * proposer->parameters->lanes;
    const bool is_late =
        round + PROPOSER_ROUNDS <= proposer->round ||
        (round <= proposer->round &&
         now_us - proposer->quorum_us[round % PROPOSER_ROUNDS] > tolerance_us(proposer));

    CHECK(author < proposer->committee->count);
    struct proposer_lateness *late = &proposer->late[author];
    const bool was_late = late->bits >> (window - 1) & 1; /* the one that leaves the window */

    late->bits = late->bits << 1 | is_late;
    late->count = late->count + is_late - was_late;
    proposer->late_total = proposer->late_total + is_late - was_late;
}

bool proposer_is_often_late(const struct proposer *proposer, authority_t author)
{
    const uint32_t others = proposer->committee->count - 1;

    CHECK(author < proposer->committee->count);
    const uint32_t count = proposer->late[author].count;
    const uint32_t usual =
        others == 0 ? 0 : PROPOSER_LATE_FACTOR * (proposer->late_total - count) / others;

    return count >= PROPOSER_LATE_MIN * proposer->parameters->lanes + usual;
}

void proposer_note_ordered(struct proposer *proposer, bool late)
{
    if (late)
        proposer->doublings = (uint32_t)u64_min(proposer->doublings + 1u, 24);
    else if (proposer->doublings > 0)
        proposer->doublings--;
}

void proposer_wake(struct proposer *proposer)
{
    proposer->quiet = 0;
}

void proposer_note_proposed(struct proposer *proposer,
                            round_t round,

                            bool work,
                            uint64_t now_us)
{
    const uint64_t pace_us = proposer->pace_us;

    CHECK(round >= proposer->highest);
    proposer->quiet = work ? 0 : proposer->quiet + 1;
    proposer->paced_us =
        u64_min(u64_max(proposer->paced_us, now_us), now_us + PROPOSER_BURST * pace_us) + pace_us;
    proposer->highest = round;
    proposer->proposed_us = now_us;
    *lane_of(proposer, round) = (struct proposer_lane){round, now_us};
    proposer->expected_us =
        u64_max(now_us + spacing_us(proposer),
                lane_of(proposer, round + 1)->proposed_us + 2 * proposer->delay_us);
    /* In another lane, the parents of the next header may have their quorum already. */
    proposer->waiting = round > proposer->round && proposer_has_free_lane(proposer);
    if (proposer->waiting)
        proposer->wait_since_us =
            proposer
                ->quorum_us[u64_minus(round + 1, proposer->parameters->lanes) % PROPOSER_ROUNDS];
}

/* `value` << `shift`, at most PROPOSER_DELAY_US_MAX. */
static uint64_t delay_doubled(uint64_t value, uint64_t shift)
{
    if (shift > 24) shift = 24;
    return u64_min(value << shift, PROPOSER_DELAY_US_MAX);
}

uint64_t proposer_company_us(const struct proposer *proposer, bool has_quorum)
{
    return has_quorum ? tolerance_us(proposer) : 4 * proposer_delay_us(proposer);
}

/* Rounds since nothing was ordered for gc_depth rounds. */
static uint64_t stuck_rounds(const struct proposer *proposer, round_t anchor_round)
{
    return u64_minus(proposer->round + 1, anchor_round + GC_DEPTH);
}

bool proposer_is_stuck(const struct proposer *proposer, round_t anchor_round)
{
    return stuck_rounds(proposer, anchor_round) > 0;
}

/* The wait for a leader that is not in: doubled for leaders that decided nothing lately, up to
 * header_delay_us_max, which itself doubles from the fifth on. */
static uint64_t leader_wait_us(const struct proposer *proposer, uint64_t wait)
{
    uint64_t bound =
        delay_doubled(proposer->parameters->header_delay_us_max, u64_minus(proposer->doublings, 4));

    return u64_min(delay_doubled(wait, proposer->doublings), bound);
}

/* The wait for a leader that could decide the open round, `stuck` rounds after nothing was ordered for gc_depth. */
static uint64_t stuck_wait_us(uint64_t wait, uint64_t stuck)
{
    uint64_t beyond = u64_minus(stuck, PROPOSER_STUCK_ROUNDS) / PROPOSER_STUCK_ROUNDS;

    return delay_doubled(wait, stuck) << u64_min(beyond, 36);
}

/* Time between two own headers that nobody needs. */
static uint64_t idle_us(const struct proposer *proposer)
{
    const uint64_t max_us = proposer->parameters->idle_delay_us_max;
    const uint64_t delay_us =
        proposer->parameters->idle_delay_us
        << u64_min(proposer->quiet / PROPOSER_QUIET_ROUNDS / proposer->parameters->lanes, 24);

    return max_us > 0 ? u64_min(delay_us, max_us) : delay_us;
}

bool proposer_is_due(const struct proposer *proposer,
                     uint64_t *ret_deadline_us,
                     const struct proposer_facts *facts)
{
    const struct core_parameters *parameters = proposer->parameters;
    uint64_t stuck = stuck_rounds(proposer, facts->anchor_round);
    uint64_t ready_us =
        facts->joined ? 0 : u64_minus(proposer->paced_us, PROPOSER_BURST * proposer->pace_us);

    *ret_deadline_us = UINT64_MAX;
    if (!proposer_has_free_lane(proposer)) return false;
    CHECK(proposer->waiting);
    if (!facts->joined) ready_us = u64_max(ready_us, proposer->proposed_us + spacing_us(proposer));
    if (!facts->all_in) {
        uint64_t wait = proposer_delay_us(proposer);

        if (!facts->leader_in) wait = leader_wait_us(proposer, wait);
        if (!facts->leader_in && facts->slot) wait = stuck_wait_us(wait, stuck);
        ready_us = u64_max(ready_us, proposer->wait_since_us + wait);
    }
    if (!facts->work && !facts->begun)
        ready_us =
            u64_max(ready_us, proposer->proposed_us +
                                  (facts->ahead ? parameters->idle_delay_us : idle_us(proposer)));
    if (ready_us <= facts->now_us) return true;
    *ret_deadline_us = ready_us;
    return false;
}

/* ---- payload --------------------------------------------------------------------------------- */

/* Acknowledgements can be lost with a link: after a while a batch is named without, and who misses it
 * fetches it. Links keep their order, so an acknowledgement also stands for the earlier batches. */
static bool is_in_transit(const struct batch_table *batches,
                          const struct batch_entry *entry,
                          uint64_t now_us)
{
    return entry->sealed && !entry->was_named && entry->id.number > batches->acked_number &&
           entry->due_us > now_us;
}

/* What a header names so far. */
struct filling {
    uint64_t bytes_left;
    uint64_t adopted_bytes;
    uint32_t adopted;
};

/* True when the header takes the batch, too. */
static bool entry_fits(struct filling *filling, const struct batch_entry *entry, authority_t self)
{
    if (entry->bytes > filling->bytes_left) return false;
    if (entry->author != self) {
        if (filling->adopted == HEADER_ADOPTED_MAX) return false;
        if (filling->adopted > 0 &&
            filling->adopted_bytes + entry->bytes > PROPOSER_ADOPTED_BYTES_MAX)
            return false;
        filling->adopted_bytes += entry->bytes;
        filling->adopted++;
    }
    filling->bytes_left -= entry->bytes;
    return true;
}

/* A new number that would close one which we owe, or give a lost store's rejoin too little room, waits. */
static bool number_may_begin(struct batch_table *batches,
                             const struct batch_entry *entry,
                             round_t round)
{
    if (!entry->sealed || entry->was_named) return true;
    return entry->id.number <= round * PROPOSER_NUMBERS_PER_ROUND &&
           batch_table_may_begin(batches, entry->id.number);
}

/* `waiting` has a bit for each namespace in which an earlier batch waits. */
static bool waits_for_quota(uint32_t *waiting,
                            const struct accounts *accounts,
                            const struct batch_table *batches,
                            const struct batch_entry *entry)
{
    if (accounts == NULL || !entry->sealed) return false;
    if (entry->was_named) return !accounts_may_propose_again(accounts, batches, entry);
    if (!accounts_may_propose(accounts, batches, entry)) *waiting |= 1u << entry->namespace;
    return (*waiting >> entry->namespace & 1u) != 0;
}

bool proposer_has_payload(const struct batch_table *batches, const struct accounts *accounts)
{
    uint32_t number = batches->lists[BATCH_LIST_NAMEABLE].first;
    uint32_t waiting = 0;

    while (number != BATCH_NONE) {
        const struct batch_entry *entry = batch_table_entry(batches, number);

        if (!waits_for_quota(&waiting, accounts, batches, entry)) return true;
        number = entry->next;
    }
    return false;
}

void proposer_fill(struct proposer *proposer,
                   struct header *header,
                   struct batch_table *batches,
                   const struct orderer *orderer,
                   const struct accounts *accounts,
                   uint64_t now_us)
{
    uint32_t number = batches->lists[BATCH_LIST_NAMEABLE].first;
    uint32_t waiting = 0;
    uint64_t transit_left = u64_max(batch_table_take_acked(batches), PROPOSER_TRANSIT_BYTES_MIN);
    struct filling filling = {.bytes_left = proposer->parameters->header_bytes};

    CHECK(header->author == proposer->self);
    header->payload_count = 0;
    for (uint32_t scanned = 0; number != BATCH_NONE && scanned < PROPOSER_SCAN_MAX; scanned++) {
        const struct batch_entry *entry = batch_table_entry(batches, number);
        uint32_t next = entry->next;
        struct batch_info *info = &header->payload[header->payload_count];
        uint32_t named;

        if (header->payload_count == HEADER_BATCHES_MAX) break;
        if (!orderer_is_open(orderer, &entry->id)) {
            batch_table_forget(batches, number);
        } else if (waits_for_quota(&waiting, accounts, batches, entry)) {
            scanned--;
        } else if (transit_left > 0 || !is_in_transit(batches, entry, now_us)) {
            if (!number_may_begin(batches, entry, header->round)) break;
            if (!entry_fits(&filling, entry, proposer->self)) {
                if (entry->author == proposer->self) break;
                scanned--; /* however many of others wait, the own ones behind them are reached */
                number = next;
                continue;
            }
            if (is_in_transit(batches, entry, now_us))
                transit_left = u64_minus(transit_left, entry->bytes);
            info->digest = entry->digest;
            info->id = entry->id;
            header->payload_count++;
            CHECK(batch_table_name(batches, &named, info, proposer->self, header->round, 0) == OK);
            CHECK(named == number);
            batch_table_count(batches, number);
        }
        number = next;
    }
    CHECK(header->payload_count <= HEADER_BATCHES_MAX);
}

uint64_t proposer_unordered_bytes(const struct proposer *proposer,
                                  const struct dag *dag,
                                  const struct batch_table *batches)
{
    uint64_t bytes = 0;

    for (round_t round = dag_gc_round(dag) + 1; round <= dag_highest_round(dag); round++) {
        const struct dag_vertex *vertex = dag_get(dag, round, proposer->self);

        if (vertex == NULL || vertex->ordered) continue;
        for (uint32_t i = 0; i < vertex->payload_count; i++) {
            uint32_t number = batch_table_find(batches, &vertex->payload[i].digest);
            const struct batch_entry *entry;

            if (number == BATCH_NONE) continue;
            entry = batch_table_entry(batches, number);
            if (entry->list == BATCH_LIST_NAMED && entry->round == round) bytes += entry->bytes;
        }
    }
    return bytes;
}

void proposer_check(const struct proposer *proposer)
{
    CHECK(proposer->waiting || !proposer_has_free_lane(proposer));
    CHECK(proposer->doublings <= 24);
}
