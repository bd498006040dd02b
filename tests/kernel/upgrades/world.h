/* A rollup of vault.c with the default timeout, on an L1 with a clock. Its machine loads each kernel as Tezos does. */
#ifndef TESTS_KERNEL_UPGRADES_WORLD_H
#define TESTS_KERNEL_UPGRADES_WORLD_H

#include "common/format/upgrade_records.h"
#include "rollup-kernel/host/host.h"
#include "tests/kernel/changes.h"
#include "tests/kernel/upgrades/vault.h"
#include "tests/unit/unit.h"

#define HOUR INT64_C(3600)
#define DAY  (24 * HOUR)
#define WEEK (7 * DAY)

enum version {
    FIRST,
    NEXT_LAYOUT,
    THIEF, /* the plain kernel, which pays nobody, with a false declaration */

    /* From here on, each upgrade fails. */
    MIGRATION_FAILS,
    OTHER_SIZE,
    OTHER_ORDER,
    OTHER_TABLE,
    INIT_FAILS,
    INIT_TRAPS,
    DOES_NOT_LOAD,
    UNDECLARED, /* as a kernel of an earlier release */
    ONLY_TRAPS,
    NO_KERNEL,
    VERSIONS,

    /* Only after world_load_more. */
    OTHER_WALLET = VERSIONS, /* and the next layout; its upgrade fails */
    GOVERNED,                /* the first, packed with CHAIN_GOVERNANCE */
    GOVERNED_FAILS,
    ALL_VERSIONS,
};

extern struct engine *engine;

/* For the whole process. */
void world_load(const char *vault_path);
void world_load_more(const char *other_wallet_path);
void world_unload(void);

/* border.h's `end` closes it. */
void world_begin(uint32_t block_seconds);

struct world_options {
    uint32_t block_seconds;
    uint8_t ns;
    bool is_governed;
    bool lacks_bridge;
    bool acknowledges; /* the bridge is of version 2 or later */
};
void world_begin_with(struct world_options wanted);

struct bytes file_of(enum version version);
struct durable *storage(void);
struct bytes value_at(const char *path);
struct digest hash_at(const char *path);
struct announcement announcement(void);
struct config_settings settings_in_force(void);
void set_slow(bool is_slow); /* VAULT_SLOW_PATH */

/* These add to the next level. `ahead` is how many seconds after L1's time the pre-block is dated. */
void deposit(uint8_t user, uint64_t mutez);
void force(char letter, uint8_t user);
void order(char letter, int64_t ahead);
void propose(enum version version);
void cancel(void);
void name_kernel(void);

/* A pre-block of two batches, which sets timers for a minute and so many days later. */
void order_timers(uint8_t days, int64_t ahead);
void withhold_second_batch(void);
void force_exit_by_wallet(uint8_t user);

/* A pre-block in which VAULT_ANNOUNCER makes so many withdrawals. */
void order_flood(uint32_t withdrawals);

/* ---- governor.c: decisions for the next level ------------------------------------------------- */

/* Sends these bytes inside a `Left`, and takes them. */
void govern_as(uint8_t sender, struct blob *decision);

void govern_file(struct bytes file);
void govern_kernel(enum version version);
void govern_no_kernel(void);

/* Opens a chain, which takes the place of `chain` when the rollup follows it. `former` is the one before that. */
extern struct chain successor, former;
void govern_successor(uint64_t seed, uint8_t ns);
void govern_chain(const struct chain *named);
void govern_no_successor(void);

/* After a level: true if the rollup has just begun to follow the successor. */
bool take_successor(void);
void close_chains(void);

/* ---- running --------------------------------------------------------------------------------- */

/* The state of a sequencer that starts from `first`, and gets the rollup's log and the whole chain. `finalized` lets it pass a
 * handover. */
struct durable *follow(const struct durable *first, const struct durable *finalized);

/* Runs a level. The next committee signs once the rollup has applied its handover. */
void level(void);

/* The same for the first level that is so much later. The kernel does not see those between. */
void level_after(int64_t seconds);

/* Announces a kernel, and waits for its timelock. */
void ripen(enum version version);

int run_failure_tests(void);
int run_time_tests(void);
int run_governance_tests(void);
int run_adoption_tests(void); /* FIRST is the vault of release 0.4.0 */
int run_loss_tests(void);
int run_exit_cases(void);
int run_quorum_test(uint64_t first, uint64_t count);

#endif
