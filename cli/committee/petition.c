#include "cli/committee/petition.h"

#include <ctype.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/committee/lane_advice.h"
#include "cli/committee/quota_flag.h"
#include "cli/dsn.h"
#include "cli/output.h"
#include "common/clock.h"
#include "common/election/election.h"
#include "common/log.h"
#include "rollup-kernel/host/host.h"

/* Between two questions whether the epoch has ended. */
#define POLL_US     200000u

#define NOT_GUARDED "NOT GUARDED: whoever buys enough seats can halt or fork the network"

enum status petition_learn(struct network *network, const char *path, struct error_line *error)
{
    const uint64_t before = network->newest.committee.epoch;
    const enum status status = network_ask(network, error);
    struct error_line line;
    char beside[PATH_MAX];

    snprintf(beside, sizeof beside, "%s" HANDOVERS_SUFFIX, path);
    if (network->newest.committee.epoch > before && network_write(network, beside, &line) != OK)
        log_warn("the handovers are not kept: %s", line.text);
    return status;
}

enum status petition_update(struct petition *petition, struct error_line *error)
{
    return petition_learn(&petition->network, petition->path, error);
}

/* ---- the motion ------------------------------------------------------------------------------ */

/* The change's own terms, or else the present ones. False if there are none. */
static bool next_terms(struct election_terms *ret,
                       const struct upgrade *upgrade,
                       const struct network *network)
{
    struct error_line unused;
    const enum status status = terms_decode(ret, upgrade, &unused);

    return status == OK ||
           (status == ERR_NOT_FOUND && terms_newest(ret, network->lineage, &unused) == OK);
}

/* The terms state how many members are elected, so a change of that number repeats them. */
static struct upgrade fit_terms(struct petition *petition, const struct upgrade *upgrade)
{
    struct election_terms terms;
    struct error_line unused;

    if (!next_terms(&terms, upgrade, &petition->network)) return *upgrade;
    const uint8_t taken = terms.taken;
    const bool names_kernel = !digest_is_zero(&upgrade->kernel) &&
                              terms_decode(&(struct election_terms){0}, upgrade, &unused) != OK;

    terms_fit(&terms, &petition->next);
    terms.period = 0;
    return terms.taken == taken || names_kernel ? *upgrade : terms_encode(&terms);
}

enum status petition_make(struct petition *petition,
                          const struct upgrade *upgrade,
                          struct error_line *error)
{
    struct writer writer = writer_make(petition->memory, sizeof petition->memory);
    const struct upgrade fields = fit_terms(petition, upgrade);

    petition->next.committee.epoch = petition->network.newest.committee.epoch + 1;
    char *text = committee_file_text(&petition->next);
    const enum status status =
        committee_file_parse(&petition->next, "the next committee", text, strlen(text), error);
    if (status == OK) {
        change_encode(&writer, &petition->next.committee, &fields,
                      (struct bytes){(uint8_t *)text, strlen(text)});
        struct reader reader = reader_make(writer.data, writer.len);
        change_decode(&petition->motion.change, &reader);
        CHECK(reader_done(&reader));
        petition->motion.signatures.count = 0;
    }
    free(text);
    if (status != OK) return status;
    return election_check_change(&petition->motion.change, &petition->network, error);
}

/* The motion views `memory`, of MOTION_BYTES_MAX. */
static enum status read_motion(struct motion *ret,
                               uint8_t *memory,
                               const char *path,
                               struct error_line *error)
{
    struct text_file file;
    const enum status status = text_file_read(&file, path, MOTION_BYTES_MAX, false, error);

    if (status != OK) return status;
    struct reader reader = reader_make(memcpy(memory, file.text, file.len), file.len);
    text_file_free(&file);
    motion_decode(ret, &reader);
    if (reader_done(&reader)) return OK;
    return error_line_set(
        error, ERR_MALFORMED,
        "%s: expected a file of dsn committee next; that file is binary, and an editor or a "
        "transfer as text changes it: copy it again byte for byte",
        path);
}

