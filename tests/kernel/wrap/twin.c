#include "tests/kernel/wrap/twin.h"

#include <stdio.h>

#include "rollup-kernel/host/pvm_state.h"
#include "tests/kernel/wrap/difference.h"
#include "tests/kernel/wrap/substitute.h"

#define KERNEL_PATH       "/kernel/boot.wasm"
#define FIRST_LEVEL       100
#define SETTLE_LEVELS_MAX 5000

struct twin twin;

static size_t give(const struct level *level);

void twin_open(void)
{
    memset(&twin, 0, sizeof twin);
    memset(twin.address, 0xad, sizeof twin.address);
    twin.posts = 120;
    twin.reboots = PVM_REBOOTS_MAX;
    twin.time = 1700000000;
    twin.rig.level = FIRST_LEVEL;
    twin.model = (struct levels){.address = twin.address, .give = give};
    twin.engine = engine_new(NULL);
    substitute_reset();
    slots_attach(&twin.slots, &twin.rig);
}

void twin_close(void)
{
    for (size_t i = 0; i < twin.kernels_count; i++) {
        blob_free(&twin.kernels[i].wrapped);
        blob_free(&twin.kernels[i].bare);
        blob_free(&twin.kernels[i].setup);
    }
    pvm_close(twin.rollup);
    pvm_close(twin.bare);
    engine_close(twin.engine);
    slots_detach(&twin.slots);
    levels_close(&twin.model);
    blobs_free(&twin.next.messages);
    blobs_free(&twin.outbox);
    blobs_free(&twin.bare_outbox);
    free(twin.marks);
}

const struct twin_kernel *twin_wrap(struct bytes guest,
                                    const struct wrap_request *request,
                                    const struct poster *poster)
{
    CHECK(twin.kernels_count < TWIN_KERNELS_MAX);
    struct twin_kernel *kernel = &twin.kernels[twin.kernels_count++];
    struct error_line error;

    if (wrap_kernel(&kernel->wrapped.data, &kernel->wrapped.len, guest, request, &error) != OK) {
        fprintf(stderr, "cannot wrap the guest: %s\n", error.text);
        exit(2);
    }
    kernel->wrapped.capacity = kernel->wrapped.len;
    if (poster != NULL) poster_pack(poster, &kernel->wrapped);
    blob_add(&kernel->bare, guest.data, guest.len);
    machine_add_section(&kernel->bare, "twin",
                        (struct bytes){&(uint8_t){(uint8_t)twin.kernels_count}, 1});
    blob_add(&kernel->setup, request->setup.data, request->setup.len);
    kernel->meaning = (struct levels_kernel){
        .chain = poster != NULL ? &poster->chain : NULL,
        .level_seconds = request->level_seconds,
        .isolates = (request->flags & WRAPPED_ISOLATE) != 0,
        .is_leaving = (request->flags & WRAPPED_LEAVE) != 0,
        .has_new_committee = (request->flags & WRAPPED_NEW_COMMITTEE) != 0,
    };
    return kernel;
}

/* ---- the machines ---------------------------------------------------------------------------- */

static size_t reveal(void *context, uint8_t *ret_page, const struct digest *digest)
{
    const size_t len = poster_reveal(twin.poster, ret_page, digest);

    (void)context;
    return len > 0 || twin.preimages == NULL ? len
                                             : preimages_get(twin.preimages, ret_page, digest);
}

static void debug(void *context, struct bytes text)
{
    (void)context;
    if (getenv("KERNEL_DEBUG") != NULL) (void)fwrite(text.data, 1, text.len, stderr);
}

static struct pvm *new_machine(struct durable *tree, bool has_fallback)
{
    const bool has_pages = twin.preimages != NULL || twin.poster->mode == POSTER_REVEAL;
    struct pvm_options options = {.origination_level = FIRST_LEVEL - 1,
                                  .reveal = has_pages ? reveal : NULL,
                                  .slot_page =
                                      twin.poster->mode == POSTER_DAL ? twin.rig.slot_page : NULL,
                                  .debug = debug,
                                  .context = &twin.slots,
                                  .slow_vm_fallback = has_fallback};

