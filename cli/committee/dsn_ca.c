/* dsn committee ca: what other people's gRPC and HTTP clients need to verify a member. */
#include <stdlib.h>

#include "cli/dsn.h"
#include "common/access/member_certificate.h"
#include "common/config/fields.h"
#include "common/membership/membership.h"

struct settings {
    char *committee;
};

static const struct config_field fields[] = {COMMITTEE_FIELD(struct settings, committee)};

static const struct config_program program = {
    .name = "dsn committee ca",
    .arguments = "MEMBER",
    .arguments_max = 1,
    .about = "Prints the PEM certificate with which any TLS client can verify a member that runs "
             "with --admitted. It changes with the member's network key, so this asks the "
             "running members for the newest one.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

int dsn_committee_ca(int argc, char **argv)
{
    static struct network network; /* large */
    char text[MEMBER_AUTHORITY_BYTES_MAX];
    struct config_arguments arguments;
    struct settings settings;
    struct error_line error;
    authority_t member = 0;
    const int code = config_start(&settings, &arguments, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    enum status status = network_load(&network, settings.committee, &error);
    if (status == OK && arguments.count == 1) status = network_ask(&network, &error);
    if (status == OK && (arguments.count != 1 ||
                         committee_file_named(&member, &network.newest, arguments.items[0]) != OK))
        status = error_line_set(&error, ERR_CONFIG,
                                "expected a member's name; dsn committee update lists them");
    if (status == OK) {
        member_certificate_authority(text, &network.newest.committee.members[member].network_key);
        (void)fputs(text, stdout);
    }
    network_close(&network);
    config_free(&settings, &program);
    return status == OK ? EXIT_SUCCESS : dsn_fail(program.name, &error, status);
}
