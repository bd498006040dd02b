#include "common/membership/committee_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/config/config.h"
#include "common/format/format.h"
#include "common/format/lanes.h"
#include "common/json_hex.h"
#include "common/json_parse.h"

/* A hundred authorities take about 60 KB. */
#define FILE_BYTES_MAX (1024u * 1024u)

const char *const commit_rule_names[] = {"bullshark", "shoal", "shoal-fast", "all-anchors", NULL};

const char *commit_rule_named(const char *name)
{
    for (size_t i = 0; name != NULL && commit_rule_names[i] != NULL; i++)
        if (strcmp(commit_rule_names[i], name) == 0) return commit_rule_names[i];
    return NULL;
}

/* What is being read and where, for error lines. */
struct place {
    const char *file;
    char field[64]; /* "authorities[2].", or empty at the top */
    struct error_line *error;
};

static enum status fail(const struct place *place, const char *field, const char *why)
{
    return error_line_set(place->error, ERR_CONFIG, "%s: %s%s: %s", place->file, place->field,
                          field, why);
}

/* For a field that takes an integer. A value that only looks like one gets the cause. */
static enum status fail_integer(const struct place *place,
                                const char *field,
                                const json_t *value,
                                const char *expected)
{
    char why[128];

    snprintf(why, sizeof why, "%s%s", expected,
             json_is_string(value) ? ", as a number without quotes"
             : json_is_real(value) ? ", without a decimal point or exponent"
                                   : "");
    return fail(place, field, why);
}

/* Refuses keys that are not in `fields`, a list that ends with NULL. The first `optional` may be missing. */
static enum status check_fields(const struct place *place,
                                json_t *object,
                                const char *const *fields,
                                size_t optional)
{
    const char *key;
    json_t *value;

    json_object_foreach(object, key, value)
    {
        size_t i = 0;
        while (fields[i] != NULL && strcmp(fields[i], key) != 0) {
            i++;
        }
        if (fields[i] == NULL) return fail(place, key, "unknown field");
    }
    for (size_t i = optional; fields[i] != NULL; i++) {
        if (json_object_get(object, fields[i]) == NULL) return fail(place, fields[i], "missing");
    }
    return OK;
}

static enum status read_hex(const struct place *place,
                            const json_t *object,
                            const char *field,
                            uint8_t ret[32])
{
    const json_t *value = json_object_get(object, field);
    if (!json_is_string(value) ||
        !text_hex_decode(
            ret, 32,
            (struct bytes){(const uint8_t *)json_string_value(value), json_string_length(value)})) {
        return fail(place, field, "expected 64 hex digits");
    }
    return OK;
}

static enum status read_key(const struct place *place,
                            const json_t *object,
                            const char *field,
                            struct public_key *ret)
{
    enum status status = read_hex(place, object, field, ret->bytes);
    if (status == OK && !crypto_key_is_valid(ret)) {
        status = fail(place, field, "not an Ed25519 public key");
    }
    return status;
}

static enum status read_address(const struct place *place,
                                const json_t *object,
                                const char *field,
                                struct address *ret)
{
    const json_t *value = json_object_get(object, field);
    if (!json_is_string(value) || address_parse(ret, json_string_value(value)) != OK) {
        return fail(place, field, "expected \"host:port\"");
    }
    return OK;
}

