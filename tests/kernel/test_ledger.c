/* Goal: the local L1 carries the messages of a rollup that does not have DSN's bridge. Method: a ledger driven block by block,
 * and outbox messages whose Micheline octez-client has encoded. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/file.h"
#include "common/wrapped/wrapped.h"
#include "devnet/l1/ledger.h"
#include "devnet/l1/outbox_message.h"

#define ZEROS    "0000000000000000000000000000000000000000"
#define CONTRACT "01" ZEROS "00"
#define KT1      "\"KT18amZmM5W7qDWVt2pH6uj7sCEd3kbzLrHT\""

/* {Elt -70 (Some "a"); Elt 1180591620717411303424 (Left 0x00ff)}, and pair (nat %a %b) unit (list bytes). */
#define VALUE "0200000024070400c6010509010000000161070400808080808080808080800205050a0000000200ff"
#define TYPE  "0965000000110462000000052561202562036c055f036900000000"

static struct bytes batch(uint8_t kind, const char *hex)
{
    static uint8_t memory[PVM_MESSAGE_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);
    const size_t len = strlen(hex) / 2;

    writer_u8(&writer, kind);
    writer_u32_be(&writer, (uint32_t)len);
    assert_true(hex_decode(memory + writer.len, len, hex, 2 * len));
    return (struct bytes){memory, writer.len + len};
}

static void assert_listed(struct bytes message, const char *transactions)
{
    json_t *listed = outbox_message_json(message), *wanted = json_loads(transactions, 0, NULL);

    assert_non_null(wanted);
    if (!json_equal(json_object_get(listed, "transactions"), wanted))
        fail_msg("listed as %s", json_dumps(listed, 0));
    json_decref(listed);
    json_decref(wanted);
}

static void any_call_is_listed_as_octez_does(void **state)
{
    (void)state;
    assert_listed(batch(0, "030b" CONTRACT "0000000764656661756c74"
                           "0000" CONTRACT "0000000178"),
                  "[{\"destination\": " KT1 "}, {\"destination\": " KT1
                  ", \"entrypoint\": \"x\", \"parameters\": {\"int\": \"0\"}}]");
    assert_listed(batch(1, VALUE TYPE CONTRACT "00000000"),
                  "[{\"destination\": " KT1 ", \"parameters\": ["
                  "{\"prim\": \"Elt\", \"args\": [{\"int\": \"-70\"}, "
                  "{\"prim\": \"Some\", \"args\": [{\"string\": \"a\"}]}]}, "
                  "{\"prim\": \"Elt\", \"args\": [{\"int\": \"1180591620717411303424\"}, "
                  "{\"prim\": \"Left\", \"args\": [{\"bytes\": \"00ff\"}]}]}], "
                  "\"parameters_ty\": {\"prim\": \"pair\", \"args\": ["
                  "{\"prim\": \"nat\", \"annots\": [\"%a\", \"%b\"]}, {\"prim\": \"unit\"}, "
                  "{\"prim\": \"list\", \"args\": [{\"prim\": \"bytes\"}]}]}}]");
}

static void a_cut_or_endless_message_is_no_batch(void **state)
{
    char hex[2 * (PVM_MESSAGE_BYTES_MAX - 5) + 1] = VALUE TYPE CONTRACT "00000000";

    (void)state;
    for (size_t len = strlen(hex) - 2; len > 0; len -= 2) {
        hex[len] = '\0';
        assert_null(outbox_message_json(batch(1, hex)));
    }
    assert_null(outbox_message_json((struct bytes){NULL, 0}));
    assert_null(outbox_message_json(batch(2, "")));
    assert_null(outbox_message_json(batch(0, "03ff" CONTRACT "00000000")));
    assert_null(outbox_message_json(batch(0, "030b0000" ZEROS "00000000")));
    for (size_t at = 0; at + 4 < sizeof hex; at += 4)
        memcpy(hex + at, "0509", 5);
    assert_null(outbox_message_json(batch(0, hex)));
}

static struct ledger *open_ledger(const struct rollup_block *head, const char *journal)
{
    const struct ledger_options options = {.cement_levels = 1, .journal = journal};
    struct ledger *ledger;
    struct error_line error;

    assert_int_equal(ledger_open(&ledger, &options, &(struct rollup_identity){0}, head, &error),
                     OK);
    return ledger;
}

static size_t next_block(const struct bytes **ret_messages,
                         struct ledger *ledger,
                         struct rollup_block *head)
{
    const size_t count = ledger_next_block(ret_messages, ledger, head->state, head, 0);

    head->level++;
    head->outbox.count = 0;
    return count;
}

