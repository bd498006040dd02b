#include "common/config/directory_label.h"

#include <errno.h>
#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "common/config/text_file.h"

#define LABEL_BYTES_MAX 4096u
#define KIND_BYTES      64u
#define HEX_BYTES       (2 * sizeof(struct digest) + 1)

static enum status malformed(const struct label_file *label, struct error_line *error)
{
    return error_line_set(error, ERR_CORRUPT,
                          "%s: expected JSON with kind, version, network, epoch and committee",
                          label->path);
}

static enum status read_json(struct network_name *ret,
                             const struct label_file *label,
                             json_t *json,
                             struct error_line *error)
{
    const char *kind, *id, *committee;
    json_int_t version, epoch;

    if (json_unpack(json, "{s:s, s:I}", "kind", &kind, "version", &version) != 0)
        return malformed(label, error);
    if (strcmp(kind, label->kind) != 0)
        return error_line_set(error, ERR_CONFIG,
                              "%s: names data of kind \"%.32s\", expected \"%s\"", label->path,
                              kind, label->kind);
    if (version != label->version)
        return error_line_set(error, ERR_CONFIG,
                              "%s: the %s has format version %lld, and this program reads %u",
                              label->path, label->kind, (long long)version, label->version);
    if (json_unpack(json, "{s:s, s:I, s:s}", "network", &id, "epoch", &epoch, "committee",
                    &committee) != 0 ||
        !hex_decode(ret->id.bytes, sizeof ret->id, id, strlen(id)) ||
        !hex_decode(ret->committee.bytes, sizeof ret->committee, committee, strlen(committee)))
        return malformed(label, error);
    ret->epoch = (uint64_t)epoch;
    return OK;
}

enum status label_file_read(struct network_name *ret,
                            const struct label_file *label,
                            struct error_line *error)
{
    struct text_file file;

    *ret = (struct network_name){.epoch = 0};
    if (access(label->path, F_OK) != 0 && (errno == ENOENT || errno == ENOTDIR))
        return ERR_NOT_FOUND;
    enum status status = text_file_read(&file, label->path, LABEL_BYTES_MAX, false, error);
    if (status != OK) return status;
    json_t *json = text_json_parse((struct bytes){(const uint8_t *)file.text, file.len}, 0,
                                   label->path, error);
    text_file_free(&file);
    if (json == NULL) return ERR_CORRUPT;
    status = read_json(ret, label, json, error);
    json_decref(json);
    return status;
}

enum status label_file_write(const struct label_file *label,
                             const struct network_name *name,
                             struct error_line *error)
{
    char text[LABEL_BYTES_MAX], id[HEX_BYTES], committee[HEX_BYTES];

    hex_encode(id, name->id.bytes, sizeof name->id);
    hex_encode(committee, name->committee.bytes, sizeof name->committee);
    json_t *json = json_pack("{s:s, s:I, s:s, s:I, s:s}", "kind", label->kind, "version",
                             (json_int_t)label->version, "network", id, "epoch",
                             (json_int_t)name->epoch, "committee", committee);
    const size_t len = json_dumpb(json, text, sizeof text, 0);
    json_decref(json);
    CHECK(len > 0 && len < sizeof text);
    text[len] = '\n';
    return file_replace(label->path, (struct bytes){(const uint8_t *)text, len + 1}, error);
}

static struct label_file file_of(char path[PATH_MAX],
                                 char kind[KIND_BYTES],
                                 const struct directory_label *label)
{
    const namespace_t ns = lineage_namespace(label->lineage);

    (void)snprintf(kind, KIND_BYTES, "%s of namespace %u", label->kind, ns);
    (void)snprintf(path, PATH_MAX, "%s/" DIRECTORY_LABEL_FILE, label->directory);
    return (struct label_file){path, ns > 0 ? kind : label->kind, label->version};
}

enum status directory_label_check(const struct directory_label *expected, struct error_line *error)
{
    char path[PATH_MAX], kind[KIND_BYTES];
    const struct label_file file = file_of(path, kind, expected);
    struct network_name found;
    struct error_line line;

    const enum status status = label_file_read(&found, &file, error);
    if (status != OK) return status;
    const struct network_name own = network_name_at(expected->lineage, found.epoch);
    if (network_name_check(&found, &own, expected->kind, &line) == OK) return OK;
    return error_line_set(error, ERR_CONFIG, "%s: the %s; use another directory or --committee",
                          expected->directory, line.text);
}

enum status directory_label_write(const struct directory_label *label, struct error_line *error)
{
    char path[PATH_MAX], kind[KIND_BYTES];
    const struct label_file file = file_of(path, kind, label);
    const struct network_name name = network_name_of(lineage_first(label->lineage));

    return label_file_write(&file, &name, error);
}

bool committee_hex_is_foreign(const struct lineage *lineage, const char *hex)
{
    const struct committee *committee;
    struct digest digest;

    if (hex == NULL || lineage_first(lineage)->epoch > 0) return false;
    if (!hex_decode(digest.bytes, sizeof digest.bytes, hex, strlen(hex))) return true;
    for (uint64_t epoch = 0; (committee = lineage_committee(lineage, epoch)) != NULL; epoch++)
        if (digest_equal(&committee->digest, &digest)) return false;
    return true;
}
