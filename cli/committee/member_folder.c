#include "cli/committee/member_folder.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "cli/dsn.h"
#include "common/access/admitted.h"
#include "common/file.h"

#define ADMITTED_FILE  "admitted"
#define BINDING_FILE   "bound-to"
#define DEFAULT_RIGHTS "read submit"
#define HEADING        "# NAME KEY RIGHT..., from dsn committee admit\n"

struct path {
    char text[PATH_MAX];
};

static struct path path_in(const char *folder, const char *name)
{
    struct path path;

    (void)snprintf(path.text, sizeof path.text, "%s/%s", folder, name);
    return path;
}

static enum status write_text(const char *path, const char *text, struct error_line *error)
{
    const struct bytes content = {(const uint8_t *)text, strlen(text)};

    if (file_write_atomic(path, &content, 1, FILE_DURABLE) == OK) return OK;
    return error_line_set(error, ERR_IO, "%s: cannot be written: %s", path, strerror(errno));
}

/* ---- a new folder ---------------------------------------------------------------------------- */

/* The caller frees it. */
static char *admitted_text(const struct config_list *clients)
{
    char *text;
    FILE *out = open_memstream(&text, &(size_t){0});

    CHECK(out != NULL);
    (void)fputs(HEADING, out);
    for (size_t i = 0; i < clients->count; i++) {
        const char *client = clients->items[i];
        const size_t name_len = strcspn(client, "=");

        (void)fprintf(out, "%.*s %s " DEFAULT_RIGHTS "\n", (int)name_len, client,
                      client + name_len + (client[name_len] == '='));
    }
    CHECK(fclose(out) == 0);
    return text;
}

/* The line of error without the file's name and line number. */
static enum status check_admitted(const char *text, const char *what, struct error_line *error)
{
    struct error_line line;

    if (admitted_check("", (struct bytes){(const uint8_t *)text, strlen(text)}, &line) == OK)
        return OK;
    return error_line_set(error, ERR_CONFIG, "%s:%s", what, strchr(line.text, ' '));
}

enum status member_folder_check(const struct folder_flags *flags, struct error_line *error)
{
    for (size_t i = 0; i < flags->admit.count; i++)
        if (strpbrk(flags->admit.items[i], " \t\r\n") != NULL)
            return error_line_set(
                error, ERR_CONFIG,
                "--admit: expected NAME=KEY; dsn committee admit sets other rights");
    for (size_t i = 0; i < flags->retain_for.count; i++)
        if (strcmp(flags->retain_for.items[i], "none") != 0 || flags->rollup_node_url[0] != '\0')
            return error_line_set(error, ERR_CONFIG,
                                  "--retain-for: expected none, and no --rollup-node-url");
    char *text = admitted_text(&flags->admit);
    const enum status status = check_admitted(text, "--admit NAME=KEY", error);
    struct url url;

    free(text);
    if (status != OK || flags->rollup_node_url[0] == '\0') return status;
    return url_read_flag(&url, "--rollup-node-url", flags->rollup_node_url, error);
}

enum status member_folder_check_rollup(const struct folder_flags *flags,
                                       const struct address *transactions,
                                       struct error_line *error)
{
    if (address_is_loopback(transactions) || flags->rollup_node_url[0] != '\0' ||
        flags->retain_for.count > 0)
        return OK;
    return error_line_set(error, ERR_CONFIG,
                          "outside loopback, expected --rollup-node-url with this member's own "
                          "rollup node, which need not run yet, or --retain-for none if the "
                          "network has no rollup");
}

