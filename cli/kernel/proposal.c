#include "cli/kernel/proposal.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/committee/petition.h"
#include "cli/kernel/deciders.h"
#include "cli/kernel/proposal_signatures.h"
#include "cli/output.h"
#include "common/election/election.h"

#define FILE_VERSION 2

/* Far above a body and a hundred signatures. */
#define FILE_BYTES_MAX (1u << 20)

static enum status proposal_load(struct proposal *ret, const char *path, struct error_line *error)
{
    FILE *file = fopen(path, "re");
    json_t *json = NULL;
    const char *rollup, *body;

    ret->path = path;
    if (file == NULL) return error_line_set(error, ERR_CONFIG, "%s: %s", path, strerror(errno));
    const enum status status = text_json_read(&json, path, file, FILE_BYTES_MAX, error);
    (void)fclose(file);
    if (status != OK) return ERR_CONFIG;
    if (json_integer_value(json_object_get(json, "version")) > FILE_VERSION) {
        json_decref(json);
        return error_line_set(error, ERR_CONFIG, "%s: is of a later release; upgrade dsn", path);
    }
    bool good = json_unpack(json, "{s:s, s:s, s:O}", "rollup", &rollup, "body", &body, "signatures",
                            &ret->signatures) == 0 &&
                json_is_object(ret->signatures) &&
                json_object_size(ret->signatures) <= PROPOSAL_SIGNATURES_MAX &&
                strlen(rollup) < sizeof ret->rollup &&
                base58_decode(ret->address, BASE58_ROLLUP, rollup) == OK &&
                strlen(body) <= 2 * sizeof ret->body && strlen(body) % 2 == 0;
    if (good) {
        memcpy(ret->rollup, rollup, strlen(rollup) + 1);
        ret->body_len = strlen(body) / 2;
        good = hex_decode(ret->body, ret->body_len, body, strlen(body)) && ret->kind->is_valid(ret);
    }
    json_decref(json);
    if (good) return OK;
    return error_line_set(error, ERR_CONFIG, "%s: expected a file of %s", path, ret->kind->command);
}

static enum status proposal_save(const struct proposal *proposal,
                                 const char *path,
                                 struct error_line *error)
{
    char hex[2 * PROPOSAL_BODY_BYTES_MAX + 1];

    hex_encode(hex, proposal->body, proposal->body_len);
    json_t *json = json_pack("{s:i, s:s, s:s, s:O}", "version", FILE_VERSION, "rollup",
                             proposal->rollup, "body", hex, "signatures", proposal->signatures);
    char *text = json_dumps(json, JSON_INDENT(2));
    CHECK(text != NULL);
    const enum status status =
        output_write(path, OUTPUT_PROPOSAL, (struct bytes){(uint8_t *)text, strlen(text)}, error);
    free(text);
    json_decref(json);
    return status;
}

static enum status proposal_merge(struct proposal *proposal,
                                  const char *path,
                                  struct error_line *error)
{
    struct proposal copy = {.kind = proposal->kind};
    enum status status = proposal_load(&copy, path, error);

    if (status == OK && (memcmp(copy.address, proposal->address, sizeof copy.address) != 0 ||
                         copy.body_len != proposal->body_len ||
                         memcmp(copy.body, proposal->body, copy.body_len) != 0))
        status = error_line_set(error, ERR_CONFIG, "%s: is another proposal than %s", path,
                                proposal->path);
    if (status == OK) proposal_merge_signatures(proposal, &copy);
    json_decref(copy.signatures);
    return status;
}

/* As many of the valid signatures as the committee's quorum takes, by ascending member; what they weigh. */
static stake_t collect(struct quorum *ret_quorum,
                       const struct quorum *valid,
                       const struct committee *committee)
{
    stake_t stake = 0;

    ret_quorum->count = 0;
    for (uint32_t i = 0; i < valid->count && stake < committee->quorum; i++) {
        if (committee->members[valid->signers[i]].stake == 0) continue;
        ret_quorum->signers[ret_quorum->count] = valid->signers[i];
        ret_quorum->signatures[ret_quorum->count++] = valid->signatures[i];
        stake += committee->members[valid->signers[i]].stake;
    }
    return stake;
}

static const struct committee *find_committee(const struct lineage *lineage, const char *epoch)
{
    char *end;
    const uint64_t number = strtoull(epoch, &end, 10);

    if (*end != '\0') return NULL;
    return end == epoch ? lineage_newest(lineage) : lineage_committee(lineage, number);
}

struct signers {
    struct network network;
    struct committee_file all;
    struct committee appointed;
    bool has_appointed; /* with a smaller quorum */
};

