#include "tests/unit/unit.h"

#include <stdio.h>

#include "cli/committee/link_check.h"

#define MEMBERS 10u

/* The finding for a status whose first `count` peers all have these fields. "" if there is none. */
static struct error_line find(enum link_fault fault, uint32_t count, const char *fields)
{
    static struct committee_file file = {.committee.count = MEMBERS};
    json_t *peers = json_array(), *status = json_pack("{s:o}", "peers", peers);

    for (uint32_t i = 0; i < count; i++) {
        json_t *peer = json_pack("{s:i, s:b}", "id", (int)i + 1, "up", 1);

        assert_int_equal(json_object_update_new(peer, json_loads(fields, 0, NULL)), 0);
        json_array_append_new(peers, peer);
        snprintf(file.entries[i].name, sizeof file.entries[i].name, "m%u", i + 1);
    }
    const struct link_finding finding = link_check(status, &file, fault);
    json_decref(status);
    return finding.remedy != NULL ? finding.line : (struct error_line){""};
}

#define FIND(fault, count, ...) find(fault, count, #__VA_ARGS__).text

static void only_a_distant_link_needs_bbr(void **state)
{
    (void)state;
    assert_string_equal(
        FIND(LINK_WITHOUT_BBR, 2,
             {"is_distant" : true, "bulk_congestion" : "bbr", "control_congestion" : "cubic"}),
        "no BBR on the distant links to m1 (cubic), m2 (cubic)");
    assert_string_equal(
        FIND(LINK_WITHOUT_BBR, 2, {"is_distant" : false, "bulk_congestion" : "cubic"}), "");
    assert_string_equal(FIND(LINK_WITHOUT_BBR, 2, {"is_distant" : true, "bulk_congestion" : "bbr"}),
                        "");
    assert_string_equal(
        FIND(LINK_WITHOUT_BBR, 2, {"is_distant" : true, "bulk_congestion" : "cubic", "up" : false}),
        "");
}

static void loss_needs_enough_packets_and_a_share(void **state)
{
    (void)state;
    assert_string_equal(
        FIND(LINK_LOSES_PACKETS, 1, {"recent_packets" : 10000, "recent_lost_packets" : 10}),
        "packets are lost on the links to m1 (0.10 %)");
    assert_string_equal(
        FIND(LINK_LOSES_PACKETS, 1, {"recent_packets" : 100, "recent_lost_packets" : 9}), "");
    assert_string_equal(
        FIND(LINK_LOSES_PACKETS, 1, {"recent_packets" : 100000, "recent_lost_packets" : 49}), "");
}

static void a_long_list_is_cut(void **state)
{
    (void)state;
    assert_non_null(
        strstr(FIND(LINK_WITHOUT_BBR, 9, {"is_distant" : true, "bulk_congestion" : "reno"}),
               ", m6 (reno) and 3 more"));
}

static void an_old_or_false_status_does_no_harm(void **state)
{
    (void)state;
    assert_string_equal(FIND(LINK_WITHOUT_BBR, 3, {}), "");
    assert_string_equal(FIND(LINK_LOSES_PACKETS, 3, {"recent_lost_packets" : 50}), "");
    assert_string_equal(
        FIND(LINK_WITHOUT_BBR, 1, {"id" : 11, "is_distant" : true, "bulk_congestion" : "reno"}),
        "");
    assert_null(strchr(
        find(LINK_WITHOUT_BBR, 1, "{\"is_distant\": true, \"bulk_congestion\": \"\\u001b[2J\"}")
            .text,
        27));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_distant_link_needs_bbr),
        cmocka_unit_test(loss_needs_enough_packets_and_a_share),
        cmocka_unit_test(a_long_list_is_cut),
        cmocka_unit_test(an_old_or_false_status_does_no_harm),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
