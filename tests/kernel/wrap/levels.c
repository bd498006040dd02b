#include "tests/kernel/wrap/levels.h"

#define MISSES_MAX        16u
#define LEVEL_BYTES_MAX   400000u
#define DIRECT_BYTES_MAX  (32768u - 76u)
#define MESSAGE_BYTES_MAX 4095u
#define AHEAD_SECONDS_MAX 3600u

/* Fields of a pre-block's header. */
#define PREVIOUS_AT 17u
#define TIME_AT     89u
#define DELAYED_AT  145u

static bool has_followed(const struct levels *model, const struct chain *chain)
{
    for (size_t i = 0; i < model->chains; i++)
        if (model->followed[i] == chain) return true;
    return false;
}

void levels_install(struct levels *model, const struct levels_kernel *kernel)
{
    const struct chain *chain = model->kernel.chain;

    if (kernel->is_leaving) {
        chain = NULL;
    } else if ((chain == NULL || kernel->has_new_committee) && kernel->chain != NULL &&
               !has_followed(model, kernel->chain)) {
        CHECK(model->chains < LEVELS_CHAINS_MAX);
        chain = model->followed[model->chains++] = kernel->chain;
        model->preblocks = 0;
    }
    model->kernel = *kernel;
    model->kernel.chain = chain;
}

/* ---- L1's messages --------------------------------------------------------------------------- */

/* Takes the messages. */
static void add_item(struct levels *model, const struct level *stamp, struct blobs *messages)
{
    if (messages->count == 0) return;
    model->items = array_grow(model->items, model->items_count, sizeof *model->items);
    model->items[model->items_count] = (struct levels_entry){.level = *stamp};
    model->items[model->items_count++].level.messages = *messages;
    *messages = (struct blobs){0};
}

static bool is_transfer(const struct levels *model, struct bytes message)
{
    return message.len >= 22 && message.data[0] == 0 && message.data[1] == 0 &&
           memcmp(message.data + message.len - 20, model->address, 20) == 0;
}

static bool is_direct(const struct levels *model, struct bytes message)
{
    return message.len >= 23 && message.data[0] == 1 && message.data[1] == 0 &&
           memcmp(message.data + 2, model->address, 20) == 0 && message.data[22] == 9;
}

static bool is_plain(const struct levels *model, struct bytes message)
{
    return message.data[0] == 1 && (message.len < 22 || message.data[1] != 0 ||
                                    memcmp(message.data + 2, model->address, 20) == 0);
}

void levels_read(struct levels *model, const struct level *l1, size_t first)
{
    const struct level stamp = first <= 1 ? *l1 : (struct level){0};
    struct blobs direct = {0}, transfer = {0};
    size_t bytes = 0;

    if (model->l1_time == 0 && first <= 1) {
        model->time = model->anchor_time = l1->time;
        model->anchor_number = l1->number;
        model->number = l1->number - (first == 0);
        model->next_id = (uint32_t)first;
    }
    model->l1_time = stamp.time;
    for (size_t i = first < 2 ? 0 : first - 2; i < l1->messages.count; i++) {
        const struct bytes message = blob_view(&l1->messages.items[i]);
        const size_t frame = is_direct(model, message) ? 23 : 1;

        if (is_transfer(model, message)) {
            add_item(model, &stamp, &direct);
            blobs_add(&transfer, message.data, message.len);
            add_item(model, &stamp, &transfer);
            bytes = 0;
        }
        if (frame == 1 && !(model->takes_plain && is_plain(model, message))) continue;
        if (direct.count == LEVELS_MESSAGES_MAX ||
            bytes + 3 + (message.len - frame) > DIRECT_BYTES_MAX) {
            add_item(model, &stamp, &direct);
            bytes = 0;
        }
        blob_add(blobs_add(&direct, "\1", 1), message.data + frame, message.len - frame);
        bytes += 3 + (message.len - frame);
    }
    add_item(model, &stamp, &direct);
}

void levels_add_forcing(struct levels *model, const struct levels_forcing *forcing)
{
    model->forcings = array_grow(model->forcings, model->forcings_count, sizeof *forcing);
    model->forcings[model->forcings_count++] = *forcing;
}

void levels_set_ending(struct levels *model, size_t number, struct levels_ending ending)
{
    CHECK(number > model->given && number <= model->endings_count + 1);
    model->endings_count = number - 1;
    model->endings = array_grow(model->endings, model->endings_count, sizeof ending);
    model->endings[model->endings_count++] = ending;
}

/* ---- the guest's levels ---------------------------------------------------------------------- */

