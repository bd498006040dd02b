#include "tests/kernel/bridge_model.h"

#include <sodium/crypto_generichash.h>
#include <stdio.h>

static void fill(struct blob *blob, unsigned byte)
{
    for (int i = 0; i < 20; i++)
        blob_u8(blob, byte);
}

static uint64_t little(const uint8_t *bytes)
{
    uint64_t value;

    memcpy(&value, bytes, sizeof value);
    return value;
}

static void withdraw(struct bridge_model *model, const uint8_t *order)
{
    const uint64_t mutez = little(order + 22);
    const bool is_address = (order[0] == 0 && order[1] < 4) || (order[0] == 1 && order[21] == 0);

    if (!is_address || mutez == 0 || mutez > model->locked) return;
    model->locked -= mutez;
    memcpy(model->withdrawals[model->withdrawn++], order, 30);
}

bool bridge_model_give(struct bridge_model *model, struct bytes data, uint64_t mutez, bool is_item)
{
    const uint8_t order = data.len > 0 ? data.data[0] : 0;
    struct blob all = {0};

    if (order == 't' || (order == 'o' && model->events % 2 == 1)) return false;
    model->locked += mutez;
    if (order == 'w' && data.len == 31) withdraw(model, data.data + 1);
    blob_add(&all, model->trace, 32);
    blob_little(&all, model->seen, 8);
    blob_little(&all, mutez, 8);
    if (data.len > 0) blob_add(&all, data.data, data.len);
    if (is_item) {
        blob_u8(&all, 0);
        fill(&all, BRIDGE_MODEL_SOURCE);
    }
    crypto_generichash(model->trace, 32, all.data, all.len, NULL, 0);
    blob_free(&all);
    model->events++;
    return true;
}

static void refund_deposit(struct bridge_model *model, uint64_t mutez)
{
    uint8_t order[30] = {0};

    memset(order + 2, BRIDGE_MODEL_SOURCE, 20);
    memcpy(order + 22, &mutez, sizeof mutez);
    model->locked += mutez;
    withdraw(model, order);
}

static void apply_log(struct bridge_model *model, uint64_t until, uint64_t seen)
{
    for (; model->done < until; model->done++) {
        const struct bridge_item *item = &model->items[model->done];

        model->seen = seen;
        if (item->malformed) {
            model->faults++;
        } else if (!bridge_model_give(model, (struct bytes){item->data.data, item->data.len},
                                      item->mutez, true)) {
            model->faults += item->mutez == 0;
            refund_deposit(model, item->mutez);
        }
    }
}

static uint64_t delayed_of(const struct bridge_model *model, uint64_t index)
{
    return index == 0 ? 0 : little(model->chain->preblocks[index - 1].header + 145);
}

void bridge_model_level(struct bridge_model *model, int32_t level)
{
    const int32_t timeout = chain_stretch((int32_t)model->chain->timeout);
    const int32_t age = model->done < model->count ? level - model->items[model->done].level : 0;

    if (age > 2 * timeout || (age > timeout && delayed_of(model, model->accepted) <= model->done)) {
        apply_log(model, model->count, model->seen);
        model->forcings++;
    }
    for (; model->applied < model->accepted; model->applied++, model->batch = 0) {
        const struct chain_preblock *preblock = &model->chain->preblocks[model->applied];

        apply_log(model, delayed_of(model, preblock->index), preblock->index);
        for (; model->batch < model->whole[model->applied]; model->batch++) {
            const struct chain_batch *batch = &preblock->batches[model->batch];
            const uint8_t *entry = batch->bytes.data; /* transactions are below 128 bytes here */

            model->seen = preblock->index;
            for (uint32_t i = 0; i < batch->transactions; i++, entry += 2 + entry[1])
                (void)bridge_model_give(model, (struct bytes){entry + 2, entry[1]}, 0, false);
        }
        if (model->batch < preblock->batches_count) return;
        model->seen = preblock->index;
    }
}

static bool is(const char *what, uint64_t found, uint64_t expected)
{
    if (found != expected)
        fprintf(stderr, "%s: %llu, expected %llu\n", what, (unsigned long long)found,
                (unsigned long long)expected);
    return found == expected;
}

