#include "tests/kernel/wrap/story.h"

struct poster committee;

int story_open(void **state)
{
    (void)state;
    twin_open();
    poster_open(&committee, 1, twin.address, STORY_TIMEOUT, 256);
    twin.poster = &committee;
    return 0;
}

int story_close(void **state)
{
    (void)state;
    twin_close();
    poster_close(&committee);
    return 0;
}

struct bytes guest_file(int version)
{
    static struct blob files[2];
    struct blob *file = &files[version - 1];
    struct error_line error;

    if (file->len == 0)
        CHECK(kernel_file_read(&file->data, &file->len, version == 1 ? GUEST_1 : GUEST_2, &error) ==
              OK);
    return blob_view(file);
}

const struct twin_kernel *wrap_guest(int version, uint32_t flags, const struct poster *poster)
{
    const struct wrap_request request = {
        .flags = flags, .steps = STORY_STEPS, .level_seconds = WRAPPED_LEVEL_SECONDS};

    return twin_wrap(guest_file(version), &request, poster);
}

void begin_with(const struct twin_kernel *kernel)
{
    twin_originate(blob_view(&kernel->wrapped));
    twin_level();
}

void begin(void)
{
    begin_with(wrap_guest(1, 0, &committee));
}

void begin_with_few_steps(uint32_t flags)
{
    const struct wrap_request request = {
        .flags = flags, .steps = FEW_STEPS, .level_seconds = WRAPPED_LEVEL_SECONDS};

    twin.has_fallback = true;
    begin_with(twin_wrap(guest_file(1), &request, &committee));
}

void store_job(uint32_t rounds, uint32_t depth, enum command_job kind)
{
    const uint32_t job[] = {rounds, depth, kind};
    const struct bytes value = {(const uint8_t *)job, sizeof job};

    durable_set(pvm_durable(twin.rollup), durable_path(JOB_PATH), value);
    durable_set(pvm_durable(twin.bare), durable_path(JOB_PATH), value);
}

struct command command(enum command_kind kind, uint32_t first, uint32_t second, uint32_t third)
{
    return (struct command){
        .mark = COMMAND_MARK, .kind = (uint8_t)kind, .arguments = {first, second, third}};
}

struct command call_with_path(enum command_call call,
                              const char *path,
                              uint32_t third,
                              uint32_t fourth,
                              uint32_t fifth)
{
    struct command made = {.mark = COMMAND_MARK,
                           .kind = COMMAND_CALL,
                           .call = (uint8_t)call,
                           .in_text = 1,
                           .arguments = {0, (uint32_t)strlen(path), third, fourth, fifth}};

    CHECK(strlen(path) < sizeof made.text);
    memcpy(made.text, path, strlen(path) + 1);
    return made;
}

struct command call_with_paths(enum command_call call, const char *from, const char *to)
{
    struct command made =
        call_with_path(call, from, (uint32_t)strlen(from), (uint32_t)strlen(to), 0);

    CHECK(strlen(from) + strlen(to) < sizeof made.text);
    memcpy(made.text + strlen(from), to, strlen(to) + 1);
    made.in_text |= 1 << 2;
    return made;
}

struct command call_write(const char *path)
{
    struct command made = call_with_path(CALL_WRITE, path, 0, 0, 8);

    made.in_text |= 1 << 3;
    return made;
}

struct command own(struct command call)
{
    call.kind = COMMAND_OWN_CALL;
    return call;
}

int32_t own_result(void)
{
    const struct bytes value = machine_value(twin.rollup, RESULT_PATH);
    int32_t result;

    assert_int_equal(value.len, sizeof result);
    memcpy(&result, value.data, sizeof result);
    return result;
}

void submit(struct command transaction)
{
    poster_add(twin.poster, &transaction, sizeof transaction);
}

void submit_text(const char *text)
{
    poster_add(twin.poster, text, strlen(text));
}

void submit_commands(const struct command *commands, size_t count)
{
    struct blob list = {0};

    blob_add(&list, WRAPPED_LIST_PREFIX, WRAPPED_LIST_PREFIX_BYTES);
    for (size_t i = 0; i < count; i++) {
        blob_little(&list, sizeof *commands, 2);
        blob_add(&list, &commands[i], sizeof *commands);
    }
    poster_add(twin.poster, list.data, list.len);
    blob_free(&list);
}

void send_direct(struct command message)
{
    twin_add_direct((struct bytes){(const uint8_t *)&message, sizeof message});
}

void send_deposit(void)
{
    const uint64_t body[8] = {(uint64_t)twin.rig.level, twin.next.messages.count};

    twin_add_transfer((struct bytes){(const uint8_t *)body, sizeof body});
}

void certify(void)
{
    poster_certify(twin.poster, twin.time * 1000, twin.model.items_count);
}

void certify_censored(void)
{
    poster_certify(twin.poster, twin.time * 1000, twin.poster->chain.delayed);
}

void run_levels(uint32_t count)
{
    for (; count > 0; count--)
        twin_level();
}

void settle_preblock(void)
{
    twin_level();
    certify();
    twin_settle();
    assert_int_equal(twin_number("/dsn/index"), committee.chain.count);
}

void expect_record(const char *path, uint64_t count, struct wrapped_unread last)
{
    const struct bytes value = machine_value(twin.rollup, path);

    assert_int_equal(value.len, u64_min(count, WRAPPED_UNREAD_MAX) * sizeof last);
    assert_memory_equal(value.data + (count - 1) % WRAPPED_UNREAD_MAX * sizeof last, &last,
                        sizeof last);
}

struct guest_state guest_state(void)
{
    const struct bytes value = machine_value(twin.rollup, STATE_PATH);
    struct guest_state state = {0};

    memcpy(&state, value.data, u64_min(value.len, sizeof state));
    return state;
}

bool rollup_has(const char *path)
{
    return durable_has(pvm_durable(twin.rollup), durable_path(path)) > 0;
}

uint64_t cursor_index(void)
{
    const struct bytes cursor = machine_value(twin.rollup, "/dsn/state/cursor");
    struct reader reader = reader_make(cursor.data, cursor.len);

    return reader_u64_be(&reader);
}

/* An argument chooses tests by name, and may have the wildcards * and ?. */
int main(int argc, char **argv)
{
    if (argc > 1) cmocka_set_test_filter(argv[1]);
    return run_order_tests() + run_hostile_tests() + run_delayed_tests() + run_life_tests() +
               run_stored_tests() + run_unread_tests() + run_limits_tests() + run_governed_tests() +
               run_stranger_tests() >
           0;
}
