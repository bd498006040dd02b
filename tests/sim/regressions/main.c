/* scenario_regressions [NAME | --list]: runs one scripted regression test, or all. */
#include <stdio.h>

#include "consensus/core/wire.h"
#include "tests/sim/regressions/regressions.h"

#define DELAY_US 10000u

void expect(const struct world *world, bool holds, const char *what)
{
    if (!holds) world_fail(world, FAILURE_LIVENESS, "expected %s", what);
}

struct core_status status_of(const struct sim_node *node)
{
    struct core_status status;

    core_get_status(node->core, &status);
    return status;
}

void run_to_round(const struct sim_node *node, round_t round)
{
    struct world *world = node->world;
    const uint64_t deadline_us = world->now_us + 600 * SECOND_US;

    while (status_of(node).anchor_round < round) {
        expect(world, world->now_us < deadline_us, "more rounds");
        world_run(world, world->now_us + DELAY_US);
    }
}

struct bytes answer_of(const struct sim_node *node, size_t first, size_t end)
{
    static uint8_t memory[WIRE_ANSWER_BYTES_MAX];
    const struct table *rows = &node->disk.tables[TABLE_CERTIFICATES];
    struct wire_answer answer;

    wire_answer_begin(&answer, memory, &node->world->committee);
    for (size_t i = first; i < end; i++)
        expect(node->world, wire_answer_append(&answer, table_value(rows, i)), "the rows to fit");
    return wire_answer_finish(&answer, true);
}

void deliver(struct sim_node *node, authority_t peer, struct bytes body)
{
    const struct sim_event event = {.kind = SIM_CONTROL,
                                    .node = (uint8_t)node->index,
                                    .peer = (uint8_t)peer,
                                    .life = node->life,
                                    .value = node->world->network.links[node->index][peer].seen,
                                    .packet = packet_new(body.data, body.len)};

    node_handle(node, &event);
    packet_unref(event.packet);
}

static void play(const struct regression *test, uint32_t nodes)
{
    static struct world world;
    struct sim_options options = sim_options_steady(DELAY_US);

    options.nodes = nodes;
    options.heal_seconds = 20;
    world_open(&world, &options, NULL);
    test->play(&world);
    world_close(&world);
}

int main(int count, char **words)
{
    const struct {
        const struct regression *tests;
        uint32_t nodes;
    } tables[] = {
        {core_regressions, 4}, {false_alarms, 4}, {rejoin_regressions, 7}, {lane_regressions, 7}};
    const bool lists = count > 1 && strcmp(words[1], "--list") == 0;
    bool found = false;

    for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++) {
        for (const struct regression *test = tables[i].tests; test->name != NULL; test++) {
            if (count > 1 && !lists && strcmp(words[1], test->name) != 0) continue;
            found = true;
            puts(test->name);
            if (!lists) play(test, tables[i].nodes);
        }
    }
    if (!found) fprintf(stderr, "%s: expected a name that --list prints\n", words[1]);
    return found ? 0 : 2;
}