/* A change names its epoch, so a signer's number means the same key in every copy. */
static void take_signatures(struct petition *petition, const struct quorum *offered)
{
    const struct committee_file *now = &petition->network.newest;
    struct quorum *all = &petition->motion.signatures;
    const struct quorum before = *all;
    const struct signature *of[AUTHORITIES_MAX] = {0};

    for (uint32_t i = 0; i < before.count; i++)
        of[before.signers[i]] = &before.signatures[i];
    for (uint32_t i = 0; i < offered->count; i++) {
        const authority_t member = offered->signers[i];

        if (member >= now->committee.count)
            signatories_leave_out(&petition->left_out, "a signature", "no member has its number");
        else if (crypto_verify(SCOPE_MOTION, &petition->motion.change.root, motion_key(now, member),
                               &offered->signatures[i]))
            of[member] = &offered->signatures[i];
        else
            signatories_leave_out(&petition->left_out, now->entries[member].name,
                                  "this motion is not signed by its offline key");
    }
    all->count = 0;
    for (uint32_t member = 0; member < now->committee.count; member++) {
        if (of[member] == NULL) continue;
        all->signers[all->count] = (uint8_t)member;
        all->signatures[all->count++] = *of[member];
    }
}

enum status petition_read(struct petition *petition, const char *path, struct error_line *error)
{
    const struct committee *now = &petition->network.newest.committee;
    const struct change *change = &petition->motion.change;
    const enum status status = read_motion(&petition->motion, petition->memory, path, error);

    if (status != OK) return status;
    const bool is_unreached =
        change->next.epoch > now->epoch + 1 && petition_update(petition, error) != OK;
    const struct quorum offered = petition->motion.signatures;

    if (!change_follows(change, now) ||
        committee_verify_signers(now, &offered) == ERR_UNKNOWN_AUTHORITY)
        return error_line_set(
            error, ERR_EPOCH,
            "%s: leads to epoch %" PRIu64 ", and does not follow epoch %" PRIu64 " of %s%s", path,
            change->next.epoch, now->epoch, petition->path,
            is_unreached ? "; no member answers, so copy a newer file " HANDOVERS_SUFFIX
                           " beside it"
                         : "");
    if (!ballot_is_needed(change)) { /* else they are ballots, which only ballot_judge checks */
        petition->motion.signatures.count = 0;
        take_signatures(petition, &offered);
    }
    const enum status parsed = committee_file_of_change(&petition->next, change, error);
    return parsed == OK ? election_check_change(change, &petition->network, error) : parsed;
}

enum status petition_merge(struct petition *petition, const char *path, struct error_line *error)
{
    static uint8_t memory[MOTION_BYTES_MAX];
    static struct motion copy; /* large */
    const enum status status = read_motion(&copy, memory, path, error);

    if (status != OK) return status;
    if (!digest_equal(&copy.change.root, &petition->motion.change.root))
        return error_line_set(error, ERR_CONFIG, "%s: is another motion than the first file", path);
    take_signatures(petition, &copy.signatures);
    return OK;
}

enum status petition_explain(const struct petition *petition,
                             enum status status,
                             struct error_line *error)
{
    const struct quorum *signatures = &petition->motion.signatures;
    struct signatories signatories = petition->left_out;

    for (uint32_t i = 0; i < signatures->count; i++)
        signatories_count(&signatories,
                          petition->network.newest.entries[signatures->signers[i]].name);
    return signatories_explain(error, status, &signatories);
}

/* Alive until the next call. */
static struct bytes bytes_of(const struct motion *motion)
{
    static uint8_t memory[MOTION_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);

    motion_encode(&writer, motion);
    return writer_view(&writer);
}

enum status petition_write(const struct petition *petition,
                           const char *path,
                           struct error_line *error)
{
    return output_write(path, OUTPUT_MOTION, bytes_of(&petition->motion), error);
}

/* Every field, for nothing must be signed unseen. */
static void print_member(const char *what, const struct committee_file *file, authority_t member)
{
    char *text = committee_file_member_text(file, member);

    printf("%s %s\n", what, text);
    free(text);
}

bool petition_terms(struct election_terms *ret, const struct petition *petition)
{
    struct error_line unused;

    return terms_decode(ret, &petition->motion.change.upgrade, &unused) == OK;
}

