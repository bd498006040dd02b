/* A motion (common/membership/motion.h) on its way from an operator to the members. */
#ifndef CLI_COMMITTEE_PETITION_H
#define CLI_COMMITTEE_PETITION_H

#include "cli/signatories.h"
#include "common/config/config.h"
#include "common/election/election.h"
#include "common/membership/membership.h"

/* Large: static. */
struct petition {
    const char *path; /* of committee.json */
    struct network network;
    struct committee_file next;
    struct motion motion;
    uint8_t memory[MOTION_BYTES_MAX]; /* that the motion views */
    struct signatories left_out;      /* of the files that were read */
};

/* Asks the members for handovers, and keeps them beside committee.json if it may. Errors of network_ask. */
enum status petition_learn(struct network *network, const char *path, struct error_line *error);
enum status petition_update(struct petition *petition, struct error_line *error);

/* The unsigned motion for `next` as the epoch after the newest, after terms_fit. Errors of committee_file_parse and
 * election_check_change. */
enum status petition_make(struct petition *petition,
                          const struct upgrade *upgrade,
                          struct error_line *error);

/* Sets `motion` and `next`, with the valid signatures. It calls petition_update if the motion is ahead of the known
 * epochs. ERR_IO, ERR_MALFORMED, ERR_CONFIG, or ERR_EPOCH: it is not for the newest epoch. Errors of election_check_change. */
enum status petition_read(struct petition *petition, const char *path, struct error_line *error);

/* Adds the valid signatures of a copy of that motion. ERR_IO, ERR_MALFORMED, or ERR_CONFIG: it is another motion. */
enum status petition_merge(struct petition *petition, const char *path, struct error_line *error);

/* Appends to the error who has signed, and who does not count. Returns `status`. */
enum status petition_explain(const struct petition *petition,
                             enum status status,
                             struct error_line *error);

enum status petition_write(const struct petition *petition,
                           const char *path,
                           struct error_line *error);

/* False unless the motion has the terms of an election, in place of a kernel. */
bool petition_terms(struct election_terms *ret, const struct petition *petition);
void petition_print_terms(const struct election_terms *terms, const struct committee_file *file);

/* OK when it answers, and has nothing against it; ERR_CONFLICT when it has. ERR_IO. */
enum status petition_ask_member(const struct authority_entry *entry,
                                const struct knock *knock,
                                struct error_line *error);

/* What it changes, and who has signed. */
void petition_print(const struct petition *petition);

/* ERR_IO unless every new member, and a quorum of all, runs a node that knows the present epoch and has its keys: else
 * the network could hand over to nobody. Also when a member changes whose node runs, and none would after the change:
 * its signer lacks the new key, or it could not listen on the new addresses. */
enum status petition_check_nodes(const struct petition *petition, struct error_line *error);

/* Gives it to the members, and waits so long for the handover. ERR_STALE: another change came first. ERR_IO: nobody took
 * it, or the time is over. */
enum status petition_submit(struct petition *petition, uint64_t wait_us, struct error_line *error);

#endif
