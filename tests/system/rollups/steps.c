/* The steps of plans with real rollups. */
#include "tests/system/rollups/steps.h"

#define ROLLUP    MAYBE("rollup", 0, 2, 0)
#define SEQUENCER ROLLUP, MAYBE("sequencer", 0, 2, 0)
#define MODE      MAYBE("mode", 0, 2, 30), AT_LEAST("junk_bytes", 16, 400)
#define HOW       MAYBE("how", 0, 2, 0)

/* Longer than a call's shortest life. */
#define LASTS_LONG AT_LEAST("for_ms", 2000, 90000)

/* clang-format off */
const struct step_kind rollup_step_kinds[] = {
    {"l1", STEP_SETTING, 100, setting_l1,
     {AT_LEAST("block_ms", 500, 2000), AT_LEAST("keys", 1, 4), AT_LEAST("timeout_levels", 3, 40),
      AT_LEAST("cement_levels", 2, 8)}},
    {"sequencers", STEP_SETTING, 100, setting_sequencers,
     {AT_LEAST("count", 1, 3), MAYBE("outcome_kib", 64, 512, 60), MAYBE("backlog_levels", 2, 30, 30)}},
    {"wallets", STEP_SETTING, 95, setting_wallets,
     {AT_LEAST("count", 1, 4), AT_LEAST("every_ms", 500, 5000), AT_LEAST("life_s", 32, 50)}},
    {"payments", STEP_SETTING, 90, setting_payments, {MODE}},

    {"more_payments", STEP_BLOCKING, 6, rollups_add, {MODE, AT_LEAST("held_kib", 256, 4096)}},
    {"stop_sequencer", STEP_BACKGROUND, 25, fault_stop_sequencer, {AFTER, SEQUENCER, HOW, DOWN}},
    {"lose_folder", STEP_BACKGROUND, 8, fault_lose_folder, {AFTER, SEQUENCER, MAYBE("folder", 0, 3, 0), DOWN}},
    {"cut_off_sequencer", STEP_BACKGROUND, 20, fault_cut_off_sequencer,
     {AFTER, SEQUENCER, MAYBE("from_members", 1, 1, 30), MAYBE("from_l1", 1, 1, 60), LASTS_LONG}},
    {"slow_sequencer", STEP_BACKGROUND, 12, fault_slow_sequencer, {AFTER, SEQUENCER, AT_LEAST("ms", 10, 1000), LASTS_LONG}},
    {"sequencer_disk", STEP_BACKGROUND, 8, fault_sequencer_disk, {AFTER, SEQUENCER, MAYBE("ppm", 1000, 300000, 50), LASTS}},
    {"sequencer_clock", STEP_BACKGROUND, 5, fault_sequencer_clock,
     {AFTER, SEQUENCER, AT_LEAST("ms", 1000, 100000), MAYBE("behind", 1, 1, 50), LASTS}},
    {"stop_l1", STEP_BACKGROUND, 10, fault_stop_l1, {AFTER, ROLLUP, HOW, DOWN}},
    {"cut_off_l1", STEP_BACKGROUND, 8, fault_cut_off_l1, {AFTER, ROLLUP, AT_LEAST("side", 1, 127), LASTS}},
    {"l1_faults", STEP_BACKGROUND, 25, fault_l1,
     {AFTER, ROLLUP, AT_LEAST("percent", 5, 40), MAYBE("without", 0, 16383, 0), LASTS_LONG}},
    {"stop_feeder", STEP_BACKGROUND, 8, fault_stop_feeder, {AFTER, ROLLUP, DOWN}},
    {NULL, STEP_SETTING, 0, NULL, {{NULL}}},
};
/* clang-format on */
