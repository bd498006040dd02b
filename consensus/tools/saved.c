#include "consensus/tools/saved.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/format/format.h"

/* The first byte of an encoded SubDag: the tag of its id. */
#define SUBDAG_ID_TAG 0x08u

struct saved {
    FILE *file;
    uint8_t *item;
    size_t capacity;
    struct digest digest; /* of all items so far */
    bool is_sealed;
};

static enum status open_file(struct saved **ret_saved,
                             const char *path,
                             const char *mode,
                             struct error_line *error)
{
    FILE *const standard = mode[0] == 'r' ? stdin : stdout;
    FILE *file = strcmp(path, "-") == 0 ? standard : fopen(path, mode);
    struct saved *saved;

    if (file == NULL) return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
    saved = calloc(1, sizeof *saved);
    CHECK(saved != NULL);
    saved->file = file;
    *ret_saved = saved;
    return OK;
}

enum status saved_open(struct saved **ret_saved, const char *path, struct error_line *error)
{
    return open_file(ret_saved, path, "rb", error);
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
    const enum status status = strcmp(path, "-") == 0 ? OK : saved_check_replaceable(path, error);

    return status == OK ? open_file(ret_saved, path, "wb", error) : status;
}

void saved_close(struct saved *saved)
{
    if (saved == NULL) return;
    if (saved->file != stdin && saved->file != stdout) fclose(saved->file);
    free(saved->item);
    free(saved);
}

static void add_digest(struct saved *saved, struct bytes subdag)
{
    const struct bytes parts[2] = {{saved->digest.bytes, sizeof saved->digest.bytes}, subdag};
    struct digest digest;

    crypto_hash(&digest, parts, 2);
    saved->digest = digest;
}

static enum status read_seal(struct saved *saved)
{
    struct digest digest;

    if (fread(digest.bytes, 1, sizeof digest.bytes, saved->file) != sizeof digest.bytes ||
        !digest_equal(&digest, &saved->digest))
        return ERR_CORRUPT;
    saved->is_sealed = true;
    return ERR_NOT_FOUND;
}

bool saved_is_sealed(const struct saved *saved)
{
    return saved->is_sealed;
}

enum status saved_read(struct saved *saved, struct bytes *ret_subdag)
{
    uint8_t prefix[4];
    size_t got = fread(prefix, 1, sizeof prefix, saved->file);
    struct reader reader = reader_make(prefix, sizeof prefix);
    uint32_t len = reader_u32(&reader);

    if (got == 0 && !ferror(saved->file)) return ERR_NOT_FOUND;
    if (got < sizeof prefix || len > SAVED_ITEM_BYTES_MAX) return ERR_CORRUPT;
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

enum status saved_write(struct saved *saved, struct bytes subdag)
{
    uint8_t prefix[4];
    struct writer writer = writer_make(prefix, sizeof prefix);

    CHECK(subdag.len <= SAVED_ITEM_BYTES_MAX);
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
