/* Goal: each constant of Tezos is followed or named, at the exact bounds. Method: change one value of an answer with the
 * names, nesting and types of protocol 026's, and judge it. */
#include "tests/unit/unit.h"

#include "common/json_hex.h"
#include "common/tezos/tezos.h"

static const char mainnet[] =
    "{\"max_operation_data_length\": 32768, \"smart_rollup_max_wrapped_proof_binary_size\": 30000,"
    " \"smart_rollup_message_size_limit\": 4096, \"hard_gas_limit_per_operation\": \"1040000\","
    " \"minimal_block_delay\": \"6\", \"dal_parametric\": {\"feature_enable\": true,"
    " \"number_of_slots\": 160, \"attestation_lag\": 5, \"page_size\": 3967, \"slot_size\": "
    "380832},"
    " \"smart_rollup_challenge_window_in_blocks\": 201600,"
    " \"smart_rollup_stake_amount\": \"10000000000\","
    " \"smart_rollup_commitment_period_in_blocks\": 150,"
    " \"smart_rollup_max_lookahead_in_blocks\": 432000,"
    " \"smart_rollup_max_active_outbox_levels\": 151200,"
    " \"smart_rollup_max_outbox_messages_per_level\": 100,"
    " \"smart_rollup_reveal_activation_level\": {\"dal_attested_slots_validity_lag\": 241920}}";

/* Indexes 8 and 23. */
static const struct tezos_rollup today = {.uses_dal = true, .format = 3, .indexes = {0, 1, 128}};

/* `value` NULL removes it. */
static struct tezos_constants with(const char *name, const char *value)
{
    struct tezos_constants constants = tezos_constants_assumed();
    json_t *json = json_loads(mainnet, 0, NULL), *object = json;

    if (json_object_get(object, name) == NULL) object = json_object_get(json, "dal_parametric");
    if (json_object_get(object, name) == NULL)
        object = json_object_get(json, "smart_rollup_reveal_activation_level");
    assert_int_equal(json_object_del(object, name), 0);
    if (value != NULL) json_object_set_new(object, name, json_loads(value, JSON_DECODE_ANY, NULL));
    assert_true(tezos_constants_read_l1(&constants, json));
    json_decref(json);
    return constants;
}

static struct tezos_verdict gravest(const struct tezos_constants *constants,
                                    const struct tezos_rollup *rollup)
{
    struct tezos_verdict found = {.effect = TEZOS_UNCHANGED};

    for (enum tezos_constant i = 0; i < TEZOS_CONSTANTS; i++) {
        const struct tezos_verdict verdict = tezos_judge(constants, rollup, i);
        assert_true(strlen(verdict.text) + 1 < sizeof verdict.text);
        if (verdict.effect > found.effect) found = verdict;
    }
    return found;
}

static void mainnet_is_what_is_assumed(void **state)
{
    const struct tezos_constants constants = with("page_size", "3967");

    (void)state;
    for (enum tezos_constant i = 0; i < TEZOS_CONSTANTS; i++)
        assert_int_equal(constants.origins[i], i == TEZOS_PVM_REVISION || i == TEZOS_BLOCK_SIZE
                                                   ? TEZOS_ASSUMED
                                                   : TEZOS_REPORTED);
    assert_int_equal(gravest(&constants, &today).effect, TEZOS_UNCHANGED);
}

