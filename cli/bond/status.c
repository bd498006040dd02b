/* dsn bond status: whether each member has a bond to lose. */
#include "cli/bond/commands.h"
#include "cli/bond/contract.h"
#include "cli/bridge/tez_text.h"

static void print_bond(const char *name,
                       int width,
                       const struct public_key *key,
                       const struct bond *bond)
{
    printf("%-*s %s  ", width, name, bond_hex(key, sizeof *key).text);
    if (bond->mutez == 0)
        puts(bond->exists ? "slashed" : "no bond");
    else
        printf("%s tez of %s%s%s\n", tez_of(bond->mutez).text, bond->owner,
               bond->free_at[0] != '\0' ? ", free at " : "", bond->free_at);
}

static enum status run_status(struct bond_command *command)
{
    const struct committee_file *file = &command->network.newest;
    const uint64_t mutez_min = mutez_of(command->settings.tez);
    const bool has_keys = command->arguments.count > 0;
    size_t lacking = 0;

    if (mutez_min == 0)
        return error_line_set(&command->error, ERR_CONFIG, "--tez: expected an amount such as 2.5");
    enum status status = contract_check_trust(command);
    if (status != OK) return status;
    const bool knows_keys = has_keys || bond_update_network(command);
    const size_t count = has_keys ? command->arguments.count : file->committee.count;
    const int width = has_keys ? 12 : dsn_committee_name_width(file, 12);
    printf("epoch %" PRIu64 ", notice period %" PRIu64 " s\n", file->committee.epoch,
           command->notice_s);
    for (size_t i = 0; i < count; i++) {
        struct public_key key;
        struct bond bond;

        if (has_keys)
            status = bond_read_key(command, &key, command->arguments.items[i]);
        else
            key = file->committee.members[i].key;
        if (status == OK) status = contract_read_bond(command, &bond, &key);
        if (status != OK) return status;
        print_bond(has_keys ? "key" : file->entries[i].name, width, &key, &bond);
        lacking += bond.mutez < mutez_min || bond.free_at[0] != '\0';
    }
    if (lacking > 0)
        return error_line_set(&command->error, ERR_IO,
                              "%zu of %zu keys have less than %s tez, or are under notice", lacking,
                              count, tez_of(mutez_min).text);
    if (command->notice_s < command->settings.notice / 1000000)
        return error_line_set(&command->error, ERR_IO,
                              "the notice period is shorter than --notice");
    if (!knows_keys)
        return error_line_set(&command->error, ERR_IO,
                              "could not check who the members are now; name their keys instead");
    return OK;
}

int dsn_bond_status(int argc, char **argv)
{
    static const struct config_field fields[] = {
        BOND_COMMITTEE,
        BOND_CONTRACT,
        BOND_CLIENT,
        BOND_FIELD(tez, "1", "smallest acceptable bond"),
        {"notice", CONFIG_DURATION, offsetof(struct bond_settings, notice), "24h", 0,
         BOND_NOTICE_US_MAX, NULL, "shortest acceptable notice period", 0},
    };
    static const struct config_program program = {
        .name = "dsn bond status",
        .arguments = "[KEY...]",
        .arguments_max = CONFIG_LIST_MAX,
        .about = "Shows the bonds of the current members, or of the given public keys. Exits with "
                 "code 0 only if all are large enough and none is under notice.",
        .fields = fields,
        .fields_count = sizeof fields / sizeof fields[0],
    };

    return bond_command_run(&program, argc, argv, run_status);
}
