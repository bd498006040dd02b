/* How `dsn advance` and `dsn rewind` reach a running `dsn dev`: one request and one answer on a local socket. Its abstract name has
 * the port of the simulated rollup node, so the commands need no directory, and no other network can get a request. */
#ifndef CLI_DEV_CONTROL_H
#define CLI_DEV_CONTROL_H

#include "common/config/config.h"

struct control_request {
    enum { CONTROL_ADVANCE = 1, CONTROL_REWIND } kind;
    uint64_t number; /* seconds, or the last pre-block that stays */
};

/* -1 with errno. */
int control_listen(uint32_t rollup_port);

/* Does not wait. A connection of this user or of root, which must get control_answer; or -1. */
int control_accept(struct control_request *ret_request, int listener);

/* True if the command has ended, as after Ctrl-C. */
bool control_is_abandoned(int connection);

/* Closes the connection. `line` is the result, or the cause of a failure. */
void control_answer(int connection, enum status status, const struct error_line *line);

/* Waits for the answer. Returns its status, or ERR_IO without one. Always with a line. */
enum status control_ask(uint32_t rollup_port,
                        struct control_request request,
                        struct error_line *line);

#endif