void petition_print_terms(const struct election_terms *terms, const struct committee_file *file)
{
    const uint32_t members_max = seat_quotas_members_max(terms, file);
    char contract[BASE58_TEXT_MAX];

    base58_encode(contract, BASE58_CONTRACT, terms->contract);
    printf("ELECTION %s: %u seats of stake %u, minimum bond %u tez, period %u s\n", contract,
           terms->seats, terms->stake, terms->minimum_tez, terms->period_s);
    if (terms->seats == 0)
        puts("the election ends");
    else if (terms_are_guarded(terms, file))
        puts("guarded: the seats have less than a third of the stake");
    else
        puts(NOT_GUARDED);
    if (terms->seats > 0 && terms->quota_kb > 0)
        printf("seat quota: %u kB a day in each namespace\n", terms->quota_kb);
    if (terms->seats > 0 && terms->quota_kb == 0)
        puts("note: the seats have no quota of their own, so one can fill a rollup's backlog; "
             "repeat dsn election open to give them one");
    if (members_max > file->committee.count)
        lane_advice_warn(members_max, committee_file_lanes(file));
    if (terms->wrapped > 0)
        printf("declared as wrapped: namespaces 0 to %u\n", terms->wrapped - 1u);
    if (terms->is_local)
        puts("LOCAL, only for tests: members dial private addresses of candidates");
}

static void print_new_terms(const struct election_terms *terms, const struct petition *petition)
{
    struct election_terms before = {.seats = 0};
    struct error_line unused;

    petition_print_terms(terms, &petition->next);
    if (terms_newest(&before, petition->network.lineage, &unused) == OK &&
        memcmp(before.contract, terms->contract, sizeof before.contract) == 0)
        return;
    printf("NEW CONTRACT: each signer must check it with dsn election open --contract, because "
           "a false one can seat anybody\n");
    if (before.seats > 0) puts("note: the present candidates must apply again");
}

/* The terms stay, so only the loss of appointed stake shows that the network becomes fully open. */
static void print_lost_guard(const struct petition *petition)
{
    struct election_terms terms;
    struct error_line unused;

    if (terms_newest(&terms, petition->network.lineage, &unused) == OK && terms.seats > 0 &&
        terms_are_guarded(&terms, &petition->network.newest) &&
        !terms_are_guarded(&terms, &petition->next))
        puts(NOT_GUARDED "; check that every rollup is wrapped or governed");
}

static void print_lanes(const struct committee_file *now, const struct committee_file *next)
{
    if (next->lanes != now->lanes) printf("lanes: %u\n", committee_file_lanes(next));
    if (next->lanes > 0 &&
        (next->lanes != now->lanes || next->has_scaled_windows != now->has_scaled_windows))
        printf("lane windows: %s\n", next->has_scaled_windows ? "scaled" : "fixed");
}

void petition_print(const struct petition *petition)
{
    const struct committee_file *now = &petition->network.newest, *next = &petition->next;
    const struct motion *motion = &petition->motion;
    char hex[2 * sizeof(struct digest) + 1], rollup[BASE58_TEXT_MAX];
    struct election_terms terms;
    authority_t other;

    for (authority_t i = 0; i < now->committee.count; i++)
        if (committee_file_named(&other, next, now->entries[i].name) != OK)
            printf("leaves: %s\n", now->entries[i].name);
    for (authority_t i = 0; i < next->committee.count; i++) {
        if (committee_file_named(&other, now, next->entries[i].name) != OK)
            print_member("joins:", next, i);
        else if (!committee_file_same(now, other, next, i))
            print_member("changes to:", next, i);
    }
    if (next->commit_rule != now->commit_rule)
        printf("commit rule: %s\n",
               next->commit_rule != NULL ? next->commit_rule : COMMIT_RULE_DEFAULT);
    if (committee_file_header_bytes(next) != committee_file_header_bytes(now))
        printf("header bytes: %u\n", committee_file_header_bytes(next));
    print_lanes(now, next);
    if (next->last_namespace != now->last_namespace)
        printf("namespaces: 0 to %u\n", next->last_namespace);
    if (memcmp(now->quotas, next->quotas, sizeof now->quotas) != 0)
        printf("quotas: change to those below\n");
    hex_encode(hex, &motion->change.upgrade.kernel, sizeof(struct digest));
    base58_encode(rollup, BASE58_ROLLUP, motion->change.upgrade.rollup);
    if (petition_terms(&terms, petition))
        print_new_terms(&terms, petition);
    else if (!digest_is_zero(&motion->change.upgrade.kernel))
        printf("NEW KERNEL %s for %s\n", hex, rollup);
    if (!petition_terms(&terms, petition)) print_lost_guard(petition);
    quota_flag_print_missing(now, next);
    dsn_committee_print(next);
    hex_encode(hex, &motion->change.root, sizeof(struct digest));
    printf("change %s\nsigned by:", hex);
    for (uint32_t i = 0; i < motion->signatures.count; i++)
        printf(" %s", now->entries[motion->signatures.signers[i]].name);
    printf("%s%s\n",
           motion->signatures.count == 0                                          ? " nobody yet"
           : committee_verify_signers(&now->committee, &motion->signatures) == OK ? ": a quorum"
           : election_is_quorum(&motion->signatures, &petition->network)
               ? ": a quorum of the appointed members"
               : "",
           petition->left_out.uncounted);
    (void)fflush(stdout);
}

