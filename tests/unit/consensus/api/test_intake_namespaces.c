/* Goal: namespaces share the admission window fairly, and with few small batches. Method: plain calls with a made-up clock. */
#include "consensus/api/intake.h"
#include "tests/unit/unit.h"

#include "consensus/api/share.h"
#include "consensus/pacing/pacing.h"

#define BEAT_US 16000u

static struct intake *intake;
static uint64_t now_us;
static struct {
    uint64_t ticket;
    namespace_t ns;
    size_t len;
} sealed[4096];
static uint32_t sealed_count;

static void post(void *context, struct api_request *request)
{
    const struct buffer *buffer = request->buffer;
    struct writer batch =
        writer_make(buffer->data + buffer->begin, buffer->capacity - buffer->begin);
    uint32_t transactions;

    (void)context;
    batch.len = buffer->len;
    batch_finish(&batch, &(struct batch_id){0});
    assert_int_equal(batch_validate(&transactions, batch.data, batch.len), OK);
    assert_int_equal(transactions, request->transactions);
    assert_true(sealed_count < sizeof sealed / sizeof sealed[0]);
    sealed[sealed_count].ticket = request->ticket;
    sealed[sealed_count].ns = batch_get_namespace(batch.data, batch.len);
    sealed[sealed_count++].len = buffer->len;
    api_request_free(request);
}

static void begin(size_t batch_bytes)
{
    const struct api_options options = {
        .batch_bytes = batch_bytes, .batch_delay_us_min = 2000, .batch_delay_us_max = BEAT_US};

    now_us = sealed_count = 0;
    assert_int_equal(intake_open(&intake, &options, post, NULL), OK);
    intake_add_namespaces(intake, NAMESPACES_MAX - 1);
}

static void add(namespace_t ns, size_t len)
{
    static const uint8_t zeros[TRANSACTION_BYTES_MAX];
    struct intake_place place;

    assert_true(intake_has_room(intake_of(intake, ns)));
    assert_int_equal(intake_add(intake_of(intake, ns), &place, now_us, (struct bytes){zeros, len}),
                     OK);
}

static void saturate(namespace_t ns, size_t len)
{
    while (intake_has_room(intake_of(intake, ns)))
        add(ns, len);
}

static void beat(void)
{
    now_us += BEAT_US;
    intake_tick(intake, now_us, now_us);
    assert_true(intake_deadline_us(intake) > now_us);
}

static void a_light_namespace_passes_a_full_window(void **state)
{
    (void)state;
    /* With small batches the neighbour runs out of tickets first. */
    for (size_t batch_bytes = 261; batch_bytes <= 261000; batch_bytes *= 1000) {
        begin(batch_bytes);
        saturate(1, 200);
        const uint32_t before = sealed_count;
        add(2, 100);
        assert_int_equal(intake_unordered_bytes(intake_of(intake, 2)), 102);
        beat();
        assert_int_equal(sealed_count, before + 1);
        assert_int_equal(sealed[before].ns, 2);
        assert_false(intake_has_room(intake_of(intake, 1)));
        intake_close(intake);
    }
}

static void busy_namespaces_get_equal_bytes_in_large_batches(void **state)
{
    uint64_t bytes[16] = {0}, total = 0;

    (void)state;
    begin(261000);
    for (uint32_t i = 0; i < 480; i++) {
        for (namespace_t ns = 0; ns < 16; ns++)
            saturate(ns, ns % 2 == 0 ? 10000 : 140000);
        assert_true(i < sealed_count && sealed[i].len > 140000);
        bytes[sealed[i].ns] += sealed[i].len;
        total += sealed[i].len;
        intake_event(intake, sealed[i].ticket,
                     &(struct intake_result){.level = API_LEVEL_COMMITTED}, now_us);
        beat();
    }
    for (namespace_t ns = 0; ns < 16; ns++)
        assert_in_range(bytes[ns], total / 16 * 9 / 10, total / 16 * 11 / 10);
    intake_close(intake);
}

static void a_beat_seals_few_small_batches_oldest_first(void **state)
{
    (void)state;
    begin(261000);
    for (namespace_t ns = 12; ns > 0; ns--, now_us++)
        add(ns, 100);
    for (uint32_t beats = 1; beats <= 3; beats++) {
        beat();
        intake_seal_for_header(intake, now_us);
        assert_int_equal(sealed_count, beats * SEAL_LIGHT_PER_BEAT);
    }
    for (uint32_t i = 0; i < sealed_count; i++)
        assert_int_equal(sealed[i].ns, 12 - i);
    intake_close(intake);
}

static void messages_that_never_fill_a_batch_do_not_evade_the_window(void **state)
{
    (void)state;
    begin(261000);
    for (uint32_t i = 0; intake_has_room(intake_of(intake, 1)); i++)
        add(1, i % 2 == 0 ? 100000 : 70000);
    assert_int_equal(sealed_count, 3);
    intake_close(intake);
}

static void the_largest_batch_has_room_for_its_namespace(void **state)
{
    (void)state;
    for (size_t spare = 0; spare <= BATCH_NAMESPACE_BYTES; spare++) {
        begin(BATCH_BYTES_MAX);
        add(3, 230000);
        add(3, BATCH_ENTRIES_BYTES_MAX - 230000 - 2 * 4 - spare);
        intake_flush(intake, now_us);
        assert_int_equal(sealed_count, spare == BATCH_NAMESPACE_BYTES ? 1 : 2);
        intake_close(intake);
    }
}

static void a_shared_limit_keeps_a_reserve_for_each(void **state)
{
    struct share share = {0};

    (void)state;
    assert_true(share_allows(&share, (struct namespace_range){2, 2}, 2, 64, 64));
    assert_false(share_allows(&share, (struct namespace_range){2, 2}, 2, 65, 64));
    for (namespace_t ns = 0; ns < 4; ns++) {
        while (share_allows(&share, (struct namespace_range){0, 3}, ns, 1, 64))
            share.used[ns]++;
        assert_int_equal(share.used[ns], ns == 0 ? 40 : 8);
    }
    assert_false(share_allows(&share, (struct namespace_range){0, 4}, 4, 1, 64));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_light_namespace_passes_a_full_window),
        cmocka_unit_test(busy_namespaces_get_equal_bytes_in_large_batches),
        cmocka_unit_test(a_beat_seals_few_small_batches_oldest_first),
        cmocka_unit_test(messages_that_never_fill_a_batch_do_not_evade_the_window),
        cmocka_unit_test(the_largest_batch_has_room_for_its_namespace),
        cmocka_unit_test(a_shared_limit_keeps_a_reserve_for_each),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
