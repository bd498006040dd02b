#include "cli/snapshot/saved.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/output.h"
#include "common/format/format.h"
#include "proto/proto.h"

/* The first byte of an encoded SubDag: the tag of its id. */
#define SUBDAG_ID_TAG 0x08u

/* As the length of an item, its first four bytes are above SAVED_ITEM_BYTES_MAX. */
#define MAGIC        "DSNSAVED"
#define MAGIC_BYTES  (sizeof MAGIC - 1)

#define DRAFT_SUFFIX ".part"

struct saved {
    FILE *file;
    uint8_t *item;
    size_t capacity;
    struct digest digest; /* of all items so far */
    bool is_sealed;
    bool has_header;
    struct network_name network;
    uint8_t prefix[4];   /* of the next item */
    size_t prefix_len;   /* read already */
    bool has_read_ahead; /* the next saved_read returns these two */
    enum status ahead_status;
    struct bytes ahead;
};

static struct saved *saved_new(FILE *file)
{
    struct saved *saved = calloc(1, sizeof *saved);

    CHECK(saved != NULL);
    saved->file = file;
    return saved;
}

static void add_digest(struct saved *saved, struct bytes subdag)
{
    const struct bytes parts[2] = {{saved->digest.bytes, sizeof saved->digest.bytes}, subdag};
    struct digest digest;

    crypto_hash(&digest, parts, 2);
    saved->digest = digest;
}

/* Version 1 begins with a length, which can look like gzip's first bytes. Its next byte tells them apart. */
static enum status check_uncompressed(struct saved *saved,
                                      const char *path,
                                      struct error_line *error)
{
    static const struct {
        const char *magic;
        const char *format;
        const char *command;
    } packers[] = {
        {"\x1f\x8b\x08", "gzip", "gzip -dc"},
        {"\x28\xb5\x2f\xfd", "zstd", "zstd -dc"},
        {"\x50\x2a\x4d\x18", "zstd", "zstd -dc"}, /* as pzstd writes it */
        {"\xfd\x37\x7a\x58", "xz", "xz -dc"},
        {"BZh", "bzip2", "bzip2 -dc"},
        {"\x04\x22\x4d\x18", "lz4", "lz4 -dc"},
        {"\x02\x21\x4c\x18", "lz4", "lz4 -dc"},
        {"LZIP", "lzip", "lzip -dc"},
        {"\x89LZO", "lzop", "lzop -dc"},
        {"\x1f\x9d\x90", "compress", "gzip -dc"},
        {"PK\x03\x04", "zip", "unzip -p"},
        {"7z\xbc\xaf", "7-Zip", "7z x -so"},
        {"\x5d", "lzma", "xz -dc"}, /* and a zero */
    };
    struct reader reader = reader_make(saved->prefix, sizeof saved->prefix);
    const uint32_t len = reader_u32(&reader);
    const int next = ungetc(fgetc(saved->file), saved->file);

    if (next == EOF || (len <= SAVED_ITEM_BYTES_MAX && next == SUBDAG_ID_TAG)) return OK;
    for (size_t i = 0; i < sizeof packers / sizeof packers[0]; i++) {
        if (strncmp((const char *)saved->prefix, packers[i].magic,
                    u64_max(3, strlen(packers[i].magic))) == 0)
            return error_line_set(
                error, ERR_CORRUPT,
                "%s: is compressed with %s; unpack it, or pipe it in: %s FILE | dsn ... -",
                strcmp(path, "-") == 0 ? "stdin" : path, packers[i].format, packers[i].command);
    }
    return OK;
}

static enum status read_header(struct saved *saved, const char *path, struct error_line *error)
{
    uint8_t header[SAVED_HEADER_BYTES];
    size_t len = fread(saved->prefix, 1, sizeof saved->prefix, saved->file);

