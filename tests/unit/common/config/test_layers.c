/* Goal: the settings for an address's parts follow the order of the layers, and no variable is ignored where that is unsafe.
 * Method: a table with some fields of a server, against flags, variables and files. */
#include "tests/unit/unit.h"

#include <stdlib.h>
#include <unistd.h>

#include "common/config/fields.h"

struct values {
    struct address listen;
    struct config_list export_url;
    char *tokens;
};

static const struct config_field fields[] = {
    HTTP_LISTEN_FIELD(struct values, listen, "127.0.0.1:8080", "an address"),
    HTTP_HOST_FIELD(rpc_addr, struct values, listen),
    HTTP_PORT_FIELD(rpc_port, struct values, listen),
    FIELDS_ROW("export_url", CONFIG_LIST, struct values, export_url, "a", "some URLs"),
    ACCEPTED_TOKENS_FIELD(struct values, tokens),
};
static const struct config_program program = {.name = "dsn-test",
                                              .about = "Serves nothing.",
                                              .fields = fields,
                                              .fields_count = sizeof fields / sizeof fields[0]};

#define WORDS_MAX 16

static char path[] = "/tmp/dsn-layers-XXXXXX";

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
    snprintf(found, sizeof found, "%s %u %s [%s]", values.listen.host, values.listen.port,
             values.export_url.items[0], values.tokens);
    config_free(&values, &program);
    assert_string_equal(found, wanted);
}

static void a_part_replaces_only_itself(void **state)
{
    (void)state;
    expect("{}", "", "127.0.0.1 8080 a []");
    expect("{}", "--http-listen [::1]:0", "::1 0 a []");
    expect("{}", "--rpc-addr [::1]", "::1 8080 a []");
    expect("{}", "--rpc-port 0", "127.0.0.1 0 a []");
    expect("{\"http_listen\": \"h:1\"}", "--rpc-port 2 --rpc-addr=", "h 2 a []");
    expect("{\"rpc_port\": 1, \"rpc_addr\": \"h\"}", "", "h 1 a []");
    expect("{\"rpc_port\": 1, \"rpc_addr\": \"h\"}", "--http-listen i:2", "i 2 a []");
    expect("{}", "--rpc-port 65536", "--rpc-port: expected a number from 0 to 65535");
    expect("{\"rpc_port\": -1}", "", "rpc_port: expected a number from 0 to 65535");
}

static void variables_set_the_address(void **state)
{
    (void)state;
    setenv("DSN_HTTP_LISTEN", "h:1", 1);
    expect("{}", "", "127.0.0.1 8080 a []");
    expect("{\"rpc_port\": 3}", "", "127.0.0.1 3 a []");
    expect("{}", "--rpc-port 4", "127.0.0.1 4 a []");
    setenv("DSN_RPC_PORT", "2", 1);
    expect("{}", "", "127.0.0.1 2 a []");
    setenv("DSN_RPC_ADDR", "i", 1);
    expect("{\"http_listen\": \"j:3\"}", "", "i 2 a []");
    expect("{}", "--http-listen j:3", "j 3 a []");
    unsetenv("DSN_HTTP_LISTEN");
    unsetenv("DSN_RPC_PORT");
    unsetenv("DSN_RPC_ADDR");
}

static void a_token_to_send_is_no_access_control(void **state)
{
    static const char refused[] =
        "DSN_TOKEN_FILE: this program does not read it; set DSN_ACCEPTED_TOKENS, or unset it";

    (void)state;
    setenv("DSN_TOKEN_FILE", "y", 1);
    expect("{}", "", refused);
    expect("{\"accepted_tokens\": \"z\"}", "--accepted-tokens=", refused);
    expect("{\"accepted_tokens\": \"z\"}", "", "127.0.0.1 8080 a [z]");
    setenv("DSN_TOKEN_FILE", "", 1);
    expect("{}", "", "127.0.0.1 8080 a []");
    unsetenv("DSN_TOKEN_FILE");
    expect("{\"token_file\": \"y\"}", "", "token_file: unknown field");
}

static void a_default_replaces_no_url(void **state)
{
    static const char *const variables[] = {"DSN_PRIMARY_NODE_URL", "DSN_ENDPOINT"};

    (void)state;
    for (size_t i = 0; i < sizeof variables / sizeof variables[0]; i++) {
        setenv(variables[i], "https://x", 1);
        expect("{}", "", "set DSN_EXPORT_URL, or unset it");
        expect("{}", "--export-url a", "127.0.0.1 8080 a []");
        unsetenv(variables[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_part_replaces_only_itself),
        cmocka_unit_test(variables_set_the_address),
        cmocka_unit_test(a_token_to_send_is_no_access_control),
        cmocka_unit_test(a_default_replaces_no_url),
    };
    const int fd = mkstemp(path);

    CHECK(fd >= 0 && close(fd) == 0);
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    unlink(path);
    return failed;
}
