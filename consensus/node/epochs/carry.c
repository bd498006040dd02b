#include "consensus/node/epochs/carry.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/log.h"
#include "consensus/node/epochs/executed_file.h"
#include "consensus/node/epochs/list.h"
#include "consensus/node/epochs/marks.h"

#define ASK_EVERY_US 500000u

/* Of a link's budget: for reading a file, and for a frame that no honest member sends. */
#define ANSWER_US      5000u
#define MALFORMED_US   200000u

#define QUESTION_BYTES (1u + 8u + 2u)

void carry_open(struct epoch *epoch)
{
    const struct marks *marks = &epoch->list->marks;

    epoch->carry.progress.is_done =
        epoch->number < marks->next && !marks_is_open(marks, epoch->number);
}

bool carry_is_over(const struct epoch *epoch)
{
    return epoch->carry.progress.is_done && !marks_is_open(&epoch->list->marks, epoch->number);
}

void carry_close(struct epoch *epoch)
{
    free(epoch->carry.own.outcome);
    free(epoch->carry.skipped.outcome);
    epoch->carry.own.outcome = epoch->carry.skipped.outcome = NULL;
}

void carry_give_up(struct epoch *epoch)
{
    uint64_t open = 0;

    for (size_t i = 0; i < epoch->own.count; i++) {
        const struct batch_record *record = own_batches_at(&epoch->own, i);

        open += i >= epoch->carry.progress.place && core_is_open(epoch->core, &record->id);
        tickets_failed(epoch->runtime->tickets, &record->digest, "its epoch has ended");
    }
    if (open > 0 && !epoch->carry.progress.is_done)
        log_warn("node: %" PRIu64 " own batches of epoch %" PRIu64 " are given up", open,
                 epoch->number);
    epoch->carry.progress.is_done = true;
}

/* NULL: it does not run. */
static struct epoch *running(const struct epoch_list *epochs, uint64_t number)
{
    struct epoch *epoch = epochs->oldest;

    while (epoch != NULL && epoch->number != number)
        epoch = epoch->next;
    return epoch != NULL && epoch->core != NULL ? epoch : NULL;
}

static struct epoch *successor_of(const struct epoch_list *epochs, uint64_t number)
{
    const uint64_t successor = marks_successor(&epochs->marks, number);

    return successor > 0 ? running(epochs, successor) : NULL;
}

bool carry_has_successor(const struct epoch *epoch)
{
    return successor_of(epoch->list, epoch->number) != NULL;
}

static bool is_appending(const struct epoch *epoch)
{
    struct worker_counters counters;

    worker_get_counters(epoch->worker, &counters);
    return counters.own_appending > 0;
}

/* ---- what an ended epoch executed ------------------------------------------------------------ */

static void write_question(struct writer *writer, uint8_t kind, uint64_t number, authority_t member)
{
    writer_u8(writer, kind);
    writer_u64(writer, number);
    writer_u16(writer, member);
}

static void ask_peers(const struct epoch *epoch, struct carry_question *question)
{
    const struct epoch *present = epochs_present(epoch->list);
    uint8_t body[QUESTION_BYTES];
    struct writer writer = writer_make(body, sizeof body);

    if (present == NULL ||
        (question->asked_us > 0 && clock_now_us() - question->asked_us < ASK_EVERY_US))
        return;
    question->asked_us = clock_now_us();
    if (question->outcome == NULL) question->outcome = calloc(1, sizeof *question->outcome);
    CHECK(question->outcome != NULL);
    write_question(&writer, WIRE_WANT_EXECUTED, question->epoch, question->member);
    struct buffer *frame = buffer_frame(writer_view(&writer));
    mesh_broadcast(present->mesh, MESH_CONTROL, frame);
    buffer_unref(frame);
}

/* The first call only starts the timer: in an ordinary handover, the own core knows the answer a moment later. */
static void ask_about_own(struct epoch *epoch)
{
    if (epoch->carry.own.asked_us > 0)
        ask_peers(epoch, &epoch->carry.own);
    else
        epoch->carry.own =
            (struct carry_question){epoch->number, epoch->seat.self, NULL, clock_now_us()};
}

