#include "tests/unit/sequencer/plan/posting_world.h"

#include <stdio.h>
#include <stdlib.h>

#include "devnet/l1/batcher.h"
#include "devnet/l1/dal.h"
#include "sequencer/plan/da_bundle.h"
#include "tests/unit/unit.h"

#define TRANSACTION_BYTES 144u
#define SEQUENCERS_MAX    3u
#define FIRST_LEVEL       100
#define LEVELS_MAX        1500
#define READS_MAX         512u

static struct {
    struct posting setup;
    struct posting_result result;
    struct config config;
    struct secret_key keys[AUTHORITIES_MAX];
    struct preblock *headers; /* by index */
    uint64_t total;
    uint64_t transactions;
    struct engine *engine;
    struct pvm *pvm;
    struct durable *preimages;
    struct faults faults;
    struct batcher *batcher;
    struct dal *dal;
    char directory[32];
    int32_t level;
    struct da_poster *posters[SEQUENCERS_MAX];
    struct dal_poster *publishers[SEQUENCERS_MAX];
} world;

/* ---- consensus ------------------------------------------------------------------------------- */

static uint32_t choose(uint64_t *random, uint32_t most)
{
    return world.setup.mixed
               ? 1 + (uint32_t)unit_random_below(random, 1 + unit_random_below(random, most))
               : most;
}

/* The same pre-block at each call; the one before must have been made. */
static struct da_preblock *make_preblock(uint64_t index, bool with_certificate)
{
    static uint8_t memory[PREBLOCK_BYTES_MAX];
    static struct quorum quorum;
    struct writer writer = writer_make(memory, sizeof memory);
    struct bytes batches[PREBLOCK_BATCHES_MAX];
    struct digest roots[PREBLOCK_BATCHES_MAX], digest;
    struct preblock *header = &world.headers[index];
    struct da_preblock *preblock;
    uint64_t random = world.setup.seed << 32 | index;

    *header = (struct preblock){
        .index = index,
        .previous = world.config.committee.digest,
        .round = 1000000 + 3 * index,
        .timestamp = 1800000000000 + index * 6000 / world.setup.preblocks,
        .batches = world.setup.mixed && index % 11 == 0 ? 0 : choose(&random, world.setup.batches),
    };
    if (index > 1) preblock_digest(&header->previous, header - 1);
    unit_random_bytes(&random, header->leader.bytes, sizeof header->leader.bytes);
    for (uint32_t b = 0; b < header->batches; b++) {
        const size_t begin = writer.len;
        for (uint32_t left = choose(&random, world.setup.transactions); left > 0; left--) {
            const uint64_t transaction[TRANSACTION_BYTES / 8] = {index, header->transactions++};
            batch_append(&writer, (const uint8_t *)transaction, sizeof transaction);
        }
        batch_finish(&writer, &(struct batch_id){.author = b, .number = index});
        batches[b] = (struct bytes){memory + begin, writer.len - begin};
        page_tree(&roots[b], batches[b].data, batches[b].len, NULL, NULL);
    }
    header->bytes = writer.len;
    preblock_manifest(&header->payload, roots, header->batches);
    preblock_digest(&digest, header);
    quorum.count = with_certificate ? world.setup.members : 0;
    for (uint32_t i = 0; i < quorum.count; i++)
        quorum.signers[i] = (uint8_t)i;
    da_quorum_trim(&quorum, &world.config.committee);
    for (uint32_t i = 0; i < quorum.count; i++)
        crypto_sign(&quorum.signatures[i], SCOPE_PREBLOCK, &digest, &world.keys[quorum.signers[i]]);
    assert_int_equal(da_preblock_make(&preblock, header, &quorum, batches, header->batches), OK);
    return preblock;
}

static uint64_t last_certified(void)
{
    const uint64_t made = (uint64_t)(world.level - FIRST_LEVEL + 1) * world.setup.preblocks;

    return made >= world.total ? world.total : made - made % world.setup.distance;
}

