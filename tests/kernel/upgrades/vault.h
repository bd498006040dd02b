/* What the tests of upgrades and their application share. They make its other versions by replacing these bytes in its file. */
#ifndef TESTS_KERNEL_UPGRADES_VAULT_H
#define TESTS_KERNEL_UPGRADES_VAULT_H

#define VAULT_LAYOUT    0x59414c30u /* "0LAY" */
#define VAULT_TABLE     "vault_a"
#define VAULT_NOTES     "notes_a"
#define VAULT_FIELDS    "mutez: u64, count: u64"
#define VAULT_BEHAVIOUR "behaviour:"

/* The letter after VAULT_BEHAVIOUR. */
enum {
    VAULT_MIGRATION_FAILS = 'm',
    VAULT_INIT_FAILS = 'i',
    VAULT_INIT_TRAPS = 't',
    VAULT_DROPS_NOTES = 'd',
};

/* A transaction is one of these letters and a user, or a timer's days; an ordered one also has a serial number. A deposit's receiver is the user
 * alone. A wallet call is the exit of the user whose number is its first letter's place in the alphabet. */
enum {
    VAULT_EXIT = 'e',
    VAULT_SET_TIMER = 't',
    VAULT_WRITE_NOTE = 'w',
    VAULT_NOTHING = 'n',
    VAULT_FLOOD = 'f', /* and a count: so many withdrawals of 1 mutez by VAULT_ANNOUNCER */
};

#define VAULT_ANNOUNCER       200u /* a user */

#define VAULT_MIGRATION_CALLS 4u
#define VAULT_TIMERS          3u /* that one transaction sets */

/* While it exists, a level has the work for one item or one call of `migrate`. */
#define VAULT_SLOW_PATH "/readonly/slow"

#endif