static const struct executed *answer_to(const struct carry_question *question)
{
    return question->outcome != NULL && question->outcome->is_known ? &question->outcome->executed
                                                                    : NULL;
}

static struct epoch_outcome *find_outcome(const struct epoch_list *epochs,
                                          uint64_t number,
                                          authority_t member)
{
    for (const struct epoch *epoch = epochs->oldest; epoch != NULL; epoch = epoch->next) {
        const struct carry_question *question =
            epoch->number == number ? &epoch->carry.own : &epoch->carry.skipped;

        if (question->outcome != NULL && question->epoch == number && question->member == member)
            return question->outcome;
    }
    return NULL;
}

static void answer(const struct epoch *link, authority_t peer, uint64_t number, authority_t member)
{
    static struct committee_file file; /* large */
    uint8_t body[QUESTION_BYTES + EXECUTED_BYTES_MAX];
    struct writer writer = writer_make(body, sizeof body);
    struct error_line error;

    mesh_charge(link->mesh, peer, MESH_CONTROL, ANSWER_US);
    if (lineage_end(link->runtime->network->lineage, number) == NULL ||
        network_file(&file, link->runtime->network, number, &error) != OK)
        return;
    write_question(&writer, WIRE_EXECUTED, number, member);
    const enum status status = executed_file_read(&writer, link->runtime->options.data_directory,
                                                  &file.committee, member, &error);
    if (status != OK && status != ERR_NOT_FOUND) log_warn("node: %s", error.text);
    if (status != OK) return;
    struct buffer *frame = buffer_frame(writer_view(&writer));
    (void)mesh_send(link->mesh, peer, MESH_CONTROL, frame);
    buffer_unref(frame);
}

/* False when the answer is malformed. */
static bool take_answer(const struct epoch *link,
                        authority_t peer,
                        uint64_t number,
                        authority_t member,
                        struct bytes executed)
{
    struct epoch_outcome *outcome = find_outcome(link->list, number, member);

    /* Only the present committee is trusted: the keys of an earlier one may be retired. */
    if (outcome == NULL || link != epochs_present(link->list)) return true;
    runtime_wake(link->runtime);
    return outcome_add(outcome, &link->file.committee, peer, executed) == OK;
}

void carry_receive(struct epoch *link, authority_t peer, struct bytes body)
{
    struct reader reader = reader_make(body.data + 1, body.len - 1);
    const uint64_t number = reader_u64(&reader);
    const authority_t member = reader_u16(&reader);

    if (body.data[0] == WIRE_WANT_EXECUTED && reader_done(&reader))
        answer(link, peer, number, member);
    else if (body.data[0] == WIRE_WANT_EXECUTED || reader.failed ||
             !take_answer(link, peer, number, member, reader_view(&reader, reader.left)))
        mesh_charge(link->mesh, peer, MESH_CONTROL, MALFORMED_US);
}

/* NULL: not known yet. */
static const struct executed *own_executed(const struct epoch *epoch)
{
    if (epoch->preblocks[0].last > 0) return &core_executed(epoch->core)[epoch->seat.self];
    return answer_to(&epoch->carry.own);
}

/* ---- skipped epochs -------------------------------------------------------------------------- */

/* Turns to the next epoch before `end` in which the member had a seat, or else to `end`. */
static void pass_skipped(struct epoch *epoch, uint64_t end)
{
    static struct committee_file file; /* large */
    struct carry_question *question = &epoch->carry.skipped;
    const char *name = epoch->file.entries[epoch->seat.self].name;
    struct error_line unused;

    free(question->outcome);
    *question = (struct carry_question){.epoch = u64_max(question->epoch, epoch->number) + 1};
    epoch->carry.skipped_us = clock_now_us();
    while (question->epoch < end &&
           network_file(&file, epoch->runtime->network, question->epoch, &unused) == OK &&
           committee_file_named(&question->member, &file, name) != OK)
        question->epoch++;
}

/* This directory may be an old copy, and the original may have carried the batches into an epoch that we skip. So they go on
 * only if none of those epochs executed a batch of this member. CARRY_READ once that is known. */