    memcpy(options.address, twin.address, sizeof options.address);
    return pvm_new(&options, twin.engine, tree);
}

void twin_originate(struct bytes kernel)
{
    twin.rollup = new_machine(pvm_originate(kernel), twin.has_fallback);
}

static bool goes_on(enum pvm_result result, const struct pvm *pvm)
{
    char hash[2 * sizeof(struct digest) + 1];

    if (result == PVM_AGAIN || result == PVM_LEVEL_DONE) return result == PVM_AGAIN;
    hex_encode(hash, pvm_missing(pvm), sizeof(struct digest));
    fprintf(stderr, "the %s stops: %s%s\n", pvm == twin.bare ? "bare guest" : "rollup",
            result == PVM_WAITING ? "it lacks the preimage 00" : pvm_error(pvm),
            result == PVM_WAITING ? hash : "");
    exit(2);
}

/* The kernel of twin_wrap that a machine is about to run, or NULL. */
static const struct twin_kernel *find_kernel(struct pvm *pvm)
{
    for (size_t i = 0; i < twin.kernels_count; i++) {
        const struct twin_kernel *kernel = &twin.kernels[i];

        if (blob_equals(pvm == twin.bare ? &kernel->bare : &kernel->wrapped,
                        machine_value(pvm, KERNEL_PATH)))
            return kernel;
    }
    return NULL;
}

static void run_bare(const struct level *level)
{
    machine_begin(twin.bare, level);
    while (goes_on(machine_step(twin.bare, &twin.bare_seconds, twin.has_same_hash), twin.bare)) {
    }
    machine_add_outbox(&twin.bare_outbox, twin.bare);
    twin.bare_levels++;
}

static size_t give(const struct level *level)
{
    struct digest before, after;

    durable_hash(&before, pvm_durable(twin.bare), durable_path(KERNEL_PATH));
    run_bare(level);
    durable_hash(&after, pvm_durable(twin.bare), durable_path(KERNEL_PATH));
    const struct twin_kernel *kernel =
        digest_equal(&before, &after) ? NULL : find_kernel(twin.bare);
    if (kernel != NULL) levels_install(&twin.model, &kernel->meaning);
    return twin.bare->next - level->first_id;
}

static void adopt(const struct twin_kernel *kernel)
{
    struct durable *tree = durable_snapshot(pvm_durable(twin.rollup));
    struct reader setup = reader_make(blob_view(&kernel->setup).data, kernel->setup.len);

    durable_set(tree, durable_path(KERNEL_PATH), blob_view(&kernel->bare));
    durable_set(tree, durable_path(PVM_VERSION_PATH),
                durable_path("2.0.0-r6")); /* as the guest sees */
    durable_delete(tree, durable_path(TWIN_OWN));
    while (setup.left > 0) {
        const struct bytes path = reader_view(&setup, reader_u8(&setup));

        durable_set(tree, path, reader_view(&setup, reader_u32(&setup)));
    }
    twin.bare = new_machine(tree, true);
    levels_install(&twin.model, &kernel->meaning);
    levels_read(&twin.model, &twin.next, twin.rollup->next);
}

/* ---- watching the rollup --------------------------------------------------------------------- */

struct wrapped_progress twin_progress(void)
{
    const struct bytes value = machine_value(twin.rollup, WRAPPED_PROGRESS_PATH);
    struct wrapped_progress progress;

    (void)wrapped_read_progress(&progress, value);
    return progress;
}

uint64_t twin_number(const char *path)
{
    return durable_number(pvm_durable(twin.rollup), durable_path(path));
}