static void each_change_is_followed_or_named(void **state)
{
    static const struct {
        const char *name;
        const char *value;
        enum tezos_effect effect;
    } cases[] = {
        {"smart_rollup_message_size_limit", "4095", TEZOS_NO_POSTS},
        {"smart_rollup_message_size_limit", "8192", TEZOS_FOLLOWED},
        {"feature_enable", "false", TEZOS_NO_SLOTS},
        {"slot_size", "167999", TEZOS_NO_SLOTS},
        {"slot_size", "168000", TEZOS_FOLLOWED},
        {"slot_size", "4194304", TEZOS_FOLLOWED},
        {"slot_size", "4194305", TEZOS_NO_SLOTS},
        {"page_size", "0", TEZOS_NO_SLOTS},
        {"page_size", "1749", TEZOS_NO_SLOTS},
        {"page_size", "1750", TEZOS_FOLLOWED},
        {"page_size", "4096", TEZOS_FOLLOWED},
        {"page_size", "4097", TEZOS_NO_SLOTS},
        {"number_of_slots", "8", TEZOS_NO_SLOTS},
        {"number_of_slots", "9", TEZOS_WARNING},
        {"number_of_slots", "23", TEZOS_WARNING},
        {"number_of_slots", "24", TEZOS_FOLLOWED},
        {"attestation_lag", "8", TEZOS_FOLLOWED},
        {"attestation_lag", "9", TEZOS_WARNING},
        {"attestation_lag", "121", TEZOS_NO_SLOTS},
        {"dal_attested_slots_validity_lag", "119", TEZOS_WARNING},
        {"max_operation_data_length", "16384", TEZOS_WARNING},
        {"max_operation_data_length", "65536", TEZOS_FOLLOWED},
        {"hard_gas_limit_per_operation", "\"1000000\"", TEZOS_WARNING},
        {"minimal_block_delay", "\"5\"", TEZOS_WARNING},
        {"minimal_block_delay", "\"8\"", TEZOS_FOLLOWED},
        {"smart_rollup_max_outbox_messages_per_level", "99", TEZOS_WARNING},
        {"smart_rollup_max_active_outbox_levels", "201600", TEZOS_WARNING},
        {"smart_rollup_commitment_period_in_blocks", "10", TEZOS_FOLLOWED},
        {"smart_rollup_commitment_period_in_blocks", "225", TEZOS_FOLLOWED},
        {"smart_rollup_challenge_window_in_blocks", "302400", TEZOS_WARNING},
        {"smart_rollup_max_lookahead_in_blocks", "648000", TEZOS_WARNING},
        {"smart_rollup_stake_amount", "\"20000000000\"", TEZOS_WARNING},
        {"smart_rollup_max_wrapped_proof_binary_size", "20000", TEZOS_WARNING},
        {"slot_size", NULL, TEZOS_WARNING},
        {"slot_size", "-1", TEZOS_WARNING},
        {"minimal_block_delay", "\"0.5\"", TEZOS_WARNING},
        {"minimal_block_delay", "\"99999999999999999999\"", TEZOS_WARNING},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct tezos_constants constants = with(cases[i].name, cases[i].value);
        const struct tezos_verdict verdict = gravest(&constants, &today);

        if (verdict.effect != cases[i].effect || strstr(verdict.text, cases[i].name) == NULL)
            fail_msg("%s, case %zu: %d: %s", cases[i].name, i, verdict.effect, verdict.text);
        assert_int_equal(verdict.remedy[0] != '\0', verdict.effect >= TEZOS_WARNING);
        assert_int_equal(tezos_slots(&constants, &today).capacity == 0,
                         verdict.effect == TEZOS_NO_SLOTS);
    }
}

static void a_large_slot_ends_mode_dal_only_for_an_earlier_kernel(void **state)
{
    const struct tezos_constants constants = with("slot_size", "507776");
    struct tezos_rollup rollup = today;

    (void)state;
    for (rollup.format = 0; rollup.format < 3; rollup.format++) {
        assert_string_equal(
            gravest(&constants, &rollup).text,
            "Tezos' slot_size / page_size is 128, expected at most 96: the rollup's "
            "kernel ignores every DAL slot, so sequencers publish no slots and post "
            "through the inbox");
        assert_int_equal(tezos_slots(&constants, &rollup).capacity, 0);
    }
    assert_int_equal(tezos_slots(&constants, &rollup).capacity, 380832);
    rollup = (struct tezos_rollup){.uses_dal = false, .format = 2};
    assert_int_equal(gravest(&constants, &rollup).effect, TEZOS_UNCHANGED);
}

static void assert_sizes(struct tezos_constants constants, uint32_t capacity, uint32_t padded)
{
    assert_int_equal(tezos_slots(&constants, &today).capacity, capacity);
    assert_int_equal(tezos_slots(&constants, &today).padded, padded);
}

static void a_slot_is_filled_as_far_as_the_kernel_reads_and_never_joined(void **state)
{
    (void)state;
    assert_sizes(with("slot_size", "253888"), 253888, 253888);
    assert_sizes(with("slot_size", "761663"), 380832, 380832);
    assert_sizes(with("slot_size", "761664"), 380832, 380833);
    assert_sizes(with("page_size", "1983"), 96 * 1983, 190417);
    assert_sizes(with("page_size", "4096"), 92 * 4096, 92 * 4096);
}

/* What 16 keys post in a level. */
static void assert_inbox(const char *operation, int block, uint32_t bytes, uint32_t operations)
{
    struct tezos_constants constants = with("max_operation_data_length", operation);
    json_t *json =
        json_pack("{s:[{},{},{},{s:i}]}", "max_operation_list_length", "max_size", block);

    assert_true(tezos_constants_read_metadata(&constants, json));
    json_decref(json);
    const struct tezos_inbox inbox = tezos_inbox_for_keys(tezos_inbox(&constants), 16);
    assert_int_equal(inbox.operation_bytes, bytes);
    assert_int_equal(inbox.operations, operations);
}

