/* Goal: a kernel is replaced only by the one that a quorum announced for this rollup, after the notice, whole, and exactly at the
 * handover that names it. Method: stories that lack one condition each, and a trap at every host call. The next kernel is that
 * of this build with a section behind it, so it has no configuration but what is in storage. */
#include "rollup-kernel/host/host.h"
#include "tests/kernel/changes.h"
#include "tests/kernel/trap.h"
#include "tests/unit/unit.h"

static void expect(uint64_t applied, bool upgraded)
{
    assert_int_equal(number_at("/index"), applied);
    assert_int_equal(number_at("/epoch"), 7 + applied);
    assert_int_equal(is_upgraded(), upgraded);
    assert_false(has("/boot") || has("/run") || has("/fault/handover"));
}

static void the_handover_waits_for_the_notice(void **state)
{
    (void)state;
    begin(0);
    use_kernel(480000);
    hand_over(chain.address);
    levels(CHAIN_NOTICE + 1);
    make_ready(1);
    expect(0, false);
    rig.migration = "next_026";
    levels(1);
    expect(1, true);
    change_committee();
    append();
    post(2);
    levels(1);
    assert_int_equal(number_at("/counter"), 1);
    end();
}

static void the_next_kernel_keeps_the_namespace(void **state)
{
    (void)state;
    begin_in(2, 0);
    use_kernel(60000);
    make_ready(1);
    hand_over(chain.address);
    levels(1);
    expect(1, true);
    change_committee();
    append();
    post(2);
    levels(1);
    assert_int_equal(number_at("/counter"), 1);
    end();
}

static void and_for_the_last_page_which_is_never_revealed(void **state)
{
    (void)state;
    begin(1);
    use_kernel(60000);
    announce(1, NONE);
    post_pages(1);
    hand_over(chain.address);
    levels(CHAIN_NOTICE + 1);
    expect(0, false);
    post_pages(0);
    levels(1);
    expect(1, true);
    end();
}

static void only_the_present_quorum_announces_and_once(void **state)
{
    (void)state;
    begin(0);
    use_kernel(60000);
    for (enum flaw flaw = EXPIRED; flaw < FLAWS; flaw++)
        announce(1, flaw);
    announce(0, NONE);
    announce(2, NONE);
    post_pages(0);
    hand_over(chain.network);
    levels(1);
    make_ready(1); /* with the old keys */
    assert_false(has("/upgrade") || has(PAGES));
    change_committee();
    make_ready(1);
    announce(1, NONE);
    hand_over(chain.address);
    levels(1);
    expect(2, true);
    end();
}

static void only_the_last_root_counts_and_only_for_the_named_rollup(void **state)
{
    (void)state;
    begin(0);
    use_kernel(60000);
    make_ready(1);
    hand_over(chain.network);
    levels(1);
    expect(1, false);

    change_committee();
    hand_over(chain.address);
    use_kernel(60001);
    announce(2, NONE);
    levels(1);
    assert_false(has(PAGES));
    post_pages(0);
    levels(CHAIN_NOTICE + 1);
    expect(1, false);

    use_kernel(60000); /* the way out */
    make_ready(3);
    levels(1);
    expect(2, true);

    change_committee();
    memset(next_root, 0, sizeof next_root); /* no kernel */
    hand_over(chain.address);
    levels(1);
    expect(3, true);
    end();
}

#define HEADER "\0asm\1\0\0\0"
#define RUN    "\12kernel_run\0\0"
#define MEMORY "\1m\2\0"
#define FILE_OF(text)                          \
    {                                          \
        (const uint8_t *)text, sizeof text - 1 \
    }

static void what_is_no_kernel_is_left_out_of_the_handover(void **state)
{
    static const struct bytes files[] = {
        FILE_OF("\0asm\2\0\0\0\7\22\2" RUN MEMORY),
        FILE_OF(HEADER),
        FILE_OF(HEADER "\7\22\2" RUN MEMORY "\0\1"),
        FILE_OF(HEADER "\7\22\3" RUN MEMORY),
        FILE_OF(HEADER "\7\16\1" RUN),
        FILE_OF(HEADER "\7\26\3" RUN MEMORY MEMORY),
        FILE_OF(HEADER "\7\22\2\12kernel_ran\0\0" MEMORY),
        FILE_OF(HEADER "\7\22\2\12kernel_run\3\0" MEMORY),
        {NULL, 480001},
    };

    (void)state;
    assert_true(module_is_kernel((struct bytes)FILE_OF(HEADER "\7\22\2" RUN MEMORY)));
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        begin(0);
        if (files[i].data == NULL) use_kernel((uint32_t)files[i].len);
        if (files[i].data != NULL) use_file(files[i].data, files[i].len);
        make_ready(1);
        hand_over(chain.address);
        levels(1);
        expect(1, false);
        assert_int_equal(number_at("/fault/upgrade"), 1);
        end();
    }
}

static void a_kernel_that_the_machine_puts_back_says_so(void **state)
{
    static const struct bytes file = FILE_OF(HEADER "\7\22\2" RUN MEMORY);
    struct pvm_options options = {.slow_vm_fallback = true};
    struct bytes announced;

    (void)state;
    begin(0);
    memcpy(options.address, chain.address, sizeof options.address);
    struct durable *durable = durable_snapshot(pvm_durable(rig.pvm));
    pvm_close(rig.pvm);
    rig.pvm = pvm_new(&options, rig.engine, durable);
    use_file(file.data, file.len);
    make_ready(1);
    hand_over(chain.address);
    levels(2);
    expect(1, false);
    assert_int_equal(number_at("/fault/upgrade"), 1);

    change_committee();
    announce(2, NONE); /* the machine says it for one run, so the next kernel is not blamed */
    levels(2);
    assert_true(durable_value(&announced, pvm_durable(rig.pvm), durable_path("/upgrade")));
    assert_int_equal(announced.data[0], 2);
    assert_int_equal(number_at("/fault/upgrade"), 1);
    end();
}

