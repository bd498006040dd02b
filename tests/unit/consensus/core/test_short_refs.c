/* test_short_refs GOLDEN: the codec on the link from member 0 to member 1. */
#include "tests/unit/unit.h"

#include "tests/unit/consensus/core/short_refs_messages.h"

#define SENDER   0U
#define RECEIVER 1U
#define OTHER    9U

static const char *golden_path;
static struct short_refs sender;
static struct short_refs receiver;
static struct round_messages now;

/* The sender's frames and the receiver's replies, each after its length. */
static uint8_t log_memory[1 << 20];
static struct writer link_log;

static struct bytes logged(struct bytes body)
{
    writer_u32(&link_log, (uint32_t)body.len);
    writer_copy(&link_log, body.data, body.len);
    return body;
}

enum outcome { FULL, SHORT, MISSED };

/* The message must arrive unchanged, at once or after one request. */
static enum outcome transfer(struct bytes body)
{
    const struct bytes sent = logged(short_refs_send(&sender, RECEIVER, body));
    struct short_refs_received received = short_refs_receive(&receiver, SENDER, sent);
    enum outcome outcome = sent.data == body.data ? FULL : SHORT;
    struct short_refs_received answered = {0};

    if (received.reply.len > 0)
        answered = short_refs_receive(&sender, RECEIVER, logged(received.reply));
    assert_int_equal(answered.message.len, 0);
    assert_int_equal(answered.reply.len > 0, received.message.len == 0);
    if (received.message.len == 0) {
        assert_int_equal(short_refs_receive(&sender, RECEIVER, received.reply).reply.len, 0);
        received = short_refs_receive(&receiver, SENDER, answered.reply);
        outcome = MISSED;
    }
    assert_int_equal(received.message.len, body.len);
    assert_memory_equal(received.message.data, body.data, body.len);
    return outcome;
}

enum fault { NONE, LATE, TWIN };

/* The outcomes of the sender's header and list. The fault is in OTHER's header at the receiver. */
static void run_round(enum fault fault, enum outcome of_header, enum outcome of_list)
{
    next_round(&now);
    assert_int_equal(transfer(header_body(&now.headers[SENDER])), of_header);
    for (authority_t author = 1; author < MEMBERS; author++) {
        struct header header = now.headers[author];

        (void)short_refs_receive(&sender, author, header_body(&header));
        header.created_at += author == OTHER && fault == TWIN;
        if (author == RECEIVER)
            (void)short_refs_send(&receiver, SENDER, header_body(&header));
        else if (author != OTHER || fault != LATE)
            (void)short_refs_receive(&receiver, author, header_body(&header));
    }
    assert_int_equal(transfer(list_body(&now.list)), of_list);
}

static void run_rounds(unsigned count, enum fault fault, enum outcome outcome)
{
    while (count-- > 0)
        run_round(fault, outcome, outcome);
}

static int begin(void **state)
{
    (void)state;
    now = (struct round_messages){0};
    link_log = writer_make(log_memory, sizeof log_memory);
    short_refs_init(&sender, MEMBERS, SENDER, 1);
    short_refs_init(&receiver, MEMBERS, RECEIVER, 1);
    short_refs_support(&receiver, SENDER);
    run_rounds(SHORT_REFS_ALLOW_LISTS, NONE, FULL);
    return 0;
}

static bool is_omitted(authority_t author)
{
    return authority_set_has(&sender.links[RECEIVER].may_omit, author);
}

/* A short header and list, a request after a miss, and a header with one parent in full. */
static void frames_are_those_of_the_golden_file(void **state)
{
    uint8_t golden[2048];

    (void)state;
    link_log.len = 0;
    run_round(LATE, SHORT, MISSED);
    const size_t first_part = link_log.len;
    run_rounds(SHORT_REFS_PAUSE_LISTS - 1, LATE, FULL);
    link_log.len = first_part;
    run_round(NONE, SHORT, SHORT);
    FILE *file = fopen(golden_path, "rb");
    assert_non_null(file);
    const size_t len = fread(golden, 1, sizeof golden, file);
    (void)fclose(file);
    assert_int_equal(len, link_log.len);
    assert_memory_equal(golden, log_memory, len);
}