static enum carry_step check_skipped(struct epoch *epoch, uint64_t successor)
{
    struct carry_question *question = &epoch->carry.skipped;
    const struct executed *executed = answer_to(question);
    const struct epoch *present = epochs_present(epoch->list);

    if (executed != NULL && executed_top(executed) > 0) return CARRY_GIVE_UP;
    if (executed != NULL || question->epoch == 0) pass_skipped(epoch, successor);
    if (question->epoch >= successor) return CARRY_READ;
    if (present == NULL || !present->ready) epoch->carry.skipped_us = clock_now_us();
    if (clock_now_us() - epoch->carry.skipped_us > RETIREMENT_STUCK_US) return CARRY_GIVE_UP;
    ask_peers(epoch, question);
    return CARRY_WAIT;
}

/* ---- carrying -------------------------------------------------------------------------------- */

static uint64_t own_number_at(const void *own, size_t place)
{
    return own_batches_at(own, place)->id.number;
}

bool carry_on(struct epoch *epoch)
{
    struct carry *carry = &epoch->carry.progress;

    if (carry->is_done || epoch->core == NULL) return true;
    const struct epoch *next = successor_of(epoch->list, epoch->number);
    const struct carry_source source = {
        .count = epoch->own.count,
        .number_at = own_number_at,
        .log = &epoch->own,
        .is_appending = is_appending(epoch),
        .executed = own_executed(epoch),
        .has_successor = next != NULL,
        .is_successor_rejoined = next != NULL && store_is_rejoined(storage_store(next->storage)),
        .successor_number = next != NULL ? epoch_last_number(next) : 0,
    };
    enum carry_step step = carry_next(carry, &source);

    if (step == CARRY_READ && next != NULL) step = check_skipped(epoch, next->number);
    switch (step) {
    case CARRY_WAIT:
        break;
    case CARRY_ASK:
        ask_about_own(epoch);
        break;
    case CARRY_READ:
        carry->is_reading = storage_submit_read(
            epoch->client, &own_batches_at(&epoch->own, carry->place)->digest, &epoch->carry);
        break;
    case CARRY_GIVE_UP:
        carry_give_up(epoch);
        break;
    case CARRY_DONE:
        if (carry->number > 0)
            log_info("node: %" PRIu64 " own batches of epoch %" PRIu64 " go on in the next",
                     carry->number, epoch->number);
        break;
    }
    return carry->is_done;
}

enum status carry_completed(struct epoch *epoch, struct storage_request *request)
{
    const enum status status = request->status;
    const uint64_t number = carry_advance(&epoch->carry.progress);
    const struct epoch *next = successor_of(epoch->list, epoch->number);

    if (status == OK && !epoch->carry.progress.is_done && next != NULL)
        worker_carry(next->worker, request->buffer, &request->record, number);
    else
        tickets_failed(epoch->runtime->tickets, &request->record.digest, "the batch was given up");
    storage_request_free(request);
    runtime_wake(epoch->runtime);
    return status == ERR_IO ? status : OK;
}

/* ---- durable state --------------------------------------------------------------------------- */

/* True when nothing of this epoch is left to carry, and what was carried is durable. */
static bool is_settled(const struct epoch_list *epochs, uint64_t number)
{
    const struct epoch *epoch = running(epochs, number), *next = successor_of(epochs, number);

    return (epoch == NULL || epoch->carry.progress.is_done) &&
           (next == NULL || !is_appending(next));
}

enum status carry_save(struct epoch_list *epochs, const char *directory, struct error_line *error)
{
    const uint32_t before = epochs->marks.open_count;

    for (struct epoch *epoch = epochs->oldest; epoch != NULL; epoch = epoch->next) {
        if (epoch->core == NULL || epoch->preblocks[0].last == 0 || epoch->carry.is_executed_saved)
            continue;
        const enum status status = executed_file_write(directory, &epoch->file.committee,
                                                       core_executed(epoch->core), error);
        if (status != OK) return status;
        epoch->carry.is_executed_saved = true;
    }
    while (is_settled(epochs, epochs->marks.open[0]) && marks_close_oldest(&epochs->marks)) {
    }
    return epochs->marks.open_count < before ? marks_write(&epochs->marks, directory, error) : OK;
}