static void a_kernel_with_the_library_is_replaced_only_if_it_allows(void **state)
{
    static struct rig_kernel other;

    (void)state;
    rig_kernel_load(&other, KERNEL_OTHER, KERNEL_OTHER_LIBRARY);
    use_kernel(60000);
    for (int allows = 0; allows <= 1; allows++) {
        chain_open(&chain, 1, 4);
        rig_open(&rig, &chain, MODEL_COUNTER, 0, &other);
        if (allows) durable_set_number(pvm_durable(rig.pvm), durable_path("/allow"), 1);
        make_ready(1);
        hand_over(chain.address);
        levels(1);
        assert_int_equal(number_at("/dsn/index"), 1);
        assert_int_equal(number_at("/dsn/epoch"), 8);
        assert_true(has("/dsn/authorities/8"));
        assert_int_equal(has("/dsn/upgrade"), allows);
        assert_int_equal(is_upgraded(), allows);
        end();
    }
}

static void set_notice(uint32_t notice)
{
    struct bytes waiting;

    change_notice(notice);
    levels(1);
    assert_true(durable_value(&waiting, pvm_durable(rig.pvm), durable_path("/settings/next")));
    memcpy(&rig.level, waiting.data,
           sizeof rig.level); /* the change itself waits as long as a kernel */
    levels(1);
    assert_false(durable_has(pvm_durable(rig.pvm), durable_path("/settings/next")));
}

static void no_quorum_shortens_the_time_to_leave_by_the_bridge(void **state)
{
    static const struct {
        uint32_t timeout, notice, waits;
    } cases[] = {
        {3, 0, 42}, {600, 0, 100800}, {100000, 1, 1400000}, {7200, UINT32_MAX, UINT32_MAX}};
    struct bytes value;

    (void)state;
    use_kernel(60000);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        begin_bridge(cases[i].timeout);
        set_notice(cases[i].notice);
        const uint64_t from =
            (uint64_t)rig.level + (uint64_t)cases[i].waits * (uint64_t)chain_stretch(1);
        hand_over(chain.address);
        make_ready(1);
        assert_true(durable_value(&value, pvm_durable(rig.pvm), durable_path("/upgrade")));
        assert_memory_equal(value.data + 8, &from, sizeof from);
        if (i == 0) expect_way_out();
        expect(0, false);
        end();
    }
}

static void an_announcement_lapses_a_week_after_its_notice(void **state)
{
    (void)state;
    use_kernel(60000);
    for (int32_t late = 0; late <= 1; late++) {
        begin(0);
        make_ready(1);
        const int32_t ripe = rig.level;
        levels(1);
        assert_int_equal(number_at("/upgrade/lapses"), ripe + 100800);
        rig.level = ripe + 100799 + late;
        hand_over(chain.address);
        levels(1);
        expect(1, !late);
        if (late) {
            assert_true(holds("/upgrade", (uint8_t[48]){1}, 48));
            assert_false(has(PAGES) || has("/upgrade/lapses"));
            assert_int_equal(number_at("/fault/upgrade"), 1);
            change_committee();
            make_ready(2);
            hand_over(chain.address);
            levels(1);
            expect(2, true);
        }
        end();
    }
}

static void expect_upgraded(void)
{
    expect(1, true);
}

static void a_trap_anywhere_leaves_one_whole_kernel(void **state)
{
    (void)state;
    begin(0);
    use_kernel(60000);
    announce(1, NONE);
    levels(CHAIN_NOTICE);
    post_pages(0);
    hand_over(chain.address);
    trap_everywhere(expect_upgraded);
    end();
}

/* Two traps in a row end the level, so the old kernel may get the next epoch's messages. */
static void the_old_kernel_applies_nothing_behind_the_border(void **state)
{
    (void)state;
    use_kernel(60000);
    for (uint64_t gaps[2] = {0, 0}, traps = 1; traps > 0; gaps[0]++) {
        begin(0);
        make_ready(1);
        hand_over(chain.address);
        trap_attach(rig.pvm, rig.entry);
        trap_arm(1, gaps, 2);
        rig_begin(&rig);
        assert_int_equal(pvm_finish(rig.pvm), PVM_LEVEL_DONE);
        traps = trap_done()->count;
        trap_arm(0, NULL, 0);
        change_committee();
        append();
        post(2);
        announce(2, NONE); /* too late to hold it up */
        rig_begin(&rig);
        while (!is_upgraded())
            assert_int_equal(pvm_step(rig.pvm), PVM_AGAIN);
        expect(1, true);
        end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_handover_waits_for_the_notice),
        cmocka_unit_test(the_next_kernel_keeps_the_namespace),
        cmocka_unit_test(and_for_the_last_page_which_is_never_revealed),
        cmocka_unit_test(only_the_present_quorum_announces_and_once),
        cmocka_unit_test(only_the_last_root_counts_and_only_for_the_named_rollup),
        cmocka_unit_test(what_is_no_kernel_is_left_out_of_the_handover),
        cmocka_unit_test(a_kernel_that_the_machine_puts_back_says_so),
        cmocka_unit_test(a_kernel_with_the_library_is_replaced_only_if_it_allows),
        cmocka_unit_test(no_quorum_shortens_the_time_to_leave_by_the_bridge),
        cmocka_unit_test(an_announcement_lapses_a_week_after_its_notice),
        cmocka_unit_test(a_trap_anywhere_leaves_one_whole_kernel),
        cmocka_unit_test(the_old_kernel_applies_nothing_behind_the_border),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