static void a_late_author_causes_one_miss_and_is_omitted_again_after_its_pause(void **state)
{
    (void)state;
    run_round(LATE, SHORT, MISSED);
    run_rounds(SHORT_REFS_PAUSE_LISTS - 1, LATE, FULL);
    run_rounds(SHORT_REFS_PAUSE_LISTS, LATE, SHORT);
    run_rounds(SHORT_REFS_PAUSE_LISTS - 1, NONE, SHORT);
    assert_false(is_omitted(OTHER));
    run_rounds(SHORT_REFS_ALLOW_LISTS, NONE, SHORT);
    assert_true(is_omitted(OTHER));
}

static void a_twin_header_changes_no_list_and_only_its_author_stays_paused(void **state)
{
    (void)state;
    run_round(TWIN, SHORT, MISSED);
    run_rounds(SHORT_REFS_PAUSE_LISTS - 1, TWIN, FULL);
    run_rounds(SHORT_REFS_PAUSE_LISTS, TWIN, SHORT);
    for (authority_t author = 0; author < MEMBERS; author++)
        assert_int_equal(is_omitted(author), author != OTHER);
}

static void a_twin_parent_changes_no_header(void **state)
{
    (void)state;
    run_round(NONE, SHORT, SHORT);
    receiver.headers[now.list.round % SHORT_REFS_ROUNDS][OTHER].digest.bytes[31] ^= 1;
    run_round(NONE, MISSED, FULL);
}

static void a_list_of_a_forgotten_round_goes_in_full_and_pauses_nobody(void **state)
{
    const struct vote_list old = now.list;

    (void)state;
    run_rounds(SHORT_REFS_ROUNDS, NONE, SHORT);
    assert_int_equal(transfer(list_body(&old)), FULL);
    run_round(NONE, SHORT, SHORT);
}

static void a_peer_of_an_earlier_release_gets_no_new_kind(void **state)
{
    (void)state;
    short_refs_reset(&sender, RECEIVER);
    short_refs_reset(&receiver, SENDER);
    run_rounds(2 * SHORT_REFS_ALLOW_LISTS, NONE, FULL);
    assert_false(is_omitted(SENDER));
}

static void assert_passed_on(struct short_refs *refs, authority_t peer, struct bytes body)
{
    const struct short_refs_received received = short_refs_receive(refs, peer, body);

    assert_ptr_equal(received.message.data, body.data);
    assert_int_equal(received.reply.len, 0);
}

static void malformed_frames_are_left_to_the_core(void **state)
{
    const struct bytes sent = short_refs_send(&sender, RECEIVER, list_body(&now.list));
    const uint8_t other_kind[12] = {WIRE_ALLOW, 0, 0, WIRE_WANT};
    const uint8_t no_member[12] = {WIRE_ALLOW, 0, 4};

    (void)state;
    assert_int_equal(sent.data[0], WIRE_SHORT);
    for (size_t len = 1; len < sent.len; len++)
        assert_passed_on(&receiver, SENDER, (struct bytes){sent.data, len});
    assert_passed_on(&receiver, OTHER, sent);
    assert_passed_on(&sender, RECEIVER, (struct bytes){other_kind, sizeof other_kind});
    assert_passed_on(&sender, RECEIVER, (struct bytes){no_member, sizeof no_member});
    assert_true(is_omitted(OTHER));
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(frames_are_those_of_the_golden_file, begin),
        cmocka_unit_test_setup(a_late_author_causes_one_miss_and_is_omitted_again_after_its_pause,
                               begin),
        cmocka_unit_test_setup(a_twin_header_changes_no_list_and_only_its_author_stays_paused,
                               begin),
        cmocka_unit_test_setup(a_twin_parent_changes_no_header, begin),
        cmocka_unit_test_setup(a_list_of_a_forgotten_round_goes_in_full_and_pauses_nobody, begin),
        cmocka_unit_test_setup(a_peer_of_an_earlier_release_gets_no_new_kind, begin),
        cmocka_unit_test_setup(malformed_frames_are_left_to_the_core, begin),
    };

    if (argc != 2) return 2;
    golden_path = argv[1];
    return cmocka_run_group_tests(tests, NULL, NULL);
}