/* Also if the rollup had seemed to have a bridge, as an installer of a wrapped kernel does. */
static void a_guests_call_is_executed_once(void **state)
{
    struct bytes outbox[] = {batch(0, "030b" CONTRACT "00000000"), text_view("junk")};
    struct rollup_block head = {.level = 1, .state = durable_new()};
    const struct bytes *messages;

    (void)state;
    durable_set(head.state, durable_path("/bridge"), text_view("twenty-four bytes long.."));
    struct ledger *ledger = open_ledger(&head, NULL);
    durable_set(head.state, durable_path(WRAPPED_PROGRESS_PATH), text_view("DSNW"));
    head.outbox = (struct outbox){.messages = outbox, .count = 2};
    assert_int_equal(next_block(&messages, ledger, &head), 0);
    assert_null(ledger_execute(ledger, &head, 1, 0));
    assert_non_null(ledger_execute(ledger, &head, 1, 1));
    assert_int_equal(next_block(&messages, ledger, &head), 0);
    assert_non_null(ledger_execute(ledger, &head, 1, 0));
    ledger_close(ledger);
    durable_close(head.state);
}

/* Opens a ledger on `head`, and makes one block. Only versions 3 and 4 take a token. */
static bool takes_tokens(struct rollup_block *head, struct ledger_options options)
{
    static const uint8_t account[L1_ADDRESS_BYTES];
    const struct contract_deposit deposit = {.source = account + 1,
                                             .refund = account,
                                             .receiver = text_view("receiver"),
                                             .funds = {.is_token = true, .amount = 1}};
    const struct bytes *messages;
    struct ledger *ledger;
    struct error_line error;

    assert_int_equal(ledger_open(&ledger, &options, &(struct rollup_identity){0}, head, &error),
                     OK);
    const bool is_taken = ledger_deposit(ledger, head, &deposit) == NULL;
    (void)next_block(&messages, ledger, head);
    ledger_close(ledger);
    return is_taken;
}

static void a_stored_rollup_keeps_its_bridge(void **state)
{
    struct rollup_block recorded = {.level = 0, .state = durable_new()};
    struct rollup_block unrecorded = {.level = 9, .state = durable_new()};

    (void)state;
    durable_set(recorded.state, durable_path("/bridge"), text_view("twenty-four bytes long.."));
    durable_set(unrecorded.state, durable_path("/bridge"), text_view("twenty-four bytes long.."));
    assert_true(takes_tokens(&recorded, (struct ledger_options){.version = 4}));
    assert_false(takes_tokens(&recorded, (struct ledger_options){.version = 2}));
    assert_true(takes_tokens(&recorded, (struct ledger_options){.unrecorded_version = 1}));

    assert_true(takes_tokens(&unrecorded, (struct ledger_options){.version = 4}));
    assert_false(takes_tokens(&unrecorded, (struct ledger_options){.unrecorded_version = 1}));
    assert_true(takes_tokens(&unrecorded, (struct ledger_options){.unrecorded_version = 3}));
    durable_close(recorded.state);
    durable_close(unrecorded.state);
}

static void a_new_rollup_gets_the_same_items(void **state)
{
    static const uint8_t direct[1 + L1_HASH_BYTES + 2] = {[21] = WRAPPED_TAG_DIRECT, 'm'};
    static const uint8_t sender[L1_HASH_BYTES] = {7}, source[L1_ACCOUNT_BYTES] = {8};
    static const uint8_t transfer[65] = {0, 0, 3, 11, 7, [24] = 8};
    char journal[] = "/tmp/dsn-transfers-XXXXXX";
    struct rollup_block head = {.level = 1, .state = durable_new()};
    const struct bytes *messages;

    (void)state;
    assert_int_equal(close(mkstemp(journal)), 0);
    struct ledger *ledger = open_ledger(&head, journal);
    for (size_t len = 0; len < 22; len++)
        assert_false(
            ledger_take_direct(ledger, &(struct ledger_request){0}, (struct bytes){direct, len}));
    for (int i = 0; i < 2; i++) {
        assert_null(ledger_call(ledger, sender, source, (struct bytes){transfer + 2, 2}));
        assert_true(ledger_take_direct(ledger, &(struct ledger_request){0},
                                       (struct bytes){direct, sizeof direct}));
    }
    ledger_close(ledger);

    ledger = open_ledger(&head, journal);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(next_block(&messages, ledger, &head), 2);
        assert_true(messages[0].len == sizeof transfer && messages[1].len == 1 + sizeof direct);
        assert_memory_equal(messages[0].data, transfer, sizeof transfer);
        assert_memory_equal(messages[1].data + 1, direct, sizeof direct);
    }
    ledger_close(ledger);
    durable_close(head.state);
    assert_int_equal(unlink(journal), 0);
}

/* ---- the direct messages of one request ------------------------------------------------------ */

#define NUMBER_AT (INBOX_FRAME_BYTES + 1)

