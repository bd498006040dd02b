#include "clients/grpc/retry.h"

#include <stdio.h>

#include "clients/grpc/client.h"
#include "common/clock.h"

/* ---- the order of the servers ---------------------------------------------------------------- */

enum rank {
    RANK_CHOSEN,  /* named or appointed */
    RANK_CURRENT, /* the elected member that ordered the last transaction */
    RANK_ELECTED,
    RANK_AVOIDED,
    RANK_NEVER,
};

/* Only elected members count: whether they include an honest one. */
static bool is_backed(const struct retry *retry, enum retry_outcome outcome)
{
    stake_t stake = 0;

    for (uint32_t place = 0; place < ROSTER_PLACES_MAX; place++)
        if (retry->said[place] == 1 + outcome && roster_record(retry->roster, place)->is_elected)
            stake += roster_record(retry->roster, place)->stake;
    return stake >= roster_validity(retry->roster);
}

static enum rank rank_of(const struct retry *retry, uint32_t place)
{
    const struct roster_record *record = roster_record(retry->roster, place);
    const bool is_unchosen = roster_is_unchosen(retry->roster, place);
    const bool is_avoided = record->faults > 0 && clock_now_us() < record->avoided_until_us;

    if (retry->said[place] != 0 || (is_unchosen && retry->has_appointed_refusal)) return RANK_NEVER;
    if (!is_unchosen && !is_avoided) return RANK_CHOSEN;
    if (record->is_current) return RANK_CURRENT;
    if (!is_avoided) return RANK_ELECTED;
    /* Overload must not hand transactions to a member that loses them. */
    return record->is_elected && (retry->has_appointed_refusal || is_backed(retry, RETRY_BUSY))
               ? RANK_NEVER
               : RANK_AVOIDED;
}

/* The first server of the best rank, going round from `place`. False: none is left. */
static bool find_next(const struct retry *retry, uint32_t *ret_place)
{
    uint32_t place = retry->place + (retry->answers > 0);
    enum rank best = RANK_NEVER;

    for (uint32_t left = roster_count(retry->roster); left > 0 && best != RANK_CHOSEN;
         left--, place++) {
        (void)roster_channel(retry->roster, &place);
        const enum rank rank = rank_of(retry, place);
        if (rank >= best) continue;
        best = rank;
        *ret_place = place;
    }
    return best != RANK_NEVER;
}

struct client_channel *retry_channel(struct retry *retry)
{
    CHECK(!retry->is_over);
    (void)find_next(retry, &retry->place);
    struct client_channel *channel = roster_channel(retry->roster, &retry->place);
    const struct roster_record *record = roster_record(retry->roster, retry->place);

    retry->needs_check = record->is_elected;
    retry->faults = record->faults;
    return channel;
}

static void tell(const struct retry *retry, uint32_t place, const char *text)
{
    if (retry->log != NULL) retry->log(roster_url(retry->roster, place), text);
}

static void avoid(const struct retry *retry, uint32_t place, const char *reason)
{
    struct roster_record *record = roster_record(retry->roster, place);
    const uint64_t for_us = RETRY_AVOID_US << u64_min(record->faults++, RETRY_AVOID_DOUBLINGS);
    char text[CLIENT_TEXT_BYTES];

    record->avoided_until_us = clock_now_us() + for_us;
    record->is_current = false;
    (void)snprintf(text, sizeof text, "%s; it is asked last for %u s", reason,
                   (unsigned)(for_us / 1000000));
    tell(retry, place, text);
}

/* Calls that were on their way together count as one fault, and none of them undoes it. */
static bool is_since_last_fault(const struct retry *retry)
{
    return roster_record(retry->roster, retry->place)->faults == retry->faults;
}

static void avoid_last(const struct retry *retry, const char *reason)
{
    if (is_since_last_fault(retry)) avoid(retry, retry->place, reason);
}

static void note_acceptance(const struct retry *retry)
{
    struct roster_record *record = roster_record(retry->roster, retry->place);
    bool had_current = false;

    if (!roster_has_elected(retry->roster)) return;
    for (uint32_t place = 0; place < ROSTER_PLACES_MAX; place++) {
        struct roster_record *other = roster_record(retry->roster, place);

        had_current |= other->is_current;
        if (is_since_last_fault(retry)) other->is_current = other == record && record->is_elected;
        if (retry->said[place] == 1 + RETRY_REJECTED && other->is_elected &&
            clock_now_us() >= other->avoided_until_us)
            avoid(retry, place, "refused a transaction that another member took");
    }
    if (!record->is_elected) record->faults = 0;
    if (record->is_current && !had_current && roster_is_unchosen(retry->roster, retry->place))
        tell(retry, retry->place,
             "this elected member gets transactions, because no named or appointed one takes them");
}

/* ---- answers --------------------------------------------------------------------------------- */

enum retry_outcome retry_classify(const struct client_event *answer)
{
    switch (answer->code) {
    case CLIENT_OK:
        return RETRY_ACCEPTED;
    case CLIENT_INVALID_ARGUMENT:
    case CLIENT_FAILED_PRECONDITION:
    case CLIENT_ALREADY_EXISTS:
        return RETRY_REJECTED;
    case CLIENT_NOT_FOUND:
    case CLIENT_UNAUTHENTICATED:
    case CLIENT_PERMISSION_DENIED:
        return RETRY_DENIED;
    case CLIENT_RESOURCE_EXHAUSTED:
        return RETRY_BUSY;
    case CLIENT_UNIMPLEMENTED:
        return RETRY_UNREACHABLE;
    default:
        if (strcmp(answer->text, ANSWER_NOT_READY) == 0 ||
            strcmp(answer->text, ANSWER_CLOSED) == 0 || strcmp(answer->text, ANSWER_REPLACED) == 0)
            return RETRY_UNREACHABLE;
        return answer->sent ? RETRY_UNCERTAIN : RETRY_UNREACHABLE;
    }
}

