/* dsn snapshot: certified pre-blocks in a file that anybody can check (saved.h), from any node that has them into an observer's
 * archive. */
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

#include "consensus/tools/dsn.h"
#include "consensus/tools/saved.h"
#include "observer/archive/archive.h"
#include "proto/members/members.h"

/* Nothing came for so long: what was there before the start has come. */
#define IDLE_S 5

/* So many times that long the first pre-block may take, and nobody may answer. */
#define IDLES_FIRST 10u
#define IDLES_DOWN  3u

struct settings {
    struct config_list endpoint;
    char *committee;
    char *output;
    char *data_dir;
    uint64_t from_id;
    uint64_t to_id;
    char *tls_ca;
    char *token_file;
};

#define FIELD(member) offsetof(struct settings, member)

static const struct config_field export_fields[] = {
    {"endpoint", CONFIG_LIST, FIELD(endpoint), "http://127.0.0.1:64011", 0, 0, NULL,
     "export ports of members or observers; the next one is taken when one fails", 'e'},
    {"committee", CONFIG_STRING, FIELD(committee), NULL, 0, 0, NULL,
     "committee.json of the network", 0},
    {"from_id", CONFIG_U64, FIELD(from_id), "0", 0, 0, NULL, "last pre-block that is not wanted",
     'f'},
    {"to_id", CONFIG_U64, FIELD(to_id), "0", 0, 0, NULL,
     "last pre-block that is wanted; 0: all that there are now", 0},
    {"output", CONFIG_STRING, FIELD(output), "-", 0, 0, NULL, "file to write; -: stdout", 'o'},
    CLIENT_ACCESS_FIELDS(struct settings),
};

static const struct config_field import_fields[] = {
    {"committee", CONFIG_STRING, FIELD(committee), NULL, 0, 0, NULL,
     "committee.json of the network", 0},
    {"data_dir", CONFIG_STRING, FIELD(data_dir), NULL, 0, 0, NULL,
     "archive of an observer that does not run; made when missing", 0},
};

#define PROGRAM(word, text, table, words)                                   \
    {                                                                       \
        .name = "dsn snapshot " word, .arguments = words ? "[FILE]" : NULL, \
        .arguments_max = words, .about = text, .fields = table,             \
        .fields_count = sizeof table / sizeof table[0],                     \
    }

static const struct config_program export_program =
    PROGRAM("export",
            "Writes pre-blocks with their certificates, checked, into a file with a checksum.",
            export_fields,
            0);
static const struct config_program import_program =
    PROGRAM("import",
            "Checks a snapshot (or stdin) and puts it into an observer's archive, where that ends.",
            import_fields,
            1);
static const struct config_program info_program = {
    .name = "dsn snapshot info",
    .arguments = "[FILE]",
    .arguments_max = 1,
    .about = "Shows what is in a snapshot (or stdin) as one JSON object; exit code 1 when it is "
             "damaged.",
};

static uint64_t now_ms(void)
{
    struct timespec now;

    clock_gettime(CLOCK_REALTIME, &now);
    return (uint64_t)now.tv_sec * 1000u + (uint64_t)now.tv_nsec / 1000000u;
}

/* ---- what went by ---------------------------------------------------------------------------- */

struct tally {
    uint64_t first;
    uint64_t last;
    uint64_t transactions;
    uint64_t bytes;
    uint64_t first_ms; /* times of the first and the last pre-block */
    uint64_t last_ms;
    time_t shown;
};

/* Counts, and on a terminal says how far it is, once a second. */
static void add_up(struct tally *tally, const struct preblock *preblock, size_t len)
{
    const time_t now = time(NULL);

    if (tally->first == 0) {
        tally->first = preblock->index;
        tally->first_ms = preblock->timestamp;
    }
    tally->last = preblock->index;
    tally->last_ms = preblock->timestamp;
    tally->transactions += preblock->transactions;
    tally->bytes += len;
    if (now == tally->shown || !isatty(STDERR_FILENO)) return;
    tally->shown = now;
    fprintf(stderr, "\r\033[Kpre-block %" PRIu64 ", %" PRIu64 " MB", tally->last,
            tally->bytes / 1000000);
}