static enum status take_signers(struct signers *signers,
                                const struct committee *committee,
                                struct error_line *error)
{
    signers->has_appointed =
        terms_appointed(&signers->appointed, signers->network.lineage, committee->epoch) &&
        signers->appointed.quorum < committee->quorum;
    return network_file(&signers->all, &signers->network, committee->epoch, error);
}

/* Close the network in any case. If `asks` and no member answers, the handovers beside committee.json must do. */
static enum status load_signers(struct signers *ret,
                                const struct proposal_flags *flags,
                                bool asks,
                                struct error_line *error)
{
    struct network *network = &ret->network;
    const char *epoch = flags->epoch;
    const enum status status = network_load(network, flags->committee, error);

    if (status != OK) return status;
    if (asks) (void)petition_learn(network, flags->committee, error);
    const struct committee *found = find_committee(network->lineage, epoch);

    if (found == NULL)
        return error_line_set(error, ERR_CONFIG, "--epoch: %s: no such one is known", epoch);
    return take_signers(ret, found, error);
}

int proposal_command(void *flags,
                     const struct proposal_kind *kind,
                     const struct config_program *program,
                     proposal_step *step,
                     int argc,
                     char **argv)
{
    struct proposal proposal = {.kind = kind};
    struct config_arguments files;
    struct error_line error = {""};
    enum status status = OK;
    const int code = config_start(flags, &files, program, argc, argv);

    if (code != CONFIG_RUN) return code;
    if (files.count > 0)
        status = proposal_load(&proposal, files.items[0], &error);
    else if (program->arguments != NULL && program->arguments[0] != '[')
        status = error_line_set(&error, ERR_CONFIG, "expected %s", program->arguments);
    for (size_t i = 1; status == OK && i < files.count; i++)
        status = proposal_merge(&proposal, files.items[i], &error);
    if (status == OK) status = step(&proposal, flags, &error);
    json_decref(proposal.signatures);
    config_free(flags, program);
    return status == OK ? EXIT_SUCCESS : dsn_fail(program->name, &error, status);
}

enum status proposal_propose(struct proposal *proposal,
                             const void *context,
                             struct error_line *error)
{
    const struct proposal_flags *flags = context;
    struct writer writer = writer_make(proposal->body, sizeof proposal->body);

    if (flags->until == 0)
        return error_line_set(error, ERR_CONFIG, "--until: expected a level some days ahead");
    enum status status = proposal->kind->write_body(&writer, context, error);
    if (status != OK) return status;
    proposal->body_len = writer.len;
    if (base58_decode(proposal->address, BASE58_ROLLUP, flags->rollup) != OK)
        return error_line_set(error, ERR_CONFIG, "--rollup: expected sr1...");
    base58_encode(proposal->rollup, BASE58_ROLLUP, proposal->address);
    proposal->signatures = json_object();
    status = proposal_save(proposal, flags->output, error);
    if (status == OK) proposal->kind->print(proposal);
    return status;
}

static enum status find_signer(uint32_t *ret_member,
                               struct signers *ret_signers,
                               const struct public_key *key,
                               const struct proposal_flags *flags,
                               bool asks,
                               struct error_line *error)
{
    const struct committee *all = &ret_signers->all.committee;
    const enum status status = load_signers(ret_signers, flags, asks, error);

    network_close(&ret_signers->network);
    if (status != OK) return status;
    *ret_member = proposal_member_of(all, key);
    if (*ret_member < all->count) return OK;
    return error_line_set(error, ERR_CONFIG, "--key: %s: no member has this key in epoch %" PRIu64,
                          flags->key, all->epoch);
}

/* It works offline, unless the key may be of an epoch that this machine has not heard of. */
enum status proposal_sign(struct proposal *proposal, const void *context, struct error_line *error)
{
    const struct proposal_flags *flags = context;
    static struct signers signers;
    const struct committee *all = &signers.all.committee;
    uint8_t seed[KEY_SEED_BYTES];
    struct public_key key;
    struct secret_key secret;
    uint32_t member = 0;

    enum status status = key_file_read(seed, flags->key, error);
    if (status != OK) return status;
    crypto_key_pair(&key, &secret, seed);
    status = find_signer(&member, &signers, &key, flags, false, error);
    if (status != OK) status = find_signer(&member, &signers, &key, flags, true, error);
    if (status != OK) return status;
    proposal_add_signature(proposal, &key, &secret);
    proposal->kind->print(proposal);
    status = proposal_save(proposal, proposal->path, error);
    if (status == OK)
        printf("signed by %s, %zu in this file\n", signers.all.entries[member].name,
               json_object_size(proposal->signatures));
    if (status == OK && signers.has_appointed)
        printf("needed: appointed members of stake %" PRIu64 ", or any of stake %" PRIu64
               "; a kernel of a release before 0.5.0 accepts only the latter\n",
               signers.appointed.quorum, all->quorum);
    return status;
}

