#include "tests/sim/itf.h"

#include <inttypes.h>
#include <stdio.h>

#define DEPTH_MAX 16u

static const char *const brackets[][2] = {
    [ITF_LIST] = {"[", "]"},
    [ITF_RECORD] = {"{", "}"},
    [ITF_TUPLE] = {"{\"#tup\":[", "]}"},
    [ITF_SET] = {"{\"#set\":[", "]}"},
    [ITF_MAP] = {"{\"#map\":[", "]}"},
};

static enum itf_kind open_kinds[DEPTH_MAX];
static uint32_t depth;
static bool follows_value;

static void separate(void)
{
    if (follows_value) putchar(',');
    follows_value = true;
}

void itf_call(const char *name)
{
    CHECK(depth == 0);
    follows_value = false;
    itf_open(ITF_RECORD);
    itf_field("name");
    itf_text(name);
    itf_field("args");
    itf_open(ITF_LIST);
}

void itf_result(void)
{
    itf_close();
    itf_field("result");
}

/* A failing simulator ends without flushing, and its last lines are the ones that matter. */
void itf_end(void)
{
    itf_close();
    putchar('\n');
    fflush(stdout);
}

void itf_open(enum itf_kind kind)
{
    CHECK(depth < DEPTH_MAX);
    separate();
    fputs(brackets[kind][0], stdout);
    open_kinds[depth++] = kind;
    follows_value = false;
}

void itf_close(void)
{
    CHECK(depth > 0);
    fputs(brackets[open_kinds[--depth]][1], stdout);
    follows_value = true;
}

void itf_field(const char *name)
{
    itf_text(name);
    putchar(':');
    follows_value = false;
}

void itf_number(uint64_t number)
{
    separate();
    if (number > UINT32_MAX) {
        printf("{\"#bigint\":\"%" PRIu64 "\"}", number);
    } else {
        printf("%" PRIu64, number);
    }
}

void itf_bool(bool value)
{
    separate();
    fputs(value ? "true" : "false", stdout);
}

void itf_text(const char *text)
{
    separate();
    printf("\"%s\"", text);
}

void itf_members(const struct authority_set *members)
{
    itf_open(ITF_SET);
    for (uint32_t a = 0; a < AUTHORITIES_MAX; a++)
        if (authority_set_has(members, (authority_t)a)) itf_number(a);
    itf_close();
}
