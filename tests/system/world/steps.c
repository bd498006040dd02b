/* Every step that a plan may have. A new step needs only a row here and its function. Rows with the same name
 * differ only in how a seed draws them. */
#include "tests/system/world/steps.h"

#define MEMBER    MAYBE("member", 0, 6, 0)
#define NAMESPACE MAYBE("namespace", 0, 31, 30)
#define LIMITS    MAYBE("count", 1, 200, 40), MAYBE("kib", 64, 16384, 60)
#define BUSY      NAMESPACE, MAYBE("percent", 0, 100, 50), MAYBE("busy_bytes", 16, 60000, 80)
#define HANDOVER  MAYBE("commit_rule", 1, 4, 60), MAYBE("header_mib", 2, 8, 80)
#define QUOTAS    MAYBE("held_kib", 64, 4096, 60), MAYBE("daily_mib", 1024, 65536, 80)

/* clang-format off */
const struct step_kind step_kinds[] = {
    {"committee", STEP_SETTING, 100, setting_committee,
     {OFTEN_LOW("members", 4, 7, 75), MAYBE("signers", 1, 4, 60), MAYBE("bonded", 1, 1, 50)}},
    {"limits", STEP_SETTING, 50, setting_limits,
     {MAYBE("gc_depth", 6, 49, 20), MAYBE("ranges", 4, 63, 50),
      MAYBE("short_refs_members", 4, 4, 40), MAYBE("fetch_ms", 1000, 9999, 50)}},
    {"pace", STEP_SETTING, 100, setting_pace,
     {AT_LEAST("round_ms", 6, 60), AT_LEAST("link_us", 100, 20000), MAYBE("batch_bytes", 1000, 100000, 70)}},
    {"disks", STEP_SETTING, 100, setting_disks,
     {AT_LEAST("segment_kib", 64, 2048), AT_LEAST("mib", 128, 32768), AT_LEAST("sync_us", 100, 5000),
      MAYBE("read_us", 100, 30000, 70)}},
    {"retain", STEP_SETTING, 80, setting_retain, {LIMITS, MAYBE("early_kib", 4, 65536, 50)}},
    {"retain_one", STEP_SETTING, 60, setting_retain_one, {MEMBER, MAYBE("count", 1, 2000, 70), MAYBE("kib", 64, 16384, 80)}},
    {"first_rollup", STEP_SETTING, 50, setting_first_rollup,
     {MAYBE("lag_ms", 100, 10000, 20), MAYBE("unaware", 1, 15, 60), MAYBE("backlog_levels", 2, 30, 60)}},

    {"handover", STEP_OPENING, 35, operator_hand_over, {HANDOVER, MAYBE("lanes", 2, 4, 0)}},
    {"namespaces", STEP_OPENING, 60, operator_add_namespaces, {AT_LEAST("more", 1, 33), QUOTAS}},
    {"traffic", STEP_OPENING, 90, clients_set_traffic,
     {MAYBE("every_ms", 15, 500, 0), AT_LEAST("bytes", 16, 20000), BUSY}},

    {"wait", STEP_BLOCKING, 40, world_wait, {AT_LEAST("ms", 100, 30000)}},
    {"rest", STEP_BLOCKING, 3, world_rest, {{NULL}}},
    {"traffic", STEP_BLOCKING, 3, clients_set_traffic,
     {MAYBE("every_ms", 15, 500, 30), AT_LEAST("bytes", 16, 20000), BUSY}},
    {"burst", STEP_BACKGROUND, 10, clients_burst,
     {AFTER, NAMESPACE, AT_LEAST("count", 10, 300), AT_LEAST("bytes", 16, 60000), MAYBE("every_ms", 1, 100, 20)}},

    {"restart", STEP_BACKGROUND, 6, fault_restart, {AFTER, MEMBER, DOWN}},
    {"kill", STEP_BACKGROUND, 10, fault_kill, {AFTER, MEMBER, DOWN}},
    {"power_cut", STEP_BACKGROUND, 10, fault_power_cut, {AFTER, MEMBER, DOWN}},
    {"blackout", STEP_BACKGROUND, 5, fault_blackout, {AFTER, MAYBE("down_ms", 10, 3000, 10)}},
    {"absence", STEP_BLOCKING, 6, fault_absence, {MEMBER, AT_LEAST("rounds", 20, 1200)}},
    {"kill_signer", STEP_BACKGROUND, 4, fault_kill_signer, {AFTER, MEMBER, DOWN}},
    {"pause", STEP_BACKGROUND, 5, fault_pause, {AFTER, MEMBER, LASTS}},
    {"partition", STEP_BACKGROUND, 10, fault_partition,
     {AFTER, MAYBE("side", 0, 127, 0), MAYBE("one_way", 1, 1, 70), LASTS}},
    {"reset", STEP_BACKGROUND, 4, fault_reset, {AFTER, MEMBER}},
    {"slow_links", STEP_BACKGROUND, 4, fault_slow_links, {AFTER, MEMBER, AT_LEAST("ms", 5, 800), LASTS}},
    {"slow_disk", STEP_BACKGROUND, 4, fault_slow_disk, {AFTER, MEMBER, AT_LEAST("ms", 5, 800), LASTS}},
    {"disk_errors", STEP_BACKGROUND, 3, fault_disk_errors, {AFTER, MEMBER, AT_LEAST("ppm", 1000, 100000), LASTS}},
    {"full_disk", STEP_BACKGROUND, 3, fault_full_disk, {AFTER, MEMBER, MAYBE("free_kib", 4, 4096, 20), LASTS}},
    {"wrong_clock", STEP_BACKGROUND, 3, fault_wrong_clock,
     {AFTER, MEMBER, AT_LEAST("ms", 10, 20000), MAYBE("behind", 1, 1, 50), LASTS}},

    {"namespaces", STEP_BLOCKING, 4, operator_add_namespaces, {AT_LEAST("more", 1, 33), QUOTAS}},
    {"handover", STEP_BLOCKING, 8, operator_hand_over, {HANDOVER, MAYBE("lanes", 1, 4, 40)}},
    {"rekey", STEP_BLOCKING, 5, operator_rekey, {MEMBER}},
    {"move_ports", STEP_BLOCKING, 3, operator_move_ports, {MEMBER}},
    {"move_machine", STEP_BLOCKING, 3, operator_move_machine, {MEMBER}},
    {"add_member", STEP_BLOCKING, 4, operator_add_member, {{NULL}}},
    {"remove_member", STEP_BLOCKING, 4, operator_remove_member, {MEMBER}},
    {"rejoin", STEP_BLOCKING, 5, operator_rejoin, {MEMBER}},
    {"rot", STEP_BLOCKING, 4, operator_rot, {MEMBER, AT_LEAST("bytes", 1, 30), MAYBE("restart", 1, 1, 50)}},
    {"change_retention", STEP_BLOCKING, 5, operator_change_retention, {MEMBER, LIMITS}},

    {"inspect", STEP_BACKGROUND, 4, tools_inspect, {AFTER, MEMBER}},
    {"stream", STEP_BACKGROUND, 4, tools_stream, {AFTER, MEMBER, MAYBE("batched", 1, 1, 50), AT_LEAST("count", 1, 100)}},
    {"destroy_old_keys", STEP_BLOCKING, 3, tools_destroy_old_keys, {MEMBER}},

    {"rollup", STEP_BLOCKING, 5, stand_in_originate,
     {NAMESPACE, MAYBE("lag_ms", 100, 10000, 20), MAYBE("unaware", 1, 15, 70)}},
    {"rollup_stalls", STEP_BACKGROUND, 5, stand_in_stall,
     {AFTER, NAMESPACE, MAYBE("is_down", 1, 1, 50), AT_LEAST("for_ms", 2000, 60000)}},
    {"rollup_halts", STEP_BLOCKING, 3, stand_in_halt, {NAMESPACE}},
    {"deposits", STEP_BLOCKING, 3, stand_in_deposit, {NAMESPACE, AT_LEAST("count", 1, UINT64_MAX / 2)}},

    /* Only for plans that are written by hand. */
    {"slow_reads", STEP_CLOSING, 0, fault_slow_reads, {MEMBER, AT_LEAST("ms", 1, 100), LASTS}},
    {NULL, STEP_SETTING, 0, NULL, {{NULL}}},
};

