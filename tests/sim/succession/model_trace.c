/* Prints each decision of consensus/succession, with its inputs, as a call of model/succession.qnt. The linker puts these
 * functions around the real ones. */
#include "consensus/succession/succession.h"
#include "tests/sim/itf.h"

ITF_TRACED(marks_begin);
ITF_TRACED(marks_note_end);
ITF_TRACED(marks_close_oldest);
ITF_TRACED(marks_runs);
ITF_TRACED(marks_successor);
ITF_TRACED(carry_next);
ITF_TRACED(outcome_add);

/* ---- marks ----------------------------------------------------------------------------------- */

static void print_marks(const struct marks *marks)
{
    itf_open(ITF_RECORD);
    itf_field("next");
    itf_number(marks->next);
    itf_field("forgot");
    itf_bool(marks->forgot);
    itf_field("open");
    itf_open(ITF_SET);
    for (uint32_t i = 0; i < marks->open_count; i++)
        itf_number(marks->open[i]);
    itf_close();
    itf_close();
}

static void call_with(const char *name, const struct marks *marks)
{
    itf_call(name);
    print_marks(marks);
}

static void end_with(const struct marks *marks)
{
    itf_result();
    print_marks(marks);
    itf_end();
}

void traced_marks_begin(struct marks *marks, uint64_t number)
{
    call_with("beginEpoch", marks);
    itf_number(number);
    real_marks_begin(marks, number);
    end_with(marks);
}

void traced_marks_note_end(struct marks *marks, round_t floor, round_t end_round)
{
    call_with("noteEnd", marks);
    itf_number(floor);
    itf_number(end_round);
    real_marks_note_end(marks, floor, end_round);
    end_with(marks);
}

bool traced_marks_close_oldest(struct marks *marks)
{
    call_with("closeOldest", marks);
    const bool has_closed = real_marks_close_oldest(marks);
    end_with(marks);
    return has_closed;
}

bool traced_marks_runs(const struct marks *marks, uint64_t number, uint64_t newest)
{
    const bool runs = real_marks_runs(marks, number, newest);

    call_with("runs", marks);
    itf_number(number);
    itf_number(newest);
    itf_result();
    itf_bool(runs);
    itf_end();
    return runs;
}

uint64_t traced_marks_successor(const struct marks *marks, uint64_t number)
{
    const uint64_t successor = real_marks_successor(marks, number);

    call_with("successor", marks);
    itf_number(number);
    itf_result();
    itf_number(successor);
    itf_end();
    return successor;
}

/* ---- carry-over ------------------------------------------------------------------------------ */

static void print_numbers(const char *name, const struct carry_source *source, bool only_executed)
{
    itf_field(name);
    itf_open(ITF_SET);
    for (size_t place = 0; place < source->count; place++) {
        const uint64_t number = source->number_at(source->log, place);

        if (!only_executed ||
            (source->executed != NULL && !executed_is_open(source->executed, number)))
            itf_number(number);
    }
    itf_close();
}

static void call_about(const char *name, const struct carry_source *source)
{
    itf_call(name);
    itf_open(ITF_RECORD);
    print_numbers("log", source, false);
    print_numbers("executed", source, true);
    itf_field("isAppending");
    itf_bool(source->is_appending);
    itf_field("knowsExecuted");
    itf_bool(source->executed != NULL);
    itf_field("hasSuccessor");
    itf_bool(source->has_successor);
    itf_field("isSuccessorRejoined");
    itf_bool(source->is_successor_rejoined);
    itf_field("successorNumber");
    itf_number(source->successor_number);
    itf_close();
    itf_result();
}

/* In the model a read takes no time, and nobody asks again once the carry-over is done. */
enum carry_step traced_carry_next(struct carry *carry, const struct carry_source *source)
{
    static const char *const names[] = {[CARRY_WAIT] = "wait",
                                        [CARRY_ASK] = "ask",
                                        [CARRY_READ] = "read",
                                        [CARRY_GIVE_UP] = "give up",
                                        [CARRY_DONE] = "done"};
    const bool is_traced = !carry->is_done && !carry->is_reading;
    const enum carry_step step = real_carry_next(carry, source);

    if (!is_traced) return step;
    call_about("carryStep", source);
    itf_text(names[step]);
    itf_end();
    if (step != CARRY_READ) return step;
    call_about("nextToCarry", source);
    itf_open(ITF_SET);
    itf_number(source->number_at(source->log, carry->place));
    itf_close();
    itf_end();
    return step;
}

/* ---- answers about executed numbers ---------------------------------------------------------- */

/* A number that stands for the answer with this digest; 0: none. */
static void print_answer(const struct digest *digest)
{
    struct reader reader = reader_make(digest->bytes, sizeof digest->bytes);

    itf_number(digest_is_zero(digest) ? 0 : reader_u32(&reader) | 1u);
}

static void print_outcome(const struct epoch_outcome *outcome, uint32_t members)
{
    uint8_t memory[EXECUTED_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);
    struct digest known = {{0}};

    itf_open(ITF_RECORD);
    itf_field("committee");
    itf_number(outcome->asked_epoch);
    itf_field("answers");
    itf_open(ITF_MAP);
    for (uint32_t a = 0; a < members; a++) {
        itf_open(ITF_LIST);
        itf_number(a);
        print_answer(&outcome->answers[a]);
        itf_close();
    }
    itf_close();
    if (outcome->is_known) {
        executed_encode(&writer, &outcome->executed);
        crypto_hash_one(&known, memory, writer.len);
    }
    itf_field("known");
    print_answer(&known);
    itf_close();
}

enum status traced_outcome_add(struct epoch_outcome *outcome,
                               const struct committee *asked,
                               authority_t peer,
                               struct bytes answer)
{
    struct digest digest;

    crypto_hash(&digest, &answer, 1);
    itf_call("addAnswer");
    print_outcome(outcome, asked->count);
    itf_number(asked->epoch);
    itf_number(peer);
    print_answer(&digest);
    const enum status status = real_outcome_add(outcome, asked, peer, answer);
    itf_result();
    print_outcome(outcome, asked->count);
    itf_end();
    return status;
}
