/* The functions of the steps in steps.c, by file. */
#ifndef TESTS_SYSTEM_ROLLUPS_STEPS_H
#define TESTS_SYSTEM_ROLLUPS_STEPS_H

#include "tests/system/world/steps.h"

/* rollups.c */
step_function setting_l1, setting_sequencers, setting_own_members, setting_wallets,
    setting_payments, rollups_add;

/* faults.c */
step_function fault_stop_sequencer, fault_lose_folder, fault_cut_off_sequencer,
    fault_slow_sequencer, fault_sequencer_disk, fault_sequencer_clock, fault_stop_l1,
    fault_cut_off_l1, fault_l1, fault_stop_feeder, fault_copy_folders, fault_lose_pages;

/* liars.c */
step_function fault_own_member_lies, fault_other_member_lies;

/* changes.c */
step_function change_mode;

#endif
