/* A kernel of its own: a book in which anybody may write a line. Lines were posted into the rollup's inbox; since
 * libdsn_kernel.a is in it, those that a network has ordered come, too. It uses nothing else of DSN.
 *
 *   /book             struct book
 *   /book/posted/N    line N that came by the inbox
 *   /book/ordered/N   line N that came by the network
 *   /dsn/...          what the library keeps */
#include "dsn_kernel.h"

/* ---- the machine, as Tezos has it ------------------------------------------------------------ */

#define HOST(name) __attribute__((import_module("smart_rollup_core"), import_name(#name)))

struct info {
    int32_t level;
    int32_t id;
};

HOST(read_input) int32_t read_input(struct info *ret_info, void *ret_message, uint32_t capacity);
HOST(store_read)
int32_t store_read(const char *path, uint32_t len, uint32_t offset, void *ret, uint32_t capacity);
HOST(store_write)
int32_t store_write(const char *path,
                    uint32_t len,
                    uint32_t offset,
                    const void *data,
                    uint32_t size);
HOST(store_delete) int32_t store_delete(const char *path, uint32_t len);

#define AT(path) path, sizeof path - 1

/* ---- the book -------------------------------------------------------------------------------- */

/* One write changes all of it: a trap leaves either the old book or the new one. */
static struct book {
    uint64_t posted; /* lines */
    uint64_t ordered;
    uint64_t index; /* where the last ordered one was */
    uint32_t batch;
    uint32_t transaction;
} book;

#define DIGITS         8
#define LINE_BYTES_MAX 2048u

/* `path` ends with room for the number. */
static void add_line(char *path, uint32_t len, uint64_t number, const uint8_t *text, uint32_t size)
{
    for (int i = 0; i < DIGITS; i++, number /= 10)
        path[len - 1 - i] = (char)('0' + number % 10);
    store_delete(path, len); /* of a run that trapped before the book had it */
    store_write(path, len, 0, text, size < LINE_BYTES_MAX ? size : LINE_BYTES_MAX);
    store_write(AT("/book"), 0, &book, sizeof book);
}

static void add_posted(const uint8_t *text, uint32_t size)
{
    char path[] = "/book/posted/00000000";

    add_line(AT(path), ++book.posted, text, size);
}

/* After a trap, ordered lines may come again. */
static int is_new(const struct dsn_item *item)
{
    if (item->index != book.index) return item->index > book.index;
    if (item->batch != book.batch) return item->batch > book.batch;
    return item->transaction >= book.transaction;
}

static void add_ordered(const struct dsn_item *item)
{
    char path[] = "/book/ordered/00000000";

    if (!is_new(item)) return;
    book.index = item->index;
    book.batch = item->batch;
    book.transaction = item->transaction + 1;
    add_line(AT(path), ++book.ordered, item->data, item->len);
}

/* ---- the run --------------------------------------------------------------------------------- */

/* A line takes four calls of the machine: a run does so many, and then asks for another one. */
#define LINES_PER_RUN 100u

static enum dsn_event read_ordered(void)
{
    struct dsn_item item;

    for (uint32_t lines = 0; lines < LINES_PER_RUN; lines++) {
        const enum dsn_event event = dsn_next(&item);
        if (event < DSN_TRANSACTION) return event;
        dsn_charge(4 * 100000); /* the library does not see these calls */
        if (event == DSN_TRANSACTION) add_ordered(&item);
    }
    dsn_stop();
    return DSN_AGAIN;
}

__attribute__((export_name("kernel_run"))) void kernel_run(void)
{
    static uint8_t message[4096];
    struct info info;
    int32_t len;

    store_write(AT("/kernel/env/reboot"), 0, "", 0);
    store_read(AT("/book"), 0, &book, sizeof book);
    const int has_network = dsn_open("/dsn");
    while ((len = read_input(&info, message, sizeof message)) > 0) {
        if (has_network && dsn_message(info.level, message, (uint32_t)len)) continue;
        if (message[0] == 1 && len > 1) add_posted(message + 1, (uint32_t)len - 1);
    }
    if (!has_network || read_ordered() == DSN_IDLE) store_delete(AT("/kernel/env/reboot"));
}