/* No seed draws these, because whether they can succeed depends on the other steps. */
const struct step_kind scripted_step_kinds[] = {
    {"small_disks", STEP_SETTING, 0, setting_small_disks, {MAYBE("machines", 1, 65535, 0), AT_LEAST("mib", 40, 1024)}},
    {"rejoin_under_traffic", STEP_BLOCKING, 0, operator_rejoin_under_traffic, {MEMBER, MAYBE("within_ms", 1, 600000, 0)}},
    {NULL, STEP_SETTING, 0, NULL, {{NULL}}},
};

#define FEW        AT_LEAST("count", 1, 11), MAYBE("kib", 64, 1024, 90)
#define MORE       MAYBE("count", 10, 500, 80), MAYBE("kib", 256, 4096, 55)
#define HEAVY      AT_LEAST("every_ms", 25, 60), AT_LEAST("bytes", 16, 4000), MAYBE("namespace", 0, 31, 10), \
                   AT_LEAST("percent", 40, 70), MAYBE("busy_bytes", 30000, 100000, 15)
#define OUTAGE(key) AT_LEAST(key, 1000, 10000)

/* For short runs in which members prune, compact and fall behind all the time. */
const struct step_kind storage_step_kinds[] = {
    {"committee", STEP_SETTING, 100, setting_committee,
     {OFTEN_LOW("members", 4, 7, 90), MAYBE("signers", 1, 4, 80), MAYBE("bonded", 1, 1, 50)}},
    {"limits", STEP_SETTING, 100, setting_limits,
     {AT_LEAST("gc_depth", 6, 10), MAYBE("ranges", 4, 4, 10)}},
    {"pace", STEP_SETTING, 100, setting_pace,
     {AT_LEAST("round_ms", 20, 60), AT_LEAST("link_us", 100, 5000), MAYBE("batch_bytes", 1000, 100000, 70)}},
    {"disks", STEP_SETTING, 100, setting_disks,
     {AT_LEAST("segment_kib", 64, 256), AT_LEAST("mib", 512, 32768), AT_LEAST("sync_us", 100, 5000),
      MAYBE("read_us", 100, 30000, 70)}},
    {"retain", STEP_SETTING, 100, setting_retain, {FEW, MAYBE("early_kib", 4, 127, 5)}},
    {"retain_one", STEP_SETTING, 90, setting_retain_one, {MEMBER, MORE}},
    {"retain_one", STEP_SETTING, 10, setting_retain_one, {MAYBE("member", 0, 3, 0), MORE}},
    {"first_rollup", STEP_SETTING, 85, setting_first_rollup,
     {MAYBE("lag_ms", 100, 3000, 20), MAYBE("unaware", 0, 15, 20), MAYBE("backlog_levels", 2, 30, 60)}},

    {"namespaces", STEP_OPENING, 90, operator_add_namespaces,
     {AT_LEAST("more", 4, 12), MAYBE("held_kib", 64, 1024, 80)}},
    {"rollup_halts", STEP_OPENING, 65, stand_in_halt, {{NULL}}},
    {"rollup", STEP_OPENING, 30, stand_in_originate, {NAMESPACE, MAYBE("lag_ms", 100, 3000, 20)}},
    {"traffic", STEP_OPENING, 100, clients_set_traffic, {HEAVY}},

    {"wait", STEP_BLOCKING, 100, world_wait, {AT_LEAST("ms", 300, 5000)}},
    {"traffic", STEP_BLOCKING, 10, clients_set_traffic, {HEAVY}},
    {"restart", STEP_BACKGROUND, 30, fault_restart, {AFTER, MEMBER, OUTAGE("down_ms")}},
    {"kill", STEP_BACKGROUND, 40, fault_kill, {AFTER, MEMBER, OUTAGE("down_ms")}},
    {"power_cut", STEP_BACKGROUND, 40, fault_power_cut, {AFTER, MEMBER, OUTAGE("down_ms")}},
    {"pause", STEP_BACKGROUND, 20, fault_pause, {AFTER, MEMBER, OUTAGE("for_ms")}},
    {"partition", STEP_BACKGROUND, 30, fault_partition,
     {AFTER, MAYBE("side", 0, 127, 0), MAYBE("one_way", 1, 1, 70), AT_LEAST("for_ms", 500, 15000)}},
    {"absence", STEP_BLOCKING, 30, fault_absence, {MEMBER, AT_LEAST("rounds", 40, 200)}},
    {"rollup_stalls", STEP_BACKGROUND, 5, stand_in_stall,
     {AFTER, NAMESPACE, MAYBE("is_down", 1, 1, 50), AT_LEAST("for_ms", 2000, 15000)}},

    /* A handover or further traffic can repair what a step has left behind, so these steps often come last. */
    {"absence", STEP_CLOSING, 85, fault_absence, {MEMBER, AT_LEAST("rounds", 40, 200)}},
    {"wait", STEP_CLOSING, 100, world_wait, {AT_LEAST("ms", 6000, 16000)}},
    {"traffic", STEP_CLOSING, 80, clients_set_traffic, {{NULL}}},
    {"deposits", STEP_CLOSING, 60, stand_in_deposit, {NAMESPACE, AT_LEAST("count", 1, UINT64_MAX / 2)}},
    {"change_retention", STEP_CLOSING, 50, operator_change_retention, {MEMBER, FEW}},
    {"deposits", STEP_CLOSING, 40, stand_in_deposit, {NAMESPACE, AT_LEAST("count", UINT64_MAX / 256, UINT64_MAX / 2)}},
    {NULL, STEP_SETTING, 0, NULL, {{NULL}}},
};

