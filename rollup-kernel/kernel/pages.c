#include "rollup-kernel/kernel/pages.h"

#include "common/format/format.h"
#include "rollup-kernel/kernel/chain.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/upgrade.h"
#include "rollup-kernel/kernel/work.h"

/* A level of 512 KiB holds 130 full pages; 1,024 buckets keep 14,000 tiny ones findable too. */
#define BUCKETS 1024u

uint32_t pages_visits;
static uint32_t pages_visits_max; /* for the tree that is being stored */

static uint64_t pages_applied;
static uint64_t pages_last; /* the highest pre-block in the table */
static struct page_entry *pages_buckets[BUCKETS];

/* One bit for each pre-block after `pages_applied`: set when the table has pages for it. */
static uint8_t pages_wanting[PAGES_AHEAD_MAX / 8];

static bool pages_has_kernel; /* the same for UPGRADE_INDEX */

/* One page per level of the deepest path, manifest over batch. The host writes whole messages into
 * a page when it reveals, hence their size. */
static uint8_t pages_buffers[MANIFEST_DEPTH + BATCH_DEPTH][HOST_MESSAGE_BYTES_MAX];

static struct page_entry **bucket_of(const struct digest *digest)
{
    return &pages_buckets[(digest->bytes[0] + 256u * digest->bytes[1]) % BUCKETS];
}

static const struct page_entry *find(uint64_t index, const struct digest *digest)
{
    const struct page_entry *entry = *bucket_of(digest);

    while (entry != NULL && (entry->index != index || !digest_equal(&entry->digest, digest)))
        entry = entry->next;
    return entry;
}

void pages_reset(uint64_t applied)
{
    pages_applied = pages_last = applied;
    pages_has_kernel = false;
    memset(pages_buckets, 0, sizeof pages_buckets);
}

bool pages_add(struct page_entry *entry)
{
    uint64_t ahead = entry->index - pages_applied - 1; /* wraps around for those applied */

    if (entry->index == UPGRADE_INDEX) {
        pages_has_kernel = true;
    } else {
        if (ahead >= PAGES_AHEAD_MAX) return false;
        pages_wanting[ahead / 8] |= (uint8_t)(1u << ahead % 8);
        pages_last = u64_max(pages_last, entry->index);
    }
    crypto_hash_one(&entry->digest, entry->page, entry->len);
    if (find(entry->index, &entry->digest) != NULL) return false;
    struct page_entry **bucket = bucket_of(&entry->digest);
    entry->next = *bucket;
    *bucket = entry;
    return true;
}

static void page_path(struct path *ret_path, uint64_t index, const struct digest *digest)
{
    path_set_item(ret_path, "/pages", index);
    path_add_digest(ret_path, digest);
}

static void child_digest(struct digest *ret_digest, struct bytes hashes, size_t at)
{
    memcpy(ret_digest->bytes, hashes.data + at + 1, sizeof ret_digest->bytes);
}

/* Depth-first from the page `digest`, which has `depth` levels including its own. `below` is the
 * depth of the trees that content of this tree names (manifest), 0 when its content is payload. */
static void store_tree(uint64_t index, const struct digest *digest, uint32_t depth, uint32_t below)
{
    uint8_t *buffer = pages_buffers[depth + below - 1];
    const uint8_t *page = buffer;
    uint32_t len = 0;
    struct path path;

    if (pages_visits == pages_visits_max) return;
    pages_visits++;
    dsn_charge(WORK_PAGE);
    page_path(&path, index, digest);
    if (storage_has(&path)) {
        if (depth + below > 1) len = storage_read_at(&path, 0, buffer, PAGE_BYTES_MAX);
    } else {
        const struct page_entry *entry = find(index, digest);
        if (entry == NULL) return;
        storage_replace(&path, entry->page, entry->len);
        page = entry->page;
        len = entry->len;
    }

    enum page_kind kind;
    struct bytes payload;
    struct digest child;
    if (depth + below == 1 || page_parse(&kind, &payload, page, len) != OK) return;
    if (kind == PAGE_HASHES && depth > 1) {
        for (size_t at = 0; at < payload.len; at += PAGE_HASH_BYTES) {
            child_digest(&child, payload, at);
            store_tree(index, &child, depth - 1, below);
        }
    }
    if (kind == PAGE_CONTENT && below > 0) {
        for (size_t at = 0; at + sizeof child.bytes <= payload.len; at += sizeof child.bytes) {
            memcpy(child.bytes, payload.data + at, sizeof child.bytes);
            store_tree(index, &child, below, 0);
        }
    }
}

/* Walks the tree of pre-block `index`, if the table has something for it. */
static void store_preblock(uint64_t index)
{
    uint64_t ahead = index - pages_applied - 1;
    uint8_t bit = (uint8_t)(1u << ahead % 8);
    struct preblock preblock;
    struct digest digest;

    if ((pages_wanting[ahead / 8] & bit) == 0) return;
    pages_wanting[ahead / 8] &= (uint8_t)~bit;
    if (!chain_read(&preblock, &digest, index)) return;
    pages_visits_max = pages_visits + PAGES_PER_PREBLOCK_MAX;
    if (preblock_is_handover(&preblock))
        store_tree(index, &preblock.payload, BATCH_DEPTH, 0);
    else
        store_tree(index, &preblock.payload, MANIFEST_DEPTH, BATCH_DEPTH);
}

