#include "common/membership/scout.h"

void scout_ask(struct scout *scout,
               const struct committee_file *file,
               uint64_t now_us,
               uint64_t period_us)
{
    const struct knock knock = {.kind = KNOCK_HANDOVERS, .committee = file->committee.digest};
    uint32_t place = 0;

    while (place < SCOUT_QUESTIONS_MAX && scout->questions[place] != NULL)
        place++;
    if (place == SCOUT_QUESTIONS_MAX || now_us < scout->asked_us + period_us) return;
    scout->asked_us = now_us;
    scout->questions[place] =
        knock_call_start(&file->entries[scout->turn++ % file->committee.count].primary, &knock);
}

void scout_collect(struct scout *scout, struct lineage *lineage)
{
    for (uint32_t i = 0; i < SCOUT_QUESTIONS_MAX; i++) {
        struct knock_call *question = scout->questions[i];
        struct bytes answer;

        if (question == NULL || !knock_call_is_done(question)) continue;
        if (knock_call_answer(question, &answer))
            (void)lineage_add_whole(lineage, answer, committee_file_last_namespace);
        knock_call_close(question);
        scout->questions[i] = NULL;
    }
}

void scout_close(struct scout *scout)
{
    for (uint32_t i = 0; i < SCOUT_QUESTIONS_MAX; i++)
        knock_call_close(scout->questions[i]);
}
