/* The operator, who runs the commands of docs/operate/ and waits for what those pages say to wait for. */
#ifndef TESTS_SYSTEM_WORLD_OPERATOR_H
#define TESTS_SYSTEM_WORLD_OPERATOR_H

#include "tests/system/world/machines.h"

/* On the world's host, with the newest handovers beside it. */
#define OPERATOR_COMMITTEE "/operator/committee.json"

/* The client key that every member admits. operator_copy_committee copies it to the same path. */
#define OPERATOR_KEY "/operator/operator.key"

/* For a plan without settings. */
void settings_set_defaults(void);

/* Creates the committee of the settings, and waits until it runs. */
void operator_create_network(void);

/* Gives a host committee.json and the newest handovers, in this directory. */
void operator_copy_committee(struct sim_host *host, const char *directory);

/* The operator's copy of one of the machine's first keys, by its file name. */
struct secret_key operator_read_key(struct public_key *ret,
                                    const struct machine *machine,
                                    const char *name);

/* A handover that opens an election, and gives every namespace a daily quota. */
void operator_set_terms(struct upgrade terms);

/* A new machine whose node waits under the name of an elected member. */
struct machine *operator_start_candidate(bool is_hostile);

/* One handover that removes all founders but so many. */
void operator_remove_founders(uint32_t kept);

#endif
