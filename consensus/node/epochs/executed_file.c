#include "consensus/node/epochs/executed_file.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define VERSION        1u
#define FILE_BYTES_MAX (1u + 32u + 2u + AUTHORITIES_MAX * (2u + EXECUTED_BYTES_MAX) + 32u)

static const char *path_of(char ret[PATH_MAX], const char *directory, uint64_t epoch)
{
    snprintf(ret, PATH_MAX, "%s/executed-%" PRIu64, directory, epoch);
    return ret;
}

enum status executed_file_write(const char *directory,
                                const struct committee *committee,
                                const struct executed *executed,
                                struct error_line *error)
{
    struct writer writer = writer_make(malloc(FILE_BYTES_MAX), FILE_BYTES_MAX);
    struct digest checksum;
    char path[PATH_MAX];

    CHECK(writer.data != NULL);
    writer_u8(&writer, VERSION);
    writer_copy(&writer, &committee->digest, sizeof committee->digest);
    bcs_write_length(&writer, committee->count);
    for (authority_t member = 0; member < committee->count; member++) {
        uint8_t memory[EXECUTED_BYTES_MAX];
        struct writer entry = writer_make(memory, sizeof memory);

        executed_encode(&entry, &executed[member]);
        bcs_write_length(&writer, (uint32_t)entry.len);
        writer_copy(&writer, memory, entry.len);
    }
    crypto_hash(&checksum, (struct bytes[]){writer_view(&writer)}, 1);
    writer_copy(&writer, &checksum, sizeof checksum);
    const enum status status =
        file_replace(path_of(path, directory, committee->epoch), writer_view(&writer), error);
    free(writer.data);
    return status;
}

/* False unless the content is whole, of this version and of this committee. */
static bool find_entry(struct bytes *ret,
                       struct bytes content,
                       const struct committee *committee,
                       authority_t member)
{
    const struct bytes checked = {content.data, u64_minus(content.len, sizeof(struct digest))};
    struct reader reader = reader_make(checked.data, checked.len);
    struct digest checksum, owner;

    if (reader_u8(&reader) != VERSION) return false;
    reader_copy(&reader, &owner, sizeof owner);
    if (bcs_read_length(&reader, AUTHORITIES_MAX) != committee->count) return false;
    for (authority_t i = 0; i <= member; i++)
        *ret = reader_view(&reader, bcs_read_length(&reader, EXECUTED_BYTES_MAX));
    crypto_hash(&checksum, &checked, 1);
    return !reader.failed && digest_equal(&owner, &committee->digest) &&
           memcmp(&checksum, content.data + checked.len, sizeof checksum) == 0;
}

enum status executed_file_read(struct writer *writer,
                               const char *directory,
                               const struct committee *committee,
                               authority_t member,
                               struct error_line *error)
{
    struct text_file file;
    struct bytes entry;
    char path[PATH_MAX];

    if (member >= committee->count || access(path_of(path, directory, committee->epoch), F_OK) != 0)
        return ERR_NOT_FOUND;
    if (text_file_read(&file, path, FILE_BYTES_MAX, false, error) != OK) return ERR_IO;
    const bool is_found =
        find_entry(&entry, (struct bytes){(uint8_t *)file.text, file.len}, committee, member);
    if (is_found) writer_copy(writer, entry.data, entry.len);
    text_file_free(&file);
    return is_found ? OK
                    : error_line_set(error, ERR_CORRUPT,
                                     "%s: expected an intact file of version %u of this network",
                                     path, VERSION);
}
