/* wrap_compare GUEST.wasm SCRIPT...: runs any kernel wrapped and bare, and compares the two. README.md describes the scripts. */
#include <stdio.h>

#include "tests/kernel/wrap/twin.h"

#define PREBLOCKS_MAX 100000u

static struct poster poster;
static struct blob guest, setup;
static struct wrap_request request = {.steps = WRAPPED_STEPS,
                                      .level_seconds = WRAPPED_LEVEL_SECONDS};
static uint64_t time_ms; /* of the last pre-block */
static const char *dump;

static const char *script;
static size_t line_number;

static _Noreturn void refuse(const char *problem)
{
    (void)fprintf(stderr, "%s:%zu: %s\n", script, line_number, problem);
    exit(2);
}

static void add_hex(struct blob *blob, const char *text, size_t most)
{
    if (strncmp(text, "0x", 2) == 0) text += 2;
    if (strlen(text) / 2 > most) refuse("too many bytes");
    for (uint8_t byte; *text != '\0'; text += 2) {
        if (!hex_decode(&byte, 1, text, strnlen(text, 2))) refuse("expected hex digits");
        blob_u8(blob, byte);
    }
}

static uint64_t read_number(const char *text)
{
    char *end;
    const uint64_t number = strtoull(text, &end, 10);

    if (end == text || *end != '\0') refuse("expected a number");
    return number;
}

static void add_setup(const char *path, const char *hex)
{
    struct blob value = {0};

    if (durable_check_writable(durable_path(path)) != 0) refuse("expected a writable path");
    add_hex(&value, hex, KERNEL_FILE_BYTES_MAX);
    blob_u8(&setup, (unsigned)strlen(path));
    blob_add(&setup, path, strlen(path));
    blob_little(&setup, value.len, 4);
    blob_add(&setup, value.data, value.len);
    blob_free(&value);
}

/* False if `word` is no setting. */
static bool take_setting(const char *word, const char *first, const char *second)
{
    struct error_line error;

    if (strcmp(word, "set") == 0) {
        add_setup(first, second);
    } else if (strcmp(word, "address") == 0) {
        if (!hex_decode(twin.address, sizeof twin.address, first, strlen(first)))
            refuse("expected 40 hex digits");
    } else if (strcmp(word, "time") == 0) {
        twin.time = read_number(first);
    } else if (strcmp(word, "steps") == 0) {
        request.steps = read_number(first);
    } else if (strcmp(word, "count-levels") == 0) {
        request.level_seconds = 0;
    } else if (strcmp(word, "isolate") == 0) {
        request.flags |= WRAPPED_ISOLATE;
    } else if (strcmp(word, "same-hash") == 0) {
        twin.has_same_hash = true;
    } else if (strcmp(word, "preimages") == 0) {
        if (preimages_open(&twin.preimages, first, NULL, &error) != OK) refuse(error.text);
    } else if (strcmp(word, "dump") == 0) {
        dump = strdup(first);
    } else {
        return false;
    }
    return true;
}

static void originate(void)
{
    if (twin.rollup != NULL) return;
    poster_open(&poster, 1, twin.address, 7200, PREBLOCKS_MAX);
    twin.poster = &poster;
    request.setup = blob_view(&setup);
    twin_originate(blob_view(&twin_wrap(blob_view(&guest), &request, &poster)->wrapped));
    time_ms = twin.time * 1000;
    twin_level();
}

/* The pre-block orders all items. L1 is never far behind it, so it does not wait. */
static void end_preblock(uint64_t after_ms)
{
    if (poster.chain.count == PREBLOCKS_MAX) refuse("too many pre-blocks");
    if (twin.next.messages.count > 0) twin_level();
    time_ms += after_ms;
    twin.time = u64_max(twin.time, time_ms / 1000);
    poster_certify(&poster, time_ms, twin.model.items_count);
}

