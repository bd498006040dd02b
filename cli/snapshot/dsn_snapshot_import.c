/* dsn snapshot import, info: what reads a snapshot file (saved.h). */
#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/dsn.h"
#include "cli/load/report.h"
#include "cli/snapshot/saved.h"
#include "cli/snapshot/tally.h"
#include "common/clock.h"
#include "common/config/fields.h"
#include "common/json_hex.h"
#include "observer/archive/archive.h"

struct settings {
    char *committee;
    uint32_t namespace;
    char *data_dir;
    bool trust_retired_keys;
};

#define FIELD(member) offsetof(struct settings, member)

static const struct config_field import_fields[] = {
    COMMITTEE_FIELD(struct settings, committee),
    NAMESPACE_FIELD(struct settings),
    {"data_dir", CONFIG_STRING, FIELD(data_dir), NULL, 0, 0, NULL,
     "archive directory of a stopped observer; created if missing", 0},
    {"trust_retired_keys", CONFIG_BOOL, FIELD(trust_retired_keys), "false", 0, 0, NULL,
     "import pre-blocks that retired keys could have forged; only for your own snapshot", 0},
};

static const struct config_program import_program = {
    .name = "dsn snapshot import",
    .arguments = "[FILE]",
    .arguments_max = 1,
    .about = "Verifies the snapshot in FILE, or on stdin, and appends it to an observer's archive.",
    .fields = import_fields,
    .fields_count = sizeof import_fields / sizeof import_fields[0],
};

static const struct config_program info_program = {
    .name = "dsn snapshot info",
    .arguments = "[FILE]",
    .arguments_max = 1,
    .about = "Shows what is in a snapshot (or stdin) as one JSON object; exit code 1 when it is "
             "damaged.",
};

struct import {
    struct archive *archive;
    struct certified *certified; /* NULL before the first item */
    struct tally tally;
    uint64_t before; /* last pre-block that was there */
    uint64_t last;   /* of the file, when it is beyond that */
    bool trusts_retired;
    bool has_items;
    bool has_older; /* the file begins before the archive */
};

static bool on_import_item(void *context, const struct verify_item *item, struct bytes subdag)
{
    struct import *import = context;

    if (!archive_add(import->archive, item, subdag, clock_wall_ms())) return false;
    archive_tend(import->archive, clock_wall_ms());
    snapshot_tally_add(&import->tally, &item->preblock, subdag.len);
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
    import->has_items = true;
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
        certified_distrust_retired(import->certified, !import->trusts_retired);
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
    if (!import->has_items)
        return error_line_set(error, ERR_MISSING, "the snapshot holds no pre-block");
    if (import->has_older && import->last == 0)
        return error_line_set(
            error, ERR_CONFLICT,
            "an archive grows at its end: import what is older into an empty directory");
    if (import->certified != NULL && certified_awaits_handover(import->certified))
        return error_line_set(error, ERR_QUORUM,
                              "retired keys could have forged the pre-blocks from %" PRIu64
                              " on; expected a snapshot with the rest of their epoch, or "
                              "--trust-retired-keys if you made this one",
                              certified_last(import->certified) + 1);
    if (import->last > archive_last(import->archive))
        return error_line_set(error, ERR_QUORUM, "no certificate in it covers pre-block %" PRIu64,
                              import->last);
    return OK;
}

static const char *file_of(const struct config_arguments *arguments)
{
    return arguments->count == 0 ? "-" : arguments->items[0];
}

/* A compressed file gives exit code 1, as a damaged one does. */
static enum status open_snapshot(struct saved **ret,
                                 const struct config_arguments *arguments,
                                 struct error_line *error)
{
    const enum status status = saved_open(ret, file_of(arguments), error);

    return status == ERR_CORRUPT ? ERR_IO : status;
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
    enum status status =
        handovers_load_network(&network, settings.committee, settings.namespace, &error);
    if (status == OK) status = open_snapshot(&saved, &arguments, &error);
    if (status == OK) status = saved_check_network(saved, network.lineage, &error);
    if (status == OK) status = archive_check_directory(settings.data_dir, true, &error);
    if (status == OK) status = archive_open(&import.archive, &options, &error);
    if (status == OK) {
        import.trusts_retired = settings.trust_retired_keys;
        status = run_import(&import, saved, network.lineage, &error);
        if (archive_close(import.archive))
            snapshot_tally_print(stdout, &import.tally, "imported");
        else
            status = error_line_set(&error, ERR_IO, "%s: cannot be written", settings.data_dir);
        if (status != OK) status = ERR_IO; /* exit code 1: it began, and what was good is there */
    }
    certified_close(import.certified);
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
        snapshot_tally_add(ret, &preblock, bytes.len);
    }
    return status == ERR_NOT_FOUND ? OK : status;
}

static void print_info(const struct tally *tally, const struct saved *saved)
{
    const struct network_name *name = saved_network(saved);

    report_print_json((struct report_field[]){
        {"first", report_count(tally->first)},
        {"last", report_count(tally->last)},
        {"transactions", report_count(tally->transactions)},
        {"bytes", report_count(tally->bytes)},
        {"first_ms", report_count(tally->first_ms)},
        {"last_ms", report_count(tally->last_ms)},
        {"sealed", json_boolean(saved_is_sealed(saved))},
        {"namespace", tally->namespace > 0 ? report_count(tally->namespace) : NULL},
        {"version", report_count(name != NULL ? SAVED_VERSION : 1)},
        {"network", name != NULL ? json_hex(&name->id, sizeof name->id) : json_null()},
        {"committee", name != NULL ? json_hex(&name->committee, sizeof name->id) : json_null()},
        {NULL, NULL},
    });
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
    enum status status = open_snapshot(&saved, &arguments, &error);
    if (status == OK && read_info(&tally, saved) != OK)
        status = error_line_set(&error, ERR_IO, "%s: damaged or cut after pre-block %" PRIu64,
                                file_of(&arguments), tally.last);
    if (status == OK && tally.first == 0)
        status = error_line_set(&error, ERR_IO, "%s: holds no pre-block", file_of(&arguments));
    if (status == OK) print_info(&tally, saved);
    saved_close(saved);
    return status == OK ? EXIT_SUCCESS : dsn_fail("dsn snapshot info", &error, status);
}