static void set_clock(struct levels *model, struct level *level)
{
    const int32_t before = model->number;
    uint64_t seconds = model->kernel.level_seconds;

    if (model->block_seconds > 0 && model->block_seconds < seconds) seconds = model->block_seconds;
    if (level->time > model->time) model->time = level->time;
    if (seconds == 0) {
        model->number++;
    } else {
        const int32_t by_clock =
            model->anchor_number + (int32_t)((model->time - model->anchor_time) / seconds);

        if (by_clock > model->number) model->number = by_clock;
    }
    level->time = model->time;
    level->number = model->number;
    level->first_id = model->number == before ? model->next_id : 0;
}

static void set_anchor(struct levels *model, const struct level *item)
{
    const uint64_t levels = (uint64_t)(item->number - model->sample_number);

    model->anchor_number = item->number;
    model->anchor_time = item->time;
    if (model->sample_time > 0 && levels < 600) return;
    if (model->sample_time > 0)
        model->block_seconds = u64_max(1, (item->time - model->sample_time) / levels);
    model->sample_number = item->number;
    model->sample_time = item->time;
}

static bool is_long_list(const struct levels_entry *entry)
{
    return entry->level.messages.count > LEVELS_MESSAGES_MAX;
}

/* Rounds a number of messages up to whole transactions. */
static size_t round_up(const struct levels_entry *entry, size_t count)
{
    if (is_long_list(entry) && entry->taken + count > 0)
        return entry->level.messages.count - entry->taken;
    while (entry->continues_list[entry->taken + count])
        count++;
    return count;
}

static size_t count_offered(struct levels *model,
                            const struct levels_entry *entry,
                            struct levels_ending ending)
{
    const size_t cut = ending.messages;
    const size_t count =
        model->kernel.isolates ? round_up(entry, 1) : entry->level.messages.count - entry->taken;

    if (cut == 0 || cut >= count) return count;
    model->cuts++;
    return ending.ends_list || (is_long_list(entry) && cut >= LEVELS_MESSAGES_MAX)
               ? cut
               : round_up(entry, cut);
}

/* `level` has the Info. */
static void give_level(struct levels *model, struct level level, struct levels_entry *entry)
{
    const struct levels_ending ending = model->given < model->endings_count
                                            ? model->endings[model->given]
                                            : (struct levels_ending){.messages = SIZE_MAX};

    level.messages.items = entry->level.messages.items + entry->taken;
    level.messages.count = ending.is_empty ? 0 : count_offered(model, entry, ending);
    set_clock(model, &level);
    const size_t read = u64_min(u64_minus(model->give(&level), 2), level.messages.count);

    model->given++;
    model->next_id = level.first_id + (uint32_t)read + 3;
    model->is_retry = ending.is_empty && !ending.drops;
    if (!model->is_retry) model->misses = read > 0 || ending.drops ? 0 : model->misses + 1;
    if (ending.drops)
        entry->taken += round_up(entry, 1);
    else
        entry->taken += read == ending.messages && read >= LEVELS_MESSAGES_MAX && !ending.ends_list
                            ? read
                            : round_up(entry, read);
}

static bool is_in_list(const struct levels_entry *entry)
{
    return round_up(entry, 0) > 0;
}

/* Each of the functions below gives no further transaction once the guest has ended `chain`. */

/* Items that the guest has not read come first. */
static void give(struct levels *model, const struct chain *chain, struct levels_entry *entry)
{
    while (entry != &model->open || model->kernel.chain == chain || is_in_list(entry) ||
           model->items_read < model->items_given) {
        struct levels_entry *offered =
            model->items_read < model->items_given ? &model->items[model->items_read] : entry;

        give_level(model, entry->level, offered);
        if (model->is_retry) continue;
        if (model->misses >= MISSES_MAX) return;
        if (offered->taken < offered->level.messages.count) continue;
        if (offered != &model->open) model->items_read++;
        if (offered == entry) return;
    }
}

static void end_open(struct levels *model, const struct chain *chain)
{
    if (model->open.level.messages.count > 0) give(model, chain, &model->open);
    blobs_free(&model->open.level.messages);
    model->open = (struct levels_entry){0};
    model->open_bytes = 0;
}

static void give_items(struct levels *model, const struct chain *chain, uint64_t until)
{
    CHECK(until <= model->items_count);
    if (model->items_given < until) end_open(model, chain);
    while (model->items_given < until && model->kernel.chain == chain) {
        struct levels_entry *item = &model->items[model->items_given++];

        if (item->level.time > 0) set_anchor(model, &item->level);
        give(model, chain, item);
    }
}