static void print_tally(FILE *stream, const struct tally *tally, const char *what)
{
    if (tally->shown != 0) fprintf(stderr, "\r\033[K");
    if (tally->first == 0)
        fprintf(stream, "no pre-block %s\n", what);
    else
        fprintf(stream,
                "pre-blocks %" PRIu64 " to %" PRIu64 " %s: %" PRIu64 " transactions, %" PRIu64
                " bytes\n",
                tally->first, tally->last, what, tally->transactions, tally->bytes);
}

/* ---- export ---------------------------------------------------------------------------------- */

struct export
{
    const struct settings *settings;
    struct event_base *base;
    struct event *idle;
    struct members *members;
    struct members_stream *stream;
    struct saved *saved;
    struct tally tally;
    uint64_t started_ms;
    uint32_t idles;      /* in a row */
    char part[PATH_MAX]; /* name of the output until it is whole; "": it is no file */
    uint64_t received;   /* members_received at the last idle check */
    bool uncovered;      /* the last one written has its certificate in a later one */
    struct error_line error;
};

static bool on_export_item(void *context, const struct verify_item *item, struct bytes subdag)
{
    const struct timeval idle = {.tv_sec = IDLE_S};
    struct export *export = context;
    const uint64_t to = export->settings->to_id;

    const bool beyond =
        to == 0 ? item->preblock.timestamp >= export->started_ms : item->preblock.index > to;
    if (beyond && !export->uncovered) {
        event_base_loopbreak(export->base);
        return true;
    }
    export->uncovered = !item->certified;
    add_up(&export->tally, &item->preblock, subdag.len);
    export->idles = 0;
    event_add(export->idle, &idle);
    if (saved_write(export->saved, subdag) != OK) {
        (void)error_line_set(&export->error, ERR_IO, "%s: cannot be written",
                             export->settings->output);
        event_base_loopbreak(export->base);
    }
    return export->error.text[0] == '\0';
}

static void on_export_ended(void *context, const char *reason, uint64_t oldest)
{
    struct export *export = context;

    (void)error_line_set(&export->error, ERR_MISSING, "%s%s", reason,
                         oldest == 0 ? "" : ": begin at the oldest that is kept, with --from-id");
    if (oldest > 0)
        (void)error_line_set(&export->error, ERR_MISSING,
                             "pre-blocks before %" PRIu64
                             " are not kept any more: --from-id %" PRIu64,
                             oldest, oldest - 1);
    event_base_loopbreak(export->base);
}

static void on_idle(evutil_socket_t fd, short what, void *context)
{
    struct export *export = context;
    const bool is_up = members_is_up(export->members);

    (void)fd;
    (void)what;
    const uint64_t received = members_received(export->stream);
    const bool is_waiting = export->tally.first == 0 || received > export->tally.last;

    /* Pre-blocks are still arriving, but their certificate has not yet. */
    if (received > export->received) export->idles = 0;
    export->received = received;
    if (++export->idles < (!is_up ? IDLES_DOWN : is_waiting ? IDLES_FIRST : 1)) return;
    if (!is_up) (void)error_line_set(&export->error, ERR_IO, "--endpoint: nobody gives pre-blocks");
    event_base_loopbreak(export->base);
}

static enum status create_output(struct export *export)
{
    const char *path = export->settings->output;
    struct stat there;

    if (strcmp(path, "-") != 0 && (lstat(path, &there) != 0 || S_ISREG(there.st_mode))) {
        (void)snprintf(export->part, sizeof export->part, "%s.part", path);
        path = export->part;
    }
    return saved_create(&export->saved, path, &export->error);
}

