#include "common/membership/scout.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

/* Belongs to its thread and to the scout; who lets go last frees it. */
struct scout_question {
    atomic_bool has_one_owner;
    struct address address;
    struct knock knock;
    enum status status;
    struct text_file answer;
};

static void let_go(struct scout_question *question)
{
    if (question == NULL || !atomic_exchange(&question->has_one_owner, true)) return;
    if (question->status == OK) text_file_free(&question->answer);
    free(question);
}

static void *run_question(void *argument)
{
    struct scout_question *question = argument;

    question->status = knock_ask(&question->answer, &question->address, &question->knock);
    let_go(question);
    return NULL;
}

void scout_ask(struct scout *scout,
               const struct committee_file *file,
               uint64_t now_us,
               uint64_t period_us)
{
    uint32_t place = 0;
    pthread_t thread;

    while (place < SCOUT_QUESTIONS_MAX && scout->questions[place] != NULL)
        place++;
    if (place == SCOUT_QUESTIONS_MAX || now_us < scout->asked_us + period_us) return;
    struct scout_question *question = calloc(1, sizeof *question);
    CHECK(question != NULL);
    question->address = file->entries[scout->turn++ % file->committee.count].primary;
    question->knock = (struct knock){.kind = KNOCK_HANDOVERS, .committee = file->committee.digest};
    scout->asked_us = now_us;
    if (pthread_create(&thread, NULL, run_question, question) != 0) {
        free(question);
        return;
    }
    (void)pthread_detach(thread);
    scout->questions[place] = question;
}

void scout_collect(struct scout *scout, struct lineage *lineage)
{
    for (uint32_t i = 0; i < SCOUT_QUESTIONS_MAX; i++) {
        struct scout_question *question = scout->questions[i];

        if (question == NULL || !atomic_load(&question->has_one_owner)) continue;
        if (question->status == OK)
            (void)lineage_add_whole(
                lineage, (struct bytes){(uint8_t *)question->answer.text, question->answer.len},
                committee_file_last_namespace);
        let_go(question);
        scout->questions[i] = NULL;
    }
}

void scout_close(struct scout *scout)
{
    for (uint32_t i = 0; i < SCOUT_QUESTIONS_MAX; i++)
        let_go(scout->questions[i]);
}
