/* A core's questions to the signer, on the loop. */
#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <stdlib.h>

#include "common/election/election.h"
#include "common/log.h"
#include "consensus/signer/call.h"
#include "consensus/signer/request.h"

/* A signer answers after one fsync. */
#define STALLED_US 2000000u

/* The subject of a refused question is its namespace, or this. */
#define SUBJECT_CHECKPOINT NAMESPACES_MAX

struct question {
    struct question *next;
    uint64_t asked_us;    /* by the line's clock */
    struct bytes message; /* the core's */
    struct bytes request;
    uint32_t subject; /* once it is refused */
    uint8_t memory[];
};

struct signer_line {
    struct signer_line_options options;
    struct bufferevent *connection; /* NULL: none */
    struct event *tick;             /* while there are questions */
    uint64_t clock_us; /* counts ticks: a node that stood still itself does not blame the signer */
    struct question *first, *last;
    struct question *refused; /* by a signer that is too old for them; oldest first */
    bool is_missed;           /* and that was logged */
    uint8_t scratch[REQUEST_BYTES_MAX];
};

static void fail(struct signer_line *line, enum status status, const char *what)
{
    struct error_line error;

    (void)error_line_set(&error, status, "the signer at %s %s", line->options.path, what);
    line->options.on_failure(line->options.context, status, error.text);
}

static void hang_up(struct signer_line *line, const char *why)
{
    if (!line->is_missed)
        log_warn("signer: %s: %s; nothing is signed until it is back", line->options.path, why);
    line->is_missed = true;
    if (line->connection != NULL) bufferevent_free(line->connection);
    line->connection = NULL;
}

static void enqueue(struct signer_line *line, struct question *question)
{
    question->next = NULL;
    question->asked_us = line->clock_us;
    if (line->first == NULL)
        line->first = question;
    else
        line->last->next = question;
    line->last = question;
}

/* Zero for a question that the signer of every release can read. */
static uint32_t subject_of(struct bytes message)
{
    struct reader reader = reader_make(message.data, message.len);
    const uint8_t scope = reader_u8(&reader);
    struct preblock preblock;

    if (scope == SCOPE_CHECKPOINT) return SUBJECT_CHECKPOINT;
    if (scope != SCOPE_PREBLOCK) return 0;
    preblock_decode(&preblock, &reader);
    return preblock.namespace;
}

/* The core asks only once, and a handover waits for the answer. So the line keeps what the core would ask for after a
 * restart: the newest checkpoint, and the newest pre-blocks of each namespace. */
static void keep_refused(struct signer_line *line, struct question *question)
{
    const uint32_t limit = question->subject == SUBJECT_CHECKPOINT ? 1 : UNCERTIFIED_PREBLOCKS_MAX;
    struct question **end = &line->refused, **oldest = NULL;
    uint32_t count = 0;

    if (line->refused == NULL)
        log_warn("signer: %s cannot sign for namespaces; upgrade it", line->options.path);
    for (; *end != NULL; end = &(*end)->next)
        if ((*end)->subject == question->subject && count++ == 0) oldest = end;
    question->next = NULL;
    *end = question;
    if (count < limit) return;
    struct question *dropped = *oldest;
    *oldest = dropped->next;
    free(dropped);
}

static void take_answer(struct signer_line *line, const struct request_answer *answer)
{
    struct question *question = line->first;
    const enum status status = -answer->refusal;
    struct core_event event = {.kind = CORE_EVENT_SIGNED,
                               .message = question->message,
                               .signature = status == OK ? &answer->signature : NULL};

    line->first = question->next;
    if (line->is_missed) log_info("signer: %s is back", line->options.path);
    line->is_missed = false;
    question->subject = status == ERR_MALFORMED ? subject_of(question->message) : 0;
    if (question->subject != 0) {
        keep_refused(line, question);
        return;
    }
    if (status == ERR_NOT_FOUND)
        fail(line, status, "lacks this epoch's key; its log says where it looked");
    else if (status == ERR_MALFORMED && question->message.data[0] == SCOPE_BALLOT)
        log_warn("signer: %s cannot sign the ballots of an election; upgrade it",
                 line->options.path);
    else if (status != OK)
        log_warn("signer: refused: %s; has another node or store used it?", status_text(status));
    line->options.on_answer(line->options.context, &event);
    free(question);
}

static void on_input(struct bufferevent *connection, void *context)
{
    struct signer_line *line = context;
    struct request_answer answer;

    while (evbuffer_get_length(bufferevent_get_input(connection)) >= sizeof answer) {
        if (line->first == NULL) {
            hang_up(line, "an answer to nothing");
            return;
        }
        (void)bufferevent_read(connection, &answer, sizeof answer);
        take_answer(line, &answer);
    }
}