    if (ferror(saved->file)) return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
    if (memcmp(saved->prefix, MAGIC, sizeof saved->prefix) != 0) {
        saved->prefix_len = len;
        return len == sizeof saved->prefix ? check_uncompressed(saved, path, error) : OK;
    }
    memcpy(header, saved->prefix, len);
    len += fread(header + len, 1, sizeof header - len, saved->file);
    if (len < sizeof header || memcmp(header, MAGIC, MAGIC_BYTES) != 0)
        return error_line_set(error, ERR_IO, "%s: not a snapshot, or cut within its header", path);
    struct reader reader = reader_make(header + MAGIC_BYTES, len - MAGIC_BYTES);
    const uint32_t version = reader_u32(&reader);
    if (version != SAVED_VERSION)
        return error_line_set(
            error, ERR_CONFIG,
            "%s: the snapshot has format version %u, and this program reads up to %u", path,
            version, SAVED_VERSION);
    network_name_decode(&saved->network, &reader);
    saved->has_header = true;
    add_digest(saved, (struct bytes){header, len});
    return OK;
}

enum status saved_open(struct saved **ret_saved, const char *path, struct error_line *error)
{
    FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "rb");

    if (file == NULL) return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
    struct saved *saved = saved_new(file);
    const enum status status = read_header(saved, path, error);
    if (status == OK)
        *ret_saved = saved;
    else
        saved_close(saved);
    return status;
}

const struct network_name *saved_network(const struct saved *saved)
{
    return saved->has_header ? &saved->network : NULL;
}

/* The reader of a damaged item reports the damage. */
static enum status check_namespace(struct saved *saved, namespace_t ns, struct error_line *error)
{
    struct subdag subdag;
    struct preblock first;

    saved->ahead_status = saved_read(saved, &saved->ahead);
    saved->has_read_ahead = true;
    if (saved->ahead_status != OK || subdag_open(&subdag, saved->ahead) != OK) return OK;
    struct reader reader = reader_make(subdag.preblock_header.data, subdag.preblock_header.len);
    preblock_decode(&first, &reader);
    if (!reader_done(&reader) || first.namespace == ns) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "the %s belongs to namespace %u; expected namespace %u",
                          saved->has_header ? "snapshot" : "stream", first.namespace, ns);
}

enum status saved_check_network(struct saved *saved,
                                const struct lineage *lineage,
                                struct error_line *error)
{
    const struct network_name own = network_name_at(lineage, saved->network.epoch);

    if (saved->has_header && network_name_check(&saved->network, &own, "the snapshot", error) != OK)
        return ERR_CONFIG;
    return check_namespace(saved, lineage_namespace(lineage), error);
}

enum status saved_check_replaceable(const char *path, struct error_line *error)
{
    static const uint8_t empty_seal[4 + sizeof(struct digest)];
    uint8_t begin[sizeof empty_seal + 1];
    struct stat there;

    if (stat(path, &there) != 0 || !S_ISREG(there.st_mode) || there.st_size == 0) return OK;
    FILE *file = fopen(path, "rb");
    if (file == NULL) return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
    const size_t got = fread(begin, 1, sizeof begin, file);
    fclose(file);
    if (got >= MAGIC_BYTES && memcmp(begin, MAGIC, MAGIC_BYTES) == 0) return OK;
    struct reader reader = reader_make(begin, got);
    const uint32_t len = reader_u32(&reader);
    if (len > 0 && len <= SAVED_ITEM_BYTES_MAX && reader_u8(&reader) == SUBDAG_ID_TAG) return OK;
    if (got == sizeof empty_seal && memcmp(begin, empty_seal, got) == 0) return OK;
    return error_line_set(
        error, ERR_CONFIG,
        "%s: exists and is not a snapshot, so it is not replaced; name another file", path);
}

enum status saved_create(struct saved **ret_saved, const char *path, struct error_line *error)
{
    const bool is_stdout = strcmp(path, "-") == 0;
    const enum status status = is_stdout ? OK : saved_check_replaceable(path, error);

    if (status != OK) return status;
    FILE *file = is_stdout ? stdout : output_create(path, error);
    if (file == NULL) return ERR_IO;
    *ret_saved = saved_new(file);
    return OK;
}

enum status saved_create_draft(struct saved **ret_saved,
                               struct file_draft *ret_draft,
                               const char *target,
                               struct error_line *error)
{
    char first[PATH_MAX + sizeof DRAFT_SUFFIX];

