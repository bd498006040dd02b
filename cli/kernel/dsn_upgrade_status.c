/* dsn upgrade status: the kernel that is announced, as a finalized block has it. Members ask before they sign a handover that names
 * it, and users to see what is coming. */
#include <stdlib.h>

#include "cli/dsn.h"
#include "cli/kernel/announced.h"

struct flags {
    struct announced_source source;
    char *output;
};

static const struct config_field fields[] = {
    ANNOUNCED_FIELDS,
    {"output", CONFIG_STRING, offsetof(struct flags, output), "", 0, 0, NULL,
     "file to write the announced kernel to", 'o'},
};

static const struct config_program program = {
    .name = "dsn upgrade status",
    .about = "Shows the announced kernel, as of the rollup's finalized block. Exits with code 0 if "
             "the upgrade can be activated: its notice has passed, all its pages are stored, "
             "and no newer announcement at the rollup's head cancels, replaces or delays it.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

int dsn_upgrade_status(int argc, char **argv)
{
    struct flags flags = {0};
    struct error_line error = {""};
    struct digest root;
    const int code = config_start(&flags, NULL, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    const enum status status = announced_show(&root, &flags.source, flags.output, &error);
    config_free(&flags, &program);
    return status == OK ? EXIT_SUCCESS : dsn_fail(program.name, &error, status);
}
