#include "tests/system/world/plan.h"

#include <inttypes.h>
#include <stdlib.h>

#include "tests/system/machine/machine.h"

#define KINDS_MAX   192u
#define STEPS_MIN   3u
#define PERCENT_PPM 10000u

/* All seeds from the first on hold an election, and from the second on an adversary wins it. */
#define ELECTION_SEED_MIN 1000000000u
#define HOSTILE_SEED_MIN  2000000000u

/* Each seed leaves out this share of the kinds of step, so that the others come often enough to combine. */
#define UNUSED_KINDS_PERCENT 50u

/* How often a number is at one end of its range. */
#define END_PERCENT 15u

/* How often a step takes the seed's favourite `member` or `namespace`, so that faults and flags meet there. */
#define FAVOURITE_PERCENT 80u

struct kinds {
    const struct step_kind *items[KINDS_MAX];
    size_t count;
};

static void add_kinds(struct kinds *kinds, const struct step_kind *table)
{
    for (; table->name != NULL; table++) {
        CHECK(kinds->count < KINDS_MAX);
        kinds->items[kinds->count++] = table;
    }
}

static bool is_word(const char *text, size_t len, const char *word)
{
    return word != NULL && strlen(word) == len && memcmp(text, word, len) == 0;
}

static size_t find_parameter(const struct step_kind *kind, const char *name, size_t len)
{
    for (size_t i = 0; i < STEP_PARAMETERS_MAX; i++)
        if (is_word(name, len, kind->parameters[i].name)) return i;
    sim_fail("plan: %s has no parameter %.*s", kind->name, (int)len, name);
}

uint64_t step_value(const struct step *step, const char *name)
{
    const size_t i = find_parameter(step->kind, name, strlen(name));
    const struct parameter *parameter = &step->kind->parameters[i];

    if (step->values[i] == 0 && !parameter->is_floor) return 0;
    return u64_max(step->values[i], parameter->low);
}

bool step_parse(struct step *ret, const char *line)
{
    struct kinds kinds = {0};
    size_t len = strcspn(line, " "), i = 0;

    if (len == 0 || line[0] == '#' || is_word(line, len, "seed")) return false;
    add_kinds(&kinds, step_kinds);
    add_kinds(&kinds, history_step_kinds);
    add_kinds(&kinds, replacement_step_kinds);
    add_kinds(&kinds, scripted_step_kinds);
    add_kinds(&kinds, rollup_step_kinds);
    add_kinds(&kinds, election_step_kinds);
    add_kinds(&kinds, seat_step_kinds);
    while (i < kinds.count && !is_word(line, len, kinds.items[i]->name))
        i++;
    if (i == kinds.count) sim_fail("plan: %s: no such step", line);
    *ret = (struct step){.kind = kinds.items[i], .line = line};
    for (const char *word = line + len; *word == ' '; word += len) {
        const size_t name_len = strcspn(++word, "= ");
        char *end = NULL;

        len = strcspn(word, " ");
        if (name_len < len)
            ret->values[find_parameter(ret->kind, word, name_len)] =
                strtoull(word + name_len + 1, &end, 10);
        if (end != word + len) sim_fail("plan: %s: expected NAME=NUMBER", line);
    }
    return true;
}

void plan_normalize(FILE *out, char *plan)
{
    for (const char *line; (line = strsep(&plan, "\n")) != NULL;) {
        struct step step;

        if (is_word(line, strcspn(line, " "), "seed")) (void)fprintf(out, "%s\n", line);
        if (!step_parse(&step, line)) continue;
        (void)fputs(step.kind->name, out);
        for (size_t i = 0; i < STEP_PARAMETERS_MAX; i++) {
            const char *name = step.kind->parameters[i].name;

            if (step.values[i] > 0)
                (void)fprintf(out, " %s=%" PRIu64, name, step_value(&step, name));
        }
        (void)fputc('\n', out);
    }
}

/* ---- drawing --------------------------------------------------------------------------------- */

static uint32_t bit_count(uint64_t value)
{
    return value == 0 ? 0 : 64u - (uint32_t)__builtin_clzll(value);
}

struct drawing {
    FILE *out;
    struct random random;
    uint64_t favourite;
    struct kinds kinds;
};

static bool happens(struct drawing *drawing, uint32_t percent)
{
    return random_chance(&drawing->random, percent * PERCENT_PPM);
}

