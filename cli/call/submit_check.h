/* For dsn submit: checks an elected member's receipt against the certified pre-block that it names. */
#ifndef CLI_CALL_SUBMIT_CHECK_H
#define CLI_CALL_SUBMIT_CHECK_H

#include "cli/connect.h"
#include "clients/grpc/client.h"

struct submit_check {
    struct client *client; /* that has submitted */
    char *url;             /* of the transaction port */
    struct connect_flags flags;
    struct bytes transaction;
    struct receipt receipt; /* asked for at the level `committed` */
    uint64_t timeout_us;
};

/* OK at once unless the committee file and its handovers show that the port may be an elected member's. Otherwise the
 * pre-block comes from the members, which get no token. ERR_CONFLICT, ERR_IO or ERR_CONFIG with a line. */
enum status submit_check_receipt(const struct submit_check *check, struct error_line *error);

#endif
