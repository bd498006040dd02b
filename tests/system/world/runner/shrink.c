/* Shrinks a failing plan as text: it deletes lines, then deletes or halves numbers, for as long as the failure stays. */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/system/world/runner/runner.h"

#define KIND_BYTES 64u

struct search {
    char *plan;
    char kind[KIND_BYTES];
    uint64_t cpu_left_us;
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
    char kind[KIND_BYTES], *plan;

    if (search->cpu_left_us == 0) return false;
    CHECK(asprintf(&plan, "%.*s%s%s", (int)begin, search->plan, replacement, search->plan + end) >
          0);
    child_run(&outcome, plan, TRACE_NOTHING);
    search->cpu_left_us = u64_minus(search->cpu_left_us, outcome.cpu_us);
    kind_of(kind, outcome.text);
    const bool is_kept = outcome.has_failed && strcmp(kind, search->kind) == 0;
    free(is_kept ? search->plan : plan);
    if (is_kept) search->plan = plan;
    return is_kept;
}

static size_t skip_lines(const char *plan, size_t at, size_t count)
{
    for (; count > 0 && plan[at] != '\0'; at++)
        count -= plan[at] == '\n';
    return at;
}

/* The first line has the seed, and stays. */
static bool delete_lines(struct search *search, size_t count)
{
    bool has_shrunk = false;

    for (size_t at = skip_lines(search->plan, 0, 1); search->plan[at] != '\0';) {
        const size_t end = skip_lines(search->plan, at, count);

        if (try_edit(search, at, end, ""))
            has_shrunk = true;
        else
            at = end;
    }
    return has_shrunk;
}

static bool lower_numbers(struct search *search)
{
    bool has_shrunk = false;

    for (size_t at = strlen(search->plan); at-- > 0;) {
        if (search->plan[at] != '=') continue;
        const size_t word = (size_t)((const char *)memrchr(search->plan, ' ', at) - search->plan);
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
    struct search search = {.plan = strdup(plan), .cpu_left_us = cpu_us};

    kind_of(search.kind, failure->text);
    for (size_t count = 8; count > 1; count /= 2)
        (void)delete_lines(&search, count);
    for (bool has_shrunk = true; has_shrunk;)
        has_shrunk = delete_lines(&search, 1) | lower_numbers(&search);
    return search.plan;
}
