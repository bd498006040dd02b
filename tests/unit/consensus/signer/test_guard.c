/* What a signer refuses. Each request goes through a session of its own, so all that is remembered is in the file. */
#include "tests/unit/unit.h"

#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "consensus/core/core.h"
#include "consensus/signer/request.h"
#include "consensus/signer/session.h"

#define EXPECT(status, call) assert_int_equal(call, status)

/* `variant` tells those of one slot apart. */
#define HEADER(e, r, a, variant) \
    (&(struct header){.epoch = e, .round = r, .author = a, .created_at = variant})

static char directory[64], key_path[80], guard_path[128];
static uint8_t memory[4096];
static struct writer writer;
static struct vault vault;
static struct public_key key;
static struct request_answer answer;
static struct error_line error;
static bool syncs_fail;

int __wrap_fdatasync(int fd);
int __wrap_fdatasync(int fd)
{
    (void)fd;
    return syncs_fail ? -1 : 0;
}

static int set_up(void **state)
{
    char stem[80];

    (void)state;
    syncs_fail = false;
    snprintf(directory, sizeof directory, "/tmp/dsn-guard-XXXXXX");
    assert_non_null(mkdtemp(directory));
    snprintf(key_path, sizeof key_path, "%s/key", directory);
    EXPECT(OK, key_file_create(key_path, (uint8_t[KEY_SEED_BYTES]){1}, &error));
    EXPECT(OK, vault_init(&vault, key_path, directory, &error));
    key = vault.first;
    snprintf(stem, sizeof stem, "%s/guard", directory);
    key_file_beside(guard_path, sizeof guard_path, stem, &key);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    unit_remove_tree(directory);
    return 0;
}

static struct writer *begin(uint8_t scope)
{
    writer = writer_make(memory, sizeof memory);
    request_begin(&writer, scope, &key);
    return &writer;
}

/* A refusal has no signature, and a failure no answer. */
static enum status ask(void)
{
    const struct bytes request = request_end(&writer);
    int fds[2];

    EXPECT(0, socketpair(AF_UNIX, SOCK_STREAM, 0, fds));
    EXPECT(request.len, write(fds[0], request.data, request.len));
    shutdown(fds[0], SHUT_WR);
    const enum status status = session_serve(&vault, fds[1], &error);
    close(fds[1]);
    EXPECT(status == OK ? sizeof answer : 0, read(fds[0], &answer, sizeof answer));
    close(fds[0]);
    if (answer.refusal != 0) assert_memory_equal(&answer.signature, (uint8_t[64]){0}, 64);
    return status == OK ? -answer.refusal : status;
}

static enum status header(const struct header *own)
{
    header_encode(begin(SCOPE_HEADER), own);
    return ask();
}

static enum status votes(const struct header *first, const struct header *second)
{
    writer_u8(begin(SCOPE_VOTES), 2);
    header_encode(&writer, first);
    if (second != NULL) header_encode(&writer, second);
    return ask();
}

static enum status preblock(uint64_t epoch, uint64_t index, round_t variant)
{
    preblock_encode(begin(SCOPE_PREBLOCK),
                    &(struct preblock){.epoch = epoch, .index = index, .round = variant});
    return ask();
}

static enum status checkpoint(uint64_t epoch, uint8_t variant, struct preblock last)
{
    checkpoint_encode(begin(SCOPE_CHECKPOINT),
                      &(struct checkpoint){epoch, CHECKPOINT_INTERVAL, {{variant}}, last});
    return ask();
}

static void one_header_of_a_round_in_each_epoch(void **state)
{
    (void)state;
    for (uint64_t i = 0; i < 6; i++) {
        EXPECT(OK, header(HEADER(i % 3, 5, 0, 1)));
        EXPECT(ERR_CONFLICT, header(HEADER(i % 3, 5, 0, 2)));
        EXPECT(ERR_CONFLICT, header(HEADER(i % 3, 5, 1, 1)));
        EXPECT(OK, header(HEADER(i % 3, 4, 0, 2)));
    }
}

static void a_signed_header_is_a_vote(void **state)
{
    (void)state;
    EXPECT(OK, votes(HEADER(0, 5, 1, 1), NULL));
    EXPECT(ERR_CONFLICT, header(HEADER(0, 5, 1, 2)));
}

