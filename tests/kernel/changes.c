#include "tests/kernel/changes.h"

#include "rollup-kernel/host/host.h"

static struct blob wasm;
static struct chain_preblock tree;
uint8_t next_root[32];

void use_file(const void *data, size_t len)
{
    while (tree.pages_count > 0)
        blob_free(&tree.pages[--tree.pages_count].bytes);
    wasm.len = 0;
    blob_add(&wasm, data, len);
    const int page = chain_add_tree(&tree, wasm.data, wasm.len);
    memcpy(next_root, tree.pages[page].digest, sizeof next_root);
}

void use_kernel(uint32_t len)
{
    struct blob file = {0};

    blob_add(&file, engine_builtin_wasm().data, engine_builtin_wasm().len);
    blob_add(&file, DECLARATION, sizeof DECLARATION - 1);
    blob_u8(&file, 0);
    blob_length(&file, (uint32_t)u64_min(len, 480000) - (uint32_t)file.len - 3);
    while (file.len < len)
        blob_u8(&file, 0);
    use_file(file.data, file.len);
    blob_free(&file);
}

/* Takes the body. */
static void decide(struct blob *body, uint8_t tag, unsigned scope, enum flaw flaw)
{
    const uint8_t *address = flaw == OTHER_ROLLUP ? chain.network : chain.address;
    const struct bytes parts[3] = {{&tag, 1}, {address, 20}, {body->data, body->len}};
    struct digest digest;
    struct blob message;

    crypto_hash(&digest, parts, 3);
    message_frame(&message, &chain, tag);
    blob_add(&message, body->data, body->len);
    blob_quorum(&message, &chain, scope, digest.bytes, (uint8_t[]){0, 1, 3}, flaw == FEW ? 2 : 3);
    if (flaw == SHORT) message.len--;
    if (flaw == TINY) message.len = 40;
    if (flaw == LONG) blob_u8(&message, 0);
    rig_junk(&rig, &message);
    blob_free(body);
}

void announce(uint64_t number, enum flaw flaw)
{
    struct blob body = {0};

    blob_little(&body, number, 8);
    blob_little(&body, (uint64_t)rig.level - (flaw == EXPIRED), 4);
    blob_add(&body, next_root, sizeof next_root);
    decide(&body, 4, flaw == OTHER_SCOPE ? 15 : 13, flaw);
}

void post_pages(int first)
{
    struct blob message;

    for (int i = first; i < tree.pages_count; i++) {
        message_page(&message, &chain, UINT64_MAX - 4, 0, &tree.pages[i].bytes);
        rig_junk(&rig, &message);
    }
}

void make_ready(uint64_t number)
{
    post_pages(0);
    announce(number, NONE);
    levels(CHAIN_NOTICE);
}

void hand_over(const uint8_t *rollup)
{
    struct blob body = body_make(4);

    memcpy(body.data, rollup, 20);
    memcpy(body.data + 20, next_root, sizeof next_root);
    post(chain_append_handover(&chain, &body)->index);
    blob_free(&body);
}

bool is_upgraded(void)
{
    return holds("/kernel/boot.wasm", wasm.data, wasm.len);
}

void change_notice(uint32_t notice)
{
    set_notice_by(1, notice);
}

void set_notice_by(uint64_t number, uint32_t notice)
{
    struct blob body = {0};

    blob_little(&body, (uint64_t)rig.level, 4);
    blob_add(&body, (uint8_t[42]){0}, 42);
    blob_little(&body, notice, 4);
    blob_little(&body, number, 8);
    decide(&body, 5, 15, NONE);
}

void from_bridge(struct blob *micheline)
{
    from_contract(CHAIN_BRIDGE, micheline);
}

void from_contract(uint8_t sender, struct blob *micheline)
{
    struct blob message = {0};

    blob_add(&message, "\0\0", 2);
    blob_add(&message, micheline->data, micheline->len);
    for (int i = 0; i < 20; i++)
        blob_u8(&message, sender);
    blob_add(&message, (uint8_t[21]){0}, 21);
    blob_add(&message, chain.address, sizeof chain.address);
    rig_internal(&rig, &message);
    blob_free(micheline);
}

void level_with(void (*attach)(struct pvm *pvm, engine_entry *entry), engine_entry *next)
{
    bool was_upgraded = is_upgraded();
    enum pvm_result result;

    rig_begin(&rig);
    do {
        result = pvm_step(rig.pvm);
        if (was_upgraded != is_upgraded()) attach(rig.pvm, was_upgraded ? rig.entry : next);
        was_upgraded = is_upgraded();
    } while (result == PVM_AGAIN);
    CHECK(result == PVM_LEVEL_DONE);
    while (rig.count > 0)
        blob_free(&rig.blobs[--rig.count]);
}
