/* Goal: the receipt of a carried batch is signed with the key of the new epoch. Method: a node between two epochs; the
 * linker puts stand-ins in the place of the API and the carry-over. */
#include "tests/unit/unit.h"

#include "consensus/node/epochs/submissions.h"

void note_signer(struct api *api,
                 uint64_t epoch,
                 uint32_t signer,
                 const struct secret_key *key) __asm__("__wrap_api_set_signer");
bool note_carry(struct epoch *epoch) __asm__("__wrap_carry_on");

static const struct secret_key *api_key, *key_at_carry;

void note_signer(struct api *api, uint64_t epoch, uint32_t signer, const struct secret_key *key)
{
    (void)api;
    assert_int_equal(epoch, 1);
    assert_int_equal(signer, 2);
    api_key = key;
}

/* Never done, as with many batches and a slow disk. */
bool note_carry(struct epoch *epoch)
{
    (void)epoch;
    key_at_carry = api_key;
    return false;
}

static void the_new_key_signs_before_a_batch_is_carried(void **state)
{
    static struct network network = {.newest.committee.epoch = 1};
    static struct handover handover;
    static struct epoch present = {.number = 1, .seat.self = 2, .ready = true};
    static struct epoch ended = {.next = &present, .end = &handover};
    static struct epoch_list epochs = {.network = &network, .oldest = &ended, .newest = &present};
    static struct runtime runtime;
    struct submissions *submissions = submissions_open(&runtime, &epochs);

    present.core = (struct core *)state; /* only compared with NULL */
    api_key = &ended.seat.key;
    assert_false(submissions_turn(submissions, false));
    assert_ptr_equal(key_at_carry, &present.seat.key);
    assert_true(submissions_need_epoch(submissions, &present));
    submissions_close(submissions);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_new_key_signs_before_a_batch_is_carried),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
