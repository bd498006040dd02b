/* Goal: settings change by a quorum's certificate, once, and nobody is asked for more without notice. Method: the kernel and
 * the model side by side; whatever is not a good change must leave the state as it is. */
#include <stdlib.h>

#include "common/format/format.h"
#include "tests/kernel/rig.h"
#include "tests/unit/unit.h"

static struct chain chain;
static struct rig rig;

/* What a change is made of, and what can be wrong with it. */
struct proposal {
    unsigned mode;
    uint32_t publishers;
    unsigned slots; /* of each eight */
    uint64_t number;
    int32_t until; /* 0: any level */
    unsigned scope;
    uint32_t signers; /* 0: a quorum */
    bool other_rollup;
    bool altered;
};

static struct blob in_force, waiting;

static void settings_blob(struct blob *ret, const struct proposal *change)
{
    memset(ret, 0, sizeof *ret);
    blob_u8(ret, change->mode);
    blob_length(ret, change->publishers);
    for (uint32_t i = 0; i < change->publishers; i++) {
        uint8_t publisher[21];
        chain_publisher(publisher, i);
        blob_add(ret, publisher, sizeof publisher);
    }
    for (int i = 0; i < 32; i++)
        blob_u8(ret, change->slots);
    blob_little(ret, 0, 8);
    blob_little(ret, CHAIN_NOTICE, 4);
    blob_little(ret, change->number, 8);
}

static void change_message(struct blob *ret, const struct proposal *change)
{
    uint8_t signers[CHAIN_MEMBERS_MAX], address[20];
    struct digest digest;
    struct blob settings, body = {0}, signed_part = {0};

    settings_blob(&settings, change);
    blob_little(&body, change->until == 0 ? 1000000 : (uint64_t)change->until, 4);
    blob_add(&body, settings.data, settings.len);
    memcpy(address, chain.address, sizeof address);
    if (change->other_rollup) address[3] ^= 1;
    blob_u8(&signed_part, 5);
    blob_add(&signed_part, address, sizeof address);
    blob_add(&signed_part, body.data, body.len);
    crypto_hash_one(&digest, signed_part.data, signed_part.len);
    for (uint32_t i = 0; i < chain.members; i++)
        signers[i] = (uint8_t)i;
    message_frame(ret, &chain, 5);
    blob_add(ret, body.data, body.len);
    if (change->altered) ret->data[ret->len - 1 - 20 - 31] ^= 1; /* a slot more, or one less */
    blob_quorum(ret, &chain, change->scope == 0 ? 15 : change->scope, digest.bytes, signers,
                change->signers == 0 ? chain.quorum : change->signers);
    blob_free(&settings);
    blob_free(&body);
    blob_free(&signed_part);
}

static void send(const struct proposal *change)
{
    struct blob message;

    change_message(&message, change);
    rig_junk(&rig, &message);
}

static void run(int levels)
{
    for (; levels > 0; levels--)
        assert_true(rig_level(&rig));
}

/* The model follows: at once, or what waits from the level under construction on. */
static void expect(const struct proposal *change, bool waits)
{
    struct blob settings;

    settings_blob(&settings, change);
    blob_free(&waiting);
    rig.model.next = NULL;
    if (waits) {
        blob_little(&waiting, (uint64_t)rig.level + CHAIN_NOTICE, 4);
        blob_add(&waiting, settings.data, settings.len);
        blob_free(&settings);
        rig.model.next = &waiting;
        return;
    }
    blob_free(&in_force);
    in_force = settings;
    rig.model.settings = &in_force;
    rig.model.mode = change->mode;
}

static void open_rig(unsigned mode)
{
    struct chain_batch batch = {0};

    chain_open(&chain, 3, 7);
    batch_add(&batch, "x", 1);
    chain_append(&chain, &batch, 1, 0);
    rig_open(&rig, &chain, MODEL_LOG, mode, NULL);
    run(2);
}

static void close_rig(void)
{
    rig_close(&rig);
    chain_close(&chain);
    blob_free(&in_force);
    blob_free(&waiting);
}

static void what_needs_less_holds_at_once_and_the_rest_after_notice(void **state)
{
    const struct proposal fewer = {.mode = 2, .publishers = 2, .slots = 2, .number = 1};
    const struct proposal inbox = {.mode = 0, .number = 2};
    const struct proposal back = {.mode = 2, .publishers = 3, .slots = 0x6e, .number = 3};
    const struct proposal reveal = {.mode = 1, .number = 4};

    (void)state;
    open_rig(2);
    send(&fewer);
    expect(&fewer, false);
    run(1);
    send(&inbox);
    expect(&inbox, false);
    run(1);
    send(&back);
    expect(&back, true);
    run(CHAIN_NOTICE);
    expect(&back, false);
    run(3);
    send(&reveal);
    expect(&reveal, true);
    run(CHAIN_NOTICE);
    expect(&reveal, false);
    run(1);
    close_rig();
}

static void a_newer_change_takes_the_place_of_one_that_waits(void **state)
{
    const struct proposal first = {.mode = 1, .number = 1};
    const struct proposal second = {.mode = 2, .publishers = 1, .slots = 1, .number = 2};
    const struct proposal third = {.mode = 0, .number = 3};

    (void)state;
    open_rig(0);
    send(&first);
    expect(&first, true);
    run(3);
    send(&second);
    expect(&second, true);
    run(3);
    send(&third);
    expect(&third, false);
    run(2 * CHAIN_NOTICE);
    close_rig();
}

static void what_no_quorum_signed_for_now_and_here_changes_nothing(void **state)
{
    const struct proposal good = {.mode = 0, .number = 1};
    struct proposal wrong[] = {
        {.mode = 0, .number = 0},
        {.mode = 0, .number = 2},
        {.mode = 3, .number = 1},
        {.mode = 0, .number = 1, .until = 2},
        {.mode = 0, .number = 1, .scope = 10},
        {.mode = 0, .number = 1, .signers = 4},
        {.mode = 0, .number = 1, .other_rollup = true},
        {.mode = 0, .number = 1, .altered = true},
    };
    struct blob message;

    (void)state;
    open_rig(2);
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        send(&wrong[i]);
        run(1);
    }
    change_message(&message, &good);
    for (size_t len = 22; len < message.len; len += 1 + len / 40) { /* cut anywhere */
        struct blob part = {0};
        blob_add(&part, message.data, len);
        rig_junk(&rig, &part);
    }
    blob_u8(&message, 0); /* and one byte too many */
    rig_junk(&rig, &message);
    run(1);
    send(&good);
    send(&good); /* the second time it is an old one */
    expect(&good, false);
    run(1);
    send(&good);
    run(1);
    close_rig();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_needs_less_holds_at_once_and_the_rest_after_notice),
        cmocka_unit_test(a_newer_change_takes_the_place_of_one_that_waits),
        cmocka_unit_test(what_no_quorum_signed_for_now_and_here_changes_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
