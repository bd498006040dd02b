/* The steps of plans with hostile seats. Seeds draw no others. */
#include "tests/system/rollups/steps.h"
#include "tests/system/programs/hostile/conduct.h"
#include "tests/system/seats/seats.h"

#define LIE(port, lies)                                                     \
    port, MAYBE("lie", 0, (lies) + 2, 0), MAYBE("true_percent", 0, 90, 60), \
        AT_LEAST("late_ms", 500, 12000)
#define ONLY(port) MAYBE("port", port, port, 0)
#define FRAMES     MAYBE("frames", 0, WITHHOLDS_ALL, 10), MAYBE("spared", 0, 2047, 60)
#define GREED      MAYBE("greed", 1, 2, 10), AT_LEAST("for_ms", 10000, 40000)
#define JUNK       GREED, MAYBE("bytes", 1, 40000, 15), AT_LEAST("every_ms", 50, 2000)
#define FLOOD      GREED, MAYBE("bytes", 5001, 40000, 0), AT_LEAST("every_ms", 100, 500)
#define IN_TURN    MAYBE("member", 0, 6, 0), MAYBE("how", 0, 2, 20), MAYBE("down_ms", 100, 12000, 10)

/* clang-format off */
const struct step_kind seat_step_kinds[] = {
    {"committee", STEP_SETTING, 100, setting_committee, {OFTEN_LOW("members", 4, 4, 100)}},
    {"limits", STEP_SETTING, 50, setting_limits, {AT_LEAST("gc_depth", 8, 20)}},
    {"pace", STEP_SETTING, 100, setting_pace, {AT_LEAST("round_ms", 60, 150), AT_LEAST("link_us", 100, 20000)}},
    {"sequencers", STEP_SETTING, 100, setting_sequencers, {OFTEN_LOW("count", 1, 2, 50)}},
    {"guide", STEP_SETTING, 100, setting_guide, {{NULL}}},
    {"payments", STEP_SETTING, 100, setting_payments, {AT_LEAST("junk_bytes", 16, 16)}},
    {"users", STEP_OPENING, 100, users_prepare, {AT_LEAST("every_ms", 700, 3000)}},
    {"elect", STEP_OPENING, 100, seats_elect, {MAYBE("open", 4, 7, 100), MAYBE("founders", 1, 1, 100)}},

    {"lie", STEP_BLOCKING, 30, adversary_lie, {LIE(MAYBE("port", 0, 3, 30), STREAM_LIES)}},
    {"withhold", STEP_BLOCKING, 15, adversary_withhold, {FRAMES}},
    {"junk", STEP_BACKGROUND, 20, adversary_order_junk, {AFTER, JUNK}},
    {"restart_in_turn", STEP_BLOCKING, 25, seats_restart_in_turn, {IN_TURN}},
    {"stop_sequencer", STEP_BACKGROUND, 10, fault_stop_sequencer,
     {AFTER, MAYBE("sequencer", 0, 1, 0), MAYBE("how", 0, 2, 0), MAYBE("down_ms", 0, 3000, 20)}},
    {"name_seat", STEP_BLOCKING, 15, users_name_seat, {{NULL}}},
    {"tools", STEP_BLOCKING, 10, seats_run_tools, {{NULL}}},
    {"wait", STEP_BLOCKING, 25, world_wait, {AT_LEAST("ms", 2000, 15000)}},

    {"restart_in_turn", STEP_CLOSING, 100, seats_restart_in_turn, {IN_TURN}},
    {"wait", STEP_CLOSING, 100, world_wait, {AT_LEAST("ms", 8000, 15000)}},
    {"cost", STEP_CLOSING, 50, cost_measure, {JUNK}},
    {"idle", STEP_CLOSING, 50, adversary_idle, {MAYBE("briefly", 1, 1, 50)}},
    {NULL, STEP_SETTING, 0, NULL, {{NULL}}},
};

/* These change the table above. */
const struct step_kind large_seat_step_kinds[] = {
    {"committee", STEP_SETTING, 100, setting_committee, {AT_LEAST("members", 7, 7)}},
    {NULL, STEP_SETTING, 0, NULL, {{NULL}}},
};

const struct step_kind open_seat_step_kinds[] = {
    {"elect", STEP_OPENING, 100, seats_elect, {AT_LEAST("open", 4, 7), MAYBE("founders", 1, 1, 70)}},
    {NULL, STEP_SETTING, 0, NULL, {{NULL}}},
};

/* The adversary begins as soon as it has the seats. */
const struct step_kind adversary_step_kinds[] = {
    {"lie", STEP_OPENING, 90, adversary_lie, {LIE(ONLY(LYING_SUBMISSIONS), SUBMISSION_LIES)}},
    {"lie", STEP_OPENING, 80, adversary_lie, {LIE(ONLY(LYING_STREAMS), STREAM_LIES)}},
    {"lie", STEP_OPENING, 50, adversary_lie, {LIE(ONLY(LYING_KNOCKS), KNOCK_LIES)}},
    {"lie", STEP_OPENING, 50, adversary_lie, {LIE(ONLY(LYING_STATUS), STATUS_LIES)}},
    {"withhold", STEP_OPENING, 30, adversary_withhold, {FRAMES}},
    {"name_seat", STEP_OPENING, 30, users_name_seat, {{NULL}}},
    {"junk", STEP_OPENING, 50, adversary_order_junk, {FLOOD}},
    {"junk", STEP_OPENING, 30, adversary_order_junk, {JUNK}},
    {NULL, STEP_SETTING, 0, NULL, {{NULL}}},
};
/* clang-format on */