    (void)snprintf(first, sizeof first, "%s" DRAFT_SUFFIX, target);
    /* A file of that name that is no snapshot was not left by an export. */
    const enum status status = saved_check_replaceable(first, error);
    if (status != OK) return status;
    FILE *file = file_draft_open(ret_draft, target, DRAFT_SUFFIX, 0666)
                     ? fopen(ret_draft->path, "abe")
                     : NULL;
    if (file == NULL) {
        file_draft_discard(ret_draft);
        return error_line_set(error, ERR_IO, "%s: %s", first, strerror(errno));
    }
    *ret_saved = saved_new(file);
    return OK;
}

void saved_close(struct saved *saved)
{
    if (saved == NULL) return;
    if (saved->file != stdin && saved->file != stdout) fclose(saved->file);
    free(saved->item);
    free(saved);
}

static enum status read_seal(struct saved *saved)
{
    struct digest digest;

    if (fread(digest.bytes, 1, sizeof digest.bytes, saved->file) != sizeof digest.bytes ||
        !digest_equal(&digest, &saved->digest))
        return ERR_CORRUPT;
    if (saved->has_header && fgetc(saved->file) != EOF) return ERR_CORRUPT;
    saved->is_sealed = true;
    return ERR_NOT_FOUND;
}

bool saved_is_sealed(const struct saved *saved)
{
    return saved->is_sealed;
}

enum status saved_read(struct saved *saved, struct bytes *ret_subdag)
{
    if (saved->has_read_ahead) {
        saved->has_read_ahead = false;
        *ret_subdag = saved->ahead;
        return saved->ahead_status;
    }
    const size_t got = saved->prefix_len > 0
                           ? saved->prefix_len
                           : fread(saved->prefix, 1, sizeof saved->prefix, saved->file);
    struct reader reader = reader_make(saved->prefix, sizeof saved->prefix);
    uint32_t len = reader_u32(&reader);

    saved->prefix_len = 0;
    if (got == 0 && !ferror(saved->file) && !saved->has_header) return ERR_NOT_FOUND;
    if (got < sizeof saved->prefix || len > SAVED_ITEM_BYTES_MAX) return ERR_CORRUPT;
    if (len == 0) return read_seal(saved);
    if (len > saved->capacity) {
        free(saved->item);
        saved->item = malloc(len);
        CHECK(saved->item != NULL);
        saved->capacity = len;
    }
    if (fread(saved->item, 1, len, saved->file) != len) return ERR_CORRUPT;
    *ret_subdag = (struct bytes){saved->item, len};
    add_digest(saved, *ret_subdag);
    return OK;
}

enum status saved_write_header(struct saved *saved, const struct committee *committee)
{
    const struct network_name name = network_name_of(committee);
    uint8_t header[SAVED_HEADER_BYTES];
    struct writer writer = writer_make(header, sizeof header);

    writer_copy(&writer, (const uint8_t *)MAGIC, MAGIC_BYTES);
    writer_u32(&writer, SAVED_VERSION);
    network_name_encode(&writer, &name);
    add_digest(saved, writer_view(&writer));
    return fwrite(header, 1, writer.len, saved->file) == writer.len ? OK : ERR_IO;
}

enum status saved_write(struct saved *saved, struct bytes subdag)
{
    uint8_t prefix[4];
    struct writer writer = writer_make(prefix, sizeof prefix);

    if (subdag.len > SAVED_ITEM_BYTES_MAX) return ERR_TOO_LARGE;
    writer_u32(&writer, (uint32_t)subdag.len);
    if (fwrite(prefix, 1, sizeof prefix, saved->file) != sizeof prefix) return ERR_IO;
    if (fwrite(subdag.data, 1, subdag.len, saved->file) != subdag.len) return ERR_IO;
    add_digest(saved, subdag);
    return fflush(saved->file) == 0 ? OK : ERR_IO;
}

enum status saved_seal(struct saved *saved)
{
    static const uint8_t prefix[4];

    if (fwrite(prefix, 1, sizeof prefix, saved->file) != sizeof prefix) return ERR_IO;
    if (fwrite(saved->digest.bytes, 1, sizeof saved->digest.bytes, saved->file) !=
        sizeof saved->digest.bytes)
        return ERR_IO;
    if (fflush(saved->file) != 0) return ERR_IO;
    return fsync(fileno(saved->file)) == 0 || errno == EINVAL ? OK : ERR_IO; /* EINVAL: a pipe */
}
