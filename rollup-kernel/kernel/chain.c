#include "rollup-kernel/kernel/chain.h"

#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/pace.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/wrapper_hooks.h"

struct accepted chain_accepted;
struct config_namespace chain_namespace;

static uint32_t advanced;                        /* headers, in this run */
static uint8_t last_read[PREBLOCK_HEADER_BYTES]; /* by chain_read */

void chain_load(void)
{
    advanced = 0;
    chain_namespace.number = 0;
    storage_read("/namespace", &chain_namespace, sizeof chain_namespace);
    chain_accepted.index = storage_read_u64("/accepted");
    storage_read("/accepted/digest", &chain_accepted.digest, sizeof chain_accepted.digest);
}

void accepted_write(const struct accepted *accepted)
{
    struct path path;

    path_set(&path, "/accepted");
    storage_write("/incoming/digest", accepted->digest.bytes, sizeof accepted->digest.bytes);
    storage_write_u64("/incoming", accepted->index);
    storage_move("/incoming", &path);
}

static void header_path(struct path *ret_path, uint64_t index)
{
    path_set_item(ret_path, index <= chain_accepted.index ? "/pending" : "/certified", index);
}

bool chain_read(struct preblock *ret_preblock, struct digest *ret_digest, uint64_t index)
{
    struct path path;

    header_path(&path, index);
    struct reader reader =
        reader_make(last_read, storage_read_at(&path, 0, last_read, sizeof last_read));
    preblock_decode(ret_preblock, &reader);
    if (!reader_done(&reader)) return false;
    crypto_hash_one(ret_digest, last_read, sizeof last_read);
    return true;
}

void chain_put(uint64_t index, const uint8_t header[PREBLOCK_HEADER_BYTES])
{
    struct path path;

    header_path(&path, index);
    if (index > chain_accepted.index) storage_write_at(&path, 0, header, PREBLOCK_HEADER_BYTES);
}

/* The digest of a header is its preimage hash, and the host checks what it reveals. */
void chain_reveal(uint64_t index, uint64_t from)
{
    uint8_t hash[PAGE_HASH_BYTES] = {0};
    struct preblock header;
    struct digest digest;

    while (chain_read(&header, &digest, index) && --index > chain_accepted.index && index >= from) {
        memcpy(hash + 1, &header.previous, sizeof header.previous);
        if (chain_read(&header, &digest, index)) return;
        if (reveal_preimage(hash, sizeof hash, last_read, sizeof last_read) != sizeof last_read)
            return;
        chain_put(index, last_read);
    }
}

bool chain_is_closed(uint64_t epoch)
{
    struct preblock last;
    struct digest digest;

    return chain_read(&last, &digest, chain_accepted.index) && preblock_is_handover(&last) &&
           last.epoch == epoch;
}

void chain_record_fork(uint64_t index, const uint8_t header[PREBLOCK_HEADER_BYTES])
{
    if (storage_has_at("/fault/fork")) return;
    storage_write("/fault/fork", header, PREBLOCK_HEADER_BYTES);
    debug_number("fork at", index);
}

void chain_advance(void)
{
    const uint64_t epoch = storage_read_u64("/epoch");
    const uint64_t items = HAS_BRIDGE ? storage_read_u64("/log") : UINT64_MAX;
    const uint32_t before = advanced;
    bool ended = chain_is_closed(epoch);
    struct preblock next;
    struct digest digest;
    struct path from, to;

    while (advanced < CHAIN_ADVANCE_MAX && chain_read(&next, &digest, chain_accepted.index + 1)) {
        if (ended || next.epoch != epoch || next.index != chain_accepted.index + 1 ||
            !digest_equal(&next.previous, &chain_accepted.digest)) {
            chain_record_fork(next.index, last_read);
            ended = true;
            break;
        }
        if (next.delayed > items) break;
        if (HAS_PACE && !IS_WRAPPER && pace_is_ahead(next.timestamp)) break; /* wrapper_holds */
        header_path(&from, next.index);
        chain_accepted = (struct accepted){next.index, digest};
        header_path(&to, next.index);
        store_move(from.text, from.len, to.text, to.len);
        ended = preblock_is_handover(&next);
        advanced++;
    }
    if (ended) storage_delete_at("/certified");
    if (advanced == before) return;
    accepted_write(&chain_accepted);
    debug_number("accepted", chain_accepted.index);
}
