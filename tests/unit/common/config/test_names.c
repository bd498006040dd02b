/* Goal: a documented name and an earlier one set the same value in every layer, and the later layer wins under either name.
 * Method: a table with the sequencer's name and its renamed fields, against flags, variables and files. */
#include "tests/unit/unit.h"

#include <stdlib.h>
#include <unistd.h>

#include "common/config/config.h"

struct values {
    char *rpc_addr;
    uint32_t rpc_port;
    struct config_list primary_node_url;
    struct config_list worker_node_url;
    char *token_file;
};

#define FIELD(field, kind_, initial_)                                              \
    {                                                                              \
        .name = #field, .kind = (kind_), .offset = offsetof(struct values, field), \
        .initial = (initial_), .help = "a value"                                   \
    }
static const struct config_field fields[] = {
    FIELD(rpc_addr, CONFIG_STRING, "127.0.0.1"), FIELD(rpc_port, CONFIG_U32, "8080"),
    FIELD(primary_node_url, CONFIG_LIST, "a"),   FIELD(worker_node_url, CONFIG_LIST, "b"),
    FIELD(token_file, CONFIG_STRING, ""),
};
static const struct config_program program = {.name = "dsn-sequencer",
                                              .about = "Has renamed fields.",
                                              .fields = fields,
                                              .fields_count = sizeof fields / sizeof fields[0]};

#define WORDS_MAX 16

static char path[] = "/tmp/dsn-names-XXXXXX";

/* `file` is the content of --config, and `line` has the other flags. `wanted` is the values, or the error's end. */
static void expect(const char *file, const char *line, const char *wanted)
{
    char words[256], found[512], *argv[WORDS_MAX], *rest = words;
    struct error_line error;
    struct values values;
    FILE *stream = fopen(path, "w");
    int argc = 0;

    assert_non_null(stream);
    fputs(file, stream);
    fclose(stream);
    snprintf(words, sizeof words, "name --config %s%s%s", path, line[0] ? " " : "", line);
    while (rest != NULL && argc < WORDS_MAX)
        argv[argc++] = strsep(&rest, " ");
    if (config_load(&values, NULL, &program, argc, argv, &error) != OK) {
        assert_true(strlen(error.text) >= strlen(wanted));
        assert_string_equal(error.text + strlen(error.text) - strlen(wanted), wanted);
        return;
    }
    snprintf(found, sizeof found, "%s %u %s/%zu %s [%s]", values.rpc_addr, values.rpc_port,
             values.primary_node_url.items[0], values.primary_node_url.count,
             values.worker_node_url.items[0], values.token_file);
    config_free(&values, &program);
    assert_string_equal(found, wanted);
}

static void both_names_are_flags_and_fields(void **state)
{
    (void)state;
    expect("{}", "", "127.0.0.1 8080 a/1 b []");
    expect("{}", "--http-listen [::1]:0 --export-url x --transactions-url y --accepted-tokens z",
           "::1 0 x/1 y [z]");
    expect("{}",
           "--rpc-addr h --rpc-port 1 --primary-node-url x --worker-node-url y --token-file z",
           "h 1 x/1 y [z]");
    expect("{\"http_listen\": \"h:1\", \"export_url\": [\"x\"], \"accepted_tokens\": \"z\"}", "",
           "h 1 x/1 b [z]");
    expect("{\"rpc_port\": 1, \"primary_node_url\": [\"x\"], \"token_file\": \"z\"}", "",
           "127.0.0.1 1 x/1 b [z]");
    expect("{}", "--export-url x --primary-node-url y", "127.0.0.1 8080 x/2 b []");
}