static struct bytes preimage_path(const struct digest *digest)
{
    static char text[66] = "/";

    hex_encode(text + 1, digest->bytes, sizeof digest->bytes);
    return durable_path(text);
}

static void make_chain(void)
{
    world.total = (uint64_t)world.setup.levels * world.setup.preblocks;
    world.headers = calloc(world.total + 1, sizeof *world.headers);
    world.preimages = durable_new();
    for (uint64_t index = 1; index <= world.total; index++) {
        struct da_preblock *preblock = make_preblock(index, false);
        uint8_t header[PREBLOCK_HEADER_BYTES];
        struct writer writer = writer_make(header, sizeof header);

        world.transactions += preblock->header.transactions;
        if (world.setup.mode == CONFIG_MODE_REVEAL) {
            preblock_encode(&writer, &preblock->header);
            durable_set(world.preimages, preimage_path(&preblock->digest), writer_view(&writer));
            for (uint32_t p = 0; p < preblock->pages_count; p++)
                durable_set(world.preimages, preimage_path(&preblock->pages[p].digest),
                            da_page_bytes(preblock, &preblock->pages[p]));
        }
        da_preblock_free(preblock);
    }
}

/* ---- L1 -------------------------------------------------------------------------------------- */

static size_t reveal(void *context, uint8_t *ret_page, const struct digest *digest)
{
    struct bytes page;

    (void)context;
    assert_true(durable_value(&page, world.preimages, preimage_path(digest)));
    memcpy(ret_page, page.data, page.len);
    return page.len;
}

static int32_t slot_page(void *context,
                         uint8_t *ret_page,
                         int32_t published,
                         uint8_t slot,
                         uint32_t page)
{
    (void)context;
    return dal_page(world.dal, ret_page, world.level, published, slot, page);
}

static void originate(void)
{
    const struct pvm_options options = {.reveal = reveal, .slot_page = slot_page};
    struct committee *committee = &world.config.committee;
    struct config_settings *settings = &world.config.settings;
    uint8_t *packed;
    size_t len;

    committee->count = world.setup.members + (world.setup.absent_stake > 0);
    for (uint32_t i = 0; i < committee->count; i++) {
        struct member *member = &committee->members[i];
        crypto_key_pair(&member->network_key, &world.keys[i], (uint8_t[32]){1, (uint8_t)i});
        crypto_key_pair(&member->key, &world.keys[i], (uint8_t[32]){2, (uint8_t)i});
        member->stake = i < world.setup.members ? 1 : world.setup.absent_stake;
    }
    assert_int_equal(committee_finish(committee), OK);
    settings->mode = (uint8_t)world.setup.mode;
    settings->publishers_count = world.setup.sequencers;
    for (uint32_t i = 0; i < world.setup.sequencers; i++) {
        settings->publishers[i][1] = (uint8_t)(i + 1);
        settings->slots[i + 1] = 0xff;
    }
    world.config.application[world.config.application_len++] = CONFIG_APPLICATION_COUNTER;
    assert_int_equal(pack_kernel(&packed, &len, engine_builtin_wasm(), &world.config), OK);
    world.engine = engine_new(NULL);
    world.pvm = pvm_new(&options, world.engine, pvm_originate((struct bytes){packed, len}));
    free(packed);
}

static void open_l1(void)
{
    struct faults_spec spec;
    struct error_line error;

    assert_int_equal(
        faults_parse(&spec, world.setup.faults != NULL ? world.setup.faults : "", &error), OK);
    spec.seed = world.setup.seed;
    faults_set(&world.faults, &spec);
    world.batcher = batcher_new((struct batcher_options){.keys = world.setup.keys}, &world.faults);
    snprintf(world.directory, sizeof world.directory, "/tmp/test_posting_XXXXXX");
    assert_non_null(mkdtemp(world.directory));
    assert_int_equal(dal_open(&world.dal, world.directory, &world.faults, &error), OK);
}