static uint64_t draw_value(struct drawing *drawing, const struct parameter *parameter)
{
    struct random *random = &drawing->random;
    const uint64_t low = parameter->low, high = parameter->high;
    const bool is_target =
        strcmp(parameter->name, "member") == 0 || strcmp(parameter->name, "namespace") == 0;

    if (happens(drawing, parameter->off_percent)) return 0;
    if (is_target && happens(drawing, FAVOURITE_PERCENT))
        return low + drawing->favourite % (high - low + 1);
    if (low == 0 || high / low < 8) return random_between(random, low, high);
    if (happens(drawing, END_PERCENT)) return happens(drawing, 50) ? low : high;
    const uint64_t bits = random_between(random, bit_count(low), bit_count(high));
    const uint64_t least = UINT64_C(1) << (bits - 1);
    return random_between(random, u64_max(low, least), u64_min(high, 2 * least - 1));
}

static void draw_step(struct drawing *drawing, const struct step_kind *kind)
{
    (void)fputs(kind->name, drawing->out);
    for (size_t i = 0; i < STEP_PARAMETERS_MAX && kind->parameters[i].name != NULL; i++) {
        const uint64_t value = draw_value(drawing, &kind->parameters[i]);

        if (value > 0) (void)fprintf(drawing->out, " %s=%" PRIu64, kind->parameters[i].name, value);
    }
    (void)fputc('\n', drawing->out);
}

static void draw_by_chance(struct drawing *drawing, enum step_mode mode)
{
    for (size_t i = 0; i < drawing->kinds.count; i++) {
        const struct step_kind *kind = drawing->kinds.items[i];

        if (kind->mode == mode && happens(drawing, kind->weight)) draw_step(drawing, kind);
    }
}

static void draw_by_weight(struct drawing *drawing, uint64_t count)
{
    uint32_t weights[KINDS_MAX] = {0}, total = 0;

    for (size_t i = 0; i < drawing->kinds.count; i++) {
        const struct step_kind *kind = drawing->kinds.items[i];

        if ((kind->mode == STEP_BLOCKING || kind->mode == STEP_BACKGROUND) &&
            (!happens(drawing, UNUSED_KINDS_PERCENT) || strcmp(kind->name, "wait") == 0))
            total += weights[i] = kind->weight;
    }
    for (; count > 0; count--) {
        uint64_t ticket = random_below(&drawing->random, total);
        size_t i = 0;

        while (ticket >= weights[i])
            ticket -= weights[i++];
        draw_step(drawing, drawing->kinds.items[i]);
    }
}

/* The rows of `table` take the place of all that have their name and mode. */
static void override_kinds(struct kinds *kinds, const struct step_kind *table)
{
    size_t kept = 0;

    for (size_t i = 0; i < kinds->count; i++) {
        const struct step_kind *kind = kinds->items[i], *row = table;

        while (row->name != NULL && (row->mode != kind->mode || strcmp(row->name, kind->name) != 0))
            row++;
        if (row->name == NULL) kinds->items[kept++] = kind;
    }
    kinds->count = kept;
    add_kinds(kinds, table);
}

void plan_draw(FILE *out, uint64_t seed, uint64_t steps_max)
{
    struct drawing drawing = {.out = out, .random = random_make(seed, 0)};

    drawing.favourite = random_u64(&drawing.random);
    add_kinds(&drawing.kinds, seed >= HOSTILE_SEED_MIN ? seat_step_kinds : step_kinds);
    if (seed >= HOSTILE_SEED_MIN) {
        if (seed % 4 == 1) override_kinds(&drawing.kinds, open_seat_step_kinds);
        if (seed % 8 == 6) override_kinds(&drawing.kinds, large_seat_step_kinds);
        add_kinds(&drawing.kinds, adversary_step_kinds);
        steps_max = (steps_max + 2) / 3;
    } else if (seed >= ELECTION_SEED_MIN) {
        override_kinds(&drawing.kinds, election_step_kinds);
    } else if (seed % 4 == 3) {
        override_kinds(&drawing.kinds, rollup_step_kinds);
    } else if (seed % 16 == 9) {
        override_kinds(&drawing.kinds, replacement_step_kinds);
        steps_max = (steps_max + 1) / 2;
    } else if (seed % 2 == 0 || seed % 8 == 5) {
        override_kinds(&drawing.kinds, seed % 2 == 0 ? storage_step_kinds : history_step_kinds);
        if (seed % 16 == 10) override_kinds(&drawing.kinds, holder_step_kinds);
        steps_max = (steps_max + 1) / 2;
    }
    (void)fprintf(out, "seed %" PRIu64 "\n", seed);
    draw_by_chance(&drawing, STEP_SETTING);
    draw_by_chance(&drawing, STEP_OPENING);
    draw_by_weight(&drawing,
                   random_between(&drawing.random, u64_min(STEPS_MIN, steps_max), steps_max));
    draw_by_chance(&drawing, STEP_CLOSING);
}
