#include "common/membership/motion.h"
#include "common/membership/knock.h"
#include "common/membership/motion_change.h"

#include <stdlib.h>

void motion_decode(struct motion *ret, struct reader *reader)
{
    change_decode(&ret->change, reader);
    quorum_decode(&ret->signatures, reader);
}

void motion_encode(struct writer *writer, const struct motion *motion)
{
    writer_copy(writer, motion->change.bytes.data, motion->change.bytes.len);
    quorum_encode(writer, &motion->signatures);
}

const struct public_key *motion_key(const struct committee_file *file, authority_t member)
{
    const struct authority_entry *entry = &file->entries[member];

    return entry->has_offline_key ? &entry->offline_key : &file->committee.members[member].key;
}

void motion_sign(struct motion *motion, authority_t member, const struct secret_key *key)
{
    struct quorum *all = &motion->signatures;
    uint32_t at = 0;

    while (at < all->count && all->signers[at] < member)
        at++;
    if (at == all->count || all->signers[at] != member) {
        for (uint32_t i = all->count++; i > at; i--) {
            all->signers[i] = all->signers[i - 1];
            all->signatures[i] = all->signatures[i - 1];
        }
    }
    all->signers[at] = (uint8_t)member;
    crypto_sign(&all->signatures[at], SCOPE_MOTION, &motion->change.root, key);
}

/* True when keys or addresses of this member differ, and nothing else. */
static bool is_own(const struct committee_file *now,
                   const struct committee_file *next,
                   uint32_t member)
{
    if (now->committee.count != next->committee.count || now->commit_rule != next->commit_rule ||
        now->header_bytes != next->header_bytes || now->lanes != next->lanes ||
        now->has_scaled_windows != next->has_scaled_windows ||
        now->last_namespace != next->last_namespace ||
        memcmp(now->quotas, next->quotas, sizeof now->quotas) != 0)
        return false;
    for (authority_t i = 0; i < now->committee.count; i++)
        if (committee_file_same(now, i, next, i) == (i == member)) return false;
    return strcmp(now->entries[member].name, next->entries[member].name) == 0 &&
           now->committee.members[member].stake == next->committee.members[member].stake;
}

/* Handovers since then that the member could have asked for alone. `files`: room for two. */
static uint32_t count_own(struct committee_file *files,
                          const struct network *network,
                          const char *name,
                          uint64_t since_ms)
{
    const struct handover *handover;
    struct error_line unused;
    uint32_t count = 0;
    authority_t member;

    for (uint64_t epoch = network->newest.committee.epoch;
         (handover = lineage_end(network->lineage, epoch - 1)) != NULL &&
         handover->last.timestamp >= since_ms;
         epoch--)
        count += network_file(&files[0], network, epoch - 1, &unused) == OK &&
                 network_file(&files[1], network, epoch, &unused) == OK &&
                 committee_file_named(&member, &files[0], name) == OK &&
                 is_own(&files[0], &files[1], member);
    return count;
}

/* Every later proof carries the file. */
static bool is_padded(const struct change *change, const struct committee_file *next)
{
    char *text = committee_file_text(next);
    const size_t needed = strlen(text);

    free(text);
    return change->file.len > needed;
}

static enum status judge_namespaces(const struct committee_file *now,
                                    const struct committee_file *next,
                                    const struct change *change,
                                    struct error_line *error)
{
    const size_t signers = u64_max(now->committee.count, next->committee.count);
    const size_t head_bytes = PREBLOCK_HEADER_BYTES + 4 + signers * (1 + sizeof(struct signature));

    if (next->last_namespace < now->last_namespace)
        return error_line_set(error, ERR_CONFIG,
                              "namespaces: expected at least %u, because none can be removed",
                              now->last_namespace + 1u);
    if (change->bytes.len + (next->last_namespace + 1u) * head_bytes > KNOCK_BYTES_MAX)
        return error_line_set(error, ERR_TOO_LARGE,
                              "namespaces: the handovers of %u, with %zu members, exceed %u bytes",
                              next->last_namespace + 1u, signers, KNOCK_BYTES_MAX);
    if (next->last_namespace > 0 && next->committee.epoch > TAGGED_NUMBER_MAX)
        return error_line_set(error, ERR_CONFIG, "namespaces: expected an epoch below 2^56");
    return OK;
}

enum status motion_check_change(struct committee_file *ret_next,
                                const struct change *change,
                                const struct network *network,
                                struct error_line *error)
{
    enum status status = committee_file_of_change(ret_next, change, error);

    if (status == OK) status = judge_namespaces(&network->newest, ret_next, change, error);
    if (status == OK && is_padded(change, ret_next))
        return error_line_set(error, ERR_TOO_LARGE,
                              "its file is longer than dsn committee writes it");
    return status;
}

static enum status judge_change(uint32_t *ret_mover,
                                struct committee_file *files,
                                const struct motion *motion,
                                const struct network *network,
                                uint64_t now_ms,
                                struct error_line *error)
{
    const struct committee_file *now = &network->newest;
    const uint32_t first = motion->signatures.signers[0];
    const enum status status = motion_check_change(&files[0], &motion->change, network, error);

    if (status != OK) return status;
    *ret_mover = MOTION_OF_QUORUM;
    if (committee_verify_signers(&now->committee, &motion->signatures) == OK) return OK;
    if (motion->signatures.count > 1 || !now->entries[first].has_offline_key ||
        !digest_is_zero(&motion->change.upgrade.kernel) || !is_own(now, &files[0], first))
        return error_line_set(error, ERR_QUORUM, "members of stake %llu must sign this change",
                              (unsigned long long)now->committee.quorum);
    if (count_own(files, network, now->entries[first].name, u64_minus(now_ms, MOTION_OWN_MS)) >=
        MOTION_OWN_MAX)
        return error_line_set(error, ERR_QUORUM,
                              "%s has changed %u times in 30 days: a quorum must sign",
                              now->entries[first].name, MOTION_OWN_MAX);
    *ret_mover = first;
    return OK;
}

enum status motion_check_epoch(const struct change *change,
                               const struct network *network,
                               struct error_line *error)
{
    const struct committee_file *now = &network->newest;

    if (!change_follows(change, &now->committee))
        return error_line_set(error, ERR_EPOCH, "it does not follow epoch %llu of this network",
                              (unsigned long long)now->committee.epoch);
    if (now->committee.epoch - network->first.committee.epoch == LINEAGE_HANDOVERS_MAX)
        return error_line_set(error, ERR_FULL, "a network has %u handovers at the most",
                              LINEAGE_HANDOVERS_MAX);
    return OK;
}

enum status motion_judge(uint32_t *ret_mover,
                         const struct motion *motion,
                         const struct network *network,
                         uint64_t now_ms,
                         struct error_line *error)
{
    const struct committee_file *now = &network->newest;
    const struct quorum *all = &motion->signatures;
    enum status status = motion_check_epoch(&motion->change, network, error);

    if (status != OK) return status;
    if (all->count == 0) return error_line_set(error, ERR_QUORUM, "nobody has signed it");
    for (uint32_t i = 0; i < all->count; i++) {
        if (all->signers[i] >= now->committee.count ||
            !crypto_verify(SCOPE_MOTION, &motion->change.root, motion_key(now, all->signers[i]),
                           &all->signatures[i]))
            return error_line_set(error, ERR_SIGNATURE,
                                  "not signed by the offline key of member %u",
                                  all->signers[i] + 1u);
    }
    struct committee_file *files = malloc(2 * sizeof *files);
    CHECK(files != NULL);
    status = judge_change(ret_mover, files, motion, network, now_ms, error);
    free(files);
    return status;
}
