#include "tests/kernel/wrap/machine.h"

#include <stdio.h>
#include <time.h>

#include "rollup-kernel/host/kernel_module.h"
#include "rollup-kernel/host/pvm_state.h"
#include "tests/kernel/native.h"
#include "tests/kernel/wrap/substitute.h"

#define KERNEL_PATH "/kernel/boot.wasm"
#define MODULES_MAX 8u

static struct {
    struct blob code;
    struct kernel_module *module;
    uint64_t used; /* the least recently used one is replaced */
} modules[MODULES_MAX];
static uint64_t uses;

/* The machine's ids are places in its inbox. */
static void skip_ids(struct pvm *pvm, size_t count)
{
    struct message_list *inbox = &pvm->inbox;
    struct bytes *items = calloc(count + inbox->count, sizeof *items);

    CHECK(items != NULL);
    memcpy(items + count, inbox->items, inbox->count * sizeof *items);
    free(inbox->items);
    *inbox = (struct message_list){items, count + inbox->count, count + inbox->count};
    pvm->next = count;
}

void machine_begin(struct pvm *pvm, const struct level *level)
{
    const size_t count = level->messages.count;
    struct pvm_level head = {.level = level->number, .predecessor_timestamp = (int64_t)level->time};
    struct bytes *messages = calloc(count + 1, sizeof *messages);

    CHECK(messages != NULL);
    memcpy(head.predecessor, level->predecessor, sizeof head.predecessor);
    for (size_t i = 0; i < count; i++)
        messages[i] = blob_view(&level->messages.items[i]);
    head.transfers = messages; /* which the machine takes as they are */
    head.transfers_count = count;
    pvm_begin(pvm, &head, NULL, 0);
    skip_ids(pvm, level->first_id);
    free(messages);
}

/* False if the sections do not fill the file. */
static bool strip(struct blob *code, struct bytes wasm)
{
    struct reader reader = reader_make(wasm.data, wasm.len);

    reader_view(&reader, 8);
    while (reader.left > 0 && !reader.failed) {
        const uint8_t kind = reader_u8(&reader);
        uint32_t len = 0;
        uint8_t byte = 0x80;

        for (uint32_t shift = 0; shift < 32 && byte >= 0x80; shift += 7) {
            byte = reader_u8(&reader);
            len |= (byte & 0x7fu) << shift;
        }
        const struct bytes section = reader_view(&reader, len);
        if (kind != 0) blob_add(code, section.data, section.len);
    }
    return !reader.failed && code->len > 0;
}

/* NULL if the kernel does not load. */
static engine_entry *find_code(const struct blob *code, struct bytes wasm)
{
    size_t at = 0;
    char error[512];

    for (size_t i = 0; i < MODULES_MAX && !blob_equals(&modules[at].code, blob_view(code)); i++)
        if (modules[i].used < modules[at].used || blob_equals(&modules[i].code, blob_view(code)))
            at = i;
    if (!blob_equals(&modules[at].code, blob_view(code))) {
        struct kernel_module *module;

        if (kernel_module_new(&module, wasm, error, sizeof error) != OK) {
            fprintf(stderr, "%s\n", error);
            return NULL;
        }
        kernel_module_close(modules[at].module);
        modules[at].module = module;
        modules[at].code.len = 0;
        blob_add(&modules[at].code, code->data, code->len);
    }
    modules[at].used = ++uses;
    return kernel_module_entry(modules[at].module);
}

static void load_kernel(struct pvm *pvm, bool with_substitute)
{
    const struct bytes wasm = machine_value(pvm, KERNEL_PATH);
    struct blob code = {0};
    struct digest hash;

    durable_hash(&hash, pvm_durable(pvm), durable_path(KERNEL_PATH));
    if (pvm->entry != NULL && digest_equal(&hash, &pvm->kernel_hash)) return;
    engine_entry *entry = strip(&code, wasm) ? find_code(&code, wasm) : NULL;
    blob_free(&code);
    if (entry == NULL) return; /* the machine's engine refuses it too */
    native_attach(pvm, with_substitute ? substitute_hash(entry) : entry);
    durable_copy(pvm_durable(pvm), durable_path(KERNEL_PATH),
                 durable_path("/readonly" KERNEL_PATH));
}

static double cpu_seconds(void)
{
    struct timespec now;

    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

enum pvm_result machine_step(struct pvm *pvm, double *seconds, bool with_substitute)
{
    load_kernel(pvm, with_substitute);
    const double start = cpu_seconds();
    const enum pvm_result result = pvm_step(pvm);

    *seconds += cpu_seconds() - start;
    return result;
}

struct bytes machine_value(struct pvm *pvm, const char *path)
{
    struct bytes value;

    return durable_value(&value, pvm_durable(pvm), durable_path(path)) ? value : durable_path("");
}

void machine_add_outbox(struct blobs *outbox, const struct pvm *pvm)
{
    const struct bytes *messages;
    const size_t count = pvm_outbox(&messages, pvm);

    for (size_t i = 0; i < count; i++)
        blobs_add(outbox, messages[i].data, messages[i].len);
}

void machine_add_section(struct blob *wasm, const char *name, struct bytes content)
{
    blob_u8(wasm, 0);
    blob_length(wasm, (uint32_t)(1 + strlen(name) + content.len));
    blob_u8(wasm, (unsigned)strlen(name));
    blob_add(wasm, name, strlen(name));
    blob_add(wasm, content.data, content.len);
}
