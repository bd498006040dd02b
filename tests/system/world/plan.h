/* A plan is all that a run does, as text. Each line is a step: a name and numbers.
 *
 *   seed 17
 *   committee members=4 signers=1
 *   kill member=2 after_ms=300 down_ms=4000
 *   rekey member=1
 *
 * Every plan that results from deleting a line or a number, or from lowering a number, must be valid too, because that is
 * how a failure is shrunk. So a number that is missing or too low has its simplest value, `member` and `namespace` count
 * modulo how many there are, and a step does nothing where the manual would not allow it. */
#ifndef TESTS_SYSTEM_WORLD_PLAN_H
#define TESTS_SYSTEM_WORLD_PLAN_H

#include <stdio.h>

#include "tests/sim/random.h"

#define STEP_PARAMETERS_MAX 6u

struct step;

/* A seed draws it from `low` to `high`, with each order of magnitude equally likely, and the two ends more often. */
struct parameter {
    const char *name;
    uint64_t low, high;
    uint32_t off_percent; /* how often it is left out; it is then 0, unless `is_floor` */
    bool is_floor;        /* it is never below `low` */
};

enum step_mode {
    STEP_SETTING,    /* comes before the network starts; `weight` is its chance in percent */
    STEP_OPENING,    /* comes first after the start; `weight` is its chance in percent */
    STEP_CLOSING,    /* comes last; `weight` is its chance in percent */
    STEP_BLOCKING,   /* the next step waits for it */
    STEP_BACKGROUND, /* runs beside the next steps, after its parameter `after_ms` */
};

struct step_kind {
    const char *name;
    enum step_mode mode;
    uint32_t weight;
    void (*run)(const struct step *step);
    struct parameter parameters[STEP_PARAMETERS_MAX];
};

struct step {
    const struct step_kind *kind;
    const char *line;
    uint64_t values[STEP_PARAMETERS_MAX];
};

/* steps.c, and steps.c in ../rollups, ../elections and ../seats. The last of each has no name. */
extern const struct step_kind step_kinds[], storage_step_kinds[], holder_step_kinds[],
    history_step_kinds[], replacement_step_kinds[], scripted_step_kinds[], rollup_step_kinds[],
    election_step_kinds[], seat_step_kinds[], large_seat_step_kinds[], open_seat_step_kinds[],
    adversary_step_kinds[];

uint64_t step_value(const struct step *step, const char *name);

/* False for a line without a step. Fails the run if the line is malformed. `line` must outlive the step. */
bool step_parse(struct step *ret, const char *line);

/* Writes the same plan without comments, and with the numbers that take effect. It changes `plan`. */
void plan_normalize(FILE *out, char *plan);

/* Writes the plan of a seed, with at most `steps_max` steps after the opening. */
void plan_draw(FILE *out, uint64_t seed, uint64_t steps_max);

#endif