/* Only what is whole takes the place of what was there. */
static void place_output(struct export *export)
{
    const char *path = export->settings->output;

    if (export->part[0] == '\0') return;
    if (export->error.text[0] == '\0' && rename(export->part, path) != 0)
        (void)error_line_set(&export->error, ERR_IO, "%s: %s", path, strerror(errno));
    (void)unlink(export->part);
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
    export->started_ms = now_ms();
    export->stream = members_follow(export->members, &follow);
    event_base_dispatch(export->base);
    members_leave(export->stream);
    event_free(export->idle);
    if (export->error.text[0] == '\0' && export->tally.last < settings->to_id)
        (void)error_line_set(&export->error, ERR_MISSING, "pre-block %" PRIu64 " did not come",
                             export->tally.last + 1);
    if (export->error.text[0] == '\0' && saved_seal(export->saved) != OK)
        (void)error_line_set(&export->error, ERR_IO, "%s: cannot be written", settings->output);
}

static enum status open_export(struct export *export,
                               struct network *network,
                               struct client_access *access)
{
    const struct settings *settings = export->settings;
    const struct members_options options = {
        .primaries = &settings->endpoint, .network = network, .access = access};
    enum status status = network_load(network, settings->committee, &export->error);

    if (status == OK)
        status =
            client_access_load(access, client_access_any_tls(&settings->endpoint), settings->tls_ca,
                               "--token-file", settings->token_file, &export->error);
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
    struct export export = {.settings = &settings};
    int code = config_start(&settings, NULL, &export_program, argc, argv);

    if (code != CONFIG_RUN) return code;
    signal(SIGPIPE, SIG_IGN);
    export.base = event_base_new();
    CHECK(export.base != NULL);
    const enum status status = open_export(&export, &network, &access);
    if (status == OK) {
        run_export(&export);
        place_output(&export);
        print_tally(stderr, &export.tally, export.error.text[0] == '\0' ? "written" : "read");
    }
    code = EXIT_SUCCESS;
    if (export.error.text[0] != '\0')
        code = dsn_fail("dsn snapshot export", &export.error, status == OK ? ERR_IO : status);
    members_close(export.members);
    saved_close(export.saved);
    client_access_clear(&access);
    event_base_free(export.base);
    network_close(&network);
    config_free(&settings, &export_program);
    return code;
}

/* ---- import and info ------------------------------------------------------------------------- */

struct import {
    struct archive *archive;
    struct certified *certified; /* NULL before the first item */
    struct tally tally;
    uint64_t before; /* last pre-block that was there */
    uint64_t last;   /* of the file, when it is beyond that */
    bool has_older;  /* the file begins before the archive */
};

static bool on_import_item(void *context, const struct verify_item *item, struct bytes subdag)
{
    struct import *import = context;

    if (!archive_add(import->archive, item, subdag, now_ms())) return false;
    archive_tend(import->archive, now_ms());
    add_up(&import->tally, &item->preblock, subdag.len);
    return true;
}

static enum status import_item(struct import *import,
                               struct lineage *lineage,
                               struct bytes subdag,
                               struct error_line *error)
{
    char text[VERIFY_TEXT_BYTES];
    struct subdag opened;

    if (subdag_open(&opened, subdag) != OK)
        return error_line_set(error, ERR_CORRUPT, "an item is no pre-block");
    if (opened.id < archive_first(import->archive)) import->has_older = true;
    if (opened.id <= import->before) return OK;
    import->last = opened.id;
    if (import->certified == NULL) {
        if (import->before > 0 && opened.id > import->before + 1)
            return error_line_set(error, ERR_MISSING,
                                  "the archive ends with pre-block %" PRIu64
                                  ", and the snapshot begins with %" PRIu64,
                                  import->before, opened.id);
        struct archive_block last;
        const struct certified_options options = {
            .committee = lineage_first(lineage),
            .lineage = lineage,
            .previous = archive_block(import->archive, &last, import->before) ? &last.digest : NULL,
            .from = opened.id - 1,
            .on_item = on_import_item,
            .context = import};
        import->certified = certified_open(&options);
    }
    const enum status status = certified_take(import->certified, text, opened.id, subdag);
    return status == OK
               ? OK
               : error_line_set(error, status, "pre-block %" PRIu64 ": %s", opened.id, text);
}