static void lists_grow_and_never_change(void **state)
{
    (void)state;
    struct vote_list list = {.round = 5};
    struct digest digest;

    EXPECT(OK, votes(HEADER(0, 5, 3, 1), NULL));
    EXPECT(ERR_CONFLICT, votes(HEADER(0, 5, 1, 2), HEADER(0, 5, 3, 2)));
    EXPECT(OK, votes(HEADER(0, 5, 1, 1), HEADER(0, 5, 3, 1)));
    header_digest(&list.headers[1], HEADER(0, 5, 1, 1));
    header_digest(&list.headers[3], HEADER(0, 5, 3, 1));
    vote_list_digest(&digest, &list, &(struct committee){.count = 4});
    assert_true(crypto_verify(SCOPE_VOTES, &digest, &key, &answer.signature));
}

static void a_list_is_of_one_epoch_and_round(void **state)
{
    (void)state;
    EXPECT(ERR_MALFORMED, votes(HEADER(1, 5, 0, 1), HEADER(0, 5, 1, 1)));
    EXPECT(ERR_MALFORMED, votes(HEADER(0, 6, 0, 1), HEADER(0, 5, 1, 1)));
    EXPECT(ERR_MALFORMED, votes(HEADER(0, 5, 1, 1), HEADER(0, 5, 1, 2)));
    EXPECT(ERR_MALFORMED, votes(HEADER(0, 5, 4, 1), NULL));
}

static void what_is_forgotten_is_refused(void **state)
{
    (void)state;
    EXPECT(OK, header(HEADER(0, 5 + GUARD_ROUNDS, 0, 1)));
    EXPECT(ERR_STALE, header(HEADER(0, 5, 0, 2)));
    EXPECT(OK, header(HEADER(GUARD_EPOCHS, 5, 0, 1)));
    EXPECT(ERR_STALE, header(HEADER(0, 5 + GUARD_ROUNDS, 0, 2)));
}

static void one_preblock_of_an_index_whatever_the_epoch(void **state)
{
    (void)state;
    EXPECT(OK, preblock(0, 7, 1));
    EXPECT(ERR_CONFLICT, preblock(0, 7, 2));
    EXPECT(ERR_CONFLICT, preblock(1, 7, 1));
    EXPECT(ERR_CONFLICT, checkpoint(0, 1, (struct preblock){.index = 7, .round = 2}));
    EXPECT(OK, checkpoint(0, 1, (struct preblock){.index = 7, .round = 1}));
}

static void one_checkpoint_of_a_round(void **state)
{
    (void)state;
    EXPECT(OK, checkpoint(0, 1, (struct preblock){0}));
    EXPECT(OK, checkpoint(1, 2, (struct preblock){0}));
    EXPECT(ERR_CONFLICT, checkpoint(0, 2, (struct preblock){0}));
}

static void no_other_scope_and_no_other_key(void **state)
{
    (void)state;
    for (unsigned scope = REQUEST_HAS_KEY + 1; scope <= UINT8_MAX; scope++) {
        (void)begin((uint8_t)scope);
        EXPECT(ERR_MALFORMED, ask());
    }
    key.bytes[31] ^= 1;
    EXPECT(ERR_NOT_FOUND, preblock(0, 1, 1));
}

static void asking_for_a_key_signs_nothing(void **state)
{
    (void)state;
    (void)begin(REQUEST_HAS_KEY);
    EXPECT(OK, ask());
    assert_memory_equal(&answer.signature, (uint8_t[64]){0}, 64);
    key.bytes[31] ^= 1;
    (void)begin(REQUEST_HAS_KEY);
    EXPECT(ERR_NOT_FOUND, ask());
}

static void no_answer_without_a_sync(void **state)
{
    (void)state;
    syncs_fail = true;
    EXPECT(ERR_IO, preblock(0, 1, 1));
    EXPECT(ERR_IO, preblock(0, 1, 1));
}

static void no_answer_from_a_damaged_guard(void **state)
{
    (void)state;
    struct stat found;

    EXPECT(0, stat(guard_path, &found));
    EXPECT(0, truncate(guard_path, 0));
    EXPECT(ERR_CORRUPT, preblock(0, 1, 1));
    EXPECT(0, truncate(guard_path, found.st_size));
    EXPECT(ERR_CORRUPT, preblock(0, 1, 1));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(one_header_of_a_round_in_each_epoch),
        TEST(a_signed_header_is_a_vote),
        TEST(lists_grow_and_never_change),
        TEST(a_list_is_of_one_epoch_and_round),
        TEST(what_is_forgotten_is_refused),
        TEST(one_preblock_of_an_index_whatever_the_epoch),
        TEST(one_checkpoint_of_a_round),
        TEST(no_other_scope_and_no_other_key),
        TEST(asking_for_a_key_signs_nothing),
        TEST(no_answer_without_a_sync),
        TEST(no_answer_from_a_damaged_guard),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
