/* A quorum changes a rollup's settings, after docs/operate/sequencer.md#changing-the-mode. */
#include "rollup-kernel/kernel/config.h"
#include "tests/system/rollups/rollups.h"
#include "tests/system/rollups/steps.h"
#include "tests/system/world/operator.h"
#include "tests/system/world/tools.h"

#define CHANGE        "/operator/change.json"
#define KEY           "/operator/signing-key"

#define POST_INTERVAL (10 * SIM_SECOND)

/* A member's folder also has the keys of earlier epochs and of failed motions, which the command refuses. */
static void sign_as(const struct machine *machine)
{
    json_t *paths = tools_key_files(machine);

    for (size_t i = 0; i < json_array_size(paths); i++) {
        const char *path = json_string_value(json_array_get(paths, i));

        if (strstr(path, "network-key") == NULL &&
            sim_disk_copy(world.host, KEY, machine->host, path))
            (void)command_run(world.host, "dsn settings sign --committee " OPERATOR_COMMITTEE
                                          " --key " KEY " " CHANGE);
    }
    json_decref(paths);
}

static const char *signed_message(struct payments *rollup, const char *flags)
{
    (void)sim_disk_remove(world.host, CHANGE);
    (void)command_insist(world.host, text("dsn settings propose --rollup %s --number %" PRIu64
                                          " --until 1000000 --output " CHANGE " %s",
                                          rollup->address, ++rollup->changes, flags));
    for (uint32_t i = 0; i < members_count(); i++)
        sign_as(member_at(i));
    const char *hex = sim_process_output(command_insist(
        world.host, "dsn settings message --committee " OPERATOR_COMMITTEE " " CHANGE));
    return text("[\"%.*s\"]", (int)strcspn(hex, "\n"), hex);
}

static bool is_in_mode_inbox(const struct payments *rollup)
{
    struct bytes mode;

    return durable_value(&mode, rollup->chain.final, durable_path("/mode")) && mode.len == 1 &&
           mode.data[0] == CONFIG_MODE_INBOX;
}

/* To mode `inbox`, which alone needs no timelock. The kernel ignores the message until it has reached the signers' epoch. */
void change_mode(const struct step *step)
{
    struct payments *rollup = rollup_of(step);

    if (rollup == NULL || rollup->mode == MODE_INBOX || rollup->changes > 0) return;
    const char *message = signed_message(rollup, "--mode inbox");
    struct patience patience = l1_patience(rollup);

    for (uint64_t posted = 0; !is_in_mode_inbox(rollup);) {
        if (posted == 0 || sim_now() >= posted + POST_INTERVAL) {
            (void)request_l1(rollup, "/local/batcher/injection", message);
            posted = sim_now();
        }
        world_keep_waiting(l1_last_progress(&patience), "rollup %u does not change its mode",
                           rollup->number);
    }
}