static uint64_t number(const char *path)
{
    return durable_number(pvm_durable(world.pvm), durable_path(path));
}

static void make_block(void)
{
    struct pvm_level level = {.level = world.level};
    const uint64_t applied = number("/index");
    const struct bytes *messages;
    const size_t count = batcher_next_block(&messages, world.batcher);

    dal_next_block(world.dal, world.level);
    level.slots_count = dal_messages(&level.slots, world.dal, world.level, &world.config.settings);
    pvm_begin(world.pvm, &level, messages, count);
    assert_int_equal(pvm_finish(world.pvm), PVM_LEVEL_DONE);
    batcher_included(world.batcher, world.level);
    batcher_cut(world.batcher, BATCHER_AT_HEAD);
    batcher_inject(world.batcher);
    dal_make_operations(world.dal);
    if (number("/index") > applied)
        world.result.latency =
            (uint32_t)u64_max(world.result.latency, (uint64_t)(world.level - FIRST_LEVEL) -
                                                        applied / world.setup.preblocks);
}

/* ---- sequencers ------------------------------------------------------------------------------ */

static const struct da_preblock *get(const void *poster, uint64_t index)
{
    return da_poster_get(poster, index);
}

static bool has_header(const void *poster, uint64_t index)
{
    return da_poster_has_header(poster, index);
}

static bool is_shown(const void *poster, uint64_t index, uint32_t place)
{
    return da_poster_is_shown(poster, index, get(poster, index)->places[place].page);
}

/* As the sequencer does when /format changes: the poster stays, and the publisher begins anew. */
static void set_format(uint32_t self)
{
    static const enum da_headers routes[] = {DA_HEADERS_BUNDLES, DA_HEADERS_REVEALED,
                                             DA_HEADERS_IN_SLOTS};
    const struct posting *setup = &world.setup;
    const bool is_first =
        setup->segments > 0 && world.level < FIRST_LEVEL + (int32_t)setup->segments;
    struct dal_poster_options options = {
        .source = {.capacity = DAL_SLOT_CAPACITY,
                   .get = get,
                   .has_header = is_first ? NULL : has_header,
                   .context = world.posters[self]},
        .publishers = setup->sequencers,
        .self = self,
        .lag = DAL_LAG_MAX,
        .is_shown = is_shown,
    };

    memcpy(options.slots, world.config.settings.slots, sizeof options.slots);
    da_poster_set_headers(world.posters[self],
                          is_first ? DA_HEADERS_SEGMENTS : routes[setup->mode]);
    world.publishers[self] = dal_poster_new(&options);
}

static void start_sequencer(uint32_t self)
{
    const struct posting *setup = &world.setup;

    world.posters[self] =
        da_poster_new(&(struct da_poster_options){.batching_keys = setup->keys,
                                                  .sequencers = setup->sequencers,
                                                  .self = self,
                                                  .window_bytes = setup->window_bytes});
    set_format(self);
    if (setup->mode != CONFIG_MODE_INBOX) da_poster_set_inbox_last(world.posters[self], 0);
}

static void stop_sequencer(uint32_t self)
{
    struct da_figures inbox;
    struct dal_poster_figures slots;

    da_poster_figures(world.posters[self], &inbox);
    dal_poster_get_figures(world.publishers[self], &slots);
    world.result.again += inbox.messages_again + slots.again;
    da_poster_free(world.posters[self]);
    dal_poster_free(world.publishers[self]);
}

