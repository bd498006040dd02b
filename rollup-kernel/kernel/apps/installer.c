/* A kernel that puts a larger one in its place: an origination carries no more than 32 KB. The larger one comes as pages, each
 * asked for by its hash, which whoever runs a rollup node is given as files; the hash of the first is the end of this file
 * (`dsn kernel pack --installer`). The messages of the level stay for the one that is installed. */
#include "common/format/format.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/storage.h"

/* Two levels of hashes above the content: up to 58 MB. */
#define DEPTH 3u

#define NEW   "/incoming"

static uint8_t pages[DEPTH][HOST_MESSAGE_BYTES_MAX];

/* Adds the content below the page of this hash, which has `depth` levels with its own. */
static void install(const uint8_t *hash, uint32_t depth)
{
    struct path path;
    struct bytes payload;
    enum page_kind kind;

    CHECK(depth > 0);
    uint8_t *page = pages[depth - 1];
    const int32_t len = reveal_preimage(hash, PAGE_HASH_BYTES, page, HOST_MESSAGE_BYTES_MAX);
    CHECK(len > 0);
    CHECK(page_parse(&kind, &payload, page, (uint32_t)len) == OK);
    if (kind == PAGE_HASHES) {
        for (size_t at = 0; at < payload.len; at += PAGE_HASH_BYTES)
            install(payload.data + at, depth - 1);
        return;
    }
    path_set(&path, NEW);
    storage_write_at(&path, storage_size(&path), payload.data, (uint32_t)payload.len);
}

void kernel_run(void)
{
    uint8_t hash[PAGE_HASH_BYTES] = {0};
    struct path boot;

    path_set(&boot, "/kernel/boot.wasm");
    storage_write("/kernel/env/reboot", NULL, 0);
    storage_delete_at(NEW); /* of a run that trapped */
    storage_read_at(&boot, storage_size(&boot) - sizeof(struct digest), hash + 1,
                    sizeof(struct digest));
    install(hash, DEPTH);
    storage_move(NEW, &boot);
}