static void take_input(const char *word, const char *argument)
{
    struct blob bytes = {0};

    originate();
    if (strcmp(word, "tx") == 0) {
        add_hex(&bytes, argument, TRANSACTION_BYTES_MAX);
        if (bytes.len == 0) refuse("a transaction cannot be empty");
        poster_add(&poster, bytes.data, bytes.len);
    } else if (strcmp(word, "transfer") == 0) {
        add_hex(&bytes, argument, PVM_MESSAGE_BYTES_MAX - 2 - sizeof twin.address);
        twin_add_transfer(blob_view(&bytes));
    } else if (strcmp(word, "direct") == 0) {
        add_hex(&bytes, argument, PVM_MESSAGE_BYTES_MAX - 3 - sizeof twin.address);
        twin_add_direct(blob_view(&bytes));
    } else if (strcmp(word, "end") == 0) {
        end_preblock(*argument == '\0' ? 1000 : read_number(argument));
    } else if (strcmp(word, "settle") == 0) {
        twin_settle();
        twin_catch_up();
    } else {
        refuse("expected tx, transfer, direct, end or settle; settings come before these");
    }
    blob_free(&bytes);
}

static const char *next_word(char *line, char **rest)
{
    const char *word = strtok_r(line, " \t\r\n", rest);

    return word == NULL ? "" : word;
}

static void read_script(void)
{
    FILE *file = fopen(script, "r");
    char *line = NULL, *rest;
    size_t capacity = 0;

    line_number = 0;
    if (file == NULL) refuse("cannot open the file");
    while (getline(&line, &capacity, file) >= 0) {
        const char *word = next_word(line, &rest), *first = next_word(NULL, &rest),
                   *second = next_word(NULL, &rest);

        line_number++;
        if (*word == '\0' || *word == '#') continue;
        if (twin.rollup != NULL || !take_setting(word, first, second)) take_input(word, first);
    }
    free(line);
    (void)fclose(file);
}

static void dump_value(void *file, struct bytes path, struct bytes value)
{
    (void)fprintf(file, "%.*s ", (int)path.len, (const char *)path.data);
    for (size_t i = 0; i < value.len; i++)
        (void)fprintf(file, "%02x", value.data[i]);
    (void)fputc('\n', file);
}

static void write_dump(void)
{
    struct durable *tree = durable_snapshot(pvm_durable(twin.rollup));
    FILE *file = fopen(dump, "w");

    if (file == NULL) refuse("cannot write the dump");
    durable_delete(tree, durable_path("/kernel"));
    durable_delete(tree, durable_path("/readonly"));
    durable_compare(NULL, tree, &(struct durable_diff){.set = dump_value, .context = file});
    for (size_t i = 0; i < twin.outbox.count; i++)
        dump_value(file, durable_path("outbox"), blob_view(&twin.outbox.items[i]));
    durable_close(tree);
    (void)fclose(file);
}

static void report(size_t differences)
{
    const struct wrapped_progress progress = twin_progress();

    printf("levels           %zu\n", twin.bare_levels);
    printf("runs             %zu bare, %zu wrapped\n", (size_t)pvm_runs(twin.bare),
           (size_t)progress.runs);
    printf("traps            %zu bare, %zu wrapped\n", (size_t)pvm_traps(twin.bare),
           (size_t)progress.traps);
    printf("unread           %zu transactions, %zu items\n", (size_t)progress.unread,
           (size_t)(progress.held_end - progress.held_done));
    printf("undone           %zu levels, which dropped %zu transactions and %zu messages of L1\n",
           (size_t)progress.undone, (size_t)progress.dropped, (size_t)progress.dropped_items);
    printf("keys             %zu\n", twin.keys);
    printf("outbox messages  %zu\n", twin.bare_outbox.count);
    printf("differences      %zu\n", differences);
    printf("bytes            %zu bare, %zu wrapped\n", guest.len, twin.kernels[0].wrapped.len);
    printf("CPU seconds      %.4f bare, %.4f wrapped (%.2f times), and %.4f in runs without the "
           "guest\n",
           twin.bare_seconds, twin.guest_seconds, twin.guest_seconds / twin.bare_seconds,
           twin.other_seconds);
}

int main(int argc, char **argv)
{
    struct error_line error = {"usage: wrap_compare GUEST.wasm SCRIPT..."};

    if (argc < 3 || kernel_file_read(&guest.data, &guest.len, argv[1], &error) != OK) {
        (void)fprintf(stderr, "%s\n", error.text);
        return 2;
    }
    twin_open();
    twin.has_fallback = true;
    for (int i = 2; i < argc; i++) {
        script = argv[i];
        read_script();
    }
    originate();
    end_preblock(1000);
    twin_settle();
    const size_t differences = twin_compare();
    report(differences);
    if (dump != NULL) write_dump();
    return differences > 0;
}