bool bridge_model_agrees(const struct bridge_model *model, const struct durable *durable)
{
    const struct {
        const char *path;
        uint64_t value;
    } numbers[] = {
        {"/log", model->count},
        {"/accepted", model->accepted},
        {"/index", model->applied},
        {"/forced", model->forcings},
        {"/state/app/count", model->events},
        {"/state/locked", model->locked},
        {"/state/withdrawals", model->withdrawn},
    };
    struct bytes trace;

    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
        if (!is(numbers[i].path, durable_number(durable, durable_path(numbers[i].path)),
                numbers[i].value))
            return false;
    const bool any = durable_value(&trace, durable, durable_path("/state/app/trace"));
    return is("trace", any ? little(trace.data) : 0, little(model->trace)) &&
           is("/fault/log", durable_list_size(durable, durable_path("/fault/log")), model->faults);
}

void bridge_model_close(struct bridge_model *model)
{
    for (uint64_t i = 0; i < model->count; i++)
        blob_free(&model->items[i].data);
}

/* ---- bytes ----------------------------------------------------------------------------------- */

static void add_nat(struct blob *blob, uint64_t value)
{
    blob_u8(blob, 0);
    for (uint64_t base = 64; value > 0 || base == 64; value /= base, base = 128)
        blob_u8(blob, (unsigned)(value % base) + (value >= base ? 128 : 0));
}

static void add_ticket(struct blob *blob, uint64_t mutez)
{
    blob_add(blob, "\x07\x07\x0a\0\0\0\x16\x01", 8);
    fill(blob, CHAIN_BRIDGE);
    blob_add(blob, "\0\x07\x07\x07\x07\0\0\x03\x06", 9);
    add_nat(blob, mutez);
}

static void add_sized(struct blob *blob, unsigned tag, const struct blob *content)
{
    blob_u8(blob, tag);
    blob_big(blob, content->len, 4);
    if (content->len > 0) blob_add(blob, content->data, content->len);
}

void bridge_model_ticket(struct blob *blob, uint64_t mutez)
{
    struct blob arguments = {0};

    blob_add(&arguments, "\x0a\0\0\0\x16\x01", 6);
    fill(&arguments, CHAIN_BRIDGE);
    blob_add(&arguments, "\0\x07\x65\x03\x62\x05\x63\x03\x69\x07\x07\0\0\x03\x06", 15);
    add_nat(&arguments, mutez);
    blob_u8(blob, 9);
    add_sized(blob, 157, &arguments);
    blob_big(blob, 0, 4);
    blob_free(&arguments);
}

void bridge_model_transfer(struct blob *ret,
                           const struct chain *chain,
                           const struct bridge_item *item)
{
    *ret = (struct blob){0};
    blob_add(ret, item->mutez == 0 ? "\0\0\x05\x05" : "\0\0\x05\x08\x07\x07",
             item->mutez == 0 ? 4 : 6);
    add_sized(ret, 0x0a, &item->data);
    if (item->mutez > 0) add_ticket(ret, item->mutez);
    fill(ret, CHAIN_BRIDGE);
    blob_u8(ret, 0);
    fill(ret, BRIDGE_MODEL_SOURCE);
    blob_add(ret, chain->address, sizeof chain->address);
}

void bridge_model_message(struct blob *ret,
                          const struct bridge_model *model,
                          uint64_t first,
                          uint64_t count)
{
    struct blob list = {0}, call = {0};
    uint64_t sum = 0;

    for (uint64_t i = first - 1; i < first - 1 + count; i++) {
        blob_add(&list, "\x07\x07\x0a\0\0\0\x16", 7);
        blob_add(&list, model->withdrawals[i], 22);
        add_nat(&list, little(model->withdrawals[i] + 22));
        sum += little(model->withdrawals[i] + 22);
    }
    blob_add(&call, "\x07\x07", 2);
    bridge_model_ticket(&call, sum);
    blob_add(&call, "\x07\x07", 2);
    add_nat(&call, first);
    add_sized(&call, 2, &list);
    blob_u8(&call, 1);
    fill(&call, CHAIN_BRIDGE);
    blob_add(&call, "\0\0\0\0\x08withdraw", 13);
    *ret = (struct blob){0};
    add_sized(ret, 0, &call);
    blob_free(&list);
    blob_free(&call);
}
