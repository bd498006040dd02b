/* dsn new-app: a folder to write an application of a rollup in: a copy of examples/start, and nothing else of DSN. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/dsn.h"

#define RULES "rollup-kernel/application/application.mk"

/* In the examples, where DSN is. */
#define HERE "../.."

/* build/run has the keys of the local network, and the tutorials make more keys beside it. */
#define IGNORED "/build/\n/target/\n*.key\n"

struct app_settings {
    char *source;
    uint32_t language;
};

static const char *const languages[] = {"c", "rust", NULL};

static const struct {
    const char *folder;
    const char *files[4];
} starts[] = {
    {"examples/start", {"application.c", "test.c", "Makefile"}},
    {"examples/start-rust", {"application.rs", "Cargo.toml", "Makefile"}},
};

static const struct config_field fields[] = {
    {"language", CONFIG_CHOICE, offsetof(struct app_settings, language), "c", 0, 0, languages,
     "language of the application", 0},
    {"source", CONFIG_STRING, offsetof(struct app_settings, source), "", 0, 0, NULL,
     "SDK or clone of DSN to build with; empty: the SDK installed with this program, or the clone "
     "in which it was built",
     0},
};

static const struct config_program program = {
    .name = "dsn new-app",
    .arguments = "NAME",
    .arguments_max = 1,
    .about = "Creates the folder NAME with a small rollup application, its test and a Makefile for "
             "make, make test and make run.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

/* True if FOLDER/BELOW is an SDK or a clone; `ret` is then its absolute path. */
static bool has_rules(char ret[PATH_MAX], const char *folder, const char *below)
{
    char path[PATH_MAX + sizeof RULES + 1];

    (void)snprintf(path, sizeof path, "%s/%s", folder, below);
    if (realpath(path, ret) == NULL) return false;
    (void)snprintf(path, sizeof path, "%s/" RULES, ret);
    return access(path, R_OK) == 0;
}

/* The one that was named, the SDK of this PREFIX/bin/dsn, or the clone around this program. */
static enum status find_source(char ret[PATH_MAX], const char *source, struct error_line *error)
{
    char folder[PATH_MAX];

    if (source[0] != '\0')
        return has_rules(ret, source, "")
                   ? OK
                   : error_line_set(error, ERR_CONFIG, "--source: %s: no clone of DSN, and no SDK",
                                    source);
    if (realpath("/proc/self/exe", folder) == NULL)
        return error_line_set(error, ERR_IO, "/proc/self/exe: %s; mount /proc, or pass --source",
                              strerror(errno));
    *strrchr(folder, '/') = '\0';
    if (has_rules(ret, folder, "../lib/dsn/sdk")) return OK;
    for (; folder[0] != '\0'; *strrchr(folder, '/') = '\0')
        if (has_rules(ret, folder, "")) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "the SDK is not installed; install the package dsn-sdk, or pass a clone "
                          "of DSN as --source");
}

/* With `source` in the place of each HERE. */
static enum status write_file(const char *folder,
                              const char *name,
                              const char *text,
                              const char *source,
                              struct error_line *error)
{
    char path[2 * PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    FILE *file = fopen(path, "wxe");
    bool written = file != NULL;
    for (const char *here; written && (here = strstr(text, HERE)) != NULL;
         text = here + strlen(HERE))
        written = fprintf(file, "%.*s%s", (int)(here - text), text, source) >= 0;
    written = written && fputs(text, file) >= 0;
    if (file != NULL) written = fclose(file) == 0 && written;
    return written ? OK : error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
}

static enum status copy_file(const char *folder,
                             const char *name,
                             const char *source,
                             const char *start,
                             struct error_line *error)
{
    char path[2 * PATH_MAX];
    struct text_file text;

    (void)snprintf(path, sizeof path, "%s/%s/%s", source, start, name);
    enum status status = text_file_read(&text, path, 1u << 20, false, error);
    if (status != OK) return status;
    status = write_file(folder, name, text.text, source, error);
    text_file_free(&text);
    return status;
}

static enum status make_app(const char *name,
                            const struct app_settings *settings,
                            struct error_line *error)
{
    const char *start = starts[settings->language].folder;
    const char *const *files = starts[settings->language].files;
    char source[PATH_MAX];

    enum status status = find_source(source, settings->source, error);
    if (status == OK && strpbrk(source, " \t\n#$:") != NULL)
        status =
            error_line_set(error, ERR_CONFIG,
                           "%s: make needs the SDK at a path without blanks, #, $ or :", source);
    if (status == OK && mkdir(name, 0755) != 0)
        status = error_line_set(error, ERR_CONFIG, "%s: %s", name, strerror(errno));
    for (size_t i = 0; status == OK && files[i] != NULL; i++)
        status = copy_file(name, files[i], source, start, error);
    if (status == OK) status = write_file(name, ".gitignore", IGNORED, source, error);
    if (status == OK)
        printf("%s: %s, %s, and a %s for make, make test and make run\n", name, files[0], files[1],
               files[2]);
    return status;
}

int dsn_new_app(int argc, char **argv)
{
    struct app_settings settings;
    struct config_arguments arguments;
    struct error_line error = {""};
    int code = config_start(&settings, &arguments, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    const enum status status =
        arguments.count == 1 ? make_app(arguments.items[0], &settings, &error)
                             : error_line_set(&error, ERR_CONFIG, "expected one NAME; see --help");
    config_free(&settings, &program);
    if (status != OK) return dsn_fail("dsn new-app", &error, status);
    return EXIT_SUCCESS;
}
