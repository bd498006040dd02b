/* The functions of the steps in steps.c, by file. */
#ifndef TESTS_SYSTEM_WORLD_STEPS_H
#define TESTS_SYSTEM_WORLD_STEPS_H

#include "tests/system/world/plan.h"

/* Parameters: never below `low`, possibly 0, and left out with some chance. */
#define AT_LEAST(name, low, high) \
    {                             \
        name, low, high, 0, true  \
    }
#define OFTEN_LOW(name, low, high, percent) \
    {                                       \
        name, low, high, percent, true      \
    }
#define MAYBE(name, low, high, percent) \
    {                                   \
        name, low, high, percent, false \
    }

#define AFTER MAYBE("after_ms", 1, 3000, 30)
#define DOWN  MAYBE("down_ms", 10, 60000, 10)
#define LASTS AT_LEAST("for_ms", 50, 40000)

typedef void step_function(const struct step *step);

/* world.c */
step_function world_wait, world_rest;

/* settings.c */
step_function setting_committee, setting_limits, setting_pace, setting_disks, setting_retain,
    setting_retain_one, setting_first_rollup, setting_small_disks;

/* clients.c */
step_function clients_set_traffic, clients_burst;

/* faults.c */
step_function fault_restart, fault_kill, fault_kill_isolated, fault_power_cut, fault_blackout,
    fault_absence, fault_kill_signer, fault_pause, fault_partition, fault_reset, fault_slow_links,
    fault_slow_disk, fault_slow_reads, fault_disk_errors, fault_full_disk, fault_wrong_clock;

/* Cuts the links between all machines, and blocks until that ends. */
void faults_isolate_all(uint64_t duration);

/* operator.c */
step_function operator_add_namespaces, operator_hand_over, operator_rekey, operator_move_ports,
    operator_move_machine, operator_add_member, operator_remove_member, operator_rejoin,
    operator_rejoin_under_traffic, operator_rot, operator_change_retention;

/* tools.c */
step_function tools_inspect, tools_stream, tools_destroy_old_keys;

/* replacement.c */
step_function replacement_wait, replacement_happen;

/* stand_in.c */
step_function stand_in_originate, stand_in_stall, stand_in_halt, stand_in_deposit;

#endif