static void note_forcings(void)
{
    const uint64_t count = twin_number("/dsn/forced");
    char path[64];

    for (twin.forcings = u64_min(twin.forcings, count); twin.forcings < count; twin.forcings++) {
        (void)snprintf(path, sizeof path, "/dsn/forced/%zu", (size_t)twin.forcings + 1);
        const struct bytes value = machine_value(twin.rollup, path);
        struct reader reader = reader_make(value.data, value.len);
        struct levels_forcing forcing = {
            .chains = durable_list_size(pvm_durable(twin.rollup), durable_path("/dsn/chains"))};

        forcing.index = reader_u64(&reader);
        forcing.batch = reader_u32(&reader);
        forcing.transaction = reader_u32(&reader);
        reader_u64(&reader);
        forcing.until = reader_u64(&reader);
        levels_add_forcing(&twin.model, &forcing);
    }
}

static void note_ending(const struct wrapped_progress *before)
{
    const struct wrapped_progress progress = twin_progress();
    const bool has_read_end = (progress.flags & WRAPPED_LEVEL_ENDED) != 0;
    const size_t most = progress.kind == WRAPPED_KIND_SINGLE ? 1 : SIZE_MAX;
    const struct levels_ending ending = {
        .messages = has_read_end ? progress.next_id - progress.first_id - 3 : most,
        .is_empty = progress.kind == WRAPPED_KIND_EMPTY,
        .ends_list = has_read_end && progress.kind == WRAPPED_KIND_SINGLE &&
                     progress.unread > before->unread};
    const bool is_probe =
        progress.kind == WRAPPED_KIND_SHORT_PROBE || progress.kind == WRAPPED_KIND_FULL_PROBE;

    if (progress.levels > before->levels) levels_set_ending(&twin.model, progress.levels, ending);
    if (is_probe && progress.exceeded > before->exceeded)
        twin.model.endings[progress.levels - 1].drops = true;
}

static void note_mark(void)
{
    const struct bytes value = machine_value(twin.rollup, "/dsn" RESULTS_PATH);
    struct results results;

    if (value.len != sizeof results) return;
    memcpy(&results, value.data, sizeof results);
    if (twin.marks_count > 0 && digest_equal(&twin.marks[twin.marks_count - 1].mark, &results.mark))
        return;
    twin.marks = array_grow(twin.marks, twin.marks_count, sizeof results);
    twin.marks[twin.marks_count++] = results;
}

/* /dsn/sent must name the place of each message that has just left. */
static void check_places(size_t before)
{
    char path[64];

    for (size_t i = before; i < twin.outbox.count; i++) {
        struct blob place = {0};

        (void)snprintf(path, sizeof path, "/dsn/sent/%zu", i + 1);
        blob_little(&place, (uint64_t)twin.next.number, 4);
        blob_little(&place, i - before, 4);
        if (!blob_equals(&place, machine_value(twin.rollup, path)) && twin.faults++ == 0)
            printf("%s is not level %d, index %zu\n", path, twin.next.number, i - before);
        blob_free(&place);
    }
}

static bool step_rollup(void)
{
    const struct twin_kernel *adopted = twin.bare == NULL ? find_kernel(twin.rollup) : NULL;
    const struct wrapped_progress before = twin_progress();
    double seconds = 0;

    if (adopted != NULL) adopt(adopted);
    const bool is_again = goes_on(machine_step(twin.rollup, &seconds, false), twin.rollup);
    *(twin_progress().runs != before.runs ? &twin.guest_seconds : &twin.other_seconds) += seconds;
    if (twin_progress().magic == WRAPPED_MAGIC) {
        note_forcings();
        if (twin.bare != NULL && !twin.has_left) note_ending(&before);
        note_mark();
    }
    return is_again;
}

/* ---- L1's levels ----------------------------------------------------------------------------- */

void twin_add_transfer(struct bytes body)
{
    struct blob *message = blobs_add(&twin.next.messages, (uint8_t[]){0, 0}, 2);

    blob_add(message, body.data, body.len);
    blob_add(message, twin.address, sizeof twin.address);
}