/* Those that L1 forced at this place of the next pre-block, or before it. */
static void give_forced(struct levels *model,
                        const struct chain *chain,
                        uint32_t batch,
                        uint32_t transaction)
{
    for (size_t i = 0; i < model->forcings_count; i++) {
        const struct levels_forcing *at = &model->forcings[i];

        if (at->chains == model->chains && at->index == model->preblocks &&
            (at->batch < batch || (at->batch == batch && at->transaction <= transaction)))
            give_items(model, chain, at->until);
    }
}

static void add_transaction(struct levels *model,
                            const struct chain *chain,
                            const uint8_t *header,
                            const struct blobs *messages)
{
    struct reader time = reader_make(header + TIME_AT, 8);
    struct level *open = &model->open.level;
    size_t bytes = 0;

    if (messages->count == 0) return;
    for (size_t i = 0; i < messages->count; i++)
        bytes += 3 + messages->items[i].len;
    if (open->messages.count + messages->count > LEVELS_MESSAGES_MAX ||
        model->open_bytes + bytes > LEVEL_BYTES_MAX)
        end_open(model, chain);
    open->time = reader_u64(&time) / 1000;
    memcpy(open->predecessor, header + PREVIOUS_AT, sizeof open->predecessor);
    for (size_t i = 0; i < messages->count; i++) {
        const struct bytes message = blob_view(&messages->items[i]);

        if (i < LEVELS_MESSAGES_MAX) model->open.continues_list[open->messages.count] = i > 0;
        blob_add(blobs_add(&open->messages, "\1", 1), message.data, message.len);
    }
    model->open_bytes += bytes;
}

static void split(struct blobs *ret_messages, struct bytes transaction)
{
    const bool has_prefix =
        transaction.len >= 10 && memcmp(transaction.data, "\0\0dsn.list", 10) == 0;

    if (!has_prefix && transaction.len <= MESSAGE_BYTES_MAX) {
        blobs_add(ret_messages, transaction.data, transaction.len);
        return;
    }
    for (size_t at = has_prefix ? 10 : 0; at < transaction.len;) {
        const size_t len =
            at + 2 > transaction.len ? 0 : transaction.data[at] + 256u * transaction.data[at + 1];

        if ((len == 0 && !has_prefix) || len > MESSAGE_BYTES_MAX ||
            at + 2 + len > transaction.len) {
            blobs_free(ret_messages);
            return;
        }
        blobs_add(ret_messages, transaction.data + at + 2, len);
        at += 2 + len;
    }
}

static void give_transactions(struct levels *model,
                              const struct chain *chain,
                              const struct chain_preblock *preblock)
{
    for (uint32_t b = 0; b < preblock->batches_count; b++) {
        const struct chain_batch *batch = &preblock->batches[b];
        struct reader reader = reader_make(batch->bytes.data, batch->bytes.len);

        for (uint32_t t = 0; t < batch->transactions; t++) {
            struct blobs messages = {0};

            give_forced(model, chain, b, t);
            reader_u8(&reader);
            split(&messages, reader_view(&reader, bcs_read_length(&reader, UINT32_MAX)));
            add_transaction(model, chain, preblock->header, &messages);
            blobs_free(&messages);
        }
    }
    end_open(model, chain);
    give_forced(model, chain, UINT32_MAX, 0);
}

static void give_chain(struct levels *model, const struct chain *chain)
{
    for (;;) {
        give_forced(model, chain, 0, 0);
        if (model->kernel.chain != chain || model->preblocks == chain->count) return;
        const struct chain_preblock *preblock = &chain->preblocks[model->preblocks];
        struct reader time = reader_make(preblock->header + TIME_AT, 8);
        struct reader delayed = reader_make(preblock->header + DELAYED_AT, 8);

        give_items(model, chain, reader_u64(&delayed));
        if (reader_u64(&time) / 1000 > model->l1_time + AHEAD_SECONDS_MAX) return;
        give_transactions(model, chain, preblock);
        if (model->kernel.chain == chain) model->preblocks++;
    }
}

void levels_catch_up(struct levels *model)
{
    const struct chain *chain;

    do {
        chain = model->kernel.chain;
        if (chain == NULL)
            give_items(model, NULL, model->items_count);
        else
            give_chain(model, chain);
    } while (model->kernel.chain != chain);
}

void levels_close(struct levels *model)
{
    for (size_t i = 0; i < model->items_count; i++)
        blobs_free(&model->items[i].level.messages);
    free(model->items);
    free(model->forcings);
    free(model->endings);
}
