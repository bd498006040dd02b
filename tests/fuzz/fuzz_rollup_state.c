#include "tests/fuzz/fuzz.h"

#include <stdarg.h>

#include "common/format/bytes.h"
#include "common/http/http.h"
#include "rollup-kernel/host/durable.h"
#include "sequencer/rollup/copy.h"

/* Everything that the sequencer reads of a rollup node that may be anything: the state at a head, and the copy of all
 * durable storage. This driver stands where rollup/client.c and the HTTP client do: each question is answered by the next line of the
 * input, as that line were the body of a reply; behind the last one nobody answers.
 *
 *   input = JSON texts, one per line */
#define QUESTIONS_MAX 200u

struct answers {
    struct bytes rest;
    uint32_t count;
};

static struct answers answers;

/* Questions wait, as they do for the network: nobody calls back while it is asked. */
static struct question {
    rollup_done *done;
    void *context;
} questions[64];
static size_t questions_count;

static void ask(rollup_done *done, void *context, const char *path)
{
    CHECK(durable_check_path(durable_path(path)) == 0);
    CHECK(questions_count < sizeof questions / sizeof questions[0]);
    questions[questions_count++] = (struct question){done, context};
}

void rollup_get(struct rollup_client *client,
                rollup_done *done,
                void *context,
                const char *format,
                ...)
{
    va_list arguments;

    (void)client;
    va_start(arguments, format);
    ask(done, context, strchr(va_arg(arguments, const char *), '=') + 1);
    va_end(arguments);
}

static struct http_call {
    struct http_call_options options;
    bool open;
} calls[QUESTIONS_MAX + 64];
static size_t calls_count;

struct http_call *http_call_start(struct event_base *base, const struct http_call_options *options)
{
    (void)base;
    CHECK(durable_check_path(durable_path(strchr(options->path, '=') + 1)) == 0);
    CHECK(calls_count < sizeof calls / sizeof calls[0]);
    calls[calls_count] = (struct http_call){*options, true};
    return &calls[calls_count++];
}

void http_call_cancel(struct http_call *call)
{
    if (call != NULL) call->open = false;
}

static struct bytes next_line(void)
{
    const uint8_t *end = memchr(answers.rest.data, '\n', answers.rest.len);
    const struct bytes line = {
        answers.rest.data, end == NULL ? answers.rest.len : (size_t)(end + 1 - answers.rest.data)};

    answers.rest = (struct bytes){line.data + line.len, answers.rest.len - line.len};
    return line;
}

static json_t *next_answer(void)
{
    const struct bytes line = next_line();

    return json_loadb((const char *)line.data, line.len, JSON_DECODE_ANY, NULL);
}

static void answer_calls(const uint8_t *data, size_t size)
{
    answers = (struct answers){.rest = {data, size}};
    for (size_t i = 0; i < calls_count; i++) {
        const struct http_call_options *options = &calls[i].options;
        struct http_response response = {.failure = "nobody answers"};

        if (answers.rest.len > 0 && i < QUESTIONS_MAX)
            response = (struct http_response){.code = 200, .body = next_line()};
        for (size_t at = 0; options->on_chunk != NULL && calls[i].open && at < response.body.len;
             at += 7)
            options->on_chunk(options->context, response.body.data + at,
                              u64_min(7, response.body.len - at));
        if (calls[i].open) options->on_done(options->context, &response);
    }
    calls_count = 0;
}

static void answer_all(const uint8_t *data, size_t size)
{
    answers = (struct answers){.rest = {data, size}};
    while (questions_count > 0) {
        struct question question = questions[0];
        memmove(questions, questions + 1, --questions_count * sizeof questions[0]);
        if (answers.rest.len == 0 || answers.count++ == QUESTIONS_MAX) {
            question.done(question.context, NULL, "nobody answers");
            continue;
        }
        json_t *json = next_answer();
        question.done(question.context, json, json == NULL ? "not JSON" : NULL);
        json_decref(json);
    }
}

static void on_state(void *context,
                     enum status status,
                     const struct rollup_state *state,
                     const char *failure)
{
    bool *ended = context;

    CHECK(!*ended);
    *ended = true;
    CHECK((state == NULL) == (failure != NULL));
    CHECK((state == NULL) == (status != OK));
    if (state == NULL) return;
    CHECK(state->applied <= state->accepted);
    CHECK(state->installed || state->accepted == 0);
}

static void on_copy(void *context, struct durable *durable, const char *failure)
{
    bool *ended = context;
    struct digest digest;

    CHECK(!*ended);
    *ended = true;
    CHECK((durable == NULL) == (failure != NULL));
    if (durable != NULL) durable_hash(&digest, durable, durable_path(""));
    durable_close(durable);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char hash[] = "BLockGenesisGenesisGenesisGenesisGenesisf79b5d1CoW2";
    static const struct config_list no_paths;
    bool ended = false;

    rollup_state_read(NULL, on_state, &ended, 7, hash, &(struct rollup_source){.committee = NULL},
                      false, false);
    answer_all(data, size);
    CHECK(ended);
    ended = false;
    (void)rollup_copy_start(&(struct rollup_copy_options){
        .block = hash, .kernel_state = &no_paths, .done = on_copy, .context = &ended});
    answer_calls(data, size);
    CHECK(ended);
    return 0;
}