/* Only the member that admitted an envelope knows its nonce, so any other would order it again. */
static bool is_replay(const struct retry *retry, const struct client_event *answer)
{
    struct reader reader = reader_make(retry->transaction.data, retry->transaction.len);
    struct envelope envelope;

    if (answer->code != CLIENT_ALREADY_EXISTS) return false;
    envelope_decode(&envelope, &reader);
    return reader_done(&reader);
}

/* Returns whether another attempt may follow. */
static bool record_answer(struct retry *retry,
                          enum retry_outcome outcome,
                          int code,
                          const char *text,
                          bool is_final)
{
    const uint32_t retry_ms = outcome == RETRY_BUSY ? retry->earliest_ms - 1 : 0;
    uint32_t next;

    /* A server that is down must not hide that another is only busy, lacks the namespace, or rejects the transaction. */
    const bool keeps_answer =
        retry->outcome == RETRY_BUSY ||
        ((retry->code == CLIENT_NOT_FOUND || retry->outcome == RETRY_REJECTED) &&
         outcome == RETRY_UNREACHABLE);
    if (!keeps_answer || is_final || (outcome == RETRY_BUSY && retry_ms < retry->retry_ms)) {
        retry->outcome = outcome;
        retry->url = roster_url(retry->roster, retry->place);
        retry->code = code;
        (void)snprintf(retry->text, sizeof retry->text, "%s", text);
        retry->retry_ms = retry_ms;
    }
    retry->answers++;
    retry->is_over = is_final || !find_next(retry, &next);
    return !retry->is_over;
}

static bool judge_refusal(struct retry *retry,
                          enum retry_outcome outcome,
                          const struct client_event *answer)
{
    const bool is_proven = !retry->needs_check || is_backed(retry, outcome);
    char text[CLIENT_TEXT_BYTES];

    retry->has_appointed_refusal |= !retry->needs_check;
    if (outcome == RETRY_BUSY && (retry->earliest_ms == 0 || answer->retry_ms < retry->earliest_ms))
        retry->earliest_ms = answer->retry_ms + 1;
    if (!is_proven && is_replay(retry, answer)) {
        avoid_last(retry, "calls an envelope a replay, which no other member can confirm");
        if (!roster_is_unchosen(retry->roster, retry->place))
            return record_answer(retry, outcome, answer->code, answer->text, true);
        return record_answer(retry, RETRY_UNCERTAIN, CLIENT_UNAVAILABLE,
                             "an elected member says that it has admitted this envelope before",
                             true);
    }
    if (!is_proven && roster_is_unchosen(retry->roster, retry->place) &&
        outcome != retry->outcome) {
        (void)snprintf(text, sizeof text, "too few members confirm an elected member's %s: %.80s",
                       client_code_text(answer->code), answer->text);
        return record_answer(retry, RETRY_UNREACHABLE, CLIENT_UNAVAILABLE, text, false);
    }
    if (outcome == RETRY_DENIED && answer->code != CLIENT_NOT_FOUND &&
        roster_is_extra(retry->roster, retry->place))
        outcome = RETRY_UNREACHABLE;
    return record_answer(retry, outcome, answer->code, answer->text,
                         outcome == RETRY_REJECTED && is_proven);
}

bool retry_judge(struct retry *retry, const struct client_event *answer)
{
    const enum retry_outcome outcome = retry_classify(answer);
    const bool is_doubted = retry->needs_check && outcome == RETRY_UNREACHABLE;

    CHECK(outcome != RETRY_ACCEPTED || !retry->needs_check);
    retry->said[retry->place] = (uint8_t)(1 + outcome);
    if (outcome == RETRY_DENIED || outcome == RETRY_BUSY || outcome == RETRY_REJECTED)
        return judge_refusal(retry, outcome, answer);
    if (outcome == RETRY_ACCEPTED) note_acceptance(retry);
    /* In an open committee, an appointed member that hangs must not block the elected ones. */
    if (outcome == RETRY_UNCERTAIN && (retry->needs_check || roster_is_open(retry->roster)))
        avoid_last(retry, "got a transaction and gave no receipt");
    return record_answer(retry, outcome, is_doubted ? CLIENT_UNAVAILABLE : answer->code,
                         answer->text, outcome != RETRY_UNREACHABLE);
}

bool retry_judge_receipt(struct retry *retry, enum receipt_verdict verdict)
{
    static const char *const reasons[] = {
        [RECEIPT_MISSTATED] = "ordered a transaction, but gave a wrong receipt for it",
        [RECEIPT_FALSE] = "gave a false receipt",
        [RECEIPT_UNCONFIRMED] = "gave a receipt that no certified pre-block has confirmed",
    };
    uint32_t next;

    CHECK(retry->needs_check);
    retry->said[retry->place] = 1 + RETRY_ACCEPTED;
    if (verdict != RECEIPT_TRUE) avoid_last(retry, reasons[verdict]);
    if (verdict == RECEIPT_TRUE || verdict == RECEIPT_MISSTATED) {
        note_acceptance(retry);
        return record_answer(retry, RETRY_ACCEPTED, CLIENT_OK, "", true);
    }
    /* A false receipt proves its member faulty, so no honest one has the transaction. */
    const bool goes_on = verdict == RECEIPT_FALSE && find_next(retry, &next);
    char text[CLIENT_TEXT_BYTES];

    (void)snprintf(text, sizeof text, "an elected member %s", reasons[verdict]);
    return record_answer(retry, goes_on ? RETRY_UNREACHABLE : RETRY_UNCERTAIN, CLIENT_UNAVAILABLE,
                         text, !goes_on);
}
