#include "common/config/directory_label.h"

#include <errno.h>
#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "common/config/text_file.h"

#define LABEL_BYTES_MAX 4096u
#define HEX_BYTES       (2 * sizeof(struct digest) + 1)

static enum status malformed(const char *directory, struct error_line *error)
{
    return error_line_set(error, ERR_CORRUPT,
                          "%s/" DIRECTORY_LABEL_FILE
                          ": expected JSON with kind, version, network, epoch and committee",
                          directory);
}

static enum status check_network(const struct directory_label *expected,
                                 json_t *json,
                                 struct error_line *error)
{
    char own_network[HEX_BYTES], own_digest[HEX_BYTES];
    const char *network, *digest;
    json_int_t epoch;

    if (json_unpack(json, "{s:s, s:I, s:s}", "network", &network, "epoch", &epoch, "committee",
                    &digest) != 0)
        return malformed(expected->directory, error);
    const struct committee *known = lineage_committee(expected->lineage, (uint64_t)epoch);
    const struct committee *own = known != NULL ? known : lineage_first(expected->lineage);
    hex_encode(own_network, own->network, sizeof own->network);
    hex_encode(own_digest, own->digest.bytes, sizeof own->digest.bytes);
    if (strcmp(network, own_network) == 0 && (known == NULL || strcmp(digest, own_digest) == 0))
        return OK;
    return error_line_set(error, ERR_CONFIG,
                          "%s: the %s belongs to network %.16s (committee %.16s), but --committee "
                          "is network %.16s (committee %.16s); use another directory",
                          expected->directory, expected->kind, network, digest, own_network,
                          own_digest);
}

static enum status check_json(const struct directory_label *expected,
                              json_t *json,
                              struct error_line *error)
{
    const char *kind;
    json_int_t version;

    if (json_unpack(json, "{s:s, s:I}", "kind", &kind, "version", &version) != 0)
        return malformed(expected->directory, error);
    if (strcmp(kind, expected->kind) != 0)
        return error_line_set(error, ERR_CONFIG,
                              "%s: holds data of kind \"%.32s\", expected \"%s\"",
                              expected->directory, kind, expected->kind);
    if (version != expected->version)
        return error_line_set(
            error, ERR_CONFIG, "%s: the %s has format version %lld, and this program reads %u",
            expected->directory, expected->kind, (long long)version, expected->version);
    return check_network(expected, json, error);
}

enum status directory_label_check(const struct directory_label *expected, struct error_line *error)
{
    char path[PATH_MAX];
    struct text_file file;

    (void)snprintf(path, sizeof path, "%s/" DIRECTORY_LABEL_FILE, expected->directory);
    if (access(path, F_OK) != 0 && (errno == ENOENT || errno == ENOTDIR)) return ERR_NOT_FOUND;
    enum status status = text_file_read(&file, path, LABEL_BYTES_MAX, false, error);
    if (status != OK) return status;
    json_t *json = json_loadb(file.text, file.len, 0, NULL);
    text_file_free(&file);
    status = check_json(expected, json, error);
    json_decref(json);
    return status;
}

enum status directory_label_write(const struct directory_label *label, struct error_line *error)
{
    const struct committee *first = lineage_first(label->lineage);
    char path[PATH_MAX], text[LABEL_BYTES_MAX], network[HEX_BYTES], digest[HEX_BYTES];

    hex_encode(network, first->network, sizeof first->network);
    hex_encode(digest, first->digest.bytes, sizeof first->digest.bytes);
    (void)snprintf(path, sizeof path, "%s/" DIRECTORY_LABEL_FILE, label->directory);
    (void)snprintf(text, sizeof text,
                   "{\"kind\": \"%s\", \"version\": %u, \"network\": \"%s\", \"epoch\": %llu, "
                   "\"committee\": \"%s\"}\n",
                   label->kind, label->version, network, (unsigned long long)first->epoch, digest);
    return file_replace(path, (struct bytes){(const uint8_t *)text, strlen(text)}, error);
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