bool authority_name_is_valid(const char *name)
{
    static const char allowed[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.";
    const size_t len = strlen(name);

    return len > 0 && len < AUTHORITY_NAME_BYTES_MAX && strspn(name, allowed) == len;
}

static enum status read_name(const struct place *place, const json_t *object, char *ret)
{
    const char *name = json_string_value(json_object_get(object, "name"));

    if (name == NULL || !authority_name_is_valid(name))
        return fail(place, "name", "expected " AUTHORITY_NAME_EXPECTED);
    memcpy(ret, name, strlen(name) + 1);
    return OK;
}

static enum status read_authority(const struct place *place,
                                  json_t *object,
                                  struct committee_file *file,
                                  uint32_t index)
{
    static const char *const fields[] = {"offline_key",
                                         "name",
                                         "key",
                                         "network_key",
                                         "stake",
                                         "primary_address",
                                         "export_address",
                                         "transactions_address",
                                         "worker_address",
                                         "http_address",
                                         NULL};
    struct member *member = &file->committee.members[index];
    struct authority_entry *entry = &file->entries[index];
    enum status status;

    if (!json_is_object(object)) return fail(place, "", "expected an object");
    if ((status = check_fields(place, object, fields, 1)) != OK) return status;
    if ((status = read_name(place, object, entry->name)) != OK) return status;
    if ((status = read_key(place, object, "key", &member->key)) != OK) return status;
    if ((status = read_key(place, object, "network_key", &member->network_key)) != OK) {
        return status;
    }

    entry->has_offline_key = json_object_get(object, "offline_key") != NULL;
    if (entry->has_offline_key)
        status = read_key(place, object, "offline_key", &entry->offline_key);
    if (status != OK) return status;

    const json_t *stake = json_object_get(object, "stake");
    json_int_t value = json_integer_value(stake);
    if (!json_is_integer(stake) || value < 1 || value > UINT32_MAX) {
        return fail_integer(place, "stake", stake, "expected 1..4294967295");
    }
    member->stake = (uint32_t)value;

    const struct {
        const char *field;
        struct address *ret;
    } addresses[] = {
        {"primary_address", &entry->primary},
        {"export_address", &entry->exporter},
        {"transactions_address", &entry->transactions},
        {"worker_address", &entry->worker},
        {"http_address", &entry->http},
    };
    for (size_t i = 0; i < sizeof addresses / sizeof addresses[0]; i++) {
        status = read_address(place, object, addresses[i].field, addresses[i].ret);
        if (status != OK) return status;
    }
    return OK;
}

/* All keys in a row, three of each member; NULL for one that it has not. */
static const struct public_key *key_at(const struct committee_file *file, uint32_t index)
{
    const struct member *member = &file->committee.members[index / 3];
    const struct authority_entry *entry = &file->entries[index / 3];

    if (index % 3 == 2) return entry->has_offline_key ? &entry->offline_key : NULL;
    return index % 3 == 0 ? &member->key : &member->network_key;
}

/* Each has a name of its own, and keys of its own for each use: what signs headers signs no connections. */
static enum status check_distinct(const struct place *place, const struct committee_file *file)
{
    static const char *const fields[] = {"key", "network_key", "offline_key"};
    const uint32_t count = file->committee.count;

    for (uint32_t i = 1; i < count; i++) {
        for (uint32_t j = 0; j < i; j++) {
            if (strcmp(file->entries[i].name, file->entries[j].name) != 0) continue;
            return error_line_set(place->error, ERR_CONFIG,
                                  "%s: authorities[%u].name: same as authorities[%u].name",
                                  place->file, i, j);
        }
    }
    for (uint32_t i = 1; i < 3 * count; i++) {
        for (uint32_t j = 0; j < i; j++) {
            const struct public_key *a = key_at(file, i), *b = key_at(file, j);

            if (a == NULL || b == NULL || memcmp(a, b, sizeof *a) != 0) continue;
            return error_line_set(place->error, ERR_CONFIG,
                                  "%s: authorities[%u].%s: same as authorities[%u].%s", place->file,
                                  i / 3, fields[i % 3], j / 3, fields[j % 3]);
        }
    }
    return OK;
}

static enum status read_quota(const struct place *place,
                              json_t *object,
                              struct committee_file *file)
{
    static const char *const fields[] = {"held_bytes", "daily_bytes", "burst_bytes", "namespace",
                                         NULL};
    const struct quota_field *field;
    char expected[64];

    if (!json_is_object(object)) return fail(place, "", "expected an object");
    const enum status status = check_fields(place, object, fields, 3);
    if (status != OK) return status;
    const json_t *ns = json_object_get(object, "namespace");
    snprintf(expected, sizeof expected, "expected 0..%u", file->last_namespace);
    if (!json_is_integer(ns) || (uint64_t)json_integer_value(ns) > file->last_namespace)
        return fail_integer(place, "namespace", ns, expected);
    struct quota *quota = &file->quotas[json_integer_value(ns)];
    if (quota_is_set(quota)) return fail(place, "namespace", "has a quota above");

    for (size_t i = 0; (field = quota_field(i)) != NULL; i++) {
        const json_t *value = json_object_get(object, field->name);
        const uint64_t bytes = (uint64_t)json_integer_value(value);

        snprintf(expected, sizeof expected, "expected %" PRIu64 "..%" PRIu64, field->min,
                 field->max);
        if (value != NULL && (bytes < field->min || bytes > field->max))
            return fail_integer(place, field->name, value, expected);
        quota_set(quota, field, bytes);
    }
    if (quota->daily_bytes == 0 && quota->burst_bytes > 0)
        return fail(place, "burst_bytes", "needs daily_bytes");
    return quota_is_set(quota) ? OK : fail(place, "held_bytes", "missing, and so is daily_bytes");
}

static enum status read_quotas(struct place *place, json_t *quotas, struct committee_file *file)
{
    enum status status = OK;

    if (quotas != NULL && json_array_size(quotas) == 0)
        return fail(place, "quotas", "expected a list that is not empty");
    for (size_t i = 0; status == OK && i < json_array_size(quotas); i++) {
        snprintf(place->field, sizeof place->field, "quotas[%zu].", i);
        status = read_quota(place, json_array_get(quotas, i), file);
    }
    place->field[0] = '\0';
    return status;
}

static enum status read_lanes(struct place *place, const json_t *lanes, struct committee_file *file)
{
    file->lanes = 0;
    if (lanes == NULL) return OK;
    if (json_integer_value(lanes) < 2 || json_integer_value(lanes) > LANES_MAX)
        return fail_integer(place, "lanes", lanes, "expected 2..4");
    if (file->commit_rule != commit_rule_named(LANES_COMMIT_RULE))
        return fail(place, "commit_rule",
                    "expected " LANES_COMMIT_RULE ", because the file has lanes");
    file->lanes = (uint32_t)json_integer_value(lanes);
    return OK;
}

static enum status read_lane_windows(struct place *place,
                                     const json_t *windows,
                                     struct committee_file *file)
{
    if (windows == NULL) return OK;
    if (!json_is_string(windows) || strcmp(json_string_value(windows), LANE_WINDOWS_SCALED) != 0)
        return fail(place, "lane_windows", "expected \"" LANE_WINDOWS_SCALED "\"");
    if (file->lanes == 0) return fail(place, "lane_windows", "needs lanes");
    file->has_scaled_windows = true;
    return OK;
}

static enum status read_root(struct place *place, json_t *root, struct committee_file *file)
{
    static const char *const fields[] = {
        "commit_rule", "header_bytes", "lanes", "lane_windows", "namespaces",
        "quotas",      "network",      "epoch", "authorities",  NULL};
    enum status status;

    if (!json_is_object(root)) return fail(place, "top level", "expected an object");
    if (json_object_get(root, "network") == NULL &&
        json_is_object(json_object_get(root, "authorities")))
        return fail(place, "network",
                    "missing; this is a file of the Narwhal-based DSN, which cannot be converted: "
                    "make new keys and a new file with dsn committee new, or join and propose");
    if ((status = check_fields(place, root, fields, 6)) != OK) return status;
    if ((status = read_hex(place, root, "network", file->committee.network)) != OK) return status;

    const json_t *epoch = json_object_get(root, "epoch");
    if (!json_is_integer(epoch) || json_integer_value(epoch) < 0) {
        return fail_integer(place, "epoch", epoch, "expected 0..9223372036854775807");
    }
    file->committee.epoch = (uint64_t)json_integer_value(epoch);

    const json_t *rule = json_object_get(root, "commit_rule");
    file->commit_rule = commit_rule_named(json_string_value(rule));
    if (rule != NULL && file->commit_rule == NULL)
        return fail(place, "commit_rule", "expected " COMMIT_RULE_EXPECTED);

    const json_t *header = json_object_get(root, "header_bytes");
    if (header != NULL && (json_integer_value(header) <= HEADER_PAYLOAD_BYTES_MAX ||
                           json_integer_value(header) > HEADER_RAISED_BYTES_MAX))
        return fail_integer(place, "header_bytes", header, "expected 2097153..8388608");
    file->header_bytes = (uint32_t)json_integer_value(header);

    if ((status = read_lanes(place, json_object_get(root, "lanes"), file)) != OK) return status;
    status = read_lane_windows(place, json_object_get(root, "lane_windows"), file);
    if (status != OK) return status;

    const json_t *namespaces = json_object_get(root, "namespaces");
    const json_int_t last_namespace =
        json_integer_value(namespaces) > 1 ? json_integer_value(namespaces) - 1 : 0;
    if (namespaces != NULL && (last_namespace == 0 || last_namespace >= NAMESPACES_MAX))
        return fail_integer(place, "namespaces", namespaces, "expected 2..32");
    file->last_namespace = (namespace_t)last_namespace;
    if ((status = read_quotas(place, json_object_get(root, "quotas"), file)) != OK) return status;

    const json_t *authorities = json_object_get(root, "authorities");
    size_t count = json_array_size(authorities);
    if (!json_is_array(authorities) || count < 1 || count > AUTHORITIES_MAX) {
        return fail(place, "authorities", "expected a list of 1..100 authorities");
    }
    file->committee.count = (uint32_t)count;
    for (uint32_t i = 0; i < count; i++) {
        snprintf(place->field, sizeof place->field, "authorities[%u].", i);
        status = read_authority(place, json_array_get(authorities, i), file, i);
        if (status != OK) return status;
    }
    place->field[0] = '\0';

    if ((status = check_distinct(place, file)) != OK) return status;
    if (committee_finish(&file->committee) != OK) {
        return fail(place, "authorities",
                    "stakes must sum to less than 4294967296, and 60 members must reach a quorum");
    }
    return OK;
}

/* Takes `root` over. */
static enum status take_json(struct committee_file *ret,
                             const char *name,
                             json_t *root,
                             struct error_line *error)
{
    struct committee_file *file = calloc(1, sizeof *file);
    CHECK(file != NULL);
    struct place place = {.file = name, .field = "", .error = error};
    enum status status = read_root(&place, root, file);
    if (status == OK) *ret = *file;
    free(file);
    json_decref(root);
    return status;
}

/* Plain JSON only: this also reads the text inside a change, which every release must judge alike. */
enum status committee_file_parse(struct committee_file *ret,
                                 const char *name,
                                 const char *text,
                                 size_t len,
                                 struct error_line *error)
{
    json_error_t json_error;
    json_t *root =
        json_parse(&json_error, (struct bytes){(const uint8_t *)text, len}, JSON_REJECT_DUPLICATES);
    if (root == NULL) {
        return error_line_set(error, ERR_MALFORMED, "%s:%d: %s", name, json_error.line,
                              error_line_unquoted(json_error.text));
    }
    return take_json(ret, name, root, error);
}

enum status committee_file_of_change(struct committee_file *ret,
                                     const struct change *change,
                                     struct error_line *error)
{
    char name[48];

    snprintf(name, sizeof name, "the committee of epoch %llu",
             (unsigned long long)change->next.epoch);
    const enum status status =
        committee_file_parse(ret, name, (const char *)change->file.data, change->file.len, error);
    if (status != OK || digest_equal(&ret->committee.digest, &change->next.digest)) return status;
    return error_line_set(error, ERR_CONFIG, "%s: its file and its record differ", name);
}

namespace_t committee_file_last_namespace(const struct change *change)
{
    struct committee_file *file = malloc(sizeof *file);
    struct error_line unused;

    CHECK(file != NULL);
    const namespace_t last =
        committee_file_of_change(file, change, &unused) == OK ? file->last_namespace : 0;
    free(file);
    return last;
}

enum status committee_file_load(struct committee_file *ret,
                                const char *path,
                                struct error_line *error)
{
    FILE *stream = fopen(path, "re");
    if (stream == NULL) return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));

    json_t *root = NULL;
    const enum status status = text_json_read(&root, path, stream, FILE_BYTES_MAX, error);
    fclose(stream);
    return status == OK ? take_json(ret, path, root, error) : status;
}

