/* Goal: a kernel applies the chain of its namespace and no other, though the same keys certify all of them. Method: an
 * adversary posts the certified pre-blocks of a neighbour to this rollup, in every encoding, before and after its own. */
#include "rollup-kernel/host/host.h"
#include "tests/kernel/border.h"
#include "tests/kernel/slots.h"
#include "tests/unit/unit.h"

#define TAG_BUNDLE 3u

enum encoding { HEADERS, BUNDLE, REVEALED, SLOT, ENCODINGS };

static struct slots slots;

/* Pre-blocks first .. last of `source`, and the levels that the kernel needs for them. */
static void deliver(const struct chain *source,
                    uint64_t first,
                    uint64_t last,
                    enum encoding encoding)
{
    struct blob message = {0};

    if (encoding == HEADERS) {
        message_headers(&message, source, first, last);
        rig_junk(&rig, &message);
        for (uint64_t index = first; source == &chain && index <= last; index++)
            rig_pages(&rig, index);
    } else if (encoding == SLOT) {
        struct slots_slot *slot = slots_publish(&slots, 1, 0, first, last);

        blob_bundle(&message, source, first, last, BUNDLE_SIGNED | BUNDLE_PAYLOAD);
        slot_set_bundle(slot, &message);
        blob_free(&message);
        levels(3);
        slots_name(&slots, (uint32_t[]){slots.count - 1}, 1);
    } else {
        message_frame(&message, source, TAG_BUNDLE);
        blob_bundle(&message, source, encoding == REVEALED ? last : first, last,
                    encoding == REVEALED ? BUNDLE_SIGNED : BUNDLE_SIGNED | BUNDLE_PAYLOAD);
        rig_junk(&rig, &message);
    }
    levels(1);
}

static void expect_applied(uint64_t index)
{
    assert_int_equal(number_at("/accepted"), index);
    assert_true(
        holds("/digest", index == 0 ? chain.genesis : chain.preblocks[index - 1].digest, 32));
    assert_true(holds("/fault/faulty", (uint8_t[4]){0}, 4));
    assert_false(has("/fault/fork") || has("/certified") || has("/pages"));
}

static void run_beside(uint8_t own, uint8_t foreign, enum encoding encoding)
{
    static const unsigned modes[ENCODINGS] = {[REVEALED] = 1, [SLOT] = 2};
    struct chain neighbour;

    begin_in(own, modes[encoding]);
    slots_attach(&slots, &rig);
    chain_open(&neighbour, 1, 4);
    chain_set_namespace(&neighbour, foreign);
    for (int i = 0; i < 4; i++) {
        struct chain_batch batch = {0};

        batch_add(&batch, "y", 1);
        chain_append(&neighbour, &batch, 1, 0);
        append();
    }
    deliver(&neighbour, 1, 2, encoding);
    expect_applied(0);
    deliver(&chain, 1, 2, encoding);
    for (uint64_t index = 2; index <= 4; index++) /* beside, after and ahead of the accepted one */
        deliver(&neighbour, index, index, encoding);
    expect_applied(2);
    deliver(&chain, 3, 4, encoding);
    expect_applied(4);
    assert_int_equal(number_at("/counter"), 4);
    assert_int_equal(has("/namespace"), own > 0);
    chain_close(&neighbour);
    slots_detach(&slots);
    end();
}

static void a_neighbours_certificates_change_nothing(void **state)
{
    (void)state;
    for (enum encoding encoding = 0; encoding < ENCODINGS; encoding++) {
        run_beside(0, 1, encoding);
        run_beside(1, 0, encoding);
        run_beside(31, 2, encoding);
    }
}

static void only_its_own_handover_ends_the_epoch(void **state)
{
    struct chain neighbour;

    (void)state;
    begin_in(3, 0);
    struct blob body = body_make(4);
    chain_open(&neighbour, 1, 4);
    chain_append_handover(&neighbour, &body);
    deliver(&neighbour, 1, 1, HEADERS);
    expect_applied(0);
    chain_append_handover(&chain, &body);
    deliver(&chain, 1, 1, HEADERS);
    assert_int_equal(number_at("/epoch"), 8);
    change_committee();
    append();
    deliver(&chain, 2, 2, BUNDLE);
    expect_applied(2);
    blob_free(&body);
    chain_close(&neighbour);
    end();
}

static void the_bridge_stores_its_header_without_the_namespace(void **state)
{
    uint8_t expected[16 + 152] = {0};

    (void)state;
    begin_bridge(5);
    append();
    deliver(&chain, 1, 1, HEADERS);
    memcpy(expected + 16, chain.preblocks[0].header + 1, 152);
    assert_true(holds("/state/bridge", expected, sizeof expected));
    end();
}

static void the_configuration_equals_its_golden_file(void **state)
{
    static struct config config;
    uint8_t encoded[CONFIG_BYTES_MAX];
    struct writer writer = writer_make(encoded, sizeof encoded);
    struct text_file golden;
    struct error_line error;
    struct blob body;

    (void)state;
    begin_in(3, 0);
    chain_config(&body, &chain, 0, (uint8_t[]){MODEL_COUNTER}, 1);
    assert_int_equal(text_file_read(&golden, GOLDEN_CONFIG, sizeof encoded, false, &error), OK);
    assert_int_equal(body.len, golden.len);
    assert_memory_equal(body.data, golden.text, golden.len);
    assert_true(holds("/namespace", golden.text + 1, 33));

    const struct bytes bytes = {body.data, body.len};
    assert_int_equal(config_decode(&config, bytes), OK);
    assert_int_equal(config.namespace.number, 3);
    config_encode(&writer, &config);
    assert_int_equal(writer.len, golden.len);
    assert_memory_equal(encoded, golden.text, golden.len);
    body.data[33] = 0;
    assert_int_equal(config_decode(&config, bytes), ERR_CONFIG);
    body.data[33] = NAMESPACES_MAX;
    assert_int_equal(config_decode(&config, bytes), ERR_CONFIG);
    body.data[0] = 3;
    assert_int_equal(config_decode(&config, bytes), ERR_VERSION);
    text_file_free(&golden);
    blob_free(&body);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_neighbours_certificates_change_nothing),
        cmocka_unit_test(only_its_own_handover_ends_the_epoch),
        cmocka_unit_test(the_bridge_stores_its_header_without_the_namespace),
        cmocka_unit_test(the_configuration_equals_its_golden_file),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
