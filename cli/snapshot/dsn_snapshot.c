/* dsn snapshot export: certified pre-blocks from any node that has them, into a file that anybody can check (saved.h). */
#include <errno.h>
#include <event2/event.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cli/connect.h"
#include "cli/dsn.h"
#include "cli/snapshot/saved.h"
#include "cli/snapshot/tally.h"
#include "clients/grpc/members/members.h"
#include "common/clock.h"
#include "common/config/fields.h"
#include "common/directory.h"
#include "common/election/election.h"
#include "common/http/http.h"
#include "common/json_parse.h"
#include "common/membership/member_access.h"

/* Progress is checked this often. */
#define IDLE_S 5

/* Checks without progress that fail an export: while a node is connected and more must come, and otherwise. */
#define IDLES_EXPECTING  10u
#define IDLES_MAX        3u

#define STATUS_MS_MAX    3000u
#define STATUS_BYTES_MAX (256u * 1024u)

/* A pre-block that is this much younger than the export ends it, whatever index a member has claimed. Allows for clock skew. */
#define YOUNGER_MS 60000u

struct settings {
    struct config_list endpoint;
    char *committee;
    uint32_t namespace;
    char *output;
    uint64_t from_id;
    uint64_t to_id;
    bool trust_retired_keys;
    char *tls_ca;
    char *token_file;
    char *client_key;
};

#define FIELD(member) offsetof(struct settings, member)

static const struct config_field export_fields[] = {
    {"export_url", CONFIG_LIST, FIELD(endpoint), "http://127.0.0.1:64011", 0, 0, NULL,
     "export ports of members or observers, in failover order", 'e'},
    COMMITTEE_FIELD(struct settings, committee),
    NAMESPACE_FIELD(struct settings),
    {"from_id", CONFIG_U64, FIELD(from_id), "0", 0, 0, NULL, "start after this pre-block", 'f'},
    {"to_id", CONFIG_U64, FIELD(to_id), "0", 0, 0, NULL,
     "last pre-block to export; 0: the newest one", 0},
    {"output", CONFIG_STRING, FIELD(output), "-", 0, 0, NULL, "file to write; -: stdout", 'o'},
    {"trust_retired_keys", CONFIG_BOOL, FIELD(trust_retired_keys), "false", 0, 0, NULL,
     "accept pre-blocks that the keys of an earlier committee could have forged; use it only with "
     "servers that you trust",
     0},
    CLIENT_ACCESS_FIELDS(struct settings),
    CLIENT_KEY_FIELD(struct settings),
};

static const struct config_program export_program = {
    .name = "dsn snapshot export",
    .about = "Fetches and verifies pre-blocks, and writes them with their certificates to a "
             "snapshot file.",
    .fields = export_fields,
    .fields_count = sizeof export_fields / sizeof export_fields[0],
};

/* ---- export ---------------------------------------------------------------------------------- */

struct question {
    struct export *export;
    stake_t seat;           /* the stake of an elected member; else 0 */
    struct http_call *call; /* NULL: none under way */
};

struct export
{
    const struct settings *settings;
    struct network *network;
    const struct client_access *access;
    struct event_base *base;
    struct event *idle;
    struct members *members;
    struct members_stream *stream;
    struct saved *saved;
    struct tally tally;
    uint64_t started_ms;
    uint32_t idles; /* in a row */
    uint64_t end;   /* the pre-block to reach: --to-id, or the newest that a member names */
    bool knows_end;
    bool has_answer;
    uint32_t questions_open;
    struct question questions[AUTHORITIES_MAX];
    struct member_claim claims[AUTHORITIES_MAX]; /* elected members' answers to those */
    uint32_t claims_count;
    char target[PATH_MAX];   /* the output, with links resolved */
    struct file_draft draft; /* the output until it is whole; closed if that is no regular file */
    uint64_t received;       /* members_received at the last idle check */
    bool uncovered;          /* the last one written has its certificate in a later one */
    struct error_line error;
};