static void set_hex(json_t *object, const char *field, const void *data, size_t len)
{
    json_object_set_new(object, field, json_hex(data, len));
}

static void set_address(json_t *object, const char *field, const struct address *address)
{
    char text[ADDRESS_TEXT_BYTES_MAX];
    address_format(text, address);
    json_object_set_new(object, field, json_string(text));
}

static json_t *authority_json(const struct committee_file *file, uint32_t index)
{
    const struct member *member = &file->committee.members[index];
    const struct authority_entry *entry = &file->entries[index];
    json_t *object = json_object();

    json_object_set_new(object, "name", json_string(entry->name));
    set_hex(object, "key", member->key.bytes, sizeof member->key.bytes);
    set_hex(object, "network_key", member->network_key.bytes, sizeof member->network_key.bytes);
    if (entry->has_offline_key)
        set_hex(object, "offline_key", &entry->offline_key, sizeof entry->offline_key);
    json_object_set_new(object, "stake", json_integer(member->stake));
    set_address(object, "primary_address", &entry->primary);
    set_address(object, "export_address", &entry->exporter);
    set_address(object, "transactions_address", &entry->transactions);
    set_address(object, "worker_address", &entry->worker);
    set_address(object, "http_address", &entry->http);
    return object;
}

static json_t *quotas_json(const struct committee_file *file)
{
    json_t *quotas = json_array();
    const struct quota_field *field;

    for (namespace_t ns = 0; ns <= file->last_namespace; ns++) {
        if (!quota_is_set(&file->quotas[ns])) continue;
        json_t *object = json_object();

        json_object_set_new(object, "namespace", json_integer(ns));
        for (size_t i = 0; (field = quota_field(i)) != NULL; i++) {
            const uint64_t bytes = quota_get(&file->quotas[ns], field);

            if (bytes > 0)
                json_object_set_new(object, field->name, json_integer((json_int_t)bytes));
        }
        json_array_append_new(quotas, object);
    }
    return quotas;
}

