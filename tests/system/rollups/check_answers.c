/* A sequencer claims no more than is known: what it calls final is so in L1's final state, and never changes. */
#include "tests/system/rollups/checks.h"

static _Noreturn void fail(const struct server *sequencer,
                           const struct call *call,
                           const json_t *answer,
                           const char *truth)
{
    world_note("%s", json_dumps(answer, JSON_COMPACT));
    sim_fail("answers: %s says `%s` of call %u, but %s", sim_host_name(sequencer->host),
             field_text(answer, "status"), call->number, truth);
}

void answers_check_outcome(const struct server *sequencer, struct call *call, json_t *outcome)
{
    const bool is_applied = field_is(outcome, "status", "applied");

    if (!field_is(outcome, "finality", "final")) return;
    if (call->is_unsent) fail(sequencer, call, outcome, "it is final, and nobody has ordered it");
    if (field_number(outcome, "preblock") > l1_number(sequencer->rollup, "/index") + 1)
        fail(sequencer, call, outcome, "L1 has not finalized that pre-block");
    if (!is_applied && !field_is(outcome, "status", "failed")) return;
    if (is_applied != (call->applications > 0))
        fail(sequencer, call, outcome, "L1's final state differs");
    if (call->is_never) fail(sequencer, call, outcome, "it had the status `never`");
    if (call->outcome == NULL) call->outcome = json_incref(outcome);
    if (json_equal(call->outcome, outcome)) return;
    world_note("%s", json_dumps(call->outcome, JSON_COMPACT));
    fail(sequencer, call, outcome, "it had another final outcome");
}

void answers_check_status(const struct server *sequencer, struct call *call, const json_t *answer)
{
    const bool is_never = field_is(answer, "status", "never");

    answers_check_outcome(sequencer, call, json_object_get(answer, "outcome"));
    if (field_is(answer, "status", "applied") && call->applications == 0)
        fail(sequencer, call, answer, "L1's final state lacks it");
    if (!is_never && !field_is(answer, "status", "failed")) return;
    if (call->applications > 0) fail(sequencer, call, answer, "L1 has applied it");
    if (is_never && call->outcome != NULL) fail(sequencer, call, answer, "it has run");
    call->is_never |= is_never;
    call->cleared_by = sim_host_name(sequencer->host);
}

/* All copies of a tz1 call have one hash, so a sequencer that finds only a duplicate lacks the outcome, and must say so. */
void answers_check_lookup(const struct server *sequencer, struct call *call, json_t *outcome)
{
    if (field_is(outcome, "status", "duplicate"))
        fail(sequencer, call, outcome, "a copy with the same hash ran before");
    answers_check_outcome(sequencer, call, outcome);
}
