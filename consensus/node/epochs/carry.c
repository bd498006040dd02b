/* Carry-over: own batches that their epoch did not execute are sealed again in the next epoch that runs here, before
 * anything else. consensus/succession decides; this file reads, seals and asks peers.
 *
 *   WANT_EXECUTED   epoch u64 | member u16
 *   EXECUTED        epoch u64 | member u16 | struct executed */
#include <inttypes.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/log.h"
#include "consensus/node/epochs/executed_file.h"
#include "consensus/node/internal.h"

#define ASK_EVERY_US 500000u

/* Of a link's budget: for reading a file, and for a frame that no honest member sends. */
#define ANSWER_US      5000u
#define MALFORMED_US   200000u

#define QUESTION_BYTES (1u + 8u + 2u)

void carry_give_up(struct epoch *epoch)
{
    uint64_t open = 0;

    for (size_t i = 0; i < epoch->own_count; i++) {
        const struct batch_record *record = epoch_own_batch(epoch, i);

        open += i >= epoch->carry.place && core_is_open(epoch->core, &record->id);
        tickets_failed(epoch->node->tickets, &record->digest, "its epoch has ended");
    }
    if (open > 0 && !epoch->carry.is_done)
        log_warn("node: %" PRIu64 " own batches of epoch %" PRIu64 " are given up", open,
                 epoch->number);
    epoch->carry.is_done = true;
}

/* NULL: it does not run. */
static struct epoch *running(const struct node *node, uint64_t number)
{
    struct epoch *epoch = node->oldest;

    while (epoch != NULL && epoch->number != number)
        epoch = epoch->next;
    return epoch != NULL && epoch->core != NULL ? epoch : NULL;
}

static struct epoch *successor_of(const struct node *node, uint64_t number)
{
    const uint64_t successor = marks_successor(&node->marks, number);

    return successor > 0 ? running(node, successor) : NULL;
}

bool carry_has_successor(const struct epoch *epoch)
{
    return successor_of(epoch->node, epoch->number) != NULL;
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

/* The first call only starts the timer: in an ordinary handover, the own core knows the answer a moment later. */
static void ask_peers(struct epoch *epoch)
{
    const struct epoch *present = epochs_present(epoch->node);
    const bool is_first = epoch->asked_us == 0;
    uint8_t body[QUESTION_BYTES];
    struct writer writer = writer_make(body, sizeof body);

    if (present == NULL || (!is_first && clock_now_us() - epoch->asked_us < ASK_EVERY_US)) return;
    epoch->asked_us = clock_now_us();
    if (is_first) return;
    if (epoch->outcome == NULL) epoch->outcome = calloc(1, sizeof *epoch->outcome);
    CHECK(epoch->outcome != NULL);
    write_question(&writer, WIRE_WANT_EXECUTED, epoch->number, epoch->seat.self);
    struct buffer *frame = buffer_frame(writer_view(&writer));
    mesh_broadcast(present->mesh, MESH_CONTROL, frame);
    buffer_unref(frame);
}

static void answer(const struct epoch *link, authority_t peer, uint64_t number, authority_t member)
{
    static struct committee_file file; /* large */
    uint8_t body[QUESTION_BYTES + EXECUTED_BYTES_MAX];
    struct writer writer = writer_make(body, sizeof body);
    struct error_line error;

    mesh_charge(link->mesh, peer, MESH_CONTROL, ANSWER_US);
    if (lineage_end(link->node->network->lineage, number) == NULL ||
        network_file(&file, link->node->network, number, &error) != OK)
        return;
    write_question(&writer, WIRE_EXECUTED, number, member);
    const enum status status = executed_file_read(&writer, link->node->options.data_directory,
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
    const struct epoch *epoch = running(link->node, number);

    /* Only the present committee is trusted: the keys of an earlier one may be retired. */
    if (epoch == NULL || epoch->outcome == NULL || member != epoch->seat.self ||
        link != epochs_present(link->node))
        return true;
    epochs_wake(link->node);
    return outcome_add(epoch->outcome, &link->file.committee, peer, executed) == OK;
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
    if (epoch->last > 0) return &core_executed(epoch->core)[epoch->seat.self];
    return epoch->outcome != NULL && epoch->outcome->is_known ? &epoch->outcome->executed : NULL;
}

/* ---- carrying -------------------------------------------------------------------------------- */

static uint64_t own_number_at(const void *epoch, size_t place)
{
    return epoch_own_batch(epoch, place)->id.number;
}

bool carry_on(struct epoch *epoch)
{
    struct carry *carry = &epoch->carry;

    if (carry->is_done || epoch->core == NULL) return true;
    const struct epoch *next = successor_of(epoch->node, epoch->number);
    const struct carry_source source = {
        .count = epoch->own_count,
        .number_at = own_number_at,
        .log = epoch,
        .is_appending = is_appending(epoch),
        .executed = own_executed(epoch),
        .has_successor = next != NULL,
        .is_successor_rejoined = next != NULL && store_is_rejoined(storage_store(next->storage)),
        .successor_number = next != NULL ? epoch_last_number(next) : 0,
    };

    switch (carry_next(carry, &source)) {
    case CARRY_WAIT:
        break;
    case CARRY_ASK:
        ask_peers(epoch);
        break;
    case CARRY_READ:
        carry->is_reading = storage_submit_read(
            epoch->client, &epoch_own_batch(epoch, carry->place)->digest, carry);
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
    const uint64_t number = carry_advance(&epoch->carry);
    const struct epoch *next = successor_of(epoch->node, epoch->number);

    if (status == OK && !epoch->carry.is_done && next != NULL)
        worker_carry(next->worker, request->buffer, &request->record, number);
    else
        tickets_failed(epoch->node->tickets, &request->record.digest, "the batch was given up");
    storage_request_free(request);
    epochs_wake(epoch->node);
    return status == ERR_IO ? status : OK;
}

/* ---- durable state --------------------------------------------------------------------------- */

/* True when nothing of this epoch is left to carry, and what was carried is durable. */
static bool is_settled(const struct node *node, uint64_t number)
{
    const struct epoch *epoch = running(node, number), *next = successor_of(node, number);

    return (epoch == NULL || epoch->carry.is_done) && (next == NULL || !is_appending(next));
}

enum status carry_save(struct node *node, struct error_line *error)
{
    const char *directory = node->options.data_directory;
    const uint32_t before = node->marks.open_count;

    for (struct epoch *epoch = node->oldest; epoch != NULL; epoch = epoch->next) {
        if (epoch->core == NULL || epoch->last == 0 || epoch->is_executed_saved) continue;
        const enum status status = executed_file_write(directory, &epoch->file.committee,
                                                       core_executed(epoch->core), error);
        if (status != OK) return status;
        epoch->is_executed_saved = true;
    }
    while (is_settled(node, node->marks.open[0]) && marks_close_oldest(&node->marks)) {
    }
    return node->marks.open_count < before ? marks_write(&node->marks, directory, error) : OK;
}
