#include "cli/kernel/proposal_signatures.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define KEY_DIGITS (2 * sizeof(struct public_key))

/* What members sign. */
static void proposal_digest(struct digest *ret, const struct proposal *proposal)
{
    const struct bytes parts[3] = {{&proposal->kind->tag, 1},
                                   {proposal->address, L1_HASH_BYTES},
                                   {proposal->body, proposal->body_len}};

    crypto_hash(ret, parts, 3);
}

/* NULL if the proposal lacks this signature. */
static const char *label_of(const struct proposal *proposal, const json_t *signature)
{
    const char *label;
    json_t *value;

    json_object_foreach(proposal->signatures, label, value)
    {
        if (json_equal(value, signature)) return label;
    }
    return NULL;
}

void proposal_add_signature(struct proposal *proposal,
                            const struct public_key *key,
                            const struct secret_key *secret)
{
    struct signature signature;
    struct digest digest;
    char label[KEY_DIGITS + 1], hex[2 * sizeof signature.bytes + 1];

    proposal_digest(&digest, proposal);
    crypto_sign(&signature, proposal->kind->scope, &digest, secret);
    hex_encode(label, key->bytes, sizeof key->bytes);
    hex_encode(hex, signature.bytes, sizeof signature.bytes);
    json_t *value = json_string(hex);
    const char *before = label_of(proposal, value);

    if (before != NULL) json_object_del(proposal->signatures, before);
    json_object_set_new(proposal->signatures, label, value);
}

/* A label that is taken gets a suffix, after the digits of a key. */
void proposal_merge_signatures(struct proposal *proposal, const struct proposal *copy)
{
    char unique[KEY_DIGITS + 32];
    const char *label;
    json_t *value;

    json_object_foreach(copy->signatures, label, value)
    {
        const json_t *taken = json_object_get(proposal->signatures, label);

        if (json_equal(taken, value)) continue;
        snprintf(unique, sizeof unique, "%.*s", (int)KEY_DIGITS, label);
        for (size_t n = json_object_size(proposal->signatures);
             json_object_get(proposal->signatures, unique) != NULL; n++)
            snprintf(unique, sizeof unique, "%.*s (%zu)", (int)KEY_DIGITS, label, n);
        json_object_set(proposal->signatures, unique, value);
    }
}

/* ---- counting -------------------------------------------------------------------------------- */

uint32_t proposal_member_of(const struct committee *committee, const struct public_key *key)
{
    uint32_t member = 0;

    while (member < committee->count &&
           memcmp(&committee->members[member].key, key, sizeof *key) != 0)
        member++;
    return member;
}

/* Names the key by the last epoch that had it. */
static void leave_out_stranger(struct signatories *signatories,
                               const struct public_key *key,
                               const struct network *network,
                               uint64_t wanted)
{
    static struct committee_file file; /* large */
    struct error_line unused;
    char name[32] = "key ", why[100];

    for (uint64_t epoch = network->newest.committee.epoch + 1;
         epoch-- > network->first.committee.epoch;) {
        const struct committee *committee = lineage_committee(network->lineage, epoch);
        const uint32_t member = proposal_member_of(committee, key);

        if (member == committee->count || network_file(&file, network, epoch, &unused) != OK)
            continue;
        snprintf(why, sizeof why, "its key is of epoch %" PRIu64 ", and not of epoch %" PRIu64,
                 epoch, wanted);
        signatories_leave_out(signatories, file.entries[member].name, why);
        return;
    }
    hex_encode(name + strlen(name), key->bytes, 8);
    snprintf(why, sizeof why, "no member has it up to epoch %" PRIu64,
             network->newest.committee.epoch);
    signatories_leave_out(signatories, name, why);
}

struct tally {
    const struct committee_file *file;
    const struct network *network;
    enum crypto_scope scope;
    struct digest digest;
    struct authority_set valid;
    struct signature signatures[AUTHORITIES_MAX]; /* by member */
    struct signatories *signatories;
};

static bool take(struct tally *tally, uint32_t member, const struct signature *signature)
{
    if (!crypto_verify(tally->scope, &tally->digest, &tally->file->committee.members[member].key,
                       signature))
        return false;
    authority_set_add(&tally->valid, (authority_t)member);
    tally->signatures[member] = *signature;
    return true;
}

/* A label of version 1 is a member's number in an unknown epoch, so every key is tried. */
static void count_one(struct tally *tally, const char *label, const char *hex)
{
    const struct committee *committee = &tally->file->committee;
    struct signature signature;
    struct public_key key;
    char name[32], why[100];
    const bool is_signature =
        hex != NULL && hex_decode(signature.bytes, sizeof signature.bytes, hex, strlen(hex));

    if (strlen(label) >= KEY_DIGITS && hex_decode(key.bytes, sizeof key.bytes, label, KEY_DIGITS)) {
        const uint32_t member = proposal_member_of(committee, &key);

        if (member == committee->count)
            leave_out_stranger(tally->signatories, &key, tally->network, committee->epoch);
        else if (!is_signature || !take(tally, member, &signature))
            signatories_leave_out(tally->signatories, tally->file->entries[member].name,
                                  "its signature is not of this proposal");
        return;
    }
    for (uint32_t member = 0; is_signature && member < committee->count; member++)
        if (take(tally, member, &signature)) return;
    snprintf(name, sizeof name, "signature \"%.*s\"", (int)u64_min(strspn(label, "0123456789"), 8),
             label);
    snprintf(why, sizeof why, "no member of epoch %" PRIu64 " made it for this proposal",
             committee->epoch);
    signatories_leave_out(tally->signatories, name, why);
}

void proposal_count_signatures(struct quorum *ret_valid,
                               struct signatories *ret_signatories,
                               const struct proposal *proposal,
                               const struct committee_file *file,
                               const struct network *network)
{
    struct tally tally = {.file = file,
                          .network = network,
                          .scope = proposal->kind->scope,
                          .signatories = ret_signatories};
    const char *label;
    json_t *value;

    *ret_signatories = (struct signatories){0};
    proposal_digest(&tally.digest, proposal);
    json_object_foreach(proposal->signatures, label, value)
    {
        count_one(&tally, label, json_string_value(value));
    }
    ret_valid->count = 0;
    for (authority_t member = 0; member < file->committee.count; member++) {
        if (!authority_set_has(&tally.valid, member)) continue;
        ret_valid->signers[ret_valid->count] = (uint8_t)member;
        ret_valid->signatures[ret_valid->count++] = tally.signatures[member];
        signatories_count(ret_signatories, file->entries[member].name);
    }
}