static void read_head(uint32_t self)
{
    struct da_poster *poster = world.posters[self];
    const uint64_t applied = number("/index");
    uint64_t *indexes = calloc(world.total, sizeof *indexes);
    struct da_figures figures;
    struct bytes name;
    size_t count = 0;

    if (world.setup.segments > 0 && world.level == FIRST_LEVEL + (int32_t)world.setup.segments) {
        dal_poster_free(world.publishers[self]);
        set_format(self);
    }
    for (; durable_nth_key(&name, pvm_durable(world.pvm), durable_path("/certified"), count);
         count++)
        for (size_t i = 0; i < name.len; i++)
            indexes[count] = 10 * indexes[count] + name.data[i] - '0';
    da_poster_unconnected(poster, indexes, count);
    free(indexes);
    da_poster_head(poster, &(struct da_head){world.level, number("/accepted"), applied, applied});
    if (da_poster_needs_earlier(poster)) {
        da_poster_reset(poster);
        dal_poster_reset(world.publishers[self]);
    }
    if (!da_poster_wants_more(poster)) return;
    for (uint64_t index = u64_max(da_poster_next(poster), applied + 1);
         index <= last_certified() && !da_poster_is_full(poster); index++)
        da_poster_add(poster, make_preblock(index, index % world.setup.distance == 0 ||
                                                       index == world.total));
    da_poster_figures(poster, &figures);
    world.result.window_bytes = u64_max(world.result.window_bytes, figures.window_bytes);
}

static void read_pages_and_statuses(struct da_poster *poster)
{
    static const enum da_status statuses[] = {[BATCHED_PENDING] = DA_STATUS_QUEUED,
                                              [BATCHED_CUT] = DA_STATUS_QUEUED,
                                              [BATCHED_INJECTED] = DA_STATUS_INJECTED,
                                              [BATCHED_INCLUDED] = DA_STATUS_INCLUDED};
    static struct digest digests[4096];
    static struct da_message late[READS_MAX];
    uint64_t wanted[READS_MAX];
    struct bytes name;
    char path[40];

    for (uint32_t i = da_poster_wanted(poster, wanted, READS_MAX); i-- > 0;) {
        uint32_t count = 0;
        snprintf(path, sizeof path, "/pages/%llu", (unsigned long long)wanted[i]);
        for (; durable_nth_key(&name, pvm_durable(world.pvm), durable_path(path), count); count++)
            assert_true(hex_decode(&digests[count], 32, (const char *)name.data, name.len));
        da_poster_shown(poster, wanted[i], digests, count);
    }
    for (uint32_t i = da_poster_late(poster, late, digests, READS_MAX); i-- > 0;) {
        const struct batched_message *message = batcher_find(world.batcher, &digests[i]);
        da_poster_status(poster, &late[i],
                         message != NULL ? statuses[message->state] : DA_STATUS_UNKNOWN,
                         message != NULL ? message->level : 0);
    }
}

static void keep_first(const uint8_t *data, size_t len)
{
    static uint8_t first[DAL_SLOT_CAPACITY];

    if (world.result.first_posted.len == 0)
        world.result.first_posted = (struct bytes){memcpy(first, data, len), len};
}

static void publish(uint32_t self)
{
    static uint8_t slot[DAL_SLOT_CAPACITY];
    struct dal_poster *publisher = world.publishers[self];
    struct dal_named named[DAL_NAMED_MAX];
    uint8_t indexes[DAL_PLAN_MAX];
    struct dal_plan plan;
    struct bytes list;
    char path[32];

    snprintf(path, sizeof path, "/slots/%u", self);
    (void)durable_value(&list, pvm_durable(world.pvm), durable_path(path));
    dal_poster_head(publisher,
                    &(struct dal_rollup){world.level, number("/accepted"), number("/index"), named,
                                         dal_named_read(named, list)});
    da_poster_set_inbox_last(world.posters[self], dal_poster_inbox_last(publisher));
    dal_poster_plan(publisher, &plan);
    da_poster_route(world.posters[self], plan.inbox_first, plan.inbox_last);
    for (uint32_t i = 0; i < plan.count; i++)
        indexes[i] = plan.slots[i].index;
    if (plan.count > 0) dal_set_indexes(world.dal, self, indexes, plan.count);
    for (uint32_t i = 0; i < plan.count; i++) {
        dal_poster_write(publisher, slot, &plan.slots[i].slot);
        assert_int_equal(dal_add(world.dal, self, (struct bytes){slot, sizeof slot}), OK);
        keep_first(slot, plan.slots[i].slot.bytes);
        world.result.slot_bytes += plan.slots[i].slot.bytes;
    }
    world.result.slots += plan.count;
    dal_poster_posted(publisher, &plan);
}