void pages_store(uint64_t applied)
{
    for (uint64_t index = applied + 1; index <= pages_last && pages_visits < 2 * PAGES_PER_RUN_MAX;
         index++)
        store_preblock(index);
}

void pages_store_kernel(const struct digest *root)
{
    pages_visits_max = pages_visits + PAGES_PER_PREBLOCK_MAX;
    if (pages_has_kernel) store_tree(UPGRADE_INDEX, root, BATCH_DEPTH, 0);
}

static void build_page(struct digest *ret_digest,
                       uint64_t index,
                       enum page_kind kind,
                       const void *data,
                       uint32_t len)
{
    struct writer page = writer_make(pages_buffers[0], PAGE_BYTES_MAX);
    struct path path;

    writer_u8(&page, (uint8_t)kind);
    writer_u32_be(&page, len);
    writer_copy(&page, data, len);
    crypto_hash_one(ret_digest, page.data, page.len);
    if (index == 0) return;
    page_path(&path, index, ret_digest);
    if (page.len <= HOST_STORE_BYTES_MAX) /* one host call is atomic */
        storage_write_at(&path, 0, page.data, (uint32_t)page.len);
    else
        storage_replace(&path, page.data, (uint32_t)page.len);
}

/* page_tree for at most two levels, which takes less code. */
void tree_build(struct digest *ret_root, uint64_t index, const void *data, uint32_t len)
{
    struct writer hashes = writer_make(pages_buffers[1], PAGE_CONTENT_BYTES_MAX);

    for (uint32_t at = 0; at < len; at += PAGE_CONTENT_BYTES_MAX) {
        build_page(ret_root, index, PAGE_CONTENT, (const uint8_t *)data + at,
                   (uint32_t)u64_min(len - at, PAGE_CONTENT_BYTES_MAX));
        writer_u8(&hashes, 0);
        writer_copy(&hashes, ret_root, sizeof *ret_root);
    }
    if (len > PAGE_CONTENT_BYTES_MAX)
        build_page(ret_root, index, PAGE_HASHES, hashes.data, (uint32_t)hashes.len);
}

/* A tree being read. */
struct tree {
    uint8_t *data;
    uint32_t len;
    uint32_t capacity;
    uint64_t index;
    bool stored; /* there are pages of the pre-block in storage */
    bool reveal;
};

/* The page, in the table or in `buffer`; empty when it is missing. */
static struct bytes fetch(const struct tree *tree, const struct digest *digest, uint8_t *buffer)
{
    const struct page_entry *entry = find(tree->index, digest);
    uint8_t hash[PAGE_HASH_BYTES] = {0};
    struct path path;
    uint32_t len = 0;

    pages_visits++;
    dsn_charge(WORK_PAGE);
    if (entry != NULL) return (struct bytes){entry->page, entry->len};
    if (tree->stored) {
        page_path(&path, tree->index, digest);
        len = storage_read_at(&path, 0, buffer, PAGE_BYTES_MAX);
    }
    if (len == 0 && tree->reveal) {
        memcpy(hash + 1, digest->bytes, sizeof digest->bytes);
        int32_t got = reveal_preimage(hash, sizeof hash, buffer, HOST_MESSAGE_BYTES_MAX);
        if (got > 0) len = (uint32_t)got;
    }
    return (struct bytes){buffer, len};
}

static enum tree_result read_tree(struct tree *tree, const struct digest *digest, uint32_t depth)
{
    struct bytes page = fetch(tree, digest, pages_buffers[depth - 1]);
    enum page_kind kind;
    struct bytes payload;

    if (page.len == 0) return TREE_MISSING;
    if (page_parse(&kind, &payload, page.data, page.len) != OK) return TREE_BROKEN;
    if (kind == PAGE_CONTENT) {
        if (payload.len > tree->capacity - tree->len) return TREE_BROKEN;
        memcpy(tree->data + tree->len, payload.data, payload.len);
        tree->len += (uint32_t)payload.len;
        return TREE_READ;
    }
    if (depth == 1) return TREE_BROKEN;
    for (size_t at = 0; at < payload.len; at += PAGE_HASH_BYTES) {
        struct digest child;
        child_digest(&child, payload, at);
        enum tree_result result = read_tree(tree, &child, depth - 1);
        if (result != TREE_READ) return result;
    }
    return TREE_READ;
}

enum tree_result tree_read(uint8_t *ret_data,
                           uint32_t *ret_len,
                           uint32_t capacity,
                           uint64_t index,
                           const struct digest *root,
                           uint32_t depth,
                           bool reveal)
{
    struct tree tree = {.data = ret_data, .capacity = capacity, .index = index, .reveal = reveal};
    struct path path;

    path_set_item(&path, "/pages", index);
    tree.stored = storage_has(&path);
    enum tree_result result = read_tree(&tree, root, depth);

    *ret_len = tree.len;
    return result;
}
