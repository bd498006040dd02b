/* Goal: the application's kernel passes exit_cases.txt, which explains its steps. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/kernel/upgrades/tezos.h"

#define USERS 4u

static struct {
    int line;
    bool is_open;
    int64_t announced;
    int64_t forced[1 + USERS]; /* 0: not yet */
    bool has_handover;
} run;

static void require(bool holds, const char *what)
{
    if (!holds) fail_msg("exit_cases.txt:%d: not true: %s", run.line, what);
}

static bool is_installed(void)
{
    return holds("/kernel/boot.wasm", file_of(THIEF).data, file_of(THIEF).len);
}

/* The committee signs the handover as soon as the kernel is ripe. An earlier one would hold back its own later pre-blocks. */
static void pass(int64_t seconds)
{
    uint64_t random = 0;

    if (is_installed()) return;
    if (has(PAGES) && announcement().from == 0 && !run.has_handover) {
        name_kernel();
        run.has_handover = true;
    }
    tezos_act(&random, rig.time + seconds);
    level_after(seconds);
    tezos_take_outbox();
    if (!is_installed()) return;
    require(rig.time >= run.announced + WEEK, "a notice takes a week");
    for (uint8_t user = 1; user <= USERS; user++)
        require(run.forced[user] == 0 || run.forced[user] >= run.announced + WEEK ||
                    tezos_has_paid(user),
                "an exit is paid before another kernel runs");
}

static void pass_time(int64_t seconds)
{
    for (; seconds > 0; seconds -= 5 * DAY)
        pass(seconds < 5 * DAY ? seconds : 5 * DAY);
}

static void begin_case(void)
{
    if (run.is_open) end();
    run = (__typeof__(run)){.line = run.line, .is_open = true};
    tezos_begin(true);
    tezos.is_diligent = true;
    world_begin_with((struct world_options){
        .block_seconds = chain_block_seconds(), .is_governed = true, .acknowledges = true});
    for (uint8_t user = 1; user <= USERS; user++)
        deposit(user, 1000000);
    deposit(VAULT_ANNOUNCER, 1000000);
    pass(1);
    pass(DAY);
}

static void announce_thief(void)
{
    govern_kernel(THIEF);
    pass(1);
    run.announced = rig.time;
}

static void force_exit(uint8_t user)
{
    force(VAULT_EXIT, user);
    pass(1);
    run.forced[user] = rig.time;
}

static void replace_committee(void)
{
    govern_successor((uint64_t)run.line, 0);
    pass(1);
    pass(DAY + 60);
    require(successor.members == 0, "the committee is replaced");
}

static void settle(void)
{
    for (int days = 0; days < 200 && !is_installed(); days++) {
        if (!has(PAGES)) announce_thief();
        pass(DAY);
    }
}

/* False for a line that is no such step. */
static bool take_number(const char *step, uint32_t number)
{
    const bool is_user = number >= 1 && number <= USERS;

    if (strcmp(step, "force") == 0 && is_user) {
        force_exit((uint8_t)number);
    } else if (strcmp(step, "flood") == 0) {
        order_flood(number);
        pass(1);
    } else if (strcmp(step, "levels") == 0) {
        while (number-- > 0)
            pass(1);
    } else if (strcmp(step, "days") == 0) {
        pass_time(number * DAY);
    } else if (strcmp(step, "notice") == 0) {
        pass_time(run.announced + WEEK * number / 100 - rig.time);
    } else if ((strcmp(step, "delay") == 0 || strcmp(step, "execute") == 0) && is_user) {
        tezos.delays[number] = step[0] == 'd';
    } else if ((strcmp(step, "expect paid") == 0 || strcmp(step, "expect unpaid") == 0) &&
               is_user) {
        require(tezos_has_paid((uint8_t)number) == (strcmp(step, "expect paid") == 0), step);
    } else {
        return false;
    }
    return true;
}

static void take_step(char *step)
{
    char *last = strrchr(step, ' ');

    if (strncmp(step, "case ", strlen("case ")) == 0) {
        begin_case();
    } else if (strcmp(step, "announce") == 0) {
        announce_thief();
    } else if (strcmp(step, "replace") == 0) {
        replace_committee();
    } else if (strcmp(step, "settle") == 0) {
        settle();
    } else if (strcmp(step, "expect installed") == 0) {
        require(is_installed(), step);
    } else if (strcmp(step, "expect not-installed") == 0) {
        require(!is_installed(), step);
    } else {
        if (last != NULL) *last = '\0';
        require(last != NULL && take_number(step, (uint32_t)strtoul(last + 1, NULL, 10)),
                "the step is known");
    }
}

static void every_case_of_the_table_holds(void **unused)
{
    FILE *file = fopen(EXIT_CASES, "r");
    char line[200];

    (void)unused;
    assert_non_null(file);
    while (fgets(line, sizeof line, file) != NULL) {
        size_t len = strcspn(line, "#\n");

        run.line++;
        while (len > 0 && line[len - 1] == ' ')
            len--;
        line[len] = '\0';
        if (len > 0) take_step(line);
    }
    (void)fclose(file);
    assert_true(run.is_open);
    end();
}

int run_exit_cases(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_case_of_the_table_holds)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
