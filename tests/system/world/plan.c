#include "tests/system/world/plan.h"

#include <inttypes.h>
#include <stdlib.h>

#include "tests/system/machine/machine.h"

#define KINDS_MAX   64u
#define STEPS_MIN   3u
#define PERCENT_PPM 10000u

/* Each seed leaves out this share of the kinds of step, so that the others come often enough to combine. */
#define UNUSED_KINDS_PERCENT 50u

/* One seed in so many has real rollups, which cost more than the rest of the world. */
#define ROLLUP_SEEDS 4u

/* Returns how many there are. */
static size_t list_kinds(const struct step_kind *ret_kinds[KINDS_MAX], bool has_rollups)
{
    const struct step_kind *const tables[] = {rollup_step_kinds, step_kinds};
    size_t count = 0;

    for (size_t i = has_rollups ? 0 : 1; i < 2; i++) {
        for (const struct step_kind *kind = tables[i]; kind->name != NULL; kind++) {
            CHECK(count < KINDS_MAX);
            ret_kinds[count++] = kind;
        }
    }
    return count;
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
    const struct step_kind *kinds[KINDS_MAX];
    const size_t count = list_kinds(kinds, true);
    size_t len = strcspn(line, " "), i = 0;

    if (len == 0 || line[0] == '#' || is_word(line, len, "seed")) return false;
    while (i < count && !is_word(line, len, kinds[i]->name))
        i++;
    if (i == count) sim_fail("plan: %s: no such step", line);
    *ret = (struct step){.kind = kinds[i], .line = line};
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

/* ---- drawing --------------------------------------------------------------------------------- */

static uint32_t bit_count(uint64_t value)
{
    return value == 0 ? 0 : 64u - (uint32_t)__builtin_clzll(value);
}

static uint64_t draw_value(struct random *random, const struct parameter *parameter)
{
    const uint64_t low = parameter->low, high = parameter->high;

    if (low == 0 || high / low < 8) return random_between(random, low, high);
    const uint64_t bits = random_between(random, bit_count(low), bit_count(high));
    const uint64_t least = UINT64_C(1) << (bits - 1);
    return random_between(random, u64_max(low, least), u64_min(high, 2 * least - 1));
}

static void draw_step(FILE *out, struct random *random, const struct step_kind *kind)
{
    (void)fputs(kind->name, out);
    for (size_t i = 0; i < STEP_PARAMETERS_MAX && kind->parameters[i].name != NULL; i++) {
        const struct parameter *parameter = &kind->parameters[i];
        const uint64_t value = draw_value(random, parameter);

        if (!random_chance(random, parameter->off_percent * PERCENT_PPM) && value > 0)
            (void)fprintf(out, " %s=%" PRIu64, parameter->name, value);
    }
    (void)fputc('\n', out);
}

void plan_draw(FILE *out, uint64_t seed, uint64_t steps_max)
{
    struct random random = random_make(seed, 0);
    uint32_t weights[KINDS_MAX] = {0}, total = 0;
    const struct step_kind *kinds[KINDS_MAX];
    const size_t count = list_kinds(kinds, seed % ROLLUP_SEEDS == ROLLUP_SEEDS - 1);

    (void)fprintf(out, "seed %" PRIu64 "\n", seed);
    for (size_t i = 0; i < count; i++) {
        const struct step_kind *kind = kinds[i];

        if (kind->mode == STEP_SETTING || kind->mode == STEP_OPENING) {
            if (random_chance(&random, kind->weight * PERCENT_PPM)) draw_step(out, &random, kind);
        } else if (!random_chance(&random, UNUSED_KINDS_PERCENT * PERCENT_PPM) ||
                   strcmp(kind->name, "wait") == 0) {
            total += weights[i] = kind->weight;
        }
    }
    for (uint64_t left = random_between(&random, u64_min(STEPS_MIN, steps_max), steps_max);
         left > 0; left--) {
        uint64_t ticket = random_below(&random, total);
        size_t i = 0;

        while (ticket >= weights[i])
            ticket -= weights[i++];
        draw_step(out, &random, kinds[i]);
    }
}
