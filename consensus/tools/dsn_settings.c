/* dsn settings: how payload reaches a rollup, changed by a quorum of the committee (rollup-kernel/kernel/settings.h). One
 * member proposes, each signs and hands the file on, and whoever has a quorum in it puts the message into the inbox. The
 * file is JSON: {"rollup": "sr1...", "body": hex, "signatures": {"NUMBER OF THE MEMBER": hex}}. */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/config/config.h"
#include "common/format/format.h"
#include "consensus/tools/dsn.h"

#define TAG_SETTINGS   5u
#define ADDRESS_BYTES  20u
#define BODY_BYTES_MAX (4u + SETTINGS_BYTES_MAX)

/* A change, as far as it is signed. */
struct proposal {
    char rollup[BASE58_TEXT_MAX];
    uint8_t address[ADDRESS_BYTES];
    uint8_t body[BODY_BYTES_MAX];
    size_t body_len;
    uint32_t until;
    struct config_settings settings;
    json_t *signatures;
};

struct flags {
    char *rollup;
    char *output;
    uint64_t number;
    uint32_t until;
    uint32_t mode;
    struct config_list publishers;
    struct config_list slots;
    uint64_t from;
    uint32_t notice;
    char *committee;
    char *key;
};

#define FIELD(member) offsetof(struct flags, member)

static const struct config_field propose_fields[] = {
    {"rollup", CONFIG_STRING, FIELD(rollup), NULL, 0, 0, NULL, "address of the rollup, sr1...", 0},
    {"number", CONFIG_U64, FIELD(number), "1", 1, 0, NULL,
     "of this change: one more than that of the last one", 0},
    {"until", CONFIG_U32, FIELD(until), "0", 0, 0, NULL,
     "L1 level after which the kernel does not take it any more; required", 0},
    {"mode", CONFIG_CHOICE, FIELD(mode), "inbox", 0, 0, dsn_modes, "where payload comes from", 0},
    {"publishers", CONFIG_LIST, FIELD(publishers), "", 0, 0, NULL,
     "mode dal: tz addresses of those who may publish slots, in the order of the sequencers", 0},
    {"slots", CONFIG_LIST, FIELD(slots), "", 0, 0, NULL,
     "mode dal: the slot indexes that they use, as in 0-34 or 0,1,7", 0},
    {"from", CONFIG_U64, FIELD(from), "0", 0, 0, NULL,
     "mode reveal: first pre-block whose pages may be asked for; above all that feeders do not "
     "have",
     0},
    {"notice", CONFIG_U32, FIELD(notice), "14400", 1, 1000000, NULL,
     "levels that later changes wait when rollup nodes need more for them", 0},
    {"output", CONFIG_STRING, FIELD(output), NULL, 0, 0, NULL, "file to write", 'o'},
};

static const struct config_field sign_fields[] = {
    {"committee", CONFIG_STRING, FIELD(committee), NULL, 0, 0, NULL,
     "committee.json of the network", 0},
    {"key", CONFIG_STRING, FIELD(key), NULL, 0, 0, NULL, "key file of the member", 0},
};

static const struct config_field message_fields[] = {
    {"committee", CONFIG_STRING, FIELD(committee), NULL, 0, 0, NULL,
     "committee.json of the network", 0},
};

#define PROGRAM(word, text, table, words)                                        \
    {                                                                            \
        .name = "dsn settings " word, .arguments = words ? "CHANGE.json" : NULL, \
        .arguments_max = words, .about = text, .fields = table,                  \
        .fields_count = sizeof table / sizeof table[0],                          \
    }

static const struct config_program propose_program =
    PROGRAM("propose",
            "Writes down other settings for a rollup, for members to sign.",
            propose_fields,
            0);
static const struct config_program sign_program = PROGRAM(
    "sign",
    "Shows the change and adds a member's signature to the file. Sign one change of a number, "
    "no other.",
    sign_fields,
    1);
static const struct config_program message_program =
    PROGRAM("message",
            "Prints the message that a quorum has signed, as hex for the inbox: POST [\"HEX\"] to "
            "/local/batcher/injection of a rollup node.",
            message_fields,
            1);

/* ---- the file -------------------------------------------------------------------------------- */

static enum status read_body(struct proposal *change)
{
    struct reader reader = reader_make(change->body, change->body_len);

    change->until = reader_u32(&reader);
    config_settings_decode(&change->settings, &reader);
    for (uint32_t i = 0; i < change->settings.publishers_count; i++)
        if (change->settings.publishers[i][0] > BASE58_ACCOUNT_4 - BASE58_ACCOUNT_1)
            return ERR_MALFORMED;
    return reader_done(&reader) && change->settings.mode <= CONFIG_MODE_DAL ? OK : ERR_MALFORMED;
}

static enum status proposal_load(struct proposal *ret, const char *path, struct error_line *error)
{
    json_error_t where;
    json_t *json = json_load_file(path, 0, &where);
    const char *rollup, *body;