static uint64_t last_written(const struct export *export)
{
    return u64_max(export->tally.last, export->settings->from_id);
}

static bool is_complete(const struct export *export)
{
    return export->knows_end && last_written(export) >= export->end && !export->uncovered;
}

/* Whether a pre-block's time proves that all which existed at the start are before it. */
static bool is_after_start(const struct export *export, const struct preblock *preblock)
{
    const bool may_learn_end = export->knows_end || export->questions_open > 0;

    return export->settings->to_id == 0 &&
           preblock->timestamp >= export->started_ms + (may_learn_end ? YOUNGER_MS : 0);
}

static bool on_export_item(void *context, const struct verify_item *item, struct bytes subdag)
{
    const struct timeval idle = {.tv_sec = IDLE_S};
    struct export *export = context;

    export->uncovered = !item->certified;
    snapshot_tally_add(&export->tally, &item->preblock, subdag.len);
    export->idles = 0;
    event_add(export->idle, &idle);
    const bool is_first = export->tally.first == export->tally.last;
    if ((is_first && saved_write_header(export->saved, &export->network->first.committee) != OK) ||
        saved_write(export->saved, subdag) != OK)
        (void)error_line_set(&export->error, ERR_IO, "%s: cannot be written",
                             export->settings->output);
    if (export->error.text[0] != '\0' || is_complete(export) ||
        (item->certified && is_after_start(export, &item->preblock))) {
        members_pause(export->stream, true);
        event_base_loopbreak(export->base);
    }
    return export->error.text[0] == '\0';
}

static void on_export_ended(void *context, const struct stream_end *end)
{
    struct export *export = context;

    if (is_complete(export)) return;
    (void)error_line_set(&export->error, ERR_MISSING, "%s%s", end->reason,
                         end->oldest == 0 ? ""
                                          : ": begin at the oldest that is kept, with --from-id");
    if (end->oldest > 0)
        (void)error_line_set(&export->error, ERR_MISSING,
                             "pre-blocks before %" PRIu64
                             " are not kept any more: --from-id %" PRIu64,
                             end->oldest, end->oldest - 1);
    event_base_loopbreak(export->base);
}

/* ---- export: where it ends ------------------------------------------------------------------- */

static void take_answer(struct export *export, uint64_t index)
{
    export->end = u64_max(export->end, index);
    export->has_answer = true;
}

static void end_question(struct export *export)
{
    uint64_t backed;

    if (--export->questions_open > 0) return;
    if (member_claims_backed(&backed, export->claims, export->claims_count,
                             export->network->newest.committee.validity))
        take_answer(export, backed);
    export->claims_count = 0;
    if (!export->has_answer) return;
    export->knows_end = true;
    if (is_complete(export)) event_base_loopbreak(export->base);
}

static void on_tip(void *context, const struct members_tip *tip)
{
    struct export *export = context;

    if (tip != NULL) take_answer(export, tip->highest);
    end_question(export);
}

static void on_status(void *context, const struct http_response *response)
{
    struct question *question = context;
    struct export *export = question->export;
    json_t *json = response->code != 200 ? NULL : json_parse(NULL, response->body, 0);
    const json_t *chain = member_status_chain(json, lineage_namespace(export->network->lineage));
    /* Not certified_index: a client may hold a receipt for a pre-block that awaits its certificate. */
    const json_int_t index = json_integer_value(json_object_get(chain, "preblock_index"));
    const char *committee = json_string_value(json_object_get(json, "committee"));

    question->call = NULL;
    /* A member that is not ready may be far behind. */
    if (chain != NULL && index >= 0 && json_is_true(json_object_get(json, "ready")) &&
        !committee_hex_is_foreign(export->network->lineage, committee)) {
        if (question->seat > 0)
            export->claims[export->claims_count++] =
                (struct member_claim){(uint64_t)index, question->seat};
        else
            take_answer(export, (uint64_t)index);
    }
    json_decref(json);
    end_question(export);
}

