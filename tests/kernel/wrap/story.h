/* What the tests with guest.c share. */
#ifndef TESTS_KERNEL_WRAP_STORY_H
#define TESTS_KERNEL_WRAP_STORY_H

#include "tests/kernel/wrap/commands.h"
#include "tests/kernel/wrap/twin.h"
#include "tests/unit/unit.h"

#define STORY_TIMEOUT 3                                        /* as it is configured */
#define TIMEOUT       ((uint32_t)chain_stretch(STORY_TIMEOUT)) /* T */

/* The limit of a run, which is below the default so that a loop ends sooner. */
#define STORY_STEPS UINT64_C(5000000000)

/* A limit that few rounds of COMMAND_WORK reach, and rounds that take between half of it and all. */
#define FEW_STEPS   UINT64_C(2000000)
#define MOST_ROUNDS 60000u

/* The first committee, which twin.poster begins as. */
extern struct poster committee;

/* The tests of each file. */
int run_delayed_tests(void);
int run_governed_tests(void);
int run_hostile_tests(void);
int run_life_tests(void);
int run_limits_tests(void);
int run_order_tests(void);
int run_stored_tests(void);
int run_stranger_tests(void);
int run_unread_tests(void);

/* cmocka's fixtures. The rollup is not originated yet. */
int story_open(void **state);
int story_close(void **state);
#define STORY(test) cmocka_unit_test_setup_teardown(test, story_open, story_close)

/* guest.c in version 1 or 2. */
struct bytes guest_file(int version);

/* With the default clock and steps. */
const struct twin_kernel *wrap_guest(int version, uint32_t flags, const struct poster *poster);

/* Originates the kernel, and runs its first level. */
void begin_with(const struct twin_kernel *kernel);
void begin(void);
void begin_with_few_steps(uint32_t flags);

/* In both machines, as if an earlier level had stored it. */
void store_job(uint32_t rounds, uint32_t depth, enum command_job kind);

struct command command(enum command_kind kind, uint32_t first, uint32_t second, uint32_t third);

/* A call whose first two arguments are a path; and one with two paths. */
struct command call_with_path(enum command_call call,
                              const char *path,
                              uint32_t third,
                              uint32_t fourth,
                              uint32_t fifth);
struct command call_with_paths(enum command_call call, const char *from, const char *to);

/* Writes some bytes. */
struct command call_write(const char *path);

/* The same call, whose result is not compared: own_result has it. */
struct command own(struct command call);
int32_t own_result(void);

/* These add to the next pre-block. `submit_text` adds no command. */
void submit(struct command transaction);
void submit_text(const char *text);
void submit_commands(const struct command *commands, size_t count); /* as one list */

/* These add to the next L1 level. */
void send_direct(struct command message);
void send_deposit(void);

/* Certifies the next pre-block at L1's time. It orders all items that L1 has, or no further one. */
void certify(void);
void certify_censored(void);

void run_levels(uint32_t count);

/* Certifies a pre-block that orders all messages of L1, and runs until the guest has finished it. */
void settle_preblock(void);

/* Of the wrapper's records of transactions at `path`. */
void expect_record(const char *path, uint64_t count, struct wrapped_unread last);

/* Runs until the rollup is idle, and compares it with the bare guest. */
#define expect_same() (twin_settle(), assert_int_equal(twin_compare(), 0))

/* In the rollup. */
struct guest_state guest_state(void);
bool rollup_has(const char *path);
uint64_t cursor_index(void);

#endif