void twin_add_direct(struct bytes message)
{
    struct blob *frame = blobs_add(&twin.next.messages, (uint8_t[]){1, 0}, 2);

    blob_add(frame, twin.address, sizeof twin.address);
    blob_u8(frame, WRAPPED_TAG_DIRECT);
    blob_add(frame, message.data, message.len);
}

/* True if the poster had something. */
static bool complete_level(void)
{
    struct rig *rig = &twin.rig;

    rig->chain = &twin.poster->chain;
    const bool has_posted =
        poster_post(twin.poster, &twin.slots, twin_number("/dsn/epoch"), twin.posts);
    for (size_t i = 0; i < rig->count; i++) {
        blob_add(blobs_add(&twin.next.messages, "\1", rig->internal[i] ? 0 : 1), rig->blobs[i].data,
                 rig->blobs[i].len);
        blob_free(&rig->blobs[i]);
    }
    rig->count = 0;
    if (machine_value(twin.rollup, "/dsn/bridge").len > 0 &&
        machine_value(twin.rollup, "/dsn/time").len == 0)
        rig_store_block_time(twin.rollup, "/dsn/time", rig->level, twin.time);
    twin.next.number = rig->level++;
    twin.next.time = twin.time;
    memset(twin.next.predecessor, twin.next.number, sizeof twin.next.predecessor);
    twin.time += chain_block_seconds();
    return has_posted;
}

static struct digest hash_progress(void)
{
    struct {
        struct digest state;
        uint64_t runs, work, epoch;
    } parts = {.runs = twin_progress().runs,
               .work = twin_progress().work,
               .epoch = twin_number("/dsn/epoch")};
    struct digest hash;

    durable_hash(&parts.state, pvm_durable(twin.rollup), durable_path("/dsn/state"));
    crypto_hash_one(&hash, &parts, sizeof parts);
    return hash;
}

bool twin_level(void)
{
    const struct digest before = hash_progress();
    const size_t sent = twin.outbox.count;
    const bool has_posted = complete_level();
    struct wrapped_options options;

    machine_begin(twin.rollup, &twin.next);
    twin.rollup->reboots_left = twin.reboots;
    twin.model.takes_plain = (twin_progress().options.flags & WRAPPED_LEAVE) != 0 &&
                             twin_progress().level > (uint32_t)twin.next.number;
    if (twin.has_left)
        run_bare(&twin.next);
    else if (twin.bare != NULL)
        levels_read(&twin.model, &twin.next, 0);
    while (step_rollup()) {
    }
    if (twin.bare != NULL) machine_add_outbox(&twin.outbox, twin.rollup);
    if (wrapped_read_options(&options, machine_value(twin.rollup, KERNEL_PATH))) {
        check_places(sent);
    } else if (twin.bare != NULL && !twin.has_left) {
        levels_catch_up(&twin.model);
        twin.has_left = true;
        /* A guest that lists /kernel finds this key from now on. */
        if (durable_has(pvm_durable(twin.rollup), durable_path(LEFT_CHAINS_PATH)) > 0)
            durable_set(pvm_durable(twin.bare), durable_path(LEFT_CHAINS_PATH), durable_path(""));
    }
    blobs_free(&twin.next.messages);
    const struct digest after = hash_progress();
    return has_posted || twin.outbox.count > sent || !digest_equal(&before, &after);
}

void twin_settle(void)
{
    int levels = 0;

    while (twin_level() && levels < SETTLE_LEVELS_MAX)
        levels++;
    if (levels == SETTLE_LEVELS_MAX && twin.faults++ == 0)
        printf("the rollup does not become idle\n");
}

void twin_catch_up(void)
{
    CHECK(twin.bare != NULL);
    if (!twin.has_left) levels_catch_up(&twin.model);
}

size_t twin_compare(void)
{
    twin_catch_up();
    return twin.faults +
           difference_of_storage(&twin.keys, pvm_durable(twin.bare), pvm_durable(twin.rollup),
                                 !twin.has_left) +
           difference_of_outboxes(&twin.bare_outbox, &twin.outbox);
}