/* The caller frees it. */
static char *settings_text(const struct folder_flags *flags, enum folder_kind kind)
{
    const char *url = flags->rollup_node_url;
    json_t *json = json_pack(
        "{s:s, s:s*, s:s*, s:s, s:s, s:s, s:s*}", "committee", CONFIG_FOLDER "committee.json",
        "member", kind == FOLDER_FOUNDER ? NULL : CONFIG_FOLDER "member.json", "key",
        kind == FOLDER_CANDIDATE ? NULL : CONFIG_FOLDER "key", "network_key",
        CONFIG_FOLDER "network-key", "admitted", CONFIG_FOLDER ADMITTED_FILE, "data_dir",
        CONFIG_FOLDER "data", "rollup_node_url", url[0] == '\0' ? NULL : url);
    if (flags->retain_for.count > 0)
        json_object_set_new(json, "retain_for", json_pack("[s]", "none"));
    char *object = json_dumps(json, JSON_INDENT(2)), *text;

    CHECK(object != NULL && asprintf(&text, "%s\n", object) > 0);
    free(object);
    json_decref(json);
    return text;
}

enum status member_folder_write(const char *folder,
                                const struct folder_flags *flags,
                                enum folder_kind kind,
                                struct error_line *error)
{
    const char *const names[] = {ADMITTED_FILE, "node.json"};
    char *const texts[] = {admitted_text(&flags->admit), settings_text(flags, kind)};
    enum status status = OK;

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        const struct path path = path_in(folder, names[i]);

        if (status == OK && access(path.text, F_OK) == 0)
            status = error_line_set(error, ERR_CONFLICT, "%s: exists already", path.text);
        if (status == OK) status = write_text(path.text, texts[i], error);
        free(texts[i]);
    }
    return status;
}

/* A DAG header names no network, so a faulty member could show one of a rehearsal as proof that this key runs twice. */
static enum status bind_keys(const char *folder,
                             const struct committee *first,
                             struct error_line *error)
{
    const struct path path = path_in(folder, BINDING_FILE);
    char hex[2 * sizeof first->digest + 1], text[sizeof hex + 32];
    struct text_file file;

    hex_encode(hex, first->digest.bytes, sizeof first->digest);
    (void)snprintf(text, sizeof text, "version 1\ncommittee %s\n", hex);
    if (access(path.text, F_OK) != 0) return write_text(path.text, text, error);
    const enum status status = text_file_read(&file, path.text, 4096, false, error);
    if (status != OK) return status;
    const bool is_same = strcmp(file.text, text) == 0;
    text_file_free(&file);
    if (is_same) return OK;
    return error_line_set(error, ERR_CONFLICT,
                          "%.300s: these keys are of another network, and must never sign in two. "
                          "Make new ones, or delete this file if no node has run with them",
                          path.text);
}

enum status member_folder_put_network(const char *folder,
                                      const char *path,
                                      struct error_line *error)
{
    static struct network network; /* large */
    static struct committee_file there;
    const struct path copy = path_in(folder, "committee.json");
    const bool exists = access(copy.text, F_OK) == 0;
    enum status status = network_load(&network, path, error);

    if (status == OK && exists) status = committee_file_load(&there, copy.text, error);
    if (status == OK && exists &&
        !digest_equal(&there.committee.digest, &network.first.committee.digest))
        status = error_line_set(
            error, ERR_CONFLICT,
            "%s: is of another network; if no node has used it, delete it and " BINDING_FILE,
            copy.text);
    if (status == OK) status = bind_keys(folder, &network.first.committee, error);
    if (status == OK && !exists) status = committee_file_save(&network.first, copy.text, error);
    if (status == OK && !exists && network.newest.committee.epoch > network.first.committee.epoch)
        status =
            network_write(&network, path_in(folder, "committee.json" HANDOVERS_SUFFIX).text, error);
    network_close(&network);
    return status;
}

/* ---- dsn committee admit --------------------------------------------------------------------- */

struct admit {
    char *dir;
    bool revoke;
};

static const struct config_field admit_fields[] = {
    FIELDS_ROW("dir", CONFIG_STRING, struct admit, dir, NULL, "the member's directory"),
    FIELDS_ROW("revoke", CONFIG_BOOL, struct admit, revoke, "false", "remove the client NAME"),
};

static const struct config_program admit_program = {
    .name = "dsn committee admit",
    .arguments = "NAME [KEY [RIGHT...]]",
    .arguments_max = TEXT_WORDS_MAX,
    .about = "Lets a client use this member's gRPC ports. KEY is the public key that dsn keygen "
             "printed, and replaces an earlier one of that name. The rights are read and submit, "
             "unless you list them. A running node follows within a second.",
    .fields = admit_fields,
    .fields_count = sizeof admit_fields / sizeof admit_fields[0],
};

