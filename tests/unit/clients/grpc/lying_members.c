#include "tests/unit/clients/grpc/lying_members.h"

#include <grpc/grpc.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

#include "clients/grpc/members/confirmer.h"
#include "common/crypto/hash_pages.h"
#include "consensus/api/api.h"
#include "tests/lib/certify.h"
#include "tests/unit/clients/grpc/seats.h"

#define CHAIN_MAX 64u
#define NOBODY    LYING_COUNT

static struct world {
    struct committee_file file;
    struct secret_key keys[LYING_COUNT];
    struct api *servers[LYING_COUNT];
    int closed_ports[3 * LYING_COUNT]; /* bound without listening, for the other addresses */
    pthread_t thread;
    enum lie lie;
    uint32_t liar;
    uint64_t oldest;
    uint64_t last;
    struct digest previous;
    struct buffer *chain[CHAIN_MAX + 1];
    uint32_t copies[256];
    struct receipt places[256];
    uint32_t lies;
    uint32_t wants;
    bool is_closing;
} world;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* of the world */
static _Thread_local bool has_stopped_clock;
static _Atomic uint64_t stopped_us = 1;

/* NOLINTBEGIN(clang-diagnostic-reserved-identifier): the linker chooses these names. */
struct client_channel;
grpc_call *__real_client_make_call(struct client_channel *channel, const char *method, uint64_t ms);
grpc_call *__wrap_client_make_call(struct client_channel *channel, const char *method, uint64_t ms);
uint64_t __real_clock_now_us(void);
uint64_t __wrap_clock_now_us(void);
/* NOLINTEND(clang-diagnostic-reserved-identifier) */

grpc_call *__wrap_client_make_call(struct client_channel *channel, const char *method, uint64_t ms)
{
    (void)ms;
    return __real_client_make_call(channel, method, 0);
}

uint64_t __wrap_clock_now_us(void)
{
    return has_stopped_clock ? stopped_us : __real_clock_now_us();
}

void lying_members_elapse(uint64_t us)
{
    stopped_us += us;
}

/* ---- the chain ------------------------------------------------------------------------------- */

static void post_tips(void)
{
    for (uint32_t i = 0; i < LYING_COUNT; i++) {
        const uint64_t tip = world.lie == LIE_TIP && i == world.liar ? 1000000 : world.last;

        api_post_tip(world.servers[i], i == world.liar ? 1 : world.oldest, tip, tip);
    }
}

static struct buffer *encode_preblock(struct bytes batch,
                                      const struct digest *digest,
                                      uint32_t count)
{
    static struct certificate leader;
    struct buffer *buffer = buffer_new(batch.len + 4096);
    struct writer writer = writer_make(buffer->data, buffer->capacity);
    struct preblock preblock = {.index = world.last,
                                .previous = world.previous,
                                .round = 1 + world.last,
                                .timestamp = 1000 + world.last,
                                .batches = 1,
                                .transactions = count,
                                .bytes = batch.len};
    struct quorum quorum;

    leader.header = (struct header){.round = preblock.round,
                                    .created_at = preblock.timestamp,
                                    .payload_count = 1,
                                    .payload = {{*digest, {.number = world.last}}}};
    for (uint8_t i = 0; i < LYING_COUNT; i++)
        leader.header.parents[leader.header.parents_count++].bytes[0] = i;
    certify_header(&leader, &world.file.committee, world.keys, 1);
    header_digest(&preblock.leader, &leader.header);
    preblock_manifest(&preblock.payload, digest, 1);
    preblock_digest(&world.previous, &preblock);
    epoch_sign(&quorum, &preblock, 0);
    subdag_write_start(&writer, preblock.index, &leader);
    subdag_write_certificate(&writer, &leader);
    subdag_write_payload(&writer, &(uint32_t){(uint32_t)batch.len}, 1);
    subdag_write_batch(&writer, batch);
    subdag_write_end(&writer, &preblock, &quorum);
    CHECK(!writer.failed);
    buffer->begin = 0;
    buffer->len = writer.len;
    return buffer;
}