static bool has_quotas(const struct committee_file *file)
{
    for (namespace_t ns = 0; ns <= file->last_namespace; ns++)
        if (quota_is_set(&file->quotas[ns])) return true;
    return false;
}

const char *committee_file_later_field(const struct committee_file *file)
{
    if (file->has_scaled_windows) return "lane_windows";
    if (file->lanes > 1) return "lanes";
    if (has_quotas(file)) return "quotas";
    if (file->last_namespace > 0) return "namespaces";
    return file->header_bytes > HEADER_PAYLOAD_BYTES_MAX ? "header_bytes" : NULL;
}

char *committee_file_text(const struct committee_file *file)
{
    json_t *root = json_object();
    json_t *authorities = json_array();

    set_hex(root, "network", file->committee.network, sizeof file->committee.network);
    json_object_set_new(root, "epoch", json_integer((json_int_t)file->committee.epoch));
    if (file->commit_rule != NULL)
        json_object_set_new(root, "commit_rule", json_string(file->commit_rule));
    if (file->header_bytes > HEADER_PAYLOAD_BYTES_MAX)
        json_object_set_new(root, "header_bytes", json_integer(file->header_bytes));
    if (file->lanes > 1) json_object_set_new(root, "lanes", json_integer(file->lanes));
    if (file->has_scaled_windows)
        json_object_set_new(root, "lane_windows", json_string(LANE_WINDOWS_SCALED));
    if (file->last_namespace > 0)
        json_object_set_new(root, "namespaces", json_integer(file->last_namespace + 1));
    if (has_quotas(file)) json_object_set_new(root, "quotas", quotas_json(file));
    for (uint32_t i = 0; i < file->committee.count; i++) {
        json_array_append_new(authorities, authority_json(file, i));
    }
    json_object_set_new(root, "authorities", authorities);

    char *text = json_dumps(root, JSON_INDENT(2));
    CHECK(text != NULL);
    json_decref(root);
    size_t len = strlen(text);
    char *line = realloc(text, len + 2);
    CHECK(line != NULL);
    memcpy(line + len, "\n", 2);
    return line;
}