/* Asks the endpoints and the members' HTTP ports. The highest answer counts, since one that is too high only fails the
 * export. So that no elected member can fail it, theirs count only with stake F + 1. */
static void ask_for_end(struct export *export)
{
    const struct committee_file *file = &export->network->newest;
    const struct config_list *urls = &export->settings->endpoint;
    struct error_line ignored;

    if (export->knows_end || export->questions_open > 0) return;
    (void)network_refresh(export->network, &ignored);
    export->questions_open = members_ask_tip(export->members, on_tip, export);
    const struct authority_set elected = terms_elected(file);
    for (uint32_t i = 0; i < file->committee.count; i++) {
        const bool is_elected = authority_set_has(&elected, (authority_t)i);
        const struct member_target target = {file, (authority_t)i, is_elected, urls,
                                             client_access_any_tls(urls)};
        struct member_access member;

        member_access_get(&member, export->access, &target, MEMBER_STATUS);
        const struct http_call_options options = {
            .url = url_of_address(&member.address),
            .tls = member.tls,
            .token = member.token,
            .method = "GET",
            .path = "/status",
            .timeout_ms = STATUS_MS_MAX,
            .response_bytes_max = STATUS_BYTES_MAX,
            .on_done = on_status,
            .context = &export->questions[i],
        };
        export->questions[i] =
            (struct question){export, is_elected ? file->committee.members[i].stake : 0,
                              http_call_start(export->base, &options)};
        export->questions_open++;
    }
}

/* Silence only ever ends an export with an error. */
static void on_idle(evutil_socket_t fd, short what, void *context)
{
    struct export *export = context;
    const bool is_up = members_is_up(export->members);
    const uint64_t received = members_received(export->stream), last = last_written(export);
    const bool expects_more = export->knows_end || received > last;

    (void)fd;
    (void)what;
    /* Pre-blocks are still arriving, but their certificate has not yet. */
    if (received > export->received) export->idles = 0;
    export->received = received;
    ask_for_end(export);
    if (++export->idles < (is_up && expects_more ? IDLES_EXPECTING : IDLES_MAX)) return;
    if (members_awaits_handover(export->stream))
        (void)error_line_set(&export->error, ERR_QUORUM,
                             "retired keys signed pre-block %" PRIu64
                             ", and no server has the rest of its epoch; if you trust the "
                             "endpoints, add --trust-retired-keys",
                             last + 1);
    else if (!is_up)
        (void)error_line_set(&export->error, ERR_IO, "--export-url: no server supplies pre-blocks");
    else if (expects_more)
        (void)error_line_set(&export->error, ERR_MISSING, "pre-block %" PRIu64 " did not come",
                             last + 1);
    else
        (void)error_line_set(&export->error, ERR_MISSING,
                             "nothing came after pre-block %" PRIu64
                             ", and no ready endpoint or member confirms that it is the "
                             "newest: name the last pre-block with --to-id",
                             last);
    event_base_loopbreak(export->base);
}

/* ---- export: the file ------------------------------------------------------------------------ */

/* Standard output, a pipe or a device, which is written in place. */
static bool is_stream(const char *path)
{
    struct stat there;

    return strcmp(path, "-") == 0 || (stat(path, &there) == 0 && !S_ISREG(there.st_mode));
}

static enum status create_output(struct export *export)
{
    const char *path = export->settings->output;

    if (is_stream(path)) return saved_create(&export->saved, path, &export->error);
    if (realpath(path, export->target) == NULL)
        (void)snprintf(export->target, sizeof export->target, "%s", path);
    const enum status status = saved_check_replaceable(path, &export->error);
    return status == OK
               ? saved_create_draft(&export->saved, &export->draft, export->target, &export->error)
               : status;
}

/* Only what is whole takes the place of what was there. */
static void place_output(struct export *export)
{
    if (export->draft.fd < 0) return;
    if (export->error.text[0] == '\0' && !(file_draft_publish(&export->draft, export->target) &&
                                           directory_sync_parent(export->target)))
        (void)error_line_set(&export->error, ERR_IO, "%s: %s", export->target, strerror(errno));
    file_draft_discard(&export->draft);
}