#define SKEWED AT_LEAST("every_ms", 25, 40), AT_LEAST("bytes", 16, 200), MAYBE("namespace", 1, 4, 0), \
               AT_LEAST("percent", 40, 60), MAYBE("busy_bytes", 50000, 100000, 0)

/* Changes storage_step_kinds. Member 0 alone keeps pre-blocks for a halted rollup, and falls behind too briefly
 * for a checkpoint, so that its peers prune the certificates that it lacks. */
const struct step_kind holder_step_kinds[] = {
    {"limits", STEP_SETTING, 100, setting_limits, {AT_LEAST("gc_depth", 6, 8), MAYBE("ranges", 4, 4, 10)}},
    {"first_rollup", STEP_SETTING, 100, setting_first_rollup, {MAYBE("lag_ms", 100, 3000, 20), MAYBE("unaware", 14, 14, 0)}},
    {"retain_one", STEP_SETTING, 0, setting_retain_one, {{NULL}}},
    {"retain", STEP_SETTING, 100, setting_retain, {AT_LEAST("count", 1, 4), AT_LEAST("early_kib", 4, 31)}},
    {"namespaces", STEP_OPENING, 100, operator_add_namespaces, {AT_LEAST("more", 4, 6)}},
    {"rollup", STEP_OPENING, 0, stand_in_originate, {{NULL}}},
    {"rollup_halts", STEP_OPENING, 100, stand_in_halt, {{NULL}}},
    {"traffic", STEP_OPENING, 100, clients_set_traffic, {SKEWED}},
    {"rest", STEP_CLOSING, 100, world_rest, {{NULL}}},
    {"rollup_halts", STEP_CLOSING, 100, stand_in_halt, {{NULL}}},
    {"slow_links", STEP_CLOSING, 100, fault_slow_links, {AT_LEAST("ms", 200, 400), AT_LEAST("for_ms", 3000, 6000)}},
    {"partition", STEP_CLOSING, 100, fault_partition,
     {AT_LEAST("after_ms", 7000, 8000), MAYBE("side", 1, 1, 0), AT_LEAST("for_ms", 500, 900)}},
    {"change_retention", STEP_BLOCKING, 0, operator_change_retention, {{NULL}}},
    {"change_retention", STEP_CLOSING, 0, operator_change_retention, {{NULL}}},
    {"absence", STEP_CLOSING, 0, fault_absence, {{NULL}}},
    {"traffic", STEP_CLOSING, 100, clients_set_traffic, {SKEWED}},
    {"wait", STEP_CLOSING, 100, world_wait, {AT_LEAST("ms", 18000, 24000)}},
    {"traffic", STEP_CLOSING, 100, clients_set_traffic, {{NULL}}},
    {NULL, STEP_SETTING, 0, NULL, {{NULL}}},
};