    *ret = (struct proposal){.signatures = NULL};
    if (json == NULL) return error_line_set(error, ERR_CONFIG, "%s: %.100s", path, where.text);
    bool good = json_unpack(json, "{s:s, s:s, s:O}", "rollup", &rollup, "body", &body, "signatures",
                            &ret->signatures) == 0 &&
                json_is_object(ret->signatures) && strlen(rollup) < sizeof ret->rollup &&
                base58_decode(ret->address, BASE58_ROLLUP, rollup) == OK &&
                strlen(body) <= 2 * sizeof ret->body && strlen(body) % 2 == 0;
    if (good) {
        memcpy(ret->rollup, rollup, strlen(rollup) + 1);
        ret->body_len = strlen(body) / 2;
        good = hex_decode(ret->body, ret->body_len, body, strlen(body)) && read_body(ret) == OK;
    }
    json_decref(json);
    if (good) return OK;
    json_decref(ret->signatures);
    ret->signatures = NULL;
    return error_line_set(error, ERR_CONFIG, "%s: expected a file of dsn settings propose", path);
}

static enum status proposal_save(const struct proposal *change,
                                 const char *path,
                                 struct error_line *error)
{
    char hex[2 * BODY_BYTES_MAX + 1];

    hex_encode(hex, change->body, change->body_len);
    json_t *json = json_pack("{s:s, s:s, s:O}", "rollup", change->rollup, "body", hex, "signatures",
                             change->signatures);
    const int failed = json_dump_file(json, path, JSON_INDENT(2));
    json_decref(json);
    return failed == 0 ? OK : error_line_set(error, ERR_IO, "%s: cannot be written", path);
}

static void proposal_print(const struct proposal *change)
{
    const struct config_settings *settings = &change->settings;

    printf("rollup %s, change %" PRIu64 ", until level %u\n", change->rollup, settings->number,
           change->until);
    printf("payload by mode %s", dsn_modes[settings->mode]);
    if (settings->mode == CONFIG_MODE_REVEAL)
        printf(", from pre-block %" PRIu64 " on", settings->from);
    printf("; later changes wait %u levels\n", settings->notice);
    for (uint32_t i = 0; i < settings->publishers_count; i++) {
        char text[BASE58_TEXT_MAX];
        pack_write_publisher(text, settings->publishers[i]);
        printf("publisher %u: %s\n", i + 1, text);
    }
    if (settings->mode != CONFIG_MODE_DAL) return;
    printf("slots:");
    for (uint32_t i = 0; i < SLOT_INDEXES_MAX; i++)
        if (config_has_slot(settings, (uint8_t)i)) printf(" %u", i);
    printf("\n");
}

/* What members sign. */
static void proposal_digest(struct digest *ret, const struct proposal *change)
{
    static const uint8_t tag = TAG_SETTINGS;
    const struct bytes parts[3] = {
        {&tag, 1}, {change->address, ADDRESS_BYTES}, {change->body, change->body_len}};

    crypto_hash(ret, parts, 3);
}

/* ---- commands -------------------------------------------------------------------------------- */

static enum status propose(const struct flags *flags, struct error_line *error)
{
    struct proposal change = {.until = flags->until, .signatures = json_object()};
    struct writer writer = writer_make(change.body, sizeof change.body);
    struct config_settings *settings = &change.settings;

    if (strlen(flags->rollup) >= sizeof change.rollup ||
        base58_decode(change.address, BASE58_ROLLUP, flags->rollup) != OK)
        return error_line_set(error, ERR_CONFIG, "--rollup: expected sr1...");
    if (flags->until == 0)
        return error_line_set(error, ERR_CONFIG, "--until: expected a level some days ahead");
    memcpy(change.rollup, flags->rollup, strlen(flags->rollup) + 1);
    enum status status =
        dsn_read_payload(settings, flags->mode, &flags->publishers, &flags->slots, error);
    if (status != OK) return status;
    settings->number = flags->number;
    settings->from = flags->from;
    settings->notice = flags->notice;
    writer_u32(&writer, change.until);
    config_settings_encode(&writer, settings);
    change.body_len = writer.len;
    status = proposal_save(&change, flags->output, error);
    if (status == OK) proposal_print(&change);
    json_decref(change.signatures);
    return status;
}

static enum status sign(const struct flags *flags, const char *path, struct error_line *error)
{
    static struct committee_file file;
    uint8_t seed[KEY_SEED_BYTES];
    struct proposal change;
    struct public_key key;
    struct secret_key secret;
    struct signature signature;
    struct digest digest;
    char hex[2 * sizeof signature.bytes + 1], number[16];
    uint32_t member = 0;

