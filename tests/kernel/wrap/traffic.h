/* Honest messages among traps, loops, recursion and floods, for a guest of generate.h in an originated twin. */
#ifndef TESTS_KERNEL_WRAP_TRAFFIC_H
#define TESTS_KERNEL_WRAP_TRAFFIC_H

#include "tests/kernel/inbox_rules/inbox_rules.h"

/* Fails the test unless the wrapped guest reads each honest message once and in order, its inboxes keep the rules of `profile`, and
 * it ends as the bare guest. Returns the number of honest messages. */
size_t traffic_run(uint64_t seed, enum inbox_profile profile);

#endif