/* Makes a pre-block of a batch's entries. Returns the batch's digest. */
static struct digest order(struct bytes entries)
{
    uint8_t memory[256];
    struct writer writer = writer_make(memory, sizeof memory);
    struct reader reader = reader_make(entries.data, entries.len);
    struct receipt place = {.index = ++world.last};
    struct bytes transaction;

    CHECK(world.last <= CHAIN_MAX);
    writer_copy(&writer, entries.data, entries.len);
    batch_finish(&writer, &(struct batch_id){.number = world.last});
    CHECK(!writer.failed);
    hash_pages_root(&place.digest, memory, writer.len);
    for (; batch_next_entry(&transaction, &reader); place.offset = ++place.position) {
        crypto_hash_one(&place.hash, transaction.data, transaction.len);
        world.places[transaction.data[0]] = place;
        world.copies[transaction.data[0]]++;
    }
    world.chain[world.last] = encode_preblock(writer_view(&writer), &place.digest, place.position);
    post_tips();
    return place.digest;
}

static struct digest order_byte(uint8_t transaction)
{
    uint8_t memory[8];
    struct writer writer = writer_make(memory, sizeof memory);

    batch_append(&writer, &transaction, 1);
    return order(writer_view(&writer));
}

/* ---- the members ----------------------------------------------------------------------------- */

static bool lies(uint32_t member, enum lie first, enum lie last)
{
    if (world.lie < first || world.lie > last) return false;
    if (world.liar == NOBODY) world.liar = member;
    world.lies += world.liar == member;
    return world.liar == member;
}

static void take_batch(uint32_t member, const struct api_request *request)
{
    const enum lie lie = lies(member, LIE_OTHER_TRANSACTION, LIE_SIGNATURE) ? world.lie : LIE_NONE;
    const struct buffer *batch = request->buffer;
    struct api *server = world.servers[member];
    struct digest digest = world.places['a'].digest;

    if (lie == LIE_OTHER_TRANSACTION) digest = order_byte('?');
    if (lie == LIE_NONE || lie >= LIE_POSITION)
        digest = order((struct bytes){batch->data + batch->begin, batch->len});
    digest.bytes[0] ^= lie == LIE_BATCH;
    if (lie == LIE_SIGNATURE)
        api_set_signer(server, 0, member, &world.keys[(member + 1) % LYING_COUNT]);
    api_post_committed(server, request->ticket, &digest,
                       lie == LIE_OLD_COPY ? 1
                       : lie == LIE_FUTURE ? 1000000
                                           : world.last,
                       lie == LIE_POSITION ? 1000 : 0);
    if (lie == LIE_FUTURE) lying_members_elapse(CONFIRMER_TIMEOUT_US);
}

static void take_want(uint32_t member, const struct api_request *request)
{
    struct api *server = world.servers[member];

    world.wants++;
    if (!lies(member, LIE_WITHHOLDS, LIE_PRUNED_BROKEN) || world.lie == LIE_TIP)
        api_post_item(server, request->index, request->certified, world.chain[request->index]);
    else if (world.lie == LIE_WITHHOLDS)
        lying_members_elapse(UINT64_C(1000) * RECEIPT_PATIENCE_MS);
    else
        api_post_gone(server, request->index, request->certified,
                      request->index + (world.lie == LIE_PRUNED_OFFER));
}

static void *serve(void *unused)
{
    struct pollfd fds[LYING_COUNT];

    for (uint32_t i = 0; i < LYING_COUNT; i++)
        fds[i] = (struct pollfd){.fd = api_fd(world.servers[i]), .events = POLLIN};
    for (bool is_closing = false; !is_closing;) {
        (void)poll(fds, LYING_COUNT, 10);
        pthread_mutex_lock(&lock);
        for (uint32_t i = 0; i < LYING_COUNT; i++) {
            api_drain_fd(world.servers[i]);
            for (struct api_request *request; (request = api_take(world.servers[i])) != NULL;) {
                if (request->kind == API_REQUEST_BATCH) take_batch(i, request);
                if (request->kind == API_REQUEST_WANT) take_want(i, request);
                api_request_free(request);
            }
        }
        is_closing = world.is_closing;
        pthread_mutex_unlock(&lock);
    }
    return unused;
}

