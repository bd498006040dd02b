#include "common/format/change.h"

#include "common/format/bcs.h"
#include "common/format/crypto.h"
#include "common/format/page.h"

static void write_vector(struct writer *writer, struct bytes bytes)
{
    bcs_write_length(writer, (uint32_t)bytes.len);
    writer_copy(writer, bytes.data, bytes.len);
}

void change_encode(struct writer *writer,
                   const struct committee *next,
                   const struct upgrade *upgrade,
                   struct bytes file)
{
    uint8_t memory[CHANGE_BODY_BYTES_MAX];
    struct writer body = writer_make(memory, sizeof memory);
    struct digest digest;

    crypto_hash(&digest, &file, 1);
    writer_copy(&body, upgrade, sizeof *upgrade);
    writer_copy(&body, &digest, sizeof digest);
    CHECK(body.len == CHANGE_RECORD_AT);
    committee_encode(&body, next);
    write_vector(writer, writer_view(&body));
    write_vector(writer, file);
}

static bool read_body(struct change *change)
{
    struct reader body = reader_make(change->body.data, change->body.len);
    struct digest named, digest;

    reader_copy(&body, &change->upgrade, sizeof change->upgrade);
    reader_copy(&body, &named, sizeof named);
    if (committee_decode(&change->next, &body) != OK || !reader_done(&body)) return false;
    page_tree(&change->root, change->body.data, change->body.len, NULL, NULL);
    crypto_hash(&digest, &change->file, 1);
    return digest_equal(&digest, &named);
}

void change_decode(struct change *ret_change, struct reader *reader)
{
    const struct reader before = *reader;

    ret_change->body = reader_view(reader, bcs_read_length(reader, CHANGE_BODY_BYTES_MAX));
    ret_change->file = reader_view(reader, bcs_read_length(reader, CHANGE_FILE_BYTES_MAX));
    ret_change->bytes = (struct bytes){before.next, before.left - reader->left};
    if (!reader->failed && !read_body(ret_change)) reader_fail(reader);
}

bool change_follows(const struct change *change, const struct committee *committee)
{
    return change->next.epoch == committee->epoch + 1 &&
           memcmp(change->next.network, committee->network, sizeof committee->network) == 0;
}
