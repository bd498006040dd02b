/* What the tests of handovers and upgrades share: a rollup without the model, a committee of four in epoch 7, and the one
 * that follows it. */
#ifndef TESTS_KERNEL_BORDER_H
#define TESTS_KERNEL_BORDER_H

#include "tests/kernel/rig.h"

extern struct rig rig;
extern struct chain chain;

/* With the counter, in a mode; with bank.c and a bridge of this timeout (always compiled). The first level is run. */
void begin(unsigned mode);
void begin_in(uint8_t ns, unsigned mode);
void begin_bridge(uint32_t timeout);
void end(void);

/* Levels, the first with the messages that were added. Nothing may trap. */
void levels(int count);
uint64_t number_at(const char *path);
bool has(const char *path);
bool holds(const char *path, const void *value, size_t len);

/* A body without a kernel, for `members` >= 4 of the next epoch. The first four can sign, and three of them are a quorum. */
#define BODY_MEMBER_AT(number) (84u + 41u + 68u * (number))
struct blob body_make(uint32_t members);

/* From now on the chain is in that epoch, and those four sign. */
void change_committee(void);

/* A pre-block of one transaction. */
void append(void);

/* Header and pages of a pre-block into the level. */
void post(uint64_t index);

/* A deposit that withdraws at once: it must have left by the outbox after the timeout. */
void expect_way_out(void);

/* The level that was added, again and again: with a trap at each host call, alone and with a second one after it. Then once
 * more without, as posters would, and `expect` is asked. */
void trap_everywhere(void (*expect)(void));

#endif