struct server proposal_node(const struct proposal_flags *flags)
{
    return (struct server){"--rollup-node-url", flags->rollup_node_url, flags->tls_ca,
                           flags->token_file, 60000000};
}

/* Every kernel accepts a quorum of all stake, so that comes first. */
static enum status choose_quorum(struct quorum *ret_quorum,
                                 const struct quorum *valid,
                                 const struct proposal *proposal,
                                 const struct signers *signers,
                                 const struct proposal_flags *flags,
                                 struct error_line *error)
{
    const struct server node = proposal_node(flags);
    const stake_t stake = collect(ret_quorum, valid, &signers->all.committee);
    struct error_line lack, why;

    if (stake >= signers->all.committee.quorum) return OK;
    (void)error_line_set(&lack, ERR_MISSING,
                         "%s: signed by a stake of %" PRIu64 ", and %" PRIu64 " are needed",
                         proposal->path, stake, signers->all.committee.quorum);
    *error = lack;
    if (!signers->has_appointed) return ERR_MISSING;
    if (collect(ret_quorum, valid, &signers->appointed) < signers->appointed.quorum)
        return error_line_set(error, ERR_MISSING, "%.300s, or %" PRIu64 " of appointed members",
                              lack.text, signers->appointed.quorum);
    if (flags->rollup_node_url[0] == '\0')
        return error_line_set(error, ERR_CONFIG,
                              "%.200s: only a quorum of the appointed members has signed; expected "
                              "--rollup-node-url, to check that the kernel accepts that",
                              proposal->path);
    enum status status = ask_is_node_of(&node, proposal->address, &why);
    if (status == OK)
        status = deciders_check(&node, flags->prefix, signers->all.committee.epoch, &why);
    if (status == OK) return OK;
    return error_line_set(error, status, "%.200s: %.200s", lack.text, why.text);
}

/* A kernel numbers the signers by the committee of its own epoch. That is not the newest while a handover waits there. */
static enum status follow_rollup(struct signers *signers,
                                 const struct proposal_flags *flags,
                                 struct error_line *error)
{
    const struct server node = proposal_node(flags);
    const struct rollup_source source = {.prefix = text_view(flags->prefix)};
    const uint64_t newest = signers->all.committee.epoch;
    struct rollup_read rollup;

    if (node.url[0] == '\0' || flags->epoch[0] != '\0' ||
        newest == signers->network.first.committee.epoch)
        return OK;
    if (ask_values(&rollup, &node, &source, "head", ROLLUP_EPOCH) != OK)
        return error_line_set(error, rollup.status, "%s", rollup.error.text);
    if ((rollup.values.present & ROLLUP_EPOCH) == 0)
        return error_line_set(error, ERR_CONFIG,
                              "the rollup shows no epoch; expected --epoch, or --prefix for a "
                              "custom kernel");
    const struct committee *found =
        lineage_committee(signers->network.lineage, rollup.values.epoch);
    if (found == NULL)
        return error_line_set(error, ERR_CONFIG,
                              "the rollup is in epoch %" PRIu64 ", which --committee does not know",
                              rollup.values.epoch);
    if (found->epoch != newest)
        fprintf(stderr,
                "the rollup is still in epoch %" PRIu64 ", so the members of that epoch count\n",
                found->epoch);
    return take_signers(signers, found, error);
}

enum status proposal_write(const struct proposal *proposal,
                           struct writer *writer,
                           const struct proposal_flags *flags,
                           struct error_line *error)
{
    static struct signers signers;
    static struct quorum valid, quorum;
    struct signatories signatories;
    enum status status = load_signers(&signers, flags, true, error);

    if (status == OK) status = follow_rollup(&signers, flags, error);
    if (status == OK)
        proposal_count_signatures(&valid, &signatories, proposal, &signers.all, &signers.network);
    network_close(&signers.network);
    if (status != OK) return status;
    status = choose_quorum(&quorum, &valid, proposal, &signers, flags, error);
    if (status == ERR_MISSING) return signatories_explain(error, status, &signatories);
    if (status != OK) return status;
    writer_u8(writer, 0);
    writer_copy(writer, proposal->address, sizeof proposal->address);
    writer_u8(writer, proposal->kind->tag);
    writer_copy(writer, proposal->body, proposal->body_len);
    quorum_encode(writer, &quorum);
    if (!writer->failed) return OK;
    return error_line_set(error, ERR_TOO_LARGE,
                          "%s: too long for the inbox: remove signatures of small stakes",
                          proposal->path);
}
