#include "consensus/signer/guard.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/log.h"

#define CELL_BYTES 64u

static uint64_t cell_of(const struct claim *claim)
{
    const uint64_t row = claim->epoch % GUARD_EPOCHS * GUARD_ROUNDS + claim->number % GUARD_ROUNDS;

    CHECK(claim->subject <= CLAIM_PREBLOCK);
    if (claim->namespace > 0)
        return claim->namespace * GUARD_CHAIN_PREBLOCKS + claim->number % GUARD_CHAIN_PREBLOCKS;
    if (claim->subject == CLAIM_PREBLOCK) return claim->number % GUARD_PREBLOCKS;
    return GUARD_PREBLOCKS + row * CLAIM_PREBLOCK + claim->subject;
}

static int file_of(const struct guard *guard, const struct claim *claim)
{
    return claim->namespace > 0 ? guard->chains : guard->main;
}

static void make_cell(uint8_t *ret, const struct claim *claim, off_t place)
{
    struct writer writer = writer_make(ret, CELL_BYTES);
    struct digest sum;

    writer_u64(&writer, claim->epoch);
    writer_u64(&writer, claim->number);
    writer_copy(&writer, claim->digest.bytes, sizeof claim->digest.bytes);
    const size_t len = writer.len;
    writer_u64(&writer, (uint64_t)place);
    crypto_hash_one(&sum, ret, writer.len);
    memcpy(ret + len, sum.bytes, CELL_BYTES - len);
}

/* Empty cells have their hash, too: a sector of zeros is damage. */
static enum status create(const char *path, off_t len, struct error_line *error)
{
    uint8_t *cells = malloc((size_t)len);

    CHECK(cells != NULL);
    for (off_t place = 0; place < len; place += CELL_BYTES)
        make_cell(cells + place, &(struct claim){0}, place);
    const enum status status = file_replace(path, (struct bytes){cells, (size_t)len}, error);
    free(cells);
    if (status == OK) log_info("signer: %s is new: it knows of no signature so far", path);
    return status;
}

enum status guard_open(int *ret_fd,
                       const char *path,
                       uint32_t cells,
                       bool may_create,
                       struct error_line *error)
{
    const off_t len = (off_t)cells * CELL_BYTES;
    const bool is_missing = access(path, F_OK) != 0 && errno == ENOENT;

    if (is_missing && !may_create)
        return error_line_set(
            error, ERR_CORRUPT,
            "%s: is missing, and its key is bonded; check --data-dir, or replace the key", path);
    if (is_missing && create(path, len, error) != OK) return ERR_IO;
    const int fd = open(path, O_RDWR | O_CLOEXEC);

    if (fd < 0) return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
    if (lseek(fd, 0, SEEK_END) != len) {
        (void)close(fd);
        return error_line_set(error, ERR_CORRUPT, "%s: has not the size of a guard", path);
    }
    *ret_fd = fd;
    return OK;
}

enum status guard_read(int fd, struct claim *ret, uint64_t cell)
{
    const off_t place = (off_t)cell * CELL_BYTES;
    uint8_t found[CELL_BYTES] = {0}, whole[CELL_BYTES];
    struct reader reader = reader_make(found, sizeof found);

    if (pread(fd, found, sizeof found, place) != sizeof found) return ERR_IO;
    ret->epoch = reader_u64(&reader);
    ret->number = reader_u64(&reader);
    reader_copy(&reader, ret->digest.bytes, sizeof ret->digest.bytes);
    make_cell(whole, ret, place);
    return memcmp(found, whole, sizeof found) == 0 ? OK : ERR_CORRUPT;
}

enum status guard_write(int fd, const struct claim *claim, uint64_t cell)
{
    const off_t place = (off_t)cell * CELL_BYTES;
    uint8_t whole[CELL_BYTES];

    make_cell(whole, claim, place);
    return pwrite(fd, whole, sizeof whole, place) == sizeof whole ? OK : ERR_IO;
}

static enum status judge(const struct guard *guard, const struct claim *claim)
{
    struct claim held;
    const enum status status = guard_read(file_of(guard, claim), &held, cell_of(claim));

    if (status != OK) return status;
    if (claim->epoch != held.epoch) return claim->epoch > held.epoch ? OK : ERR_STALE;
    if (claim->number != held.number) return claim->number > held.number ? OK : ERR_STALE;
    return digest_equal(&claim->digest, &held.digest) ? OK : ERR_CONFLICT;
}

/* What is there already is written again: a sync that failed may have left it in memory alone. */
enum status guard_take(const struct guard *guard, const struct claim *claims, size_t count)
{
    enum status status = OK;

    for (size_t i = 0; status == OK && i < count; i++)
        status = judge(guard, &claims[i]);
    for (size_t i = 0; status == OK && i < count; i++)
        status = guard_write(file_of(guard, &claims[i]), &claims[i], cell_of(&claims[i]));
    return status;
}