static void post(struct da_poster *poster)
{
    static struct da_post plan;
    static struct digest ids[DA_POST_MESSAGES_MAX];
    uint8_t message[INBOX_MESSAGE_BYTES_MAX];

    da_poster_plan(poster, &plan);
    for (uint32_t i = 0; i < plan.count; i++) {
        const size_t len = da_poster_write(poster, message, &plan.messages[i]);
        const struct batcher_submission submission = {.content = {message, len},
                                                      .drop_duplicate = plan.drop_duplicate};

        assert_int_equal(batcher_add(&ids[i], world.batcher, &submission), OK);
        if (world.config.settings.mode != CONFIG_MODE_DAL) keep_first(message, len);
        world.result.inbox_bytes += 4 + len;
        world.result.certificates += plan.messages[i].has_certificate;
    }
    if (plan.count > 0) da_poster_posted(poster, &plan, ids);
}

static void check_and_close(void)
{
    static const char *const absent[] = {"/pending", "/certified", "/pages", "/fault/fork"};

    assert_int_equal(number("/counter"), world.transactions);
    assert_int_equal(pvm_traps(world.pvm), 0);
    for (size_t i = 0; i < sizeof absent / sizeof *absent; i++)
        assert_int_equal(durable_has(pvm_durable(world.pvm), durable_path(absent[i])), 0);
    for (uint32_t self = 0; self < world.setup.sequencers; self++)
        stop_sequencer(self);
    pvm_close(world.pvm);
    engine_close(world.engine);
    durable_close(world.preimages);
    batcher_close(world.batcher);
    dal_close(world.dal);
    unit_remove_tree(world.directory);
    free(world.headers);
}

struct posting_result posting_run(struct posting setup)
{
    uint32_t *const ones[] = {&setup.keys, &setup.sequencers, &setup.batches, &setup.transactions,
                              &setup.distance};
    struct posting_result *result = &world.result;
    uint64_t random = setup.seed + 1;

    for (size_t i = 0; i < sizeof ones / sizeof *ones; i++)
        if (*ones[i] == 0) *ones[i] = 1;
    if (setup.members == 0) setup.members = 4;
    memset(&world, 0, sizeof world);
    world.setup = setup;
    originate();
    open_l1();
    make_chain();
    for (uint32_t self = 0; self < setup.sequencers; self++)
        start_sequencer(self);
    for (world.level = FIRST_LEVEL; number("/index") < world.total; world.level++) {
        if (world.level == LEVELS_MAX)
            fail_msg("mode %d, seed %d: stuck after pre-block %d", setup.mode, (int)setup.seed,
                     (int)number("/index"));
        make_block();
        for (uint32_t self = 0; self < setup.sequencers; self++) {
            if (unit_random_below(&random, 100) < setup.restart_percent) {
                stop_sequencer(self);
                start_sequencer(self);
            }
            read_head(self);
            read_pages_and_statuses(world.posters[self]);
            if (setup.mode == CONFIG_MODE_DAL) publish(self);
            post(world.posters[self]);
        }
    }
    check_and_close();
    result->payload_bytes = world.transactions * TRANSACTION_BYTES;
    /* A byte costs 1 mutez and a slot 504; a day has 14,400 levels. */
    result->tez_a_day = (double)(result->inbox_bytes + 504 * result->slots) * 0.0144 / setup.levels;
    print_message("mode %d, %d tx/level: latency %u, inbox %d B, %d certificates, %d slots, %d "
                  "again, %.1f tez/day\n",
                  setup.mode, (int)(world.transactions / setup.levels), result->latency,
                  (int)result->inbox_bytes, (int)result->certificates, (int)result->slots,
                  (int)result->again, result->tez_a_day);
    return *result;
}
