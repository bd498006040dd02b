#include "common/election/proposal.h"

#include <inttypes.h>
#include <stdlib.h>

/* Signers have no reason to check a contract when the election ends, and a later opening would not show it as new. */
static enum status check_ending(const struct election_terms *terms,
                                const struct network *network,
                                struct error_line *error)
{
    struct election_terms before;

    if (terms_newest(&before, network->lineage, error) == OK &&
        memcmp(before.contract, terms->contract, sizeof before.contract) == 0)
        return OK;
    return error_line_set(
        error, ERR_CONFIG,
        "election terms without seats: expected the contract of the present terms");
}

enum status election_check_change(const struct change *change,
                                  const struct network *network,
                                  struct error_line *error)
{
    struct election_terms terms;

    if (ballot_is_needed(change))
        return error_line_set(error, ERR_CONFIG,
                              "election terms: period: expected 0, because only nodes sign a step");
    enum status status = terms_decode(&terms, &change->upgrade, error);
    if (status == OK && terms.seats == 0) status = check_ending(&terms, network, error);
    if (status == ERR_NOT_FOUND) status = terms_newest(&terms, network->lineage, error);
    if (status != OK) return status == ERR_NOT_FOUND ? OK : status;

    struct committee_file *next = malloc(sizeof *next);
    CHECK(next != NULL);
    status = committee_file_of_change(next, change, error);
    if (status == OK) status = terms_check(&terms, next, error);
    free(next);
    return status;
}

bool election_is_quorum(const struct quorum *signers, const struct network *network)
{
    const struct committee *now = &network->newest.committee;
    struct committee appointed;

    return committee_verify_signers(now, signers) == OK ||
           (terms_appointed(&appointed, network->lineage, now->epoch) &&
            committee_verify_signers(&appointed, signers) == OK);
}

static enum status refuse_signers(const struct network *network, struct error_line *error)
{
    const struct committee *now = &network->newest.committee;
    const struct error_line why = *error;
    struct committee appointed;

    if (!terms_appointed(&appointed, network->lineage, now->epoch) ||
        appointed.quorum == now->quorum)
        return ERR_QUORUM;
    return error_line_set(error, ERR_QUORUM,
                          "%.300s; appointed members of stake %" PRIu64 " are enough", why.text,
                          appointed.quorum);
}

enum status election_judge_motion(uint32_t *ret_mover,
                                  const struct motion *motion,
                                  const struct network *network,
                                  uint64_t now_ms,
                                  struct error_line *error)
{
    if (ballot_is_needed(&motion->change)) {
        *ret_mover = MOTION_OF_BALLOTS;
        return ballot_judge(motion, network, error);
    }
    const enum status status = motion_judge(ret_mover, motion, network, now_ms, error);

    if (status != OK && status != ERR_QUORUM) return status;
    if (election_is_quorum(&motion->signatures, network))
        *ret_mover = MOTION_OF_QUORUM;
    else if (status == ERR_QUORUM)
        return refuse_signers(network, error);
    return election_check_change(&motion->change, network, error);
}
