/* dsn advance and dsn rewind: each is one request to a running `dsn dev`. */
#include <stdlib.h>

#include "cli/dev/control.h"
#include "cli/dsn.h"
#include "cli/escaped.h"
#include "common/config/fields.h"
#include "common/wallet/wallet.h"

#define SECOND_US 1000000u

struct time_settings {
    char *rollup_node_url;
};

static const struct config_field fields[] = {
    FIELDS_ROW("rollup_node_url",
               CONFIG_STRING,
               struct time_settings,
               rollup_node_url,
               "http://127.0.0.1:8932",
               "simulated rollup node of the dsn dev, on this machine"),
};

static const struct config_program advance_program = {
    .name = "dsn advance",
    .arguments = "DURATION",
    .arguments_max = 1,
    .about =
        "Moves the time of a running dsn dev forward, by a duration such as 90s, 2h or 1d. "
        "Due timers run, signed calls expire, and the simulated L1 skips a level for each second. "
        "Prints the number of a pre-block with the new time, to which dsn rewind can return.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

static const struct config_program rewind_program = {
    .name = "dsn rewind",
    .arguments = "PREBLOCK",
    .arguments_max = 1,
    .about =
        "Returns a running dsn dev to its state and time at the end of this pre-block, or with "
        "0 to its beginning. All later transactions and deposits are deleted.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

static enum status read_advance(struct control_request *ret,
                                const char *text,
                                struct error_line *error)
{
    uint64_t us;

    if (quantity_duration(&us, text) != NULL || us == 0 || us % SECOND_US != 0)
        return error_line_set(
            error, ERR_CONFIG,
            "DURATION: expected whole seconds with a unit, such as 90s, 2h or 1d");
    *ret = (struct control_request){CONTROL_ADVANCE, us / SECOND_US};
    return OK;
}

static enum status read_rewind(struct control_request *ret,
                               const char *text,
                               struct error_line *error)
{
    *ret = (struct control_request){.kind = CONTROL_REWIND};
    if (text_read_decimal(&ret->number, text_view(text), 0)) return OK;
    return error_line_set(
        error, ERR_CONFIG,
        "PREBLOCK: expected the number of a pre-block, as dsn dev prints it, or 0");
}

/* A URL of another machine must not lead to a dsn dev here that has the same port. */
static enum status read_port(uint32_t *ret_port, const char *url, struct error_line *error)
{
    struct url node;

    if (url_read_flag(&node, "--rollup-node-url", url, error) != OK) return ERR_CONFIG;
    *ret_port = node.port;
    if (strcmp(node.host, "127.0.0.1") == 0 || strcmp(node.host, "localhost") == 0) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "--rollup-node-url: expected 127.0.0.1 or localhost, because only a dsn "
                          "dev on this machine can do this");
}

static int run(const struct config_program *program,
               enum status (*read)(struct control_request *ret,
                                   const char *text,
                                   struct error_line *error),
               int argc,
               char **argv)
{
    struct time_settings settings;
    struct config_arguments arguments;
    struct control_request request;
    struct error_line line;
    uint32_t port;
    const int code = config_start(&settings, &arguments, program, argc, argv);

    if (code != CONFIG_RUN) return code;
    enum status status = read(&request, arguments.count == 1 ? arguments.items[0] : "", &line);
    if (status == OK) status = read_port(&port, settings.rollup_node_url, &line);
    if (status == OK) status = control_ask(port, request, &line);
    config_free(&settings, program);
    if (status != OK) return dsn_fail(program->name, &line, status);
    escaped_print(line.text, strlen(line.text));
    putchar('\n');
    return EXIT_SUCCESS;
}

int dsn_advance(int argc, char **argv)
{
    return run(&advance_program, read_advance, argc, argv);
}

int dsn_rewind(int argc, char **argv)
{
    return run(&rewind_program, read_rewind, argc, argv);
}