struct journaled {
    char path[32];
    struct rollup_block head;
    struct ledger *ledger;
};

static void journaled_open(struct journaled *ret, struct bytes journal)
{
    *ret = (struct journaled){.path = "/tmp/dsn-transfers-XXXXXX",
                              .head = {.level = 1, .state = durable_new()}};
    const int fd = mkstemp(ret->path);

    assert_int_equal(write(fd, journal.data, journal.len), journal.len);
    assert_int_equal(close(fd), 0);
    ret->ledger = open_ledger(&ret->head, ret->path);
}

static void journaled_close(struct journaled *l1)
{
    ledger_close(l1->ledger);
    durable_close(l1->head.state);
    assert_int_equal(unlink(l1->path), 0);
}

static void inject(struct journaled *l1, size_t count, size_t len)
{
    uint8_t direct[INBOX_MESSAGE_BYTES_MAX] = {[INBOX_FRAME_BYTES] = WRAPPED_TAG_DIRECT};
    struct ledger_request request = {0};

    for (size_t i = 0; i < count; i++, direct[NUMBER_AT]++)
        assert_true(ledger_take_direct(l1->ledger, &request, (struct bytes){direct, len}));
}

/* Also for a new rollup. `counts` ends with 0. */
static void expect_blocks(struct journaled *l1, const size_t *counts)
{
    const struct bytes *messages;

    for (int rollup = 0; rollup < 2; rollup++) {
        for (size_t i = 0; i == 0 || counts[i - 1] > 0; i++)
            assert_int_equal(next_block(&messages, l1->ledger, &l1->head), counts[i]);
        ledger_close(l1->ledger);
        l1->ledger = open_ledger(&l1->head, l1->path);
    }
}

static void a_request_shares_a_block_as_far_as_it_fits(void **state)
{
    const size_t longest = INBOX_LEVEL_BYTES_MAX / (4 + INBOX_MESSAGE_BYTES_MAX);
    struct journaled l1;

    (void)state;
    journaled_open(&l1, text_view(""));
    inject(&l1, 3, NUMBER_AT);
    assert_null(ledger_transfer(l1.ledger, (struct bytes){(const uint8_t[2]){0}, 2}));
    inject(&l1, LEDGER_BLOCK_MAX + 2, NUMBER_AT);
    inject(&l1, longest + 1, INBOX_MESSAGE_BYTES_MAX);
    expect_blocks(&l1, (size_t[]){3, 1 + LEDGER_BLOCK_MAX, 2, longest, 1, 0});
    journaled_close(&l1);
}

static void a_reorg_keeps_a_request_whole(void **state)
{
    const struct bytes *messages;
    struct error_line error;
    struct journaled l1;

    (void)state;
    for (uint64_t seed = 0; seed < 8; seed++) {
        struct faults faults = {.spec.seed = seed};

        journaled_open(&l1, text_view(""));
        inject(&l1, 5, NUMBER_AT);
        inject(&l1, 5, NUMBER_AT);
        assert_int_equal(next_block(&messages, l1.ledger, &l1.head), 5);
        assert_int_equal(ledger_undo(l1.ledger, &faults, --l1.head.level, &error), OK);
        expect_blocks(&l1, (size_t[]){5, 5 * faults.counts[FAULTS_UNDONE_RETURNED], 0});
        journaled_close(&l1);
    }
}

/* Each file has one request of two messages. The pre-blocks beside a journal count the items that its blocks made. */
static void journals_of_both_versions_keep_their_blocks(void **state)
{
    static uint8_t golden[32768], written[sizeof golden];
    struct journaled l1;
    size_t len, written_len;

    (void)state;
    assert_true(file_read(golden, &len, sizeof golden, GOLDEN "/transfers_v1.bin"));
    journaled_open(&l1, (struct bytes){golden, len});
    inject(&l1, 2, NUMBER_AT + 1);
    expect_blocks(&l1, (size_t[]){1, 1, 2, 0});
    assert_true(file_read(golden, &len, sizeof golden, GOLDEN "/transfers_v2.bin"));
    assert_true(file_read(written, &written_len, sizeof written, l1.path));
    assert_int_equal(written_len, 2 * len);
    assert_memory_equal(written + len, golden, len);
    journaled_close(&l1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_call_is_listed_as_octez_does),
        cmocka_unit_test(a_cut_or_endless_message_is_no_batch),
        cmocka_unit_test(a_guests_call_is_executed_once),
        cmocka_unit_test(a_stored_rollup_keeps_its_bridge),
        cmocka_unit_test(a_new_rollup_gets_the_same_items),
        cmocka_unit_test(a_request_shares_a_block_as_far_as_it_fits),
        cmocka_unit_test(a_reorg_keeps_a_request_whole),
        cmocka_unit_test(journals_of_both_versions_keep_their_blocks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