/* ---- the members ----------------------------------------------------------------------------- */

enum status petition_ask_member(const struct authority_entry *entry,
                                const struct knock *knock,
                                struct error_line *error)
{
    struct text_file answer;

    if (knock_ask(&answer, &entry->primary, knock) != OK)
        return error_line_set(error, ERR_IO,
                              "%s: no node that knows the present epoch answers at %s:%u",
                              entry->name, entry->primary.host, entry->primary.port);
    for (size_t i = 0; i < answer.len; i++)
        if (!isprint((unsigned char)answer.text[i])) answer.text[i] = '?';
    const enum status status = answer.len == 0 ? OK
                                               : error_line_set(error, ERR_CONFLICT, "%s: %.300s",
                                                                entry->name, answer.text);
    text_file_free(&answer);
    return status;
}

/* As petition_ask_member, for a member of the next committee. ERR_CONFLICT: the change takes its seat from a node that runs.
 * On success `ret_entry` has the address at which the node answered. */
static enum status ask_for_keys(const struct authority_entry **ret_entry,
                                const struct petition *petition,
                                authority_t member,
                                struct error_line *error)
{
    const struct committee_file *now = &petition->network.newest, *next = &petition->next;
    const struct knock knock = {
        KNOCK_KEYS,
        now->committee.digest,
        {(const uint8_t *)&next->committee.members[member], offsetof(struct member, stake)}};
    const enum status status = petition_ask_member(&next->entries[member], &knock, error);
    struct error_line unused;
    authority_t before;

    *ret_entry = &next->entries[member];
    if (status == OK) return OK;
    if (committee_file_named(&before, now, next->entries[member].name) != OK ||
        committee_file_same(now, before, next, member))
        return ERR_IO;
    /* A node that only changes its address is still at the old one. */
    *ret_entry = &now->entries[before];
    return status == ERR_IO ? petition_ask_member(&now->entries[before], &knock, &unused) : status;
}

/* Of the terms after the change, or of the present ones for zeros. 2 if there are none, because every node that has an
 * election knows that version. */
static uint8_t version_after(const struct upgrade *upgrade, const struct network *network)
{
    struct election_terms terms;

    return next_terms(&terms, upgrade, network) ? terms_version(&terms) : 2;
}

/* ERR_CONFLICT when the node at `running` could not sign or listen as that member of the next committee. ERR_IO. */
static enum status try_change(const struct petition *petition,
                              authority_t member,
                              const struct authority_entry *running,
                              struct error_line *error)
{
    static uint8_t body[1 + MOTION_BYTES_MAX + 1];
    const struct committee_file *now = &petition->network.newest, *next = &petition->next;
    const struct authority_entry *entry = &next->entries[member];
    const struct address *addresses[] = {&entry->primary, &entry->worker};
    struct writer writer = writer_make(body, sizeof body);
    struct sockaddr_storage resolved;
    socklen_t len;
    authority_t before;
    const bool needs_trial = committee_file_later_field(next) != NULL;
    const uint8_t version = version_after(&petition->motion.change.upgrade, &petition->network);
    const bool raises_version = version > version_after(&(struct upgrade){0}, &petition->network);

    if (!needs_trial && !raises_version && committee_file_named(&before, now, entry->name) == OK &&
        committee_file_same(now, before, next, member))
        return OK;
    for (size_t i = 0; running != entry && i < 2; i++)
        if (address_resolve(&resolved, &len, addresses[i]) != OK)
            return error_line_set(error, ERR_CONFLICT, "%s: the host %s does not resolve",
                                  entry->name, addresses[i]->host);
    writer_u8(&writer, running == entry);
    motion_encode(&writer, &petition->motion);
    if (version > 2) writer_u8(&writer, version);
    const struct knock knock = {KNOCK_TRIAL, now->committee.digest, writer_view(&writer)};
    return petition_ask_member(running, &knock, error);
}

