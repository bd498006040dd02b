/* A peer's WANT_EXECUTED and EXECUTED, given to a node in epoch 1 that waits for the outcome of epoch 0. Any other input is
 * the file executed-0, once as it is and once with the right owner and checksum. The linker replaces the mesh. */
#include "tests/fuzz/fuzz.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "consensus/node/epochs/executed_file.h"
#include "consensus/node/epochs/list.h"
#include "tests/fuzz/memory_file.h"
#include "tests/unit/proto/epoch_world.h"

#define QUESTION_BYTES 11u

void note_charge(struct mesh *mesh,
                 authority_t peer,
                 enum mesh_link link,
                 uint64_t us) __asm__("__wrap_mesh_charge");
bool note_send(struct mesh *mesh,
               authority_t peer,
               enum mesh_link link,
               struct buffer *frame) __asm__("__wrap_mesh_send");
void skip_wake(struct runtime *woken) __asm__("__wrap_runtime_wake");

static char directory[] = "/tmp/dsn-fuzz-executed-XXXXXX", path[PATH_MAX];
static struct network network;
static struct epoch_outcome outcome;
static struct runtime runtime;
static struct epoch_list epochs;
static struct epoch ended, present;
static struct text_file intact;
static uint32_t charges, answers;

void note_charge(struct mesh *mesh, authority_t peer, enum mesh_link link, uint64_t us)
{
    (void)mesh, (void)peer, (void)link, (void)us;
    charges++;
}

bool note_send(struct mesh *mesh, authority_t peer, enum mesh_link link, struct buffer *frame)
{
    (void)mesh, (void)peer, (void)link, (void)frame;
    answers++;
    return true;
}

void skip_wake(struct runtime *woken)
{
    (void)woken;
}

static void clean_up(void)
{
    (void)unlink(path);
    (void)rmdir(directory);
}

static void set_up(void)
{
    static const struct executed nothing[AUTHORITIES_MAX];
    struct error_line error;

    CHECK(mkdtemp(directory) != NULL && atexit(clean_up) == 0);
    snprintf(path, sizeof path, "%s/executed-0", directory);
    CHECK(executed_file_write(directory, epoch_committee(0), nothing, &error) == OK);
    CHECK(text_file_read(&intact, path, 4096, false, &error) == OK);
    CHECK(unlink(path) == 0 && symlink(memory_file(0, "", 0), path) == 0);
    network.first = ended.file = *epoch_file(0);
    network.newest = present.file = *epoch_file(1);
    network.lineage = epoch_lineage(1);
    epochs.network = runtime.network = &network;
    runtime.options.data_directory = directory;
    epochs.oldest = &ended;
    epochs.newest = ended.next = &present;
    ended.runtime = present.runtime = &runtime;
    ended.list = present.list = &epochs;
    ended.core = present.core = (struct core *)&runtime; /* only compared with NULL */
    ended.carry.own = (struct carry_question){ended.number, ended.seat.self, &outcome, 0};
    present.number = 1;
}

static void check_question(struct bytes body)
{
    struct reader reader = reader_make(body.data + 1, body.len - 1);
    const uint64_t epoch = reader_u64(&reader);
    const uint32_t member = reader_u16(&reader);

    (void)memory_file(0, intact.text, intact.len);
    carry_receive(&present, 1, body);
    CHECK(charges == 1);
    CHECK(answers == (reader_done(&reader) && epoch == 0 && member < epoch_committee(0)->count));
}

/* One peer decides nothing. What two agree on is sound, and has one encoding. */
static void check_answer(struct bytes body)
{
    uint8_t memory[EXECUTED_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);

    memset(&outcome, 0, sizeof outcome);
    carry_receive(&present, 1, body);
    carry_receive(&present, 1, body);
    carry_receive(&ended, 2, body);
    CHECK(!outcome.is_known);
    carry_receive(&present, 2, body);
    CHECK(answers == 0);
    if (!outcome.is_known) return;
    CHECK(charges == 0);
    executed_check(&outcome.executed);
    executed_encode(&writer, &outcome.executed);
    CHECK(body.len == QUESTION_BYTES + writer.len);
    CHECK(memcmp(body.data + QUESTION_BYTES, memory, writer.len) == 0);
}

static void check_file(const uint8_t *data, size_t size)
{
    (void)memory_file(0, data, size);
    for (authority_t member = 0; member <= epoch_committee(0)->count; member++) {
        uint8_t memory[EXECUTED_BYTES_MAX];
        struct writer writer = writer_make(memory, sizeof memory);
        struct error_line error;
        const enum status status =
            executed_file_read(&writer, directory, epoch_committee(0), member, &error);

        CHECK(!writer.failed);
        CHECK(status == OK || writer.len == 0);
        CHECK((status == ERR_NOT_FOUND) == (member == epoch_committee(0)->count));
    }
}

static void check_sealed_file(const uint8_t *data, size_t size)
{
    struct digest checksum;

    if (size <= 2 * sizeof checksum) return;
    uint8_t *sealed = malloc(size);
    CHECK(sealed != NULL);
    memcpy(sealed, data, size);
    memcpy(sealed + 1, &epoch_committee(0)->digest, sizeof checksum);
    crypto_hash_one(&checksum, sealed, size - sizeof checksum);
    memcpy(sealed + size - sizeof checksum, &checksum, sizeof checksum);
    check_file(sealed, size);
    free(sealed);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (runtime.network == NULL) set_up();
    charges = answers = 0;
    if (size > 0 && data[0] == WIRE_WANT_EXECUTED) {
        check_question((struct bytes){data, size});
    } else if (size > 0 && data[0] == WIRE_EXECUTED) {
        check_answer((struct bytes){data, size});
    } else {
        check_file(data, size);
        check_sealed_file(data, size);
    }
    return 0;
}
