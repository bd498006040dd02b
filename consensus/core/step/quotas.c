/* Quotas in the step: the claims of fullness.h, and the accounts of accounts.h. */
#include "consensus/core/step/state.h"

/* ---- full namespaces ------------------------------------------------------------------------- */

void core_recv_fullness(struct core *core, authority_t peer, struct reader *reader)
{
    struct fullness_claim claim = {.at_us = core->now_us};

    claim.full = reader_u64(reader);
    claim.closed = reader_u64(reader);
    claim.round = reader_u64(reader);
    if (!reader_done(reader)) {
        core_refuse(core, REFUSED_MALFORMED, peer);
        return;
    }
    core->fullness.claims[peer] = claim;
    core->fullness_due_us = 0;
}

static struct bytes own_claim(struct core *core)
{
    const struct fullness_claim *own = &core->fullness.claims[core->self];
    struct writer writer = core_writer(core, FULLNESS_BYTES);

    writer_u8(&writer, WIRE_FULLNESS);
    writer_u64(&writer, own->full);
    writer_u64(&writer, own->closed);
    writer_u64(&writer, own->round);
    return core_written(core, &writer);
}

void core_send_fullness(struct core *core, authority_t peer)
{
    const struct fullness_claim *own = &core->fullness.claims[core->self];

    core->fullness.absent_at_us[peer] = 0;
    core->fullness.claims[peer].is_of_old_link = true;
    if ((own->full | own->closed) != 0) core_send(core, peer, own_claim(core));
}

void core_drop_old_claim(struct core *core, authority_t peer)
{
    if (!core->fullness.claims[peer].is_of_old_link) return;
    core->fullness.claims[peer] = (struct fullness_claim){0};
    core->fullness_due_us = 0;
}

static bool hears_quorum(const struct core *core)
{
    struct authority_set heard = {{0, 0}};

    authority_set_add(&heard, core->self);
    for (authority_t a = 0; a < core->committee->count; a++)
        if (core->synchronizer.peers[a].up && core->synchronizer.peers[a].heard)
            authority_set_add(&heard, a);
    return committee_stake(core->committee, &heard) >= core->committee->quorum;
}

static void pass_locks(struct core *core)
{
    const uint64_t fresh = core->fullness.locked & ~core->accounts.locked;
    const uint64_t limit_bytes = fullness_limit_bytes(core->fullness.refused);

    if (core->fullness.locked != core->accounts.locked) core->candidates_dirty = true;
    core->accounts.locked &= core->fullness.locked;
    for (uint32_t bit = 0; bit < FULLNESS_BITS; bit++)
        if ((fresh >> bit & 1u) != 0)
            accounts_lock(&core->accounts, bit,
                          fullness_locked_round(&core->fullness, core->committee, bit));
    /* Only executed rounds lift it (step/ordering.c). */
    if (limit_bytes > 0) accounts_set_own_limit(&core->accounts, limit_bytes);
}

uint64_t core_settle_fullness(struct core *core)
{
    struct fullness_claim *own = &core->fullness.claims[core->self];
    const struct fullness_claim before = *own;

    if (own->full == core->full && core->now_us < core->fullness_due_us)
        return core->fullness_due_us;
    if (!core_has_room(core)) {
        core->more_work = true;
        return UINT64_MAX;
    }
    /* Claims also lapse because this member is cut off. What it admitted then would use up its overdraft. */
    const uint64_t kept = hears_quorum(core) ? 0 : core->fullness.refused & ~own->full;

    own->full = core->full;
    own->round = core_quorum_round(core);
    const bool is_claimed =
        fullness_settle(&core->fullness, core->committee, core->self, core->now_us) || kept != 0;
    const bool repeats = (own->full | own->closed) != 0;

    core->fullness.refused |= kept;
    if (own->full != before.full || own->closed != before.closed ||
        (repeats && core->now_us - own->at_us >= FULLNESS_REPEAT_US)) {
        core_broadcast(core, own_claim(core));
        own->at_us = core->now_us;
    }
    pass_locks(core);
    core->fullness_due_us =
        is_claimed ? (repeats ? own->at_us : core->now_us) + FULLNESS_REPEAT_US : UINT64_MAX;
    if (own->closed != 0 && core->now_us - own->at_us < FULLNESS_HOLD_US)
        core->fullness_due_us = own->at_us + FULLNESS_HOLD_US;
    return core->fullness_due_us;
}

uint32_t core_refused_namespaces(const struct core *core)
{
    return (uint32_t)core->fullness.refused;
}

uint64_t core_round_limit_bytes(const struct core *core)
{
    return core->accounts.own_limit_bytes;
}

/* ---- accounts -------------------------------------------------------------------------------- */

/* The lowest round in which an own header may be waiting for the round's quorum. */
static round_t open_round(const struct core *core)
{
    return u64_max(core_quorum_round(core) + 1, core_lowest_current(core, core->proposer.highest));
}

static bool lacks_quorum(const struct core *core, round_t round, uint64_t for_us)
{
    const struct proposer *proposer = &core->proposer;

    return round == open_round(core) && round <= proposer->highest &&
           core->now_us - proposer->proposed_us >= for_us + proposer_retry_us(proposer);
}

