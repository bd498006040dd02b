#include "cli/bridge/octez_client.h"

#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/json_parse.h"

/* A block's operations in JSON are far smaller. */
#define ANSWER_BYTES_MAX (64 << 20)

/* With an `output` of -1, the client prints to the user. */
static enum status run(int output, const char *const *words)
{
    posix_spawn_file_actions_t actions;
    enum status status = ERR_CONFIG;
    pid_t child;
    int end;

    (void)fflush(stdout);
    posix_spawn_file_actions_init(&actions);
    if (output >= 0) {
        posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
        posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    }
    if (posix_spawnp(&child, words[0], &actions, NULL, (char *const *)(uintptr_t)words, environ) ==
        0)
        status = waitpid(child, &end, 0) == child && end == 0 ? OK : ERR_IO;
    posix_spawn_file_actions_destroy(&actions);
    return status;
}

enum status octez_client_run(char *ret_output, const char *const *words)
{
    if (ret_output == NULL) return run(-1, words);
    const int output = memfd_create("client", MFD_CLOEXEC);

    if (output < 0) return ERR_CONFIG;
    const enum status status = run(output, words);
    const ssize_t len = pread(output, ret_output, OCTEZ_CLIENT_OUTPUT_BYTES - 1, 0);
    ret_output[len > 0 ? len : 0] = '\0';
    close(output);
    return status;
}

json_t *octez_client_get(bool *ret_has_answer, const char *program, const char *path)
{
    const int output = memfd_create("client", MFD_CLOEXEC);
    json_t *json = NULL;

    *ret_has_answer = false;
    if (output < 0) return NULL;
    const enum status status = run(output, (const char *[]){program, "rpc", "get", path, NULL});
    const off_t len = lseek(output, 0, SEEK_END);
    *ret_has_answer = status == OK && len > 0;
    if (*ret_has_answer && len <= ANSWER_BYTES_MAX) {
        char *text = mmap(NULL, (size_t)len, PROT_READ, MAP_PRIVATE, output, 0);

        CHECK(text != MAP_FAILED);
        json = json_parse(NULL, (struct bytes){(const uint8_t *)text, (size_t)len},
                          JSON_DECODE_ANY | JSON_ALLOW_NUL | JSON_DENSE);
        (void)munmap(text, (size_t)len);
    }
    close(output);
    return json;
}

/* The address after `label`, in the first line of the command's output. */
static bool ask_address(struct dsn_address *ret_address,
                        const char *label,
                        const char *const *command)
{
    char output[OCTEZ_CLIENT_OUTPUT_BYTES];

    if (octez_client_run(output, command) != OK || strncmp(output, label, strlen(label)) != 0)
        return false;
    output[strcspn(output, "\n")] = '\0';
    return wallet_address_parse(ret_address, text_view(output + strlen(label)));
}

enum status octez_client_address(char ret_address[WALLET_ADDRESS_TEXT_MAX],
                                 const char *program,
                                 const char *name,
                                 struct error_line *error)
{
    struct dsn_address address;
    const bool is_known =
        wallet_address_parse(&address, text_view(name)) ||
        ask_address(&address, "Hash: ", (const char *[]){program, "show", "address", name, NULL}) ||
        /* A tza account has no key of its own, so the client keeps its alias among the contracts. */
        ask_address(&address, "",
                    (const char *[]){program, "show", "known", "contract", name, NULL});

    if (!is_known || address.bytes[0] != 0)
        return error_line_set(
            error, ERR_CONFIG,
            "--source: expected a tz address, or an alias that --octez-client knows");
    CHECK(wallet_address_text(ret_address, &address));
    return OK;
}

/* The words of digits alone are the ids of big maps. Versions 1 and 2 have `credits` and `paid`, and version 3 adds others. */
enum status octez_client_bridge_storage(struct bridge_storage *ret_storage,
                                        const char *program,
                                        const char *contract,
                                        struct error_line *error)
{
    char output[OCTEZ_CLIENT_OUTPUT_BYTES], *rest = output;
    const enum status status = octez_client_run(
        output, (const char *[]){program, "get", "contract", "storage", "for", contract, NULL});
    uint64_t paid_map = 0, id;
    size_t maps = 0;

    if (status == ERR_CONFIG) return error_line_set(error, status, "--octez-client: cannot be run");
    while (status == OK && rest != NULL)
        if (text_read_decimal(&id, text_view(strsep(&rest, " \n()")), 0) && ++maps == 2)
            paid_map = id;
    if (maps < 2)
        return error_line_set(
            error, ERR_IO, "--octez-client cannot read the bridge %s: check its node and network",
            contract);
    *ret_storage = (struct bridge_storage){paid_map, maps > 2};
    return OK;
}