static enum status run_import(struct import *import,
                              struct saved *saved,
                              struct lineage *lineage,
                              struct error_line *error)
{
    struct bytes subdag;
    enum status status;

    import->before = archive_last(import->archive);
    while ((status = saved_read(saved, &subdag)) == OK)
        if ((status = import_item(import, lineage, subdag, error)) != OK) return status;
    if (status == ERR_CORRUPT)
        return error_line_set(error, status, "the snapshot is damaged or cut");
    if (import->has_older && import->last == 0)
        return error_line_set(
            error, ERR_CONFLICT,
            "an archive grows at its end: import what is older into an empty directory");
    if (import->last > archive_last(import->archive))
        return error_line_set(error, ERR_QUORUM, "no certificate in it covers pre-block %" PRIu64,
                              import->last);
    return OK;
}

static const char *file_of(const struct config_arguments *arguments)
{
    return arguments->count == 0 ? "-" : arguments->items[0];
}

int dsn_snapshot_import(int argc, char **argv)
{
    static struct network network; /* large */
    struct settings settings;
    struct config_arguments arguments;
    struct error_line error = {""};
    struct import import = {0};
    struct saved *saved = NULL;
    int code = config_start(&settings, &arguments, &import_program, argc, argv);

    if (code != CONFIG_RUN) return code;
    const struct archive_options options = {.directory = settings.data_dir, .network = &network};
    enum status status = network_load(&network, settings.committee, &error);
    if (status == OK) status = saved_open(&saved, file_of(&arguments), &error);
    if (status == OK) status = archive_open(&import.archive, &options, &error);
    if (status == OK) {
        status = run_import(&import, saved, network.lineage, &error);
        print_tally(stdout, &import.tally, "imported");
        if (status != OK) status = ERR_IO; /* exit code 1: it began, and what was good is there */
    }
    certified_close(import.certified);
    archive_close(import.archive);
    saved_close(saved);
    network_close(&network);
    config_free(&settings, &import_program);
    return status == OK ? EXIT_SUCCESS : dsn_fail("dsn snapshot import", &error, status);
}

static enum status read_info(struct tally *ret, struct saved *saved)
{
    struct bytes bytes;
    enum status status;

    while ((status = saved_read(saved, &bytes)) == OK) {
        struct subdag subdag;
        struct preblock preblock;
        if (subdag_open(&subdag, bytes) != OK) return ERR_CORRUPT;
        struct reader reader = reader_make(subdag.preblock_header.data, subdag.preblock_header.len);
        preblock_decode(&preblock, &reader);
        if (!reader_done(&reader)) return ERR_CORRUPT;
        add_up(ret, &preblock, bytes.len);
    }
    return status == ERR_NOT_FOUND ? OK : status;
}

int dsn_snapshot_info(int argc, char **argv)
{
    struct config_arguments arguments;
    struct error_line error = {""};
    struct tally tally = {0};
    struct saved *saved = NULL;
    struct settings settings;
    const int code = config_start(&settings, &arguments, &info_program, argc, argv);

    if (code != CONFIG_RUN) return code;
    enum status status = saved_open(&saved, file_of(&arguments), &error);
    if (status == OK && read_info(&tally, saved) != OK)
        status = error_line_set(&error, ERR_IO, "%s: damaged or cut after pre-block %" PRIu64,
                                file_of(&arguments), tally.last);
    if (status == OK)
        printf("{\"first\": %" PRIu64 ", \"last\": %" PRIu64 ", \"transactions\": %" PRIu64
               ", \"bytes\": %" PRIu64 ", \"first_ms\": %" PRIu64 ", \"last_ms\": %" PRIu64
               ", \"sealed\": %s}\n",
               tally.first, tally.last, tally.transactions, tally.bytes, tally.first_ms,
               tally.last_ms, saved_is_sealed(saved) ? "true" : "false");
    saved_close(saved);
    return status == OK ? EXIT_SUCCESS : dsn_fail("dsn snapshot info", &error, status);
}
