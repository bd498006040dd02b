/* Turns a reveal into a set, so that a rollup needs no further pages and cannot wait for one. The installer's pages can be larger
 * than those of common/format/page.h, and can be empty or padded. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>

#include "common/file.h"
#include "rollup-kernel/host/wrap/setup.h"

/* As in the installer. */
#define PREIMAGE_BYTES_MAX 4096u
#define TREE_LEVELS_MAX    4u

struct tree {
    struct setup_reader *reader;
    struct error_line *error;
    bool has_content;
};

struct preimage {
    uint8_t bytes[PREIMAGE_BYTES_MAX];
    uint8_t kind;
    struct bytes payload;
};

static enum status read_page(struct preimage *ret_page,
                             const char *folder,
                             const uint8_t *hash,
                             struct error_line *error)
{
    char hex[2 * PAGE_HASH_BYTES + 1], path[PATH_MAX];
    struct digest found;
    size_t len;

    hex_encode(hex, hash, PAGE_HASH_BYTES);
    (void)snprintf(path, sizeof path, "%s/%s", folder, hex);
    if (!file_read(ret_page->bytes, &len, sizeof ret_page->bytes, path))
        return error_line_set(error, ERR_MISSING, "%s: %s; expected this page in --preimages", path,
                              strerror(errno));
    crypto_hash_one(&found, ret_page->bytes, len);
    if (hash[0] != 0 || memcmp(found.bytes, hash + 1, sizeof found) != 0)
        return error_line_set(error, ERR_CORRUPT,
                              "%s: the page is damaged; expected bytes with the hash in its name",
                              path);
    struct reader page = reader_make(ret_page->bytes, len);

    ret_page->kind = reader_u8(&page);
    ret_page->payload = reader_view(&page, reader_u32_be(&page));
    if (page.failed || ret_page->kind > PAGE_HASHES ||
        (ret_page->kind == PAGE_HASHES && ret_page->payload.len % PAGE_HASH_BYTES != 0))
        return error_line_set(error, ERR_CORRUPT, "%s: expected a page of content or of hashes",
                              path);
    return OK;
}

static enum status add_content(struct tree *tree, const uint8_t *hash, uint32_t level)
{
    struct preimage page = {.kind = PAGE_CONTENT};

    if (level == TREE_LEVELS_MAX)
        return error_line_set(tree->error, ERR_TOO_LARGE,
                              "expected a tree of at most %u levels of pages", TREE_LEVELS_MAX);
    if (++tree->reader->pages > SETUP_PAGES_MAX)
        return error_line_set(tree->error, ERR_TOO_LARGE, "expected at most %u pages in all",
                              SETUP_PAGES_MAX);
    enum status status = read_page(&page, tree->reader->preimages, hash, tree->error);

    if (status == OK && page.kind == PAGE_CONTENT) {
        writer_copy(&tree->reader->encoded, page.payload.data, page.payload.len);
        tree->has_content = true;
        return OK;
    }
    for (size_t at = 0; status == OK && at < page.payload.len; at += PAGE_HASH_BYTES)
        status = add_content(tree, page.payload.data + at, level + 1);
    return status;
}

enum status setup_add_reveal(struct setup_reader *reader,
                             struct bytes path,
                             const uint8_t root[PAGE_HASH_BYTES],
                             struct error_line *error)
{
    struct writer *encoded = &reader->encoded;
    struct tree tree = {.reader = reader, .error = error};
    const size_t before = encoded->len;

    if (reader->preimages[0] == '\0')
        return error_line_set(error, ERR_CONFIG,
                              "expected --preimages, the directory with its pages");
    (void)setup_add_set(encoded, path, SETUP_EMPTY);
    const size_t value_at = encoded->len;
    const enum status status = add_content(&tree, root, 0);

    if (status != OK || encoded->failed) return status;
    struct writer length =
        writer_make(encoded->data + value_at - sizeof(uint32_t), sizeof(uint32_t));

    writer_u32(&length, (uint32_t)(encoded->len - value_at));
    if (!tree.has_content) encoded->len = before; /* the installer then creates no value */
    return OK;
}