/* Copies the lines of the other clients, and the comments. True if one had this name. */
static bool copy_others(FILE *out, const char *text, const char *name)
{
    bool is_found = false;

    for (const char *line = text; *line != '\0';) {
        const size_t len = strcspn(line, "\r\n");
        struct text_lines lines = {.rest = {(const uint8_t *)line, len}};
        struct text_line parsed;
        const bool is_named = text_lines_next(&parsed, &lines) == OK &&
                              parsed.words[0].len == strlen(name) &&
                              memcmp(parsed.words[0].data, name, strlen(name)) == 0;

        if (!is_named && len > 0) (void)fprintf(out, "%.*s\n", (int)len, line);
        is_found |= is_named;
        line += len + (line[len] != '\0');
    }
    return is_found;
}

static enum status change_admitted(const struct admit *settings,
                                   const struct config_arguments *words,
                                   struct error_line *error)
{
    const struct path path = path_in(settings->dir, ADMITTED_FILE);
    struct text_file before = {0};
    enum status status = OK;
    char *text;

    if (access(path.text, F_OK) == 0)
        status = admitted_read(&before, path.text, error);
    else if (access(path_in(settings->dir, "network-key").text, F_OK) != 0)
        status = error_line_set(error, ERR_CONFIG, "--dir: %s: has no member's network-key",
                                settings->dir);
    if (status != OK) return status;
    FILE *out = open_memstream(&text, &(size_t){0});
    CHECK(out != NULL);
    if (before.text == NULL || before.text[0] != '#') (void)fputs(HEADING, out);
    const bool is_found = before.text != NULL && copy_others(out, before.text, words->items[0]);
    for (size_t i = 0; !settings->revoke && i < words->count; i++)
        (void)fprintf(out, "%s%s", i > 0 ? " " : "", words->items[i]);
    if (!settings->revoke) (void)fputs(words->count == 2 ? " " DEFAULT_RIGHTS "\n" : "\n", out);
    CHECK(fclose(out) == 0);
    status = settings->revoke && !is_found
                 ? error_line_set(error, ERR_CONFIG, "%s: has no such client", path.text)
                 : check_admitted(text, words->items[0], error);
    if (status == OK) status = write_text(path.text, text, error);
    if (status == OK)
        printf("%s: %s is %s\n", path.text, words->items[0],
               settings->revoke ? "removed" : "admitted");
    free(text);
    text_file_free(&before);
    return status;
}

/* The lock keeps two commands from undoing each other's change. */
static enum status change_in_turn(const struct admit *settings,
                                  const struct config_arguments *words,
                                  struct error_line *error)
{
    const int folder = open(settings->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const enum status status =
        folder >= 0 && flock(folder, LOCK_EX) == 0
            ? change_admitted(settings, words, error)
            : error_line_set(error, ERR_CONFIG, "--dir: %s: %s", settings->dir, strerror(errno));

    if (folder >= 0) (void)close(folder);
    return status;
}

int dsn_committee_admit(int argc, char **argv)
{
    struct config_arguments words;
    struct admit settings;
    struct error_line error;
    const int code = config_start(&settings, &words, &admit_program, argc, argv);

    if (code != CONFIG_RUN) return code;
    const bool is_complete =
        (settings.revoke ? words.count == 1 : words.count >= 2) &&
        text_is_name((struct bytes){(const uint8_t *)words.items[0], strlen(words.items[0])},
                     TOKEN_NAME_BYTES_MAX);
    const enum status status =
        is_complete ? change_in_turn(&settings, &words, &error)
                    : error_line_set(&error, ERR_CONFIG,
                                     "expected NAME KEY, or --revoke NAME; a name has at most 32 "
                                     "letters, digits, dots, dashes and underscores");
    config_free(&settings, &admit_program);
    return status == OK ? EXIT_SUCCESS : dsn_fail(admit_program.name, &error, status);
}
