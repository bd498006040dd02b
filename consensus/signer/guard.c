#include "consensus/signer/guard.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/log.h"

#define CELL_BYTES 64u
#define CELLS      (GUARD_PREBLOCKS + GUARD_EPOCHS * GUARD_ROUNDS * CLAIM_PREBLOCK)
#define FILE_BYTES (CELLS * CELL_BYTES)

static off_t place_of(const struct claim *claim)
{
    const uint64_t row = claim->epoch % GUARD_EPOCHS * GUARD_ROUNDS + claim->number % GUARD_ROUNDS;

    CHECK(claim->subject <= CLAIM_PREBLOCK);
    if (claim->subject == CLAIM_PREBLOCK)
        return (off_t)(claim->number % GUARD_PREBLOCKS) * CELL_BYTES;
    return (off_t)(GUARD_PREBLOCKS + row * CLAIM_PREBLOCK + claim->subject) * CELL_BYTES;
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
static enum status create(const char *path, struct error_line *error)
{
    uint8_t *cells = malloc(FILE_BYTES);

    CHECK(cells != NULL);
    for (off_t place = 0; place < FILE_BYTES; place += CELL_BYTES)
        make_cell(cells + place, &(struct claim){0}, place);
    const enum status status = file_replace(path, (struct bytes){cells, FILE_BYTES}, error);
    free(cells);
    if (status == OK) log_info("signer: %s is new: it knows of no signature so far", path);
    return status;
}

enum status guard_open(int *ret_fd, const char *path, struct error_line *error)
{
    if (access(path, F_OK) != 0 && errno == ENOENT && create(path, error) != OK) return ERR_IO;
    const int fd = open(path, O_RDWR | O_CLOEXEC);

    if (fd < 0) return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
    if (lseek(fd, 0, SEEK_END) != FILE_BYTES) {
        (void)close(fd);
        return error_line_set(error, ERR_CORRUPT, "%s: has not the size of a guard", path);
    }
    *ret_fd = fd;
    return OK;
}

static enum status judge(int fd, const struct claim *claim)
{
    uint8_t cell[CELL_BYTES] = {0}, whole[CELL_BYTES];
    struct reader reader = reader_make(cell, sizeof cell);
    struct claim held;

    if (pread(fd, cell, sizeof cell, place_of(claim)) != sizeof cell) return ERR_IO;
    held.epoch = reader_u64(&reader);
    held.number = reader_u64(&reader);
    reader_copy(&reader, held.digest.bytes, sizeof held.digest.bytes);
    make_cell(whole, &held, place_of(claim));
    if (memcmp(cell, whole, sizeof cell) != 0) return ERR_CORRUPT;
    if (claim->epoch != held.epoch) return claim->epoch > held.epoch ? OK : ERR_STALE;
    if (claim->number != held.number) return claim->number > held.number ? OK : ERR_STALE;
    return digest_equal(&claim->digest, &held.digest) ? OK : ERR_CONFLICT;
}

/* What is there already is written again: a sync that failed may have left it in memory alone. */
enum status guard_take(int fd, const struct claim *claims, size_t count)
{
    uint8_t cell[CELL_BYTES];

    for (size_t i = 0; i < count; i++) {
        const enum status status = judge(fd, &claims[i]);
        if (status != OK) return status;
    }
    for (size_t i = 0; i < count; i++) {
        make_cell(cell, &claims[i], place_of(&claims[i]));
        if (pwrite(fd, cell, sizeof cell, place_of(&claims[i])) != sizeof cell) return ERR_IO;
    }
    return OK;
}
