#include <stdio.h>
#include <stdlib.h>

#include "cli/dsn.h"
#include "cli/snapshot/saved.h"
#include "common/config/config.h"
#include "common/config/fields.h"
#include "proto/proto.h"

struct verify_settings {
    char *committee;
    uint32_t namespace;
    bool require_certificate;
    bool trust_retired_keys;
};

static const struct config_field fields[] = {
    COMMITTEE_FIELD(struct verify_settings, committee),
    {"namespace", CONFIG_U32, offsetof(struct verify_settings, namespace), "0", 0,
     NAMESPACES_MAX - 1, NULL, "namespace that the stream must belong to", 0},
    {"require_certificate", CONFIG_BOOL, offsetof(struct verify_settings, require_certificate),
     "false", 0, 0, NULL, "fail if a pre-block lacks its certificate", 0},
    {"trust_retired_keys", CONFIG_BOOL, offsetof(struct verify_settings, trust_retired_keys),
     "false", 0, 0, NULL,
     "accept a stream that retired keys could have forged; only for one that you saved before they "
     "were retired",
     0},
};

static const struct config_program program = {
    .name = "dsn verify",
    .arguments = "FILE",
    .arguments_max = 1,
    .about = "Checks a stream saved by dsn-listener --save: every certificate, parent link, "
             "leader, page and "
             "pre-block certificate, from the committee file alone.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

/* What a listener was told to be not kept any more is missing in its file: names it, and has the rest
 * verified all the same. False: nothing is missing before this item. */
static bool skips(struct verify *verify, uint64_t last, struct bytes bytes, uint64_t number)
{
    struct subdag subdag;

    if (last == 0 || subdag_open(&subdag, bytes) != OK || subdag.id <= last + 1) return false;
    printf("item %llu: pre-blocks %llu to %llu before it are missing\n", (unsigned long long)number,
           (unsigned long long)last + 1, (unsigned long long)subdag.id - 1);
    verify_skip(verify);
    return true;
}

static int check_stream(struct saved *saved,
                        struct lineage *lineage,
                        const struct verify_settings *settings)
{
    struct verify *verify = verify_open(lineage_first(lineage));
    struct verify_item item;
    struct bytes subdag;
    char text[VERIFY_TEXT_BYTES];
    uint64_t count = 0;
    uint64_t last = 0;
    uint64_t gaps = 0;
    uint64_t forgeable = 0;      /* the first pre-block that rests on retired keys alone */
    uint64_t unsigned_count = 0; /* at the end; above namespace 0, no vertex is signed either */
    enum status status;

    verify_use_lineage(verify, lineage);
    while ((status = saved_read(saved, &subdag)) == OK) {
        if (skips(verify, last, subdag, count + 1)) gaps++;
        status = verify_next(verify, &item, text, subdag, settings->require_certificate);
        if (status != OK) {
            printf("item %llu: wrong: %s\n", (unsigned long long)count + 1, text);
            break;
        }
        count++;
        last = item.preblock.index;
        if (item.is_forgeable && forgeable == 0) forgeable = last;
        if (item.handover != NULL || (item.certified && !item.is_forgeable)) forgeable = 0;
        const bool is_signed =
            item.preblock.namespace == 0 || item.certified || item.handover != NULL;
        unsigned_count = is_signed ? 0 : unsigned_count + 1;
    }
    if (status == ERR_NOT_FOUND && unsigned_count > 0) {
        printf("not verified from pre-block %llu on: no certificate in the stream covers it; save "
               "the stream with --certified\n",
               (unsigned long long)last - unsigned_count + 1);
    } else if (status == ERR_NOT_FOUND && forgeable > 0 && !settings->trust_retired_keys) {
        printf("not verified from pre-block %llu on: retired keys signed it, and the stream ends "
               "before their handover; if you saved it before the handover, add "
               "--trust-retired-keys\n",
               (unsigned long long)forgeable);
    } else if (status == ERR_NOT_FOUND) {
        printf("%llu pre-blocks verified", (unsigned long long)count);
        if (gaps > 0) printf(", but the stream has %llu gaps", (unsigned long long)gaps);
        printf("\n");
        status = gaps == 0 ? OK : ERR_MISSING;
    } else if (status == ERR_CORRUPT) {
        printf("item %llu: wrong: the file ends in the middle of it\n",
               (unsigned long long)count + 1);
    }
    verify_close(verify);
    return status == OK ? EXIT_SUCCESS : EXIT_FAILURE;
}

int dsn_verify(int argc, char **argv)
{
    static struct network network; /* large */
    struct verify_settings settings;
    struct config_arguments arguments;
    struct error_line error = {""};
    struct saved *saved = NULL;
    int code = config_start(&settings, &arguments, &program, argc, argv);
    enum status status;

    if (code != CONFIG_RUN) return code;
    status = network_load(&network, settings.committee, &error);
    if (status == OK) lineage_set_namespace(network.lineage, (namespace_t)settings.namespace);
    if (status == OK && arguments.count != 1)
        status = error_line_set(&error, ERR_CONFIG, "expected one FILE; see --help");
    const bool is_compressed =
        status == OK && (status = saved_open(&saved, arguments.items[0], &error)) == ERR_CORRUPT;
    if (status == OK) status = saved_check_network(saved, network.lineage, &error);
    if (status == OK) {
        code = check_stream(saved, network.lineage, &settings);
    } else {
        code = dsn_fail(program.name, &error, is_compressed ? ERR_IO : ERR_CONFIG);
    }
    saved_close(saved);
    network_close(&network);
    config_free(&settings, &program);
    return code;
}
