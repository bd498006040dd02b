#include "rollup-kernel/host/wrap/setup.h"

#include <jansson.h>
#include <stdlib.h>

#include "rollup-kernel/host/durable.h"
#include "rollup-kernel/host/wrap/module.h"

#define FILE_BYTES_MAX (2 * WRAP_BYTES_MAX)

/* The wrapper keeps the guest's /dsn and /kernel below /dsn/guest. */
#define MAPPED_PATH_BYTES_MAX (DURABLE_PATH_BYTES_MAX - (sizeof WRAPPED_PREFIX "/guest" - 1))

struct instruction {
    bool is_move;
    struct bytes from;
    struct bytes to;
    uint32_t value_len;
};

static bool is_below(struct bytes path, const char *top)
{
    const size_t len = strlen(top);

    return path.len >= len && memcmp(path.data, top, len) == 0 &&
           (path.len == len || path.data[len] == '/');
}

const char *setup_check_path(struct bytes path)
{
    if (path.len == 0 || durable_check_path(path) != 0)
        return "expected a path like /a/b, of at most 240 letters, digits, dots, dashes and "
               "underscores";
    if (module_name_is(path, "/kernel") || is_below(path, "/kernel/boot.wasm") ||
        is_below(path, "/kernel/env") || is_below(path, "/readonly"))
        return "expected a path outside /kernel/boot.wasm, /kernel/env and /readonly, and not "
               "/kernel itself";
    if (path.len > MAPPED_PATH_BYTES_MAX &&
        (is_below(path, WRAPPED_PREFIX) || is_below(path, "/kernel")))
        return "expected at most 230 bytes for a path below /dsn or /kernel";
    return NULL;
}

static void add_path(struct writer *encoded, struct bytes path)
{
    writer_u8(encoded, (uint8_t)path.len);
    writer_copy(encoded, path.data, path.len);
}

bool setup_add_set(struct writer *encoded, struct bytes path, struct bytes digits)
{
    uint8_t byte;

    if (digits.len % 2 != 0) return false;
    add_path(encoded, path);
    writer_u32(encoded, (uint32_t)(digits.len / 2));
    for (size_t i = 0; i < digits.len; i += 2) {
        if (!hex_decode(&byte, 1, (const char *)digits.data + i, 2)) return false;
        writer_u8(encoded, byte);
    }
    return true;
}

void setup_add_move(struct writer *encoded, struct bytes from, struct bytes to)
{
    writer_u8(encoded, 0);
    add_path(encoded, from);
    add_path(encoded, to);
}

static struct instruction decode(struct reader *reader)
{
    struct instruction instruction = {.to = reader_view(reader, reader_u8(reader))};

    instruction.is_move = instruction.to.len == 0;
    if (instruction.is_move) {
        instruction.from = reader_view(reader, reader_u8(reader));
        instruction.to = reader_view(reader, reader_u8(reader));
    } else {
        instruction.value_len = reader_u32(reader);
        reader_view(reader, instruction.value_len);
    }
    return instruction;
}

static enum status check_encoded_path(struct bytes path, struct error_line *error)
{
    const char *problem = setup_check_path(path);

    if (problem == NULL) return OK;
    return error_line_set(error, ERR_CONFIG, "--setup: %.*s: %s", (int)path.len, path.data,
                          problem);
}

enum status setup_check(struct bytes setup, struct error_line *error)
{
    struct reader reader = reader_make(setup.data, setup.len);
    enum status status = OK;

    while (status == OK && reader.left > 0) {
        const struct instruction instruction = decode(&reader);

        if (reader.failed) return error_line_set(error, ERR_CONFIG, "--setup: it is cut off");
        status = check_encoded_path(instruction.to, error);
        if (status == OK && instruction.is_move)
            status = check_encoded_path(instruction.from, error);
    }
    return status;
}