bool core_fits_quotas(const struct core *core, const struct header *header)
{
    if (!accounts_fits_caps(&core->accounts, &core->batches, header)) return false;
    return lacks_quorum(core, header->round, CORE_QUOTA_STALLED_US) ||
           accounts_may_vote(&core->accounts, &core->batches, header,
                             lacks_quorum(core, header->round, CORE_QUOTA_OVERDUE_US));
}

void core_refund_overdue(struct core *core)
{
    const uint64_t header_bytes =
        PROPOSER_ADOPTED_BYTES_MAX + HEADER_ADOPTED_MAX * ACCOUNT_PAGE_BYTES;
    const round_t round = open_round(core);

    if (round <= core->refunded_round || !lacks_quorum(core, round, CORE_QUOTA_OVERDUE_US)) return;
    core->refunded_round = round;
    /* The writes for one header can have exceeded the bucket. */
    accounts_refund_adopted(&core->accounts, 2 * header_bytes);
}

bool core_take_on_batch(struct core *core, uint32_t number)
{
    const struct batch_entry *entry = batch_table_entry(&core->batches, number);

    if (batch_table_owes_enough(&core->batches, number)) return false;
    /* Any header of the author can be shown as a proof, also one that got no vote because of the quota. */
    if (entry->proof_table == TABLE_PROOFS && !entry->is_counted &&
        !accounts_may_count(&core->accounts, &core->batches, entry))
        return false;
    batch_table_count(&core->batches, number);
    return true;
}

void core_count_payload(struct core *core, const struct header *header)
{
    for (uint32_t i = 0; i < header->payload_count; i++) {
        const uint32_t number = batch_table_find(&core->batches, &header->payload[i].digest);

        if (number != BATCH_NONE) batch_table_count(&core->batches, number);
    }
}

void core_account_batch(struct core *core, uint32_t number, const struct ordering_record *record)
{
    const struct batch_entry *entry = batch_table_entry(&core->batches, number);

    accounts_execute(&core->accounts, entry, record);
    if (entry->author == core->self &&
        accounts_quota(&core->accounts, core->self, entry->namespace)->daily_bytes > 0)
        core->meta_quota_dirty = true;
}

void core_persist_accounts(struct core *core)
{
    if (!core->meta_quota_dirty) return;
    struct writer writer = core_writer(core, sizeof(uint64_t) * NAMESPACES_MAX);

    for (namespace_t ns = 0; ns <= core->options.last_namespace; ns++)
        writer_u64(&writer, accounts_of(&core->accounts, core->self, ns)->ordered_us);
    core_persist(core, TABLE_META, META_QUOTA, core_written(core, &writer));
    core->meta_quota_dirty = false;
}

enum status core_recover_accounts(struct core *core, struct bytes value)
{
    struct reader reader = reader_make(value.data, value.len);

    for (namespace_t ns = 0; ns <= core->options.last_namespace; ns++)
        accounts_of(&core->accounts, core->self, ns)->ordered_us = reader_u64(&reader);
    return reader_done(&reader) ? OK : ERR_CORRUPT;
}

struct core_quota core_own_quota(const struct core *core, namespace_t ns)
{
    CHECK(ns <= core->options.last_namespace);
    return *accounts_quota(&core->accounts, core->self, ns);
}

uint64_t core_used_bytes(const struct core *core, namespace_t ns)
{
    CHECK(ns <= core->options.last_namespace);
    return accounts_used_bytes(&core->accounts, core->self, ns);
}

/* A header that has proved too large is no candidate any more, which bounds what is stored for it. A batch that it lists
 * under an executed number adds nothing to its size. */
static bool stalls_round(const struct core *core, const struct digest *digest)
{
    for (uint32_t i = 0; i < core->candidates_count; i++) {
        const struct core_candidate *candidate = &core->candidates[i];
        const struct certifier_slot *slot =
            certifier_slot(&core->certifier, candidate->round, candidate->author);

        if (slot == NULL || candidate->verdict != VOTE_WAIT_BATCHES ||
            !lacks_quorum(core, candidate->round, CORE_QUOTA_STALLED_US))
            continue;
        const struct header *header = slot->headers[0].header;
        for (uint32_t j = 0; j < header->payload_count; j++)
            if (digest_equal(&header->payload[j].digest, digest) &&
                orderer_is_open(core->orderer, &header->payload[j].id))
                return true;
    }
    return false;
}

bool core_may_store(const struct core *core,
                    const struct batch_info *batch,
                    uint32_t bytes,
                    bool streamed)
{
    const uint32_t number = batch_table_find(&core->batches, &batch->digest);
    const struct batch_entry *entry =
        number == BATCH_NONE ? NULL : batch_table_entry(&core->batches, number);
    const struct batch_stored stored = {.info = *batch, .bytes = bytes, .streamed = streamed};

    /* A node fetches few batches at a time, but a stream can bring many before the first is written. */
    return accounts_may_store(&core->accounts, entry, &stored) ||
           (!streamed && stalls_round(core, &batch->digest));
}