static void on_end(struct bufferevent *connection, short what, void *context)
{
    (void)connection, (void)what;
    hang_up(context, "the connection has ended");
}

static void send_from(struct signer_line *line, const struct question *question)
{
    for (; question != NULL; question = question->next)
        CHECK(bufferevent_write(line->connection, question->request.data, question->request.len) ==
              0);
}

static void dial(struct signer_line *line)
{
    const int fd = call_connect(line->options.path);

    if (fd < 0) {
        hang_up(line, strerror(errno));
        return;
    }
    line->connection = bufferevent_socket_new(line->options.base, fd, BEV_OPT_CLOSE_ON_FREE);
    CHECK(line->connection != NULL);
    bufferevent_setcb(line->connection, on_input, NULL, on_end, line);
    bufferevent_enable(line->connection, EV_READ);
    for (struct question *question; (question = line->refused) != NULL; enqueue(line, question))
        line->refused = question->next;
    send_from(line, line->first);
}

static void on_tick(evutil_socket_t fd, short what, void *context)
{
    struct signer_line *line = context;
    (void)fd, (void)what;

    line->clock_us += CALL_AGAIN_US;
    if (line->first == NULL && line->refused == NULL)
        event_del(line->tick);
    else if (line->first != NULL &&
             line->clock_us - line->first->asked_us > line->options.timeout_us)
        fail(line, ERR_IO, "has not answered within --signer-timeout");
    else if (line->connection == NULL)
        dial(line);
}

static bool write_votes(const struct signer_line *line,
                        struct writer *writer,
                        struct reader *reader)
{
    struct vote_list list;

    vote_list_decode(&list, reader);
    CHECK(reader_done(reader));
    writer_u8(writer, vote_tree_depth(line->options.committee));
    for (authority_t a = 0; a < line->options.committee->count; a++) {
        const struct vertex_ref ref = {list.round, a, list.headers[a]};

        if (!vote_is_given(&ref.digest)) continue;
        const struct header *header = core_get_header(line->options.core, &ref);
        if (header == NULL) return false;
        header_encode(writer, header);
    }
    return true;
}

static void add_question(struct signer_line *line, struct bytes message, struct bytes request)
{
    struct question *question = calloc(1, sizeof *question + message.len + request.len);

    CHECK(question != NULL);
    memcpy(question->memory, message.data, message.len);
    memcpy(question->memory + message.len, request.data, request.len);
    question->message = (struct bytes){question->memory, message.len};
    question->request = (struct bytes){question->memory + message.len, request.len};
    enqueue(line, question);
}

void signer_line_ask(struct signer_line *line, struct bytes message)
{
    struct writer writer = writer_make(line->scratch, sizeof line->scratch);
    struct reader reader = reader_make(message.data, message.len);
    const uint8_t scope = reader_u8(&reader);

    request_begin(&writer, scope, &line->options.committee->members[line->options.self].key);
    if (scope != SCOPE_VOTES)
        writer_copy(&writer, message.data + 1, message.len - 1);
    else if (!write_votes(line, &writer, &reader))
        return;
    add_question(line, message, request_end(&writer));
    if (line->connection != NULL) send_from(line, line->last);
    if (!evtimer_pending(line->tick, NULL))
        event_add(line->tick, &(struct timeval){.tv_usec = CALL_AGAIN_US});
}

bool signer_line_is_stalled(const struct signer_line *line)
{
    return line != NULL && line->first != NULL &&
           line->clock_us - line->first->asked_us >= STALLED_US;
}

bool signer_line_is_outdated(const struct signer_line *line)
{
    return line != NULL && line->refused != NULL;
}

struct signer_line *signer_line_open(const struct signer_line_options *options)
{
    struct signer_line *line = calloc(1, sizeof *line);

    CHECK(line != NULL);
    line->options = *options;
    line->tick = event_new(options->base, -1, EV_PERSIST, on_tick, line);
    CHECK(line->tick != NULL);
    dial(line);
    return line;
}

void signer_line_close(struct signer_line *line)
{
    if (line == NULL) return;
    for (struct question *question; (question = line->first) != NULL; free(question))
        line->first = question->next;
    for (struct question *question; (question = line->refused) != NULL; free(question))
        line->refused = question->next;
    if (line->connection != NULL) bufferevent_free(line->connection);
    event_free(line->tick);
    free(line);
}