bool wrap_setup_stays_below(struct bytes wrapped, const char *top)
{
    struct wrapped_options options;

    if (!wrapped_read_options(&options, wrapped) ||
        (uint64_t)options.setup_at + options.setup_len > wrapped.len)
        return false;
    struct reader reader = reader_make(wrapped.data + options.setup_at, options.setup_len);

    while (reader.left > 0) {
        const struct instruction next = decode(&reader);

        if (reader.failed || next.is_move || !is_below(next.to, top)) return false;
    }
    return true;
}

/* Tries the setup on an empty storage, as far as its last move. */
static void warn_of_move(struct error_line *warning, struct bytes setup, const char *file)
{
    struct reader reader = reader_make(setup.data, setup.len);
    struct durable *tree = durable_new();
    size_t end = 0;

    while (reader.left > 0)
        if (decode(&reader).is_move) end = setup.len - reader.left;
    for (reader = reader_make(setup.data, end); reader.left > 0;) {
        const struct instruction next = decode(&reader);

        if (!next.is_move) {
            durable_set(tree, next.to, SETUP_EMPTY);
        } else if (durable_move(tree, next.from, next.to) == DURABLE_NOT_A_NODE) {
            (void)error_line_set(warning, OK,
                                 "%s: no earlier instruction leaves anything at %.*s; unless the "
                                 "rollup has that path already, its move fails and ends the setup",
                                 file, (int)next.from.len, next.from.data);
            break;
        }
    }
    durable_close(tree);
}

/* This stops at the first move, which can replace any value. */
static void warn_of_shorter_value(struct error_line *warning, struct bytes setup, const char *file)
{
    struct reader reader = reader_make(setup.data, setup.len);
    json_t *lengths = json_object();

    while (reader.left > 0) {
        const struct instruction next = decode(&reader);
        const char *path = (const char *)next.to.data;

        if (next.is_move) break;
        if (json_integer_value(json_object_getn(lengths, path, next.to.len)) > next.value_len) {
            (void)error_line_set(warning, OK,
                                 "%s: %.*s is set again with a shorter value, so the end of the "
                                 "first stays, as in smart-rollup-installer; remove the first set",
                                 file, (int)next.to.len, path);
            break;
        }
        CHECK(json_object_setn_new(lengths, path, next.to.len, json_integer(next.value_len)) == 0);
    }
    json_decref(lengths);
}

static void warn_of_empty_list(const struct setup_reader *reader)
{
    if (reader->encoded.len > 0 || reader->outside_line == 0 || reader->warning->text[0] != '\0')
        return;
    (void)error_line_set(reader->warning, OK,
                         "%s:%u: this is outside the list of instructions, which is empty, so the "
                         "file has no effect; check names and indentation",
                         reader->file, reader->outside_line);
}

enum status wrap_read_setup(struct wrap_setup *ret_setup,
                            const char *file,
                            const char *preimages,
                            struct bytes guest,
                            struct error_line *error)
{
    struct text_file text;
    enum status status = text_file_read(&text, file, FILE_BYTES_MAX, false, error);

    if (status != OK) return status;
    struct wrap_setup setup = {.data = malloc(WRAP_BYTES_MAX)};
    CHECK(setup.data != NULL);
    struct setup_reader reader = {.file = file,
                                  .preimages = preimages,
                                  .encoded = writer_make(setup.data, WRAP_BYTES_MAX),
                                  .rules = {.seen = json_object()},
                                  .warning = &setup.warnings[0],
                                  .error = error};

    status = setup_rules_read(&reader, guest);
    if (status == OK)
        status = setup_read_yaml(&reader, (struct bytes){(const uint8_t *)text.text, text.len});
    if (status == OK) status = setup_rules_finish(&reader);
    json_decref(reader.rules.seen);
    text_file_free(&text);
    if (status != OK) {
        free(setup.data);
        return status;
    }
    setup.len = reader.encoded.len;
    warn_of_empty_list(&reader);
    warn_of_move(&setup.warnings[1], writer_view(&reader.encoded), file);
    warn_of_shorter_value(&setup.warnings[2], writer_view(&reader.encoded), file);
    *ret_setup = setup;
    return OK;
}