/* Adds to step_kinds: rollups change their committee, amid all other faults. */
const struct step_kind replacement_step_kinds[] = {
    {"first_rollup", STEP_SETTING, 100, setting_first_rollup,
     {MAYBE("lag_ms", 100, 10000, 20), MAYBE("unaware", 1, 15, 80), AT_LEAST("backlog_levels", 2, 30)}},
    {"replacement_waits", STEP_BLOCKING, 25, replacement_wait, {NAMESPACE, MEMBER, MAYBE("is_down", 1, 1, 70)}},
    {"committee_is_replaced", STEP_BLOCKING, 25, replacement_happen, {NAMESPACE, MEMBER, MAYBE("restart", 1, 2, 20)}},
    {NULL, STEP_SETTING, 0, NULL, {{NULL}}},
};

/* For runs in which members keep everything on slow disks, and new or wiped members fetch it. */
const struct step_kind history_step_kinds[] = {
    {"limits", STEP_SETTING, 100, setting_limits, {MAYBE("gc_depth", 6, 49, 20), MAYBE("fetch_ms", 1000, 2000, 15)}},
    {"committee", STEP_SETTING, 100, setting_committee, {OFTEN_LOW("members", 4, 7, 90), MAYBE("signers", 1, 4, 85)}},
    {"pace", STEP_SETTING, 100, setting_pace, {AT_LEAST("round_ms", 15, 60), AT_LEAST("link_us", 100, 20000)}},
    {"disks", STEP_SETTING, 100, setting_disks,
     {AT_LEAST("segment_kib", 64, 2048), AT_LEAST("mib", 512, 32768), AT_LEAST("sync_us", 100, 5000),
      AT_LEAST("read_us", 5000, 20000)}},
    {"retain", STEP_SETTING, 0, setting_retain, {{NULL}}},

    {"namespaces", STEP_OPENING, 30, operator_add_namespaces, {AT_LEAST("more", 1, 4)}},
    {"traffic", STEP_OPENING, 100, clients_set_traffic, {AT_LEAST("every_ms", 50, 150), AT_LEAST("bytes", 16, 20000)}},
    {"wait", STEP_OPENING, 100, world_wait, {AT_LEAST("ms", 4000, 12000)}},

    {"wait", STEP_BLOCKING, 40, world_wait, {AT_LEAST("ms", 100, 5000)}},
    {"move_machine", STEP_BLOCKING, 30, operator_move_machine, {MEMBER}},
    {"add_member", STEP_BLOCKING, 30, operator_add_member, {{NULL}}},
    {"rejoin", STEP_BLOCKING, 30, operator_rejoin, {MEMBER}},

    {"traffic", STEP_CLOSING, 80, clients_set_traffic, {{NULL}}},
    {"move_machine", STEP_CLOSING, 50, operator_move_machine, {MEMBER}},
    {"kill_isolated", STEP_CLOSING, 80, fault_kill_isolated, {MEMBER, DOWN}},
    {NULL, STEP_SETTING, 0, NULL, {{NULL}}},
};
/* clang-format on */
