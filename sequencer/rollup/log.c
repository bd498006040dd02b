#include "sequencer/rollup/log.h"

#include <inttypes.h>
#include <stdlib.h>

/* Of one question: a reading of thousands is not lost with one of them. */
#define TRIES_MAX 5u

_Static_assert(WRAPPED_ITEM_BYTES_MAX >= PVM_MESSAGE_BYTES_MAX, "no kernel has larger items");

/* Forcings are counted first, so the items that they name are among those counted after. */
enum stage { COUNT_FORCINGS, COUNT_ITEMS, ENTRIES };

struct reading {
    struct rollup_client *client;
    rollup_log_done *done;
    void *context;
    const char *prefix;
    struct rollup_log known;
    uint64_t forcings;
    struct durable *news;
    enum stage stage;
    enum status status;
    uint32_t open; /* questions */
};

struct question {
    struct reading *reading;
    uint32_t tries;
    char path[ROLLUP_PATH_BYTES];
};

static void on_answer(void *context, const json_t *json, const char *failure);

/* For an entry, or with 0 for the length. */
static void ask(struct reading *reading, const char *list, uint64_t number)
{
    struct question *question = calloc(1, sizeof *question);

    CHECK(question != NULL);
    question->reading = reading;
    snprintf(question->path, sizeof question->path, "%s%s%s%.0" PRIu64, reading->prefix, list,
             number > 0 ? "/" : "", number);
    reading->open++;
    rollup_get_value(reading->client, on_answer, question, "finalized", question->path);
}

static void ask_entries(struct reading *reading, const char *list, uint64_t known, uint64_t count)
{
    char path[ROLLUP_PATH_BYTES];

    if (count <= known) return;
    snprintf(path, sizeof path, "%s%s", reading->prefix, list);
    durable_set_number(reading->news, durable_path(path), count);
    while (known < count)
        ask(reading, list, ++known);
}

static void take_count(struct reading *reading, uint64_t count)
{
    const struct rollup_log *known = &reading->known;

    if (reading->stage++ == COUNT_FORCINGS) {
        reading->forcings = count;
        ask(reading, "/log", 0);
        return;
    }
    const uint64_t items = u64_min(count, known->items + ROLLUP_LOG_ITEMS_MAX);
    ask_entries(reading, "/log", known->items, items);
    if (items < count)
        reading->status = ERR_FULL;
    else
        ask_entries(reading, "/forced", known->forcings,
                    u64_min(reading->forcings, known->forcings + ROLLUP_LOG_ITEMS_MAX));
}

static void take(struct reading *reading, const char *path, const json_t *json)
{
    uint8_t value[WRAPPED_ITEM_BYTES_MAX];
    size_t len = 0;

    if (!json_is_null(json) && !rollup_read_hex(value, &len, sizeof value, json)) {
        reading->status = ERR_IO;
    } else if (reading->stage != ENTRIES) {
        struct reader reader = reader_make(value, len);
        take_count(reading, reader_u64_be(&reader));
    } else if (len == 0) {
        reading->status = ERR_MISSING;
    } else {
        durable_set(reading->news, durable_path(path), (struct bytes){value, len});
    }
}

static void on_answer(void *context, const json_t *json, const char *failure)
{
    struct question *question = context;
    struct reading *reading = question->reading;

    if (failure != NULL && rollup_client_is_up(reading->client) && ++question->tries < TRIES_MAX) {
        rollup_get_value(reading->client, on_answer, question, "finalized", question->path);
        return;
    }
    take(reading, question->path, json);
    free(question);
    if (--reading->open > 0) return;
    reading->done(reading->context, reading->news, reading->status);
    durable_close(reading->news);
    free(reading);
}

void rollup_log_read(struct rollup_client *client,
                     rollup_log_done *done,
                     void *context,
                     const char *prefix,
                     const struct rollup_log *known)
{
    struct reading *reading = malloc(sizeof *reading);

    CHECK(reading != NULL);
    *reading = (struct reading){.client = client,
                                .done = done,
                                .context = context,
                                .prefix = prefix,
                                .known = *known,
                                .news = durable_new()};
    ask(reading, "/forced", 0);
}
