/* An application that does what a transaction says, whatever it says: every helper of the state, with keys that are too long
 * and values of several slices; variables that are saved; traps in the middle of it all.
 *
 *   operation u8 | name u8 | length of the key u8 | key | value */
#include "rollup-kernel/application/application.h"

static const char *const names[] = {"a", "some-longer_name.of-24.b", "a/c", "no name"};
static uint32_t done; /* since the last save */

/* Earlier releases left an application 436,576 bytes of variables, so this must link. */
static volatile uint8_t ballast[436576];

/* In a rollup nothing is left of the last run; natively, here, what a trap left. */
static void init(struct bytes parameters)
{
    done = ballast[parameters.len];
}

/* A value of another name, from its middle on. */
static void copy(const char *name, struct bytes key)
{
    static uint8_t value[5000];
    const uint32_t from = state_size(names[0], key) / 2;

    state_put(name, key, value, state_get_at(names[0], key, from, value, sizeof value));
}

/* Many small reads and writes in one transaction, around the limits of the kernel's cache. What it reads goes into the state. */
static void burst(uint32_t seed)
{
    uint8_t value[140] = {0};

    for (uint32_t left = seed % 40; left > 0; left--) {
        seed = seed * 1664525 + 1013904223;
        const uint8_t key = (uint8_t)((seed >> 8) % 20);
        const uint32_t kind = (seed >> 16) % 32, len = (seed >> 24) % 16 == 0 ? 120u + key : key;

        if (kind < 12) value[0] += (uint8_t)state_get_at("b", KEY(key), kind % 3, value + 1, len);
        if (kind >= 12 && kind < 29) state_put("b", KEY(key), value, len);
        if (kind == 29) value[0] += (uint8_t)state_size("b", KEY(key));
        if (kind == 30) state_append("b", KEY(key), value, 1);
        if (kind == 31) state_delete("b", KEY(key));
        value[left % 8] += (uint8_t)(value[0] + 1);
    }
    state_put("b", (struct bytes){value, 2}, value, 8);
}

static void apply(struct bytes transaction, const struct application_context *context)
{
    struct reader reader = reader_make(transaction.data, transaction.len);
    const uint8_t operation = reader_u8(&reader) % 10;
    const char *name = names[reader_u8(&reader) % 4];
    const struct bytes key = reader_view(&reader, reader_u8(&reader) % (STATE_KEY_BYTES_MAX + 2));
    const struct bytes value = {reader.next, reader.left};

    done++;
    if (operation == 4 || operation == 7 || operation == 9) burst((uint32_t)transaction.len);
    if (operation == 0 || operation == 9) state_put(name, key, value.data, (uint32_t)value.len);
    if (operation == 1) state_append(name, key, value.data, (uint32_t)value.len);
    if (operation == 2) state_delete(name, key);
    if (operation == 3) state_delete(name, NO_KEY);
    if (operation == 4) state_put_u64(name, key, state_get_u64(name, key) + value.len);
    if (operation == 5) copy(name, key);
    if (operation == 6) state_put("b", key, value.data, (uint32_t)value.len / 2);
    if (operation == 7) state_put_u64("at", NO_KEY, context->preblock->timestamp);
    if (operation == 8) outbox_add(value.data, (uint32_t)value.len);
    CHECK(operation != 9);
}

static void end_block(const struct preblock *preblock)
{
    state_append("ends", NO_KEY, &preblock->round, sizeof preblock->round);
}

static void save(void)
{
    state_put_u64("done", NO_KEY, state_get_u64("done", NO_KEY) + done);
    done = 0;
}

const struct application application = {.init = init,
                                        .apply = apply,
                                        .end_block = end_block,
                                        .save = save};
