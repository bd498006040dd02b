/* The operator, who runs the commands of docs/operate/ and waits for what those pages say to wait for. */
#ifndef TESTS_SYSTEM_WORLD_OPERATOR_H
#define TESTS_SYSTEM_WORLD_OPERATOR_H

#include "tests/system/world/machines.h"

/* On the world's host, with the newest handovers beside it. */
#define OPERATOR_COMMITTEE "/operator/committee.json"

/* For a plan without settings. */
void settings_set_defaults(void);

/* Creates the committee of the settings, and waits until it runs. */
void operator_create_network(void);

/* Gives a host committee.json and the newest handovers, in this directory. */
void operator_copy_committee(struct sim_host *host, const char *directory);

#endif