/* ---- the test's side ------------------------------------------------------------------------- */

static uint16_t bind_closed_port(int *ret_fd)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof address;

    *ret_fd = socket(AF_INET, SOCK_STREAM, 0);
    CHECK(bind(*ret_fd, (struct sockaddr *)&address, len) == 0);
    CHECK(getsockname(*ret_fd, (struct sockaddr *)&address, &len) == 0);
    return ntohs(address.sin_port);
}

static void open_member(uint8_t member)
{
    struct authority_entry *entry = &world.file.entries[member];
    struct api_options options = api_options_default();
    struct address *others[] = {&entry->primary, &entry->worker, &entry->http};

    world.keys[member] = *epoch_key(0, member);
    options.export_address = options.transactions_address = "127.0.0.1:0";
    options.access.network = world.file.committee.digest;
    options.signer = member;
    options.key = &world.keys[member];
    CHECK(api_open(&world.servers[member], &options) == OK);
    api_set_serving(world.servers[member], true);
    api_set_ready(world.servers[member], true);
    entry->exporter = (struct address){"127.0.0.1", api_export_port(world.servers[member])};
    entry->transactions =
        (struct address){"127.0.0.1", api_transactions_port(world.servers[member])};
    for (uint32_t i = 0; i < 3; i++)
        *others[i] =
            (struct address){"127.0.0.1", bind_closed_port(&world.closed_ports[3u * member + i])};
}

const struct committee_file *lying_members_open(uint32_t appointed, enum lie lie)
{
    world =
        (struct world){.lie = lie, .liar = lie >= LIE_TIP ? LYING_COUNT - 1 : NOBODY, .oldest = 1};
    seats_make_file(&world.file, 0, appointed);
    world.previous = world.file.committee.digest;
    for (uint8_t i = 0; i < LYING_COUNT; i++)
        open_member(i);
    (void)order_byte('a');
    while (lie >= LIE_TIP && world.last < LYING_PRUNED_LAST)
        (void)order_byte('?');
    if (lie > LIE_TIP) world.oldest = LYING_PRUNED_LAST;
    post_tips();
    has_stopped_clock = true;
    CHECK(pthread_create(&world.thread, NULL, serve, NULL) == 0);
    return &world.file;
}

void lying_members_close(void)
{
    pthread_mutex_lock(&lock);
    world.is_closing = true;
    pthread_mutex_unlock(&lock);
    CHECK(pthread_join(world.thread, NULL) == 0);
    has_stopped_clock = false;
    for (uint32_t i = 0; i < LYING_COUNT; i++)
        api_close(world.servers[i]);
    for (uint64_t index = 1; index <= world.last; index++)
        buffer_unref(world.chain[index]);
    for (uint32_t i = 0; i < 3 * LYING_COUNT; i++)
        close(world.closed_ports[i]);
}

static uint32_t read_counter(const uint32_t *counter)
{
    pthread_mutex_lock(&lock);
    const uint32_t value = *counter;
    pthread_mutex_unlock(&lock);
    return value;
}

uint32_t lying_members_lies(void)
{
    return read_counter(&world.lies);
}

uint32_t lying_members_wants(void)
{
    return read_counter(&world.wants);
}

uint32_t lying_members_find(struct receipt *ret_place, uint8_t transaction)
{
    pthread_mutex_lock(&lock);
    *ret_place = world.places[transaction];
    pthread_mutex_unlock(&lock);
    return read_counter(&world.copies[transaction]);
}