static enum status refuse_unseating(struct error_line *error)
{
    const struct error_line why = *error;

    if (strstr(why.text, "--force") != NULL) return ERR_IO; /* the node has given its own advice */
    return error_line_set(error, ERR_IO,
                          "%.300s; the change would lock its running node out of the committee "
                          "(--force overrides this)",
                          why.text);
}

enum status petition_check_nodes(const struct petition *petition, struct error_line *error)
{
    const struct committee_file *now = &petition->network.newest, *next = &petition->next;
    const struct authority_set elected = terms_elected(next);
    stake_t stake = 0;
    authority_t before;

    for (authority_t i = 0; i < next->committee.count; i++) {
        const bool is_new = committee_file_named(&before, now, next->entries[i].name) != OK;
        const struct authority_entry *running;
        enum status status = ask_for_keys(&running, petition, i, error);

        if (status == OK) status = try_change(petition, i, running, error);
        /* Anybody can be elected, so such a member must not be able to veto a proposal. */
        if (status == ERR_CONFLICT && !authority_set_has(&elected, i))
            return refuse_unseating(error);
        if (status != OK && is_new) return ERR_IO;
        if (status == OK)
            stake += next->committee.members[i].stake;
        else
            printf("note: %s\n", error->text);
    }
    if (stake >= next->committee.quorum) return OK;
    return error_line_set(error, ERR_IO,
                          "nodes of stake %" PRIu64 " could begin the next epoch, and %" PRIu64
                          " must",
                          stake, next->committee.quorum);
}

/* To stake V: one of them is honest, and shows it to all. Returns the stake that took it. */
static stake_t hand_in(const struct petition *petition, struct error_line *error)
{
    const struct committee_file *now = &petition->network.newest;
    const struct knock knock = {KNOCK_MOTION, now->committee.digest, bytes_of(&petition->motion)};
    stake_t stake = 0;

    for (authority_t i = 0; i < now->committee.count && stake < now->committee.validity; i++)
        if (petition_ask_member(&now->entries[i], &knock, error) == OK)
            stake += now->committee.members[i].stake;
    return stake;
}

/* After the handover a member that has moved answers only at its new address, and it may be the only member. */
static void ask_moved_members(struct petition *petition)
{
    const struct committee_file *now = &petition->network.newest, *next = &petition->next;
    const struct knock knock = {.kind = KNOCK_HANDOVERS, .committee = now->committee.digest};

    for (authority_t i = 0; i < next->committee.count; i++) {
        struct text_file answer;

        if (knock_ask(&answer, &next->entries[i].primary, &knock) != OK) continue;
        (void)lineage_add_whole(petition->network.lineage,
                                (struct bytes){(uint8_t *)answer.text, answer.len},
                                committee_file_last_namespace);
        text_file_free(&answer);
    }
}

enum status petition_submit(struct petition *petition, uint64_t wait_us, struct error_line *error)
{
    const uint64_t epoch = petition->network.newest.committee.epoch;
    const uint64_t until_ms = clock_wall_ms() + wait_us / 1000;
    const stake_t enough = petition->network.newest.committee.validity;
    stake_t stake = hand_in(petition, error);
    const bool is_in = stake > 0;
    const struct handover *end;
    struct error_line unused;

    if (stake >= enough)
        printf("handed in: epoch %" PRIu64 " goes on until all that it has promised is executed\n",
               epoch);
    (void)fflush(stdout);
    if (is_in && wait_us == 0) return stake >= enough ? OK : ERR_IO;
    do {
        (void)usleep(POLL_US);
        if (is_in && stake < enough) stake = hand_in(petition, &unused);
        if (petition_update(petition, &unused) == ERR_IO) {
            ask_moved_members(petition);
            (void)petition_update(petition, &unused);
        }
        end = lineage_end(petition->network.lineage, epoch);
    } while (end == NULL && is_in && clock_wall_ms() < until_ms);
    if (end == NULL)
        return is_in ? error_line_set(error, ERR_IO,
                                      "the epoch has not ended yet; the members keep the motion")
                     : ERR_IO;
    if (!digest_equal(&end->change.root, &petition->motion.change.root))
        return error_line_set(error, ERR_STALE,
                              "another change came first; this one must be made anew");
    printf("epoch %" PRIu64 " has begun, with pre-block %" PRIu64 "\n", epoch + 1,
           end->last.index + 1);
    return OK;
}