enum status committee_file_save(const struct committee_file *file,
                                const char *path,
                                struct error_line *error)
{
    char *text = committee_file_text(file);
    const enum status status =
        file_replace(path, (struct bytes){(uint8_t *)text, strlen(text)}, error);

    free(text);
    return status;
}

bool committee_file_warning(struct error_line *ret, const struct committee_file *file)
{
    stake_t faulty = file->committee.validity - 1;

    for (uint32_t i = 0; i < file->committee.count; i++) {
        uint32_t stake = file->committee.members[i].stake;
        if (stake <= faulty) continue;
        error_line_set(ret, OK,
                       "authorities[%u] (%s): stake %u exceeds F = %llu: the network stops with it",
                       i, file->entries[i].name, stake, (unsigned long long)faulty);
        return true;
    }
    return false;
}

enum status committee_file_find(authority_t *ret,
                                const struct committee_file *file,
                                const struct public_key *key)
{
    for (uint32_t i = 0; i < file->committee.count; i++) {
        if (memcmp(&file->committee.members[i].key, key, sizeof *key) == 0) {
            *ret = (authority_t)i;
            return OK;
        }
    }
    return ERR_NOT_FOUND;
}

enum status committee_file_named(authority_t *ret,
                                 const struct committee_file *file,
                                 const char *name)
{
    for (authority_t i = 0; i < file->committee.count; i++) {
        if (strcmp(file->entries[i].name, name) != 0) continue;
        *ret = i;
        return OK;
    }
    return ERR_NOT_FOUND;
}

bool committee_file_same(const struct committee_file *a,
                         authority_t of_a,
                         const struct committee_file *b,
                         authority_t of_b)
{
    json_t *one = authority_json(a, of_a);
    json_t *other = authority_json(b, of_b);
    const bool same = json_equal(one, other);

    json_decref(one);
    json_decref(other);
    return same;
}

char *committee_file_member_text(const struct committee_file *file, authority_t member)
{
    json_t *object = authority_json(file, member);
    char *text = json_dumps(object, JSON_INDENT(2));

    CHECK(text != NULL);
    json_decref(object);
    return text;
}