    enum status status = committee_file_load(&file, flags->committee, error);
    if (status == OK) status = key_file_read(seed, flags->key, error);
    if (status == OK) status = proposal_load(&change, path, error);
    if (status != OK) return status;
    crypto_key_pair(&key, &secret, seed);
    while (member < file.committee.count &&
           memcmp(&file.committee.members[member].key, &key, sizeof key) != 0)
        member++;
    if (member == file.committee.count) {
        json_decref(change.signatures);
        return error_line_set(error, ERR_CONFIG, "--key: %s: no member has this key", flags->key);
    }
    proposal_digest(&digest, &change);
    crypto_sign(&signature, SCOPE_SETTINGS, &digest, &secret);
    hex_encode(hex, signature.bytes, sizeof signature.bytes);
    snprintf(number, sizeof number, "%u", member + 1);
    json_object_set_new(change.signatures, number, json_string(hex));
    proposal_print(&change);
    status = proposal_save(&change, path, error);
    if (status == OK)
        printf("signed by member %s, %zu in all\n", number, json_object_size(change.signatures));
    json_decref(change.signatures);
    return status;
}

/* The good signatures in the file, by ascending member; what they weigh. */
static stake_t collect(struct quorum *ret_quorum,
                       const struct proposal *change,
                       const struct committee *committee)
{
    struct digest digest;
    stake_t stake = 0;

    proposal_digest(&digest, change);
    ret_quorum->count = 0;
    for (uint32_t i = 0; i < committee->count && stake < committee->quorum; i++) {
        struct signature *signature = &ret_quorum->signatures[ret_quorum->count];
        char number[16];
        snprintf(number, sizeof number, "%u", i + 1);
        const char *hex = json_string_value(json_object_get(change->signatures, number));
        if (hex == NULL || !hex_decode(signature->bytes, sizeof signature->bytes, hex, strlen(hex)))
            continue;
        if (!crypto_verify(SCOPE_SETTINGS, &digest, &committee->members[i].key, signature))
            continue;
        ret_quorum->signers[ret_quorum->count++] = (uint8_t)i;
        stake += committee->members[i].stake;
    }
    return stake;
}

static enum status message(const struct flags *flags, const char *path, struct error_line *error)
{
    static struct committee_file file;
    static struct quorum quorum;
    uint8_t bytes[INBOX_MESSAGE_BYTES_MAX];
    char hex[2 * sizeof bytes + 1];
    struct writer writer = writer_make(bytes, sizeof bytes);
    struct proposal change;

    enum status status = committee_file_load(&file, flags->committee, error);
    if (status == OK) status = proposal_load(&change, path, error);
    if (status != OK) return status;
    const stake_t stake = collect(&quorum, &change, &file.committee);
    json_decref(change.signatures);
    if (stake < file.committee.quorum)
        return error_line_set(error, ERR_MISSING,
                              "%s: signed by a stake of %" PRIu64 ", and %" PRIu64 " are needed",
                              path, (uint64_t)stake, (uint64_t)file.committee.quorum);
    writer_u8(&writer, 0);
    writer_copy(&writer, change.address, ADDRESS_BYTES);
    writer_u8(&writer, TAG_SETTINGS);
    writer_copy(&writer, change.body, change.body_len);
    quorum_encode(&writer, &quorum);
    CHECK(!writer.failed);
    hex_encode(hex, bytes, writer.len);
    printf("%s\n", hex);
    return OK;
}

static int finish(const struct config_program *program,
                  struct flags *flags,
                  enum status status,
                  const struct error_line *error)
{
    config_free(flags, program);
    return status == OK ? EXIT_SUCCESS : dsn_fail(program->name, error, status);
}

int dsn_settings_propose(int argc, char **argv)
{
    struct flags flags = {.number = 0};
    struct error_line error = {""};
    const int code = config_start(&flags, NULL, &propose_program, argc, argv);

    return code != CONFIG_RUN ? code
                              : finish(&propose_program, &flags, propose(&flags, &error), &error);
}

int dsn_settings_sign(int argc, char **argv)
{
    struct flags flags = {.number = 0};
    struct config_arguments files;
    struct error_line error = {""};
    const int code = config_start(&flags, &files, &sign_program, argc, argv);

    if (code != CONFIG_RUN) return code;
    const enum status status = files.count == 1
                                   ? sign(&flags, files.items[0], &error)
                                   : error_line_set(&error, ERR_CONFIG, "expected CHANGE.json");
    return finish(&sign_program, &flags, status, &error);
}

int dsn_settings_message(int argc, char **argv)
{
    struct flags flags = {.number = 0};
    struct config_arguments files;
    struct error_line error = {""};
    const int code = config_start(&flags, &files, &message_program, argc, argv);

    if (code != CONFIG_RUN) return code;
    const enum status status = files.count == 1
                                   ? message(&flags, files.items[0], &error)
                                   : error_line_set(&error, ERR_CONFIG, "expected CHANGE.json");
    return finish(&message_program, &flags, status, &error);
}
