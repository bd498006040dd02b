#include "common/membership/network_id.h"

/* A bound id is random 8 | digest 20 | mark 4. Without the mark, a file that has lost all its rules would pass for one with a
 * random id. */
#define RANDOM_BYTES 8u
#define DIGEST_BYTES 20u
#define MARK_AT      (RANDOM_BYTES + DIGEST_BYTES)

static const uint8_t mark[] = {'D', 'S', 'N', 1};
_Static_assert(MARK_AT + sizeof mark == sizeof((struct committee *)0)->network, "a whole id");

static struct digest digest_of_rules(const struct committee_file *file)
{
    static const char tag[] = "dsn network id";
    const char *rule = file->commit_rule != NULL ? file->commit_rule : "";
    uint8_t memory[128];
    struct writer writer = writer_make(memory, sizeof memory);
    struct digest digest;

    writer_copy(&writer, tag, strlen(tag));
    writer_copy(&writer, file->committee.network, RANDOM_BYTES);
    writer_u32(&writer, committee_file_header_bytes(file));
    writer_u8(&writer, (uint8_t)committee_file_lanes(file));
    writer_u8(&writer, (uint8_t)committee_file_window_scale(file));
    writer_u64(&writer, file->quotas[0].held_bytes);
    writer_u64(&writer, file->quotas[0].daily_bytes);
    writer_u64(&writer, file->quotas[0].burst_bytes);
    writer_copy(&writer, rule, strlen(rule));
    CHECK(!writer.failed);
    crypto_hash_one(&digest, memory, writer.len);
    return digest;
}

void network_id_bind(struct committee_file *file)
{
    CHECK(file->committee.epoch == 0 && file->last_namespace == 0);
    if (file->commit_rule == NULL && committee_file_later_field(file) == NULL) return;
    const struct digest digest = digest_of_rules(file);

    memcpy(file->committee.network + RANDOM_BYTES, digest.bytes, DIGEST_BYTES);
    memcpy(file->committee.network + MARK_AT, mark, sizeof mark);
}

enum status network_id_check(const struct committee_file *file,
                             const char *path,
                             struct error_line *error)
{
    const uint8_t *id = file->committee.network;
    const char *field = committee_file_later_field(file);

    if (file->last_namespace > 0)
        return error_line_set(
            error, ERR_CONFIG,
            "%s: namespaces: not allowed in the first epoch; set it with dsn committee next", path);
    if (file->committee.epoch > 0 || memcmp(id + MARK_AT, mark, sizeof mark) != 0)
        return field == NULL ? OK
                             : error_line_set(error, ERR_CONFIG,
                                              "%s: %s: the network was not created with it; set it "
                                              "with dsn committee next",
                                              path, field);
    const struct digest digest = digest_of_rules(file);
    if (memcmp(id + RANDOM_BYTES, digest.bytes, DIGEST_BYTES) == 0) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "%s: the network was created with another commit_rule, lanes, "
                          "lane_windows, header_bytes or quotas; restore the file, and change them "
                          "with dsn committee next",
                          path);
}
