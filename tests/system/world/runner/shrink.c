/* Shrinks a failing plan as text: it deletes lines, then deletes or halves numbers, for as long as the failure stays. */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/system/world/runner/runner.h"
#include "tests/system/world/world.h"

#define KIND_BYTES 64u

struct search {
    char *plan;
    char kind[KIND_BYTES];
    uint64_t cpu_left_us;
    uint64_t simulated_us_max; /* so that one endless run does not take all the time */
};

/* What stands before the first colon, without the numbers of machines. */
static void kind_of(char ret[KIND_BYTES], const char *failure)
{
    size_t len = 0;

    for (; *failure != '\0' && *failure != ':' && len + 1 < KIND_BYTES; failure++)
        if (!isdigit((unsigned char)*failure)) ret[len++] = *failure;
    ret[len] = '\0';
}

/* Replaces the text from `begin` to `end`, and keeps the change if the plan still fails in the same way. */
static bool try_edit(struct search *search, size_t begin, size_t end, const char *replacement)
{
    struct outcome outcome;
    char kind[KIND_BYTES], *edited;

    if (search->cpu_left_us == 0) return false;
    CHECK(asprintf(&edited, "%.*s%s%s", (int)begin, search->plan, replacement, search->plan + end) >
          0);
    /* A number that is already at its lowest stays as it is. */
    char *plan = replacement[0] != '\0' ? child_normalize(edited) : strdup(edited);
    free(edited);
    if (strcmp(plan, search->plan) == 0) {
        free(plan);
        return false;
    }
    child_run(&outcome, plan, TRACE_NOTHING, search->simulated_us_max);
    search->cpu_left_us = u64_minus(search->cpu_left_us, outcome.cpu_us);
    kind_of(kind, outcome.text);
    const bool is_kept = outcome.has_failed && strcmp(kind, search->kind) == 0;
    free(is_kept ? search->plan : plan);
    if (is_kept) search->plan = plan;
    return is_kept;
}

/* The beginning of the line `count` lines before the one at `at`. The first line has the seed, and does not count. */
static size_t lines_before(const char *plan, size_t at, size_t count)
{
    for (const char *newline;
         count > 0 && at > 0 && (newline = memrchr(plan, '\n', at - 1)) != NULL; count--)
        at = (size_t)(newline - plan) + 1;
    return at;
}

/* From the end, because a plan fails most often without its last steps, and is then cheaper to run. */
static bool delete_lines(struct search *search, size_t count)
{
    bool has_shrunk = false;

    for (size_t end = strlen(search->plan), begin;
         (begin = lines_before(search->plan, end, count)) < end; end = begin)
        has_shrunk |= try_edit(search, begin, end, "");
    return has_shrunk;
}

static bool lower_numbers(struct search *search)
{
    bool has_shrunk = false;

    for (size_t at = strlen(search->plan); at-- > 0;) {
        if (search->plan[at] != '=') continue;
        const char *space = memrchr(search->plan, ' ', at);
        const size_t word = space != NULL ? (size_t)(space - search->plan) : 0;
        const size_t end = at + strcspn(search->plan + at, " \n");
        char half[24];

        (void)snprintf(half, sizeof half, "%llu", strtoull(search->plan + at + 1, NULL, 10) / 2);
        if (try_edit(search, word, end, "") ||
            (strcmp(half, "0") != 0 && try_edit(search, at + 1, end, half)))
            has_shrunk = true;
        at = word;
    }
    return has_shrunk;
}

char *shrink(const char *plan, const struct outcome *failure, uint64_t cpu_us)
{
    struct search search = {.plan = child_normalize(plan),
                            .cpu_left_us = cpu_us,
                            .simulated_us_max =
                                u64_min(failure->simulated_us + 2 * PATIENCE, RUN_TIME_MAX)};

    kind_of(search.kind, failure->text);
    for (size_t count = 4; count > 1; count /= 2)
        (void)delete_lines(&search, count);
    for (bool has_shrunk = true; has_shrunk;)
        has_shrunk = delete_lines(&search, 1) | lower_numbers(&search);
    return search.plan;
}
