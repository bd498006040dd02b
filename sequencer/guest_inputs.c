#include "sequencer/guest_inputs.h"

#include <stdlib.h>

struct counted {
    uint64_t index; /* 0: none */
    uint64_t messages;
    uint32_t least_wrapper;
    uint32_t batches;
    uint32_t *transactions; /* of each batch */
    uint8_t *refused; /* a bit for each position that the wrapper does not queue; NULL: none */
    uint32_t positions;
};

struct guest_inputs {
    uint64_t newest;
    struct counted kept[GUEST_INPUTS_KEPT];
    struct inputs reading;
};

struct guest_inputs *guest_inputs_new(void)
{
    struct guest_inputs *inputs = calloc(1, sizeof *inputs);

    CHECK(inputs != NULL);
    return inputs;
}

static void clear(struct counted *counted)
{
    free(counted->transactions);
    free(counted->refused);
}

void guest_inputs_free(struct guest_inputs *inputs)
{
    for (size_t i = 0; inputs != NULL && i < GUEST_INPUTS_KEPT; i++)
        clear(&inputs->kept[i]);
    free(inputs);
}

static void note_refused(struct counted *counted, uint32_t position)
{
    if (counted->refused == NULL) counted->refused = calloc(counted->positions / 8 + 1, 1);
    CHECK(counted->refused != NULL);
    if (position < counted->positions)
        counted->refused[position / 8] |= (uint8_t)(1u << position % 8);
}

static struct counted count(struct inputs *reading,
                            const struct da_preblock *preblock,
                            uint32_t wrapper,
                            uint32_t least_wrapper)
{
    const struct preblock *header = &preblock->header;
    struct counted counted = {
        .index = header->index, .least_wrapper = least_wrapper, .positions = header->transactions};
    struct error_line error;
    struct bytes transaction;

    if (header->batches == 0) return counted; /* a handover's body would pass for a batch */
    counted.transactions = calloc(header->batches, sizeof *counted.transactions);
    CHECK(counted.transactions != NULL);
    for (uint32_t position = 0, place = 0;
         inputs_find_at(&transaction, reading, preblock, position); position++) {
        if (position == 0 || reading->place != place) counted.batches++;
        CHECK(counted.batches <= header->batches);
        place = reading->place;
        counted.transactions[counted.batches - 1]++;
        counted.messages += submission_messages(transaction, wrapper);
        if (submission_check_for_wrapper(transaction, least_wrapper, &error) != OK)
            note_refused(&counted, position);
    }
    return counted;
}

uint64_t guest_inputs_add(struct guest_inputs *inputs,
                          const struct da_preblock *preblock,
                          uint32_t wrapper,
                          uint32_t least_wrapper)
{
    const uint64_t index = preblock->header.index;
    struct counted *counted = &inputs->kept[index % GUEST_INPUTS_KEPT];

    if (counted->index < index) {
        clear(counted);
        *counted = count(&inputs->reading, preblock, wrapper, least_wrapper);
        inputs->newest = u64_max(inputs->newest, index);
    }
    return counted->index == index ? counted->messages : preblock->header.transactions;
}

uint32_t guest_inputs_wrapper(const struct guest_inputs *inputs, uint64_t index)
{
    const struct counted *counted = &inputs->kept[index % GUEST_INPUTS_KEPT];

    return counted->index == index ? counted->least_wrapper : 0;
}

bool guest_inputs_is_refused(const struct guest_inputs *inputs, uint64_t index, uint32_t position)
{
    const struct counted *counted = &inputs->kept[index % GUEST_INPUTS_KEPT];

    return counted->index == index && counted->refused != NULL && position < counted->positions &&
           (counted->refused[position / 8] >> position % 8 & 1) != 0;
}

uint64_t guest_inputs_messages_after(const struct guest_inputs *inputs, uint64_t index)
{
    const uint64_t before = u64_max(index, u64_minus(inputs->newest, GUEST_INPUTS_KEPT));
    uint64_t messages = 0;

    for (uint64_t each = inputs->newest; each > before; each--) {
        const struct counted *counted = &inputs->kept[each % GUEST_INPUTS_KEPT];

        if (counted->index == each) messages += counted->messages;
    }
    return messages;
}

bool guest_inputs_find(struct wrapped_unread *ret_place,
                       const struct guest_inputs *inputs,
                       uint64_t index,
                       uint32_t position)
{
    const struct counted *counted = &inputs->kept[index % GUEST_INPUTS_KEPT];

    for (uint32_t batch = 0; counted->index == index && batch < counted->batches; batch++) {
        if (position < counted->transactions[batch]) {
            *ret_place = (struct wrapped_unread){index, batch, position};
            return true;
        }
        position -= counted->transactions[batch];
    }
    return false;
}
