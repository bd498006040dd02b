/* The flags of `dsn call`, which dsn_call.c reads, and the part of the command that wallet_call.c implements. */
#ifndef CLI_CALL_CALL_SETTINGS_H
#define CLI_CALL_CALL_SETTINGS_H

#include "cli/call/outcome_flags.h"
#include "cli/call/receiver_check.h"

struct call_settings {
    struct outcome_flags outcome;
    char *sign_key;
    char *action;
    char *max_fee;
    uint64_t lifetime;
    bool dry_run;
    bool sign_only;
    char *signed_hex;
    char *status_hex;
    struct receiver_flags receivers;
};
_Static_assert(offsetof(struct call_settings, outcome) == 0, "OUTCOME_FIELDS needs that");

/* For --action, --signed or --status. Prints everything, and returns the exit code. */
int wallet_call_run(const struct call_settings *settings);

#endif
