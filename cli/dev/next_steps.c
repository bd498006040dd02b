#include "cli/dev/next_steps.h"

#include "cli/dev/accounts.h"
#include "cli/dev/rewind.h"
#include "cli/escaped.h"
#include "common/log.h"

/* Of the simulated L1, where every address exists. */
#define ANY_CONTRACT "KT18amZmM5W7qDWVt2pH6uj7sCEd3kbzLrHT"
#define ANY_ACCOUNT  "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"

/* Where the commands look without a flag. */
#define USUAL_SEQUENCER   "127.0.0.1:8080"
#define USUAL_ROLLUP_NODE "127.0.0.1:8932"

#define FLAG_BYTES_MAX    (ADDRESS_TEXT_BYTES_MAX + 32u)

/* The flag with a space before it, or "" for the usual address. */
static void format_flag(char ret[FLAG_BYTES_MAX],
                        const char *flag,
                        const char *address,
                        const char *usual)
{
    ret[0] = '\0';
    if (strcmp(address, usual) != 0) (void)snprintf(ret, FLAG_BYTES_MAX, " %s %s", flag, address);
}

static bool takes_tz1_calls(const json_t *rollup)
{
    const json_t *wallets = json_object_get(rollup, "wallets");

    for (size_t i = 0; i < json_array_size(wallets); i++) {
        const char *scheme = json_string_value(json_array_get(wallets, i));

        if (scheme != NULL && strcmp(scheme, "tz1") == 0) return true;
    }
    return false;
}

void next_steps_log(const struct running *running, const json_t *rollup, const json_t *tables)
{
    const struct plan *plan = running->plan;
    const char *observer = running->observer.url;
    const bool has_alice = accounts_has_alice(running);
    char node[ADDRESS_TEXT_BYTES_MAX], sequencer[ADDRESS_TEXT_BYTES_MAX];
    char node_flag[FLAG_BYTES_MAX], sequencer_flag[FLAG_BYTES_MAX];
    const json_t *bridge = json_object_get(rollup, "bridge");
    const bool has_guest = plan_has_guest(plan);

    plan_urls(node, sequencer, plan);
    format_flag(node_flag, "--rollup-node-url", node, USUAL_ROLLUP_NODE);
    format_flag(sequencer_flag, "--sequencer-url", sequencer, USUAL_SEQUENCER);
    if (has_guest)
        log_info("dev: the kernel runs wrapped; its debug output appears here when L1 has run it");
    log_info("dev: to watch:    open http://%s in a browser", observer);
    if (takes_tz1_calls(rollup) && has_alice) {
        log_info("dev: to call:     dsn call --sign-key %s/alice.key --action 'WORDS'%s",
                 escaped_for_shell(plan->data_dir).text, sequencer_flag);
    } else if (takes_tz1_calls(rollup)) {
        log_info("dev: to sign:     dsn keygen -o alice.key; "
                 "ALICE=$(dsn account --sign-key alice.key)");
        if (json_is_object(bridge))
            log_info("dev: to fund:     dsn bridge deposit 100 $ALICE --source $ALICE%s; "
                     "dsn outcome item-%lld%s",
                     node_flag, json_integer_value(json_object_get(bridge, "items")) + 1,
                     sequencer_flag);
        log_info("dev: to call:     dsn call --sign-key alice.key --action 'WORDS'%s",
                 sequencer_flag);
    } else {
        log_info("dev: to submit:   curl --data-binary MESSAGE http://%s/v1/transactions",
                 observer);
    }
    if (has_guest)
        log_info("dev: to transfer: curl http://%s/l1/transfer --data '{\"sender\": "
                 "\"" ANY_CONTRACT "\", \"source\": \"" ANY_ACCOUNT
                 "\", \"data\": \"MICHELINE_IN_HEX\"}'",
                 node);
    if (json_array_size(json_object_get(tables, "tables")) > 0)
        log_info("dev: to read:     dsn table%s", sequencer_flag);
    else
        log_info("dev: to read:     dsn state --list /%s", sequencer_flag);
    if (plan->kernel[0] != '\0' && rewind_obstacle(running) == NULL)
        log_info("dev: time:        dsn advance 1d%s, or back with dsn rewind PREBLOCK%s",
                 node_flag, node_flag);
    else if (plan->kernel[0] != '\0' && plan->seats == 0)
        log_info("dev: time:        dsn advance 1d%s", node_flag);
    if (!plan->is_funded && !has_alice && plan->upgrade_to[0] == '\0' && accounts_can_fund(rollup))
        log_info("dev: for accounts that have funds at once, start with --funded, or with make run "
                 "FUNDED=1");
    if (plan->kernel[0] == '\0')
        log_info("dev: to build:    dsn new-app NAME, or dsn dev --kernel FILE for a kernel that "
                 "you have");
}
