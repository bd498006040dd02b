/* DATA/migration: version u8 | stage u8 | tail checked u8 | own report | votes | checksum 32.
 * The checksum is over the first committee's digest and the bytes before it. */
#include <stdlib.h>

#include "consensus/migration/internal.h"

#define VERSION        1u
#define FILE_BYTES_MAX (3u + END_REPORT_BYTES + END_VOTES_BYTES_MAX + sizeof(struct digest))

static struct digest checksum_of(const struct migration *migration, struct bytes content)
{
    const struct digest *network = &lineage_first(migration->lineage)->digest;
    struct digest checksum;

    crypto_hash(&checksum, (struct bytes[]){{network->bytes, sizeof *network}, content}, 2);
    return checksum;
}

enum status migration_save(const struct migration *migration, struct error_line *error)
{
    struct writer writer = writer_make(malloc(FILE_BYTES_MAX), FILE_BYTES_MAX);
    char path[PATH_MAX];

    CHECK(writer.data != NULL);
    writer_u8(&writer, VERSION);
    writer_u8(&writer, (uint8_t)migration->stage);
    writer_u8(&writer, migration->is_tail_checked);
    end_report_encode(&writer, &migration->own);
    end_votes_encode(&writer, &migration->votes);
    const struct digest checksum = checksum_of(migration, writer_view(&writer));
    writer_copy(&writer, &checksum, sizeof checksum);
    CHECK(!writer.failed);
    snprintf(path, sizeof path, "%s/" STATE_FILE, migration->directory);
    const enum status status = file_replace(path, writer_view(&writer), error);
    free(writer.data);
    return status;
}

enum status state_file_read(struct migration *migration, struct error_line *error)
{
    struct text_file file;
    struct digest stored;
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/" STATE_FILE, migration->directory);
    const enum status status = text_file_read(&file, path, FILE_BYTES_MAX, false, error);
    if (status != OK) return status;
    struct reader reader = reader_make((const uint8_t *)file.text, file.len);
    const struct digest checksum =
        checksum_of(migration, (struct bytes){reader.next, u64_minus(file.len, sizeof stored)});
    const unsigned version = reader_u8(&reader);
    migration->stage = (enum migration_stage)bcs_read_length(&reader, MIGRATION_DONE);
    migration->is_tail_checked = reader_u8(&reader) != 0;
    end_report_decode(&migration->own, &reader);
    end_votes_decode(&migration->votes, &reader);
    reader_copy(&reader, &stored, sizeof stored);
    text_file_free(&file);
    if (version > VERSION)
        return error_line_set(error, ERR_CONFIG,
                              "%s: has version %u, and this program reads up to %u; upgrade it",
                              path, version, VERSION);
    if (reader_done(&reader) && digest_equal(&stored, &checksum)) return OK;
    return error_line_set(
        error, ERR_CORRUPT,
        "%s: is corrupt, or belongs to another network than --committee; see " MIGRATION_MANUAL,
        path);
}