static void on_signal(evutil_socket_t number, short what, void *context)
{
    struct export *export = context;

    (void)what;
    (void)error_line_set(&export->error, ERR_IO, "stopped by signal %d", number);
    event_base_loopbreak(export->base);
}

/* So that the temporary file goes. A write to a pipe can block, so there the signal keeps its action. */
static struct event *catch_signal(struct export *export, int number)
{
    struct event *event = evsignal_new(export->base, number, on_signal, export);

    CHECK(event != NULL);
    if (!is_stream(export->settings->output)) event_add(event, NULL);
    return event;
}

static void run_export(struct export *export)
{
    const struct settings *settings = export->settings;
    const struct timeval idle = {.tv_sec = IDLE_S};
    const struct members_follow follow = {.from = settings->from_id,
                                          .on_item = on_export_item,
                                          .on_ended = on_export_ended,
                                          .context = export};

    export->idle = event_new(export->base, -1, EV_PERSIST, on_idle, export);
    CHECK(export->idle != NULL);
    event_add(export->idle, &idle);
    export->started_ms = clock_wall_ms();
    export->end = settings->to_id;
    export->knows_end = settings->to_id > 0;
    ask_for_end(export);
    export->stream = members_follow(export->members, &follow);
    if (!is_complete(export)) event_base_dispatch(export->base);
    members_leave(export->stream);
    event_free(export->idle);
    for (uint32_t i = 0; i < AUTHORITIES_MAX; i++)
        http_call_cancel(export->questions[i].call);
    if (export->error.text[0] == '\0' && export->tally.first == 0)
        (void)error_line_set(&export->error, ERR_MISSING, "no pre-block after %" PRIu64 " to write",
                             settings->from_id);
    if (export->error.text[0] == '\0' && saved_seal(export->saved) != OK)
        (void)error_line_set(&export->error, ERR_IO, "%s: cannot be written", settings->output);
}

static enum status open_export(struct export *export,
                               struct network *network,
                               struct client_access *access)
{
    const struct settings *settings = export->settings;
    const struct members_options options = {.primaries = &settings->endpoint,
                                            .trusts_retired = settings->trust_retired_keys,
                                            .network = network,
                                            .access = access};
    enum status status =
        handovers_load_network(network, settings->committee, settings->namespace, &export->error);

    if (status == OK) status = connect_access(access, &CONNECT_FLAGS(settings), &export->error);
    if (status == OK)
        status = members_open(&export->members, export->base, &options, &export->error);
    if (status == OK) status = create_output(export);
    return status;
}

int dsn_snapshot_export(int argc, char **argv)
{
    static struct network network; /* large */
    struct client_access access = {0};
    struct settings settings;
    struct export export = {
        .settings = &settings, .network = &network, .access = &access, .draft.fd = -1};
    int code = config_start(&settings, NULL, &export_program, argc, argv);

    if (code != CONFIG_RUN) return code;
    signal(SIGPIPE, SIG_IGN);
    export.base = event_base_new();
    CHECK(export.base != NULL);
    struct event *terminate = catch_signal(&export, SIGTERM);
    struct event *interrupt = catch_signal(&export, SIGINT);
    const enum status status = open_export(&export, &network, &access);
    if (status == OK) {
        run_export(&export);
        place_output(&export);
        snapshot_tally_print(stderr, &export.tally,
                             export.error.text[0] == '\0' ? "written" : "read");
    }
    code = EXIT_SUCCESS;
    if (export.error.text[0] != '\0')
        code = dsn_fail("dsn snapshot export", &export.error, status == OK ? ERR_IO : status);
    members_close(export.members);
    saved_close(export.saved);
    client_access_clear(&access);
    event_free(terminate);
    event_free(interrupt);
    event_base_free(export.base);
    network_close(&network);
    config_free(&settings, &export_program);
    return code;
}
