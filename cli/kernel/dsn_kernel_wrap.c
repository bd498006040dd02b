/* dsn kernel wrap: merges a kernel with DSN's wrapper (rollup-kernel/host/wrap). */
#include <stdlib.h>

#include "cli/dsn.h"
#include "cli/kernel/wrap_report.h"
#include "cli/output.h"

struct settings {
    char *output;
    struct wrap_flags wrapping;
    char *setup;
    char *preimages;
    bool leave;
    bool new_committee;
    bool pace;
    bool test_isolate;
};

#define FIELD(member) offsetof(struct settings, member)

static const struct config_field fields[] = {
    {"output", CONFIG_STRING, FIELD(output), "wrapped.wasm", 0, 0, NULL, "file to write", 'o'},
    WRAP_FLAGS_FIELDS(FIELD(wrapping), ""),
    {"setup", CONFIG_STRING, FIELD(setup), "", 0, 0, NULL,
     "the guest's first values, in a setup file of smart-rollup-installer", 0},
    {"preimages", CONFIG_STRING, FIELD(preimages), "", 0, 0, NULL,
     "directory of the pages that --setup reveals, named by their hash in hex", 0},
    {"leave", CONFIG_BOOL, FIELD(leave), "false", 0, 0, NULL,
     "make the upgrade that ends with the bare guest", 0},
    {"new_committee", CONFIG_BOOL, FIELD(new_committee), "false", 0, 0, NULL,
     "make the upgrade that follows the committee it is packed with", 0},
    {"pace", CONFIG_BOOL, FIELD(pace), "true", 0, 0, NULL,
     "compile and run the result, to advise a --batch-delay-max", 0},
    {"test_isolate", CONFIG_BOOL, FIELD(test_isolate), "false", 0, 0, NULL,
     "give each transaction a level, to measure what a level costs", 0},
};

static const struct config_program program = {
    .name = "dsn kernel wrap",
    .arguments = "GUEST.wasm",
    .arguments_max = 1,
    .about = "Merges an unmodified kernel, the guest, with DSN's. Reports where its behaviour will "
             "differ from L1's.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

/* Writing over the guest would destroy what a later --leave needs. */
static enum status check_output(const char *output, const char *guest, struct error_line *error)
{
    char *target = realpath(output, NULL), *source = realpath(guest, NULL);
    const bool is_same = target != NULL && source != NULL && strcmp(target, source) == 0;

    free(target);
    free(source);
    if (is_same)
        return error_line_set(error, ERR_CONFIG, "--output: %s: is the guest; choose another name",
                              output);
    return output_check("--output", output, OUTPUT_KERNEL, error);
}

/* The wrapper deletes DSN's storage when it installs the bare guest, so that guest must load. */
static enum status check_loads(struct bytes guest, const char *path, struct error_line *error)
{
    struct kernel_module *module;
    struct error_line reason;

    if (kernel_module_new(&module, guest, reason.text, sizeof reason.text) != OK)
        return error_line_set(error, ERR_CONFIG, "%s: %s", path, reason.text);
    kernel_module_close(module);
    return OK;
}

static enum status wrap(struct wrap_report *report, const char *path, struct error_line *error)
{
    struct error_line reason;
    uint8_t *wrapped;
    size_t len;
    enum status status = wrap_kernel(&wrapped, &len, report->guest, &report->request, &reason);

    if (status == ERR_CONFIG) return error_line_set(error, status, "%s", reason.text);
    if (status != OK) return error_line_set(error, ERR_CONFIG, "%s: %s", path, reason.text);
    report->wrapped = (struct bytes){wrapped, len};
    if ((report->request.flags & WRAPPED_LEAVE) != 0)
        status = check_loads(report->guest, path, error);
    if (status == OK) status = output_write(report->output, OUTPUT_KERNEL, report->wrapped, error);
    if (status == OK) wrap_report_print(report);
    free(wrapped);
    return status;
}

static enum status run(const struct settings *settings, const char *path, struct error_line *error)
{
    struct wrap_report report = {
        .output = settings->output,
        .request = wrap_flags_request(&settings->wrapping),
        .measures_pace = settings->pace && !settings->leave,
    };
    struct wrap_setup setup = {0};
    uint8_t *guest = NULL;
    enum status status = check_output(settings->output, path, error);

    if (settings->leave) report.request.flags |= WRAPPED_LEAVE;
    if (settings->test_isolate) report.request.flags |= WRAPPED_ISOLATE;
    if (settings->new_committee) report.request.flags |= WRAPPED_NEW_COMMITTEE;
    if (status == OK) status = kernel_file_read(&guest, &report.guest.len, path, error);
    report.guest.data = guest;
    if (status == OK && settings->setup[0] != '\0')
        status = wrap_read_setup(&setup, settings->setup, settings->preimages, report.guest, error);
    report.request.setup = (struct bytes){setup.data, setup.len};
    status = status == OK ? wrap(&report, path, error) : ERR_CONFIG;
    (void)fflush(stdout);
    for (size_t i = 0; status == OK && i < WRAP_SETUP_WARNINGS; i++)
        if (setup.warnings[i].text[0] != '\0')
            fprintf(stderr, "%s: warning: %s\n", program.name, setup.warnings[i].text);
    free(guest);
    free(setup.data);
    return status;
}

int dsn_kernel_wrap(int argc, char **argv)
{
    struct settings settings;
    struct config_arguments arguments;
    struct error_line error = {""};
    const int code = config_start(&settings, &arguments, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    const enum status status =
        arguments.count == 1
            ? run(&settings, arguments.items[0], &error)
            : error_line_set(&error, ERR_CONFIG, "expected one GUEST.wasm; see --help");

    config_free(&settings, &program);
    return status == OK ? EXIT_SUCCESS : dsn_fail(program.name, &error, status);
}