static void a_later_layer_wins_under_either_name(void **state)
{
    (void)state;
    expect("{\"http_listen\": \"h:1\", \"export_url\": [\"x\"]}",
           "--rpc-port 2 --primary-node-url y", "h 2 y/1 b []");
    expect("{\"rpc_addr\": \"h\", \"token_file\": \"y\"}", "--http-listen i:2 --accepted-tokens z",
           "i 2 a/1 b [z]");
    setenv("DSN_PRIMARY_NODE_URL", "old", 1);
    setenv("DSN_RPC_PORT", "3", 1);
    expect("{\"http_listen\": \"h:1\", \"export_url\": [\"x\"]}", "", "h 3 old/1 b []");
    setenv("DSN_EXPORT_URL", "new", 1);
    expect("{}", "--http-listen h:1", "h 1 new/1 b []");
    unsetenv("DSN_PRIMARY_NODE_URL");
    unsetenv("DSN_RPC_PORT");
    unsetenv("DSN_EXPORT_URL");
}

static void the_variables_of_other_programs_stay_theirs(void **state)
{
    (void)state;
    setenv("DSN_HTTP_LISTEN", "0.0.0.0:64014", 1);
    setenv("DSN_HTTP_PORT", "64000", 1);
    setenv("DSN_ENDPOINT", "x", 1);
    expect("{}", "", "127.0.0.1 8080 a/1 b []");
    unsetenv("DSN_HTTP_LISTEN");
    unsetenv("DSN_HTTP_PORT");
    unsetenv("DSN_ENDPOINT");
}

static void an_error_has_the_name_that_was_given(void **state)
{
    (void)state;
    expect("{}", "--http-listen 0.0.0.0", "--http-listen: expected host:port");
    expect("{}", "--http-listen h:65536", "--http-listen: expected host:port");
    expect("{\"http_listen\": 80}", "", "http_listen: expected host:port");
    expect("{}", "--no-export-url", "--no-export-url: unknown flag (see --help)");
    expect("{}", "--endpoint x", "--endpoint: unknown flag (see --help)");
}

static void a_file_loses_no_value_to_the_other_name(void **state)
{
    static const char tokens[] =
        "token_file is an earlier name of accepted_tokens; expected only one of them";

    (void)state;
    expect("{\"accepted_tokens\": \"z\", \"token_file\": \"\"}", "", tokens);
    expect("{\"token_file\": \"z\", \"accepted_tokens\": \"\"}", "", tokens);
    expect("{\"token_file\": \"y\", \"accepted_tokens\": \"z\"}", "", tokens);
    expect("{\"http_listen\": \"h:1\", \"rpc_addr\": \"0.0.0.0\"}", "",
           "rpc_addr is an earlier name of a part of http_listen; expected only one of them");
    expect("{\"rpc_port\": 2, \"http_listen\": \"h:1\"}", "",
           "rpc_port is an earlier name of a part of http_listen; expected only one of them");

    expect("{\"token_file\": \"\", \"accepted_tokens\": \"z\"}", "", "127.0.0.1 8080 a/1 b [z]");
    expect("{\"accepted_tokens\": \"\", \"token_file\": \"z\"}", "", "127.0.0.1 8080 a/1 b [z]");
    expect("{\"accepted_tokens\": \"z\", \"token_file\": \"z\"}", "", "127.0.0.1 8080 a/1 b [z]");
    expect("{\"rpc_port\": 1, \"http_listen\": \"h:1\", \"rpc_addr\": \"h\"}", "", "h 1 a/1 b []");
    expect("{\"export_url\": [\"x\"], \"primary_node_url\": []}", "", "127.0.0.1 8080 x/1 b []");
}

static int set_up(void **state)
{
    (void)state;
    return close(mkstemp(path));
}

static int tear_down(void **state)
{
    (void)state;
    return unlink(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_names_are_flags_and_fields),
        cmocka_unit_test(a_later_layer_wins_under_either_name),
        cmocka_unit_test(the_variables_of_other_programs_stay_theirs),
        cmocka_unit_test(an_error_has_the_name_that_was_given),
        cmocka_unit_test(a_file_loses_no_value_to_the_other_name),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
