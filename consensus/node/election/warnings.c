#include "consensus/node/election/warnings.h"

#include "common/log.h"

#define WARNING_BYTES 6u

/* Between two lines about this member's own seat. */
#define LOG_WINDOWS 10u

static void warn(const struct epoch *epoch,
                 const struct election_hearing *hearing,
                 authority_t member)
{
    uint8_t memory[WARNING_BYTES];
    struct writer writer = writer_make(memory, sizeof memory);

    writer_u8(&writer, WIRE_WARNING);
    writer_u8(&writer, (uint8_t)hearing_lack(hearing, member));
    writer_u32(&writer, (uint32_t)(hearing->members[member].silence.ms / 1000));
    struct buffer *frame = buffer_frame(writer_view(&writer));
    (void)mesh_send(epoch->mesh, member, MESH_CONTROL, frame);
    buffer_unref(frame);
}

/* Whether stake F + 1 now name at least this silence, and this lack unless it is LACKS. */
static bool is_backed(const struct warnings *warnings,
                      const struct committee *committee,
                      enum lack lack,
                      uint32_t silent_s,
                      uint64_t now_ms)
{
    stake_t stake = 0;

    for (authority_t i = 0; i < committee->count; i++) {
        const struct warning *warning = &warnings->received[i];

        if (now_ms < warning->until_ms && warning->silent_s >= silent_s &&
            (lack == LACKS || warning->lack == lack))
            stake += committee->members[i].stake;
    }
    return stake >= committee->validity;
}

static void log_own(struct warnings *warnings,
                    const struct committee *committee,
                    const struct election_terms *terms,
                    uint64_t now_ms)
{
    enum lack lack = LACK_ROUNDS;
    uint32_t silent_s = 0;

    if (now_ms < warnings->log_ms || !is_backed(warnings, committee, LACKS, 0, now_ms)) return;
    while (lack < LACKS && !is_backed(warnings, committee, lack, 0, now_ms))
        lack++;
    for (const struct warning *at = warnings->received; at < warnings->received + committee->count;
         at++)
        if (at->silent_s > silent_s && is_backed(warnings, committee, LACKS, at->silent_s, now_ms))
            silent_s = at->silent_s;
    warnings->log_ms = now_ms + LOG_WINDOWS * hearing_window_ms(terms);
    log_warn("election: this member is losing its seat for lack of work: %s; the members count "
             "%u s against it, and remove it at %u s",
             lack < LACKS ? lack_text(lack) : "the members differ on why", silent_s,
             terms->period_s);
}

void warnings_turn(struct warnings *warnings,
                   const struct epoch *epoch,
                   const struct election_hearing *hearing,
                   const struct authority_set *elected,
                   const struct election_terms *terms)
{
    for (authority_t i = 0; i < hearing->count; i++) {
        if (hearing->members[i].arrears.ms == 0 && authority_set_has(&warnings->logged, i)) {
            authority_set_remove(&warnings->logged, i);
            log_info("election: %s works again", epoch->file.entries[i].name);
        }
        if (!authority_set_has(&hearing->failing, i)) continue;
        if (!authority_set_has(&warnings->logged, i))
            log_warn("election: %s does too little work: %s", epoch->file.entries[i].name,
                     lack_text(hearing_lack(hearing, i)));
        authority_set_add(&warnings->logged, i);
        if (authority_set_has(elected, i)) warn(epoch, hearing, i);
    }
    if (authority_set_has(elected, epoch->seat.self))
        log_own(warnings, &epoch->file.committee, terms, hearing->advanced_ms);
}

void warnings_receive(struct warnings *warnings,
                      authority_t peer,
                      struct bytes body,
                      uint64_t until_ms)
{
    struct reader reader = reader_make(body.data, body.len);
    const uint8_t lack = reader_u8(&reader);
    const uint32_t silent_s = reader_u32(&reader);

    if (reader_done(&reader))
        warnings->received[peer] =
            (struct warning){until_ms, (enum lack)u64_min(lack, LACKS), silent_s};
}
