#include "cli/election/seat_quota.h"

#include "cli/ask.h"
#include "cli/dsn.h"
#include "cli/election/control.h"
#include "common/rollup/rollup.h"

#define KB 1000u

/* The most that all seats together may order, in percent of what the rollup can post. They get half of it by default.
 * The bursts of guarded seats then take at most six levels to post, and the backlog has room for 14. In a fully open network,
 * the users' transactions go through the seats too. */
#define GUARDED_PERCENT 10u
#define OPEN_PERCENT    90u

static enum config_mode mode_of(const struct election_flags *flags)
{
    return flags->mode == 0 ? CONFIG_MODE_INBOX : (enum config_mode)(flags->mode - 1);
}

static bool has_quota_flag(const struct election_flags *flags)
{
    return flags->mode > 0 || flags->posting_accounts > 0 || flags->seat_quota > 0;
}

/* The rollup nodes are optional, so one that does not tell its mode refuses nothing. */
static enum status check_mode(const struct election_session *session, struct error_line *error)
{
    const enum config_mode mode = mode_of(&session->flags);
    char buffer[ROLLUP_URL_BYTES];
    struct rollup_read rollup;

    if (mode == CONFIG_MODE_INBOX) return OK;
    for (namespace_t ns = 0; ns <= session->petition.network.newest.last_namespace; ns++) {
        const char *url = election_rollup_url(buffer, &session->flags, ns);

        if (url == NULL ||
            ask_values(&rollup, &(struct server){url, url, "", "", ELECTION_ASK_US},
                       &(struct rollup_source){0}, "head", ROLLUP_SETTINGS) != OK ||
            (rollup.values.present & ROLLUP_SETTINGS) == 0)
            continue;
        const enum config_mode actual = rollup.values.settings.mode;

        if (pressure_nominal_bytes(actual, 1) < pressure_nominal_bytes(mode, 1))
            return error_line_set(error, ERR_CONFIG,
                                  "--mode: expected %s, the mode of namespace %u's rollup; with a "
                                  "quota for a faster mode, the seats could fill its backlog",
                                  dsn_modes[actual], ns);
    }
    return OK;
}

enum status election_choose_quota(struct election_session *session,
                                  const struct election_terms *before,
                                  struct error_line *error)
{
    const struct election_flags *flags = &session->flags;
    struct election_terms *terms = &session->terms;
    const bool is_guarded = terms_are_guarded(terms, &session->petition.next);

    /* Together the seats keep their quota, which may be for another mode than the default. */
    if (!has_quota_flag(flags) && before->seats > 0 && before->quota_kb > 0 &&
        is_guarded == terms_are_guarded(before, &session->petition.network.newest)) {
        const uint64_t kb = (uint64_t)before->quota_kb * before->seats / terms->seats;

        terms->quota_kb = (uint32_t)u64_min(u64_max(kb, 1), UINT32_MAX);
        return OK;
    }
    if (check_mode(session, error) != OK) return ERR_CONFIG;
    const uint32_t accounts = (uint32_t)u64_max(flags->posting_accounts, 1);
    const uint32_t percent = is_guarded ? GUARDED_PERCENT : OPEN_PERCENT;
    const uint64_t posted =
        pressure_nominal_bytes(mode_of(flags), accounts) * PRESSURE_LEVELS_A_DAY;
    const uint64_t kb_max = u64_min(posted * percent / 100 / terms->seats / KB, UINT32_MAX);
    const uint64_t kb = flags->seat_quota > 0 ? flags->seat_quota / KB : kb_max / 2;

    if (kb == 0 || kb > kb_max)
        return error_line_set(error, ERR_CONFIG,
                              "--seat-quota: expected 1kB..%" PRIu64
                              "kB, so that the seats cannot fill the backlog: together they may "
                              "order %u %% of the %" PRIu64
                              " MB a day that a rollup posts with --mode %s --posting-accounts %u",
                              kb_max, percent, posted / KB / KB, dsn_modes[mode_of(flags)],
                              accounts);
    terms->quota_kb = (uint32_t)kb;
    return OK;
}

void election_print_cost(const struct election_session *session)
{
    const struct election_terms *terms = &session->terms;
    const struct committee_file *file = &session->petition.next;
    const enum config_mode mode = mode_of(&session->flags);
    uint64_t bytes = 0, burst_bytes = 0;

    for (namespace_t ns = 0; ns <= file->last_namespace; ns++) {
        bytes = u64_max(bytes, seat_quotas_daily_bytes_max(terms, file, ns));
        burst_bytes = u64_max(burst_bytes, seat_quotas_burst_bytes_max(terms, file, ns));
    }
    const uint64_t mutez =
        pressure_daily_mutez_max(mode, bytes, seat_quotas_members_max(terms, file));
    printf("cost: the seats can make a rollup's operator pay at most %" PRIu64
           " tez a day in mode %s\n",
           (mutez + 999999) / 1000000, dsn_modes[mode]);
    if (!terms_are_guarded(terms, file))
        printf("note: faulty seats can order %" PRIu64
               " kB at once, and users are refused while the rollup's backlog is full\n",
               burst_bytes / KB);
}