static void keys_post_whole_operations_up_to_a_full_block(void **state)
{
    (void)state;
    assert_inbox("32768", 524288, 32607, 16);
    assert_inbox("65536", 524288, 65375, 8);
    assert_inbox("65536", 4194304, 65375, 16);
    assert_inbox("0", 0, 32607, 1);
    assert_inbox("9000000000", 524288, 261983, 2);
    assert_int_equal(tezos_inbox_for_keys((struct tezos_inbox){0}, 3).operation_bytes, 32607);
    assert_int_equal(tezos_inbox_for_keys((struct tezos_inbox){0}, 3).operations, 3);
}

static bool read_block(struct tezos_constants *constants, const char *message)
{
    json_t *json =
        json_pack("{s:i, s:[s,i,s,s]}", "level", 100, "messages", "0001", 7, message, "0002");
    const bool is_read = tezos_constants_read_block(constants, json);

    json_decref(json);
    return is_read;
}

static void the_inbox_states_the_sizes_of_slots(void **state)
{
    struct tezos_constants constants = tezos_constants_assumed();

    (void)state;
    assert_true(read_block(&constants, "01050000006200200007bf800f7f")); /* a user's */
    assert_true(read_block(&constants, "00050000006200200007bf800f"));
    assert_int_equal(gravest(&constants, &today).effect, TEZOS_UNCHANGED);
    assert_true(read_block(&constants, "00050000006200200007bf800f7f00000000"));
    assert_int_equal(constants.values[TEZOS_NUMBER_OF_SLOTS], 32);
    assert_int_equal(constants.values[TEZOS_PAGES_PER_SLOT], 128);
    assert_int_equal(constants.values[TEZOS_ATTESTATION_LAG], 5);
    assert_true(read_block(&constants, "00050000005d00200007bf800f7f00000000"));
    assert_int_equal(tezos_slots(&constants, &today).lag, 7);
}

static enum tezos_effect effect_of_pvm(const char *version)
{
    struct tezos_constants constants = tezos_constants_assumed();
    json_t *json = json_hex((const uint8_t *)version, strlen(version));

    assert_true(tezos_constants_read_pvm(&constants, json));
    json_decref(json);
    return gravest(&constants, &today).effect;
}

static void another_pvm_is_named(void **state)
{
    (void)state;
    assert_int_equal(effect_of_pvm("2.0.0-r5"), TEZOS_WARNING);
    assert_int_equal(effect_of_pvm("2.0.0-r6"), TEZOS_FOLLOWED);
    assert_int_equal(effect_of_pvm("2.0.0-r7"), TEZOS_UNCHANGED);
    assert_int_equal(effect_of_pvm("2.0.0-r8"), TEZOS_WARNING);
    assert_int_equal(effect_of_pvm("2.0.0-experimental"), TEZOS_WARNING);
}

static void another_kind_of_answer_changes_nothing(void **state)
{
    json_t *const answers[] = {NULL, json_null(), json_array(), json_pack("{s:i}", "level", 3)};
    struct tezos_constants constants = tezos_constants_assumed();

    (void)state;
    for (size_t i = 0; i < sizeof answers / sizeof answers[0]; i++) {
        assert_false(tezos_constants_read_l1(&constants, answers[i]));
        assert_false(tezos_constants_read_block(&constants, answers[i]));
        assert_false(tezos_constants_read_metadata(&constants, answers[i]));
        assert_false(tezos_constants_read_pvm(&constants, answers[i]));
        json_decref(answers[i]);
    }
    assert_int_equal(gravest(&constants, &today).effect, TEZOS_UNCHANGED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(mainnet_is_what_is_assumed),
        cmocka_unit_test(each_change_is_followed_or_named),
        cmocka_unit_test(a_large_slot_ends_mode_dal_only_for_an_earlier_kernel),
        cmocka_unit_test(a_slot_is_filled_as_far_as_the_kernel_reads_and_never_joined),
        cmocka_unit_test(keys_post_whole_operations_up_to_a_full_block),
        cmocka_unit_test(the_inbox_states_the_sizes_of_slots),
        cmocka_unit_test(another_pvm_is_named),
        cmocka_unit_test(another_kind_of_answer_changes_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
