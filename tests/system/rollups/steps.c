/* The steps of plans with real rollups. */
#include "tests/system/rollups/steps.h"

#define ROLLUP MAYBE("rollup", 0, 2, 0)
#define HOW    MAYBE("how", 0, 2, 0)

/* Modulo 3, so that mode reveal, which has no funds, is rarer. */
#define MODE MAYBE("mode", 0, 4, 0), AT_LEAST("junk_bytes", 16, 2000)

/* Most faults meet at one sequencer, and begin while others last. */
#define SEQUENCER ROLLUP, MAYBE("sequencer", 0, 2, 60)
#define LATER     MAYBE("after_ms", 0, 20000, 20)
#define OUTAGE    MAYBE("down_ms", 0, 20000, 20)

/* Often longer than a call's life. */
#define LASTS_LONG      AT_LEAST("for_ms", 10000, 70000)

#define LIES            AT_LEAST("count", 1, 24), MAYBE("with", 0, 37, 10), AT_LEAST("for_ms", 200, 50000)

#define LONG_LIES(with) AT_LEAST("count", 3, 23), with, AT_LEAST("for_ms", 35000, 45000)

/* clang-format off */
const struct step_kind rollup_step_kinds[] = {
    {"l1", STEP_SETTING, 100, setting_l1,
     {AT_LEAST("block_ms", 500, 2000), AT_LEAST("keys", 1, 4), AT_LEAST("timeout_levels", 3, 40),
      AT_LEAST("cement_levels", 2, 8)}},
    {"sequencers", STEP_SETTING, 100, setting_sequencers,
     {AT_LEAST("count", 1, 3), MAYBE("outcome_kib", 64, 512, 70), MAYBE("backlog_levels", 2, 30, 30)}},
    {"own_members", STEP_SETTING, 60, setting_own_members, {AT_LEAST("count", 1, 2)}},
    {"wallets", STEP_SETTING, 100, setting_wallets,
     {AT_LEAST("count", 1, 4), AT_LEAST("every_ms", 500, 5000), AT_LEAST("life_s", 32, 40)}},
    {"payments", STEP_SETTING, 100, setting_payments, {MODE}},

    {"more_payments", STEP_BLOCKING, 8, rollups_add, {MODE, AT_LEAST("held_kib", 256, 4096)}},
    {"change_mode", STEP_BLOCKING, 20, change_mode, {ROLLUP}},
    {"stop_sequencer", STEP_BACKGROUND, 80, fault_stop_sequencer, {LATER, SEQUENCER, HOW, OUTAGE}},
    {"stop_sequencer", STEP_BACKGROUND, 40, fault_stop_sequencer, {AFTER, SEQUENCER, HOW, DOWN}},
    {"lose_folder", STEP_BACKGROUND, 60, fault_lose_folder, {LATER, SEQUENCER, MAYBE("folder", 0, 3, 0), OUTAGE}},
    {"copy_folders", STEP_BACKGROUND, 12, fault_copy_folders, {LATER, SEQUENCER, OUTAGE}},
    {"cut_off_sequencer", STEP_BACKGROUND, 50, fault_cut_off_sequencer,
     {LATER, SEQUENCER, MAYBE("from_members", 1, 1, 30), MAYBE("from_l1", 1, 1, 50), LASTS_LONG}},
    {"cut_off_sequencer", STEP_BACKGROUND, 50, fault_cut_off_sequencer,
     {AFTER, SEQUENCER, AT_LEAST("from_members", 1, 1), MAYBE("from_l1", 1, 1, 100), LASTS_LONG}},
    {"slow_sequencer", STEP_BACKGROUND, 30, fault_slow_sequencer, {LATER, SEQUENCER, AT_LEAST("ms", 10, 1000), LASTS_LONG}},
    {"sequencer_disk", STEP_BACKGROUND, 20, fault_sequencer_disk, {LATER, SEQUENCER, MAYBE("ppm", 1000, 300000, 50), LASTS}},
    {"sequencer_clock", STEP_BACKGROUND, 30, fault_sequencer_clock,
     {LATER, SEQUENCER, MAYBE("ms", 0, 100000, 0), MAYBE("behind", 1, 1, 50), LASTS_LONG}},
    {"own_member_lies", STEP_BACKGROUND, 120, fault_own_member_lies, {LATER, SEQUENCER, LIES}},
    {"other_member_lies", STEP_BACKGROUND, 30, fault_other_member_lies, {LATER, SEQUENCER, LIES}},
    {"stop_l1", STEP_BACKGROUND, 20, fault_stop_l1, {LATER, ROLLUP, HOW, OUTAGE}},
    {"cut_off_l1", STEP_BACKGROUND, 20, fault_cut_off_l1, {LATER, ROLLUP, AT_LEAST("side", 1, 127), LASTS}},
    {"l1_faults", STEP_BACKGROUND, 50, fault_l1,
     {LATER, ROLLUP, AT_LEAST("percent", 5, 40), MAYBE("without", 0, 16383, 0), LASTS_LONG}},
    {"stop_feeder", STEP_BACKGROUND, 12, fault_stop_feeder, {LATER, ROLLUP, MAYBE("orderly", 1, 1, 50), OUTAGE}},
    {"lose_pages", STEP_BACKGROUND, 20, fault_lose_pages, {LATER, ROLLUP, LASTS_LONG}},

    /* The world's own steps, for a quieter network whose faults last longer. */
    {"pace", STEP_SETTING, 100, setting_pace,
     {AT_LEAST("round_ms", 20, 100), AT_LEAST("link_us", 100, 20000), MAYBE("batch_bytes", 1000, 100000, 70)}},
    {"first_rollup", STEP_SETTING, 0, setting_first_rollup, {{NULL}}},
    {"namespaces", STEP_OPENING, 20, operator_add_namespaces, {AT_LEAST("more", 1, 4)}},
    {"traffic", STEP_OPENING, 50, clients_set_traffic, {AT_LEAST("every_ms", 100, 2000), AT_LEAST("bytes", 16, 20000)}},
    {"wait", STEP_OPENING, 90, world_wait, {AT_LEAST("ms", 3000, 15000)}},
    {"wait", STEP_BLOCKING, 40, world_wait, {AT_LEAST("ms", 2000, 15000)}},
    {"blackout", STEP_BACKGROUND, 30, fault_blackout, {LATER, MAYBE("down_ms", 0, 70000, 10)}},
    {"partition", STEP_BACKGROUND, 40, fault_partition,
     {LATER, MAYBE("side", 0, 127, 0), MAYBE("one_way", 1, 1, 70), LASTS_LONG}},

    /* Among other faults, a sequencer seldom executes a lie for long enough to save or copy its state. */
    {"rest", STEP_CLOSING, 100, world_rest, {{NULL}}},
    {"own_member_lies", STEP_CLOSING, 100, fault_own_member_lies, {LONG_LIES(MAYBE("with", 1, 1, 0))}},
    {"own_member_lies", STEP_CLOSING, 70, fault_own_member_lies,
     {AT_LEAST("after_ms", 60000, 65000), LONG_LIES(MAYBE("with", 3, 3, 0))}},
    {NULL, STEP_SETTING, 0, NULL, {{NULL}}},
};
/* clang-format on */
