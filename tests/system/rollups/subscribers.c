/* An indexer for each rollup. It follows the stream of outcomes, and resumes with its cursor at any sequencer. */
#include <event2/buffer.h>
#include <event2/event.h>
#include <stdlib.h>

#include "common/http/http.h"
#include "tests/system/rollups/checks.h"

/* A sequencer sends `head` every 5 s. */
#define SILENCE_MS_MAX 8000u

struct subscriber {
    const struct server *sequencer;
    struct evbuffer *input;
    char cursor[256], event[16];
    struct subscription seen;
    int last_code;
    uint32_t heads; /* on this connection, with the same `finalized` */
    uint64_t finalized;
};

static struct subscriber subscribers[ROLLUPS_MAX];

static void take_event(struct subscriber *subscriber, json_t *data)
{
    struct subscription *seen = &subscriber->seen;

    if (strcmp(subscriber->event, "final") == 0) {
        CHECK(json_array_append(seen->outcomes, data) == 0);
    } else if (strcmp(subscriber->event, "gap") == 0) {
        seen->from = u64_max(seen->from, field_number(data, "complete_from"));
    } else if (strcmp(subscriber->event, "head") == 0) {
        if (field_number(data, "finalized") != subscriber->finalized) subscriber->heads = 0;
        subscriber->finalized = field_number(data, "finalized");
        subscriber->heads++;
    }
}

/* The cursor counts only with its event's data. */
static void on_chunk(void *context, const uint8_t *data, size_t len)
{
    struct subscriber *subscriber = context;

    CHECK(evbuffer_add(subscriber->input, data, len) == 0);
    for (char *line; evbuffer_search(subscriber->input, "\n\n", 2, NULL).pos >= 0; free(line)) {
        line = evbuffer_readln(subscriber->input, NULL, EVBUFFER_EOL_LF);
        (void)sscanf(line, "id: %255s", subscriber->cursor);
        (void)sscanf(line, "event: %15s", subscriber->event);
        if (strncmp(line, "data: ", strlen("data: ")) != 0) continue;
        json_t *json = json_loads(line + strlen("data: "), 0, NULL);
        CHECK(json != NULL && evbuffer_drain(subscriber->input, 1) == 0);
        take_event(subscriber, json);
        json_decref(json);
    }
}

static void on_done(void *context, const struct http_response *response)
{
    struct subscriber *subscriber = context;

    subscriber->heads = 0;
    subscriber->last_code = response->code;
    CHECK(evbuffer_drain(subscriber->input, evbuffer_get_length(subscriber->input)) == 0);
}

static void follow(struct subscriber *subscriber, struct event_base *base)
{
    struct http_call_options options = {
        .url.port = SEQUENCER_PORT,
        .method = "GET",
        .path = text("/v1/outcomes?rows=true&after=%s", subscriber->cursor),
        .headers = (const char *const[]){"Accept: text/event-stream", NULL},
        .timeout_ms = SILENCE_MS_MAX,
        .response_bytes_max = MIB,
        .on_chunk = on_chunk,
        .on_done = on_done,
        .context = subscriber};

    (void)snprintf(options.url.host, sizeof options.url.host, "%s",
                   sim_host_address(subscriber->sequencer->host));
    (void)http_call_start(base, &options);
    (void)event_base_dispatch(base);
}

/* A cursor that has passed a false pre-block is refused, so the indexer reads again from its last final one. */
static void go_back(struct subscriber *subscriber)
{
    json_t *outcomes = subscriber->seen.outcomes;
    const uint64_t last =
        field_number(json_array_get(outcomes, json_array_size(outcomes) - 1), "preblock");

    for (size_t i = json_array_size(outcomes);
         i-- > 0 && field_number(json_array_get(outcomes, i), "preblock") >= last;)
        CHECK(json_array_remove(outcomes, i) == 0);
    (void)snprintf(subscriber->cursor, sizeof subscriber->cursor, "%" PRIu64, u64_minus(last, 1));
}

static void run(void *argument)
{
    const struct payments *rollup = argument;
    struct subscriber *subscriber = &subscribers[rollup->number];
    struct event_base *base = event_base_new();

    for (uint64_t turn = 0;; turn++, sim_sleep(SIM_SECOND)) {
        subscriber->sequencer = &rollup->sequencers[turn % rollup_settings.sequencers];
        follow(subscriber, base);
        if (rollup->was_lied_to && subscriber->last_code >= 400) go_back(subscriber);
    }
}

void subscriber_start(struct payments *rollup)
{
    subscribers[rollup->number] = (struct subscriber){
        .input = evbuffer_new(), .cursor = "0", .seen = {.outcomes = json_array(), .from = 1}};
    world_start(run, rollup);
}

/* The outcomes that one `head` announces come before the next. */
const struct subscription *subscriber_catch_up(const struct payments *rollup)
{
    const struct subscriber *subscriber = &subscribers[rollup->number];

    for (const uint64_t since = sim_now();
         subscriber->heads < 2 || subscriber->finalized != l1_number(rollup, "/index");)
        world_keep_waiting(since,
                           "the stream of rollup %u is at %" PRIu64 "; its last status was %d",
                           rollup->number, subscriber->finalized, subscriber->last_code);
    return &subscriber->seen;
}
