#include "rollup-kernel/kernel/storage.h"

#include "common/format/format.h"
#include "rollup-kernel/kernel/byte_order.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/work.h"

#define DECIMAL_DIGITS_MAX 20u

const char *storage_prefix = "";

/* For the functions that take a path as text. A frame on the stack would add 20 bytes of code to each.
 * storage_write must not use it, because dsn_charge calls that in the middle of any other. */
static struct path scratch;

void path_add(struct path *path, const char *text)
{
    while (*text != '\0') {
        CHECK(path->len < PATH_BYTES_MAX);
        path->text[path->len++] = *text++;
    }
}

void path_set(struct path *ret_path, const char *text)
{
    ret_path->len = 0;
    path_add(ret_path, storage_prefix);
    path_add(ret_path, text);
}

void path_add_number(struct path *path, uint64_t number)
{
    char digits[DECIMAL_DIGITS_MAX + 2];
    char *first = digits + sizeof digits - 1;

    *first = '\0';
    do {
        *--first = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    *--first = '/';
    path_add(path, first);
}

void path_set_item(struct path *ret_path, const char *list, uint64_t number)
{
    path_set(ret_path, list);
    path_add_number(ret_path, number);
}

void path_add_digest(struct path *path, const struct digest *digest)
{
    char text[2 * sizeof digest->bytes + 2] = "/";

    hex_encode(text + 1, digest->bytes, sizeof digest->bytes);
    path_add(path, text);
}

bool storage_has(const struct path *path)
{
    dsn_charge(WORK_HOST_CALL);
    return store_has(path->text, path->len) > 0;
}

bool storage_has_at(const char *text)
{
    path_set(&scratch, text);
    return storage_has(&scratch);
}

uint32_t storage_size(const struct path *path)
{
    dsn_charge(WORK_HOST_CALL);
    int32_t size = store_value_size(path->text, path->len);

    return size < 0 ? 0 : (uint32_t)size;
}

uint32_t storage_read_at(const struct path *path,
                         uint32_t offset,
                         void *ret_data,
                         uint32_t capacity)
{
    uint32_t done = 0;

    while (done < capacity) {
        uint32_t slice = capacity - done;
        if (slice > HOST_STORE_BYTES_MAX) slice = HOST_STORE_BYTES_MAX;
        dsn_charge(WORK_HOST_CALL);
        int32_t got =
            store_read(path->text, path->len, offset + done, (uint8_t *)ret_data + done, slice);
        if (got <= 0) break;
        done += (uint32_t)got;
        if ((uint32_t)got < slice) break;
    }
    return done;
}

uint32_t storage_read(const char *text, void *ret_data, uint32_t capacity)
{
    path_set(&scratch, text);
    return storage_read_at(&scratch, 0, ret_data, capacity);
}

void storage_write_at(const struct path *path, uint32_t offset, const void *data, uint32_t len)
{
    uint32_t done = 0;

    do {
        uint32_t slice = len - done;
        if (slice > HOST_STORE_BYTES_MAX) slice = HOST_STORE_BYTES_MAX;
        dsn_charge(WORK_HOST_CALL);
        CHECK(store_write(path->text, path->len, offset + done, (const uint8_t *)data + done,
                          slice) == 0);
        done += slice;
    } while (done < len);
}

void storage_write(const char *text, const void *data, uint32_t len)
{
    struct path path;

    path_set(&path, text);
    storage_write_at(&path, 0, data, len);
}

void storage_replace(const struct path *path, const void *data, uint32_t len)
{
    storage_write("/incoming", data, len);
    storage_move("/incoming", path);
}

void storage_delete(const struct path *path)
{
    dsn_charge(WORK_HOST_CALL);
    store_delete(path->text, path->len);
}

void storage_delete_at(const char *text)
{
    path_set(&scratch, text);
    storage_delete(&scratch);
}

void storage_delete_item(const char *list, uint64_t number)
{
    path_set_item(&scratch, list, number);
    storage_delete(&scratch);
}

void storage_copy(const char *from, const char *to)
{
    struct path source, target;

    path_set(&source, from);
    path_set(&target, to);
    dsn_charge(WORK_HOST_CALL);
    CHECK(store_copy(source.text, source.len, target.text, target.len) == 0);
}

void storage_move(const char *from, const struct path *to)
{
    path_set(&scratch, from);
    dsn_charge(WORK_HOST_CALL);
    CHECK(store_move(scratch.text, scratch.len, to->text, to->len) == 0);
}

uint64_t storage_read_u64(const char *text)
{
    uint64_t value = 0;

    storage_read(text, &value, sizeof value);
    return swap_bytes(value);
}

void storage_write_u64(const char *text, uint64_t value)
{
    value = swap_bytes(value);
    storage_write(text, &value, sizeof value);
}

void storage_write_u32(const char *text, uint32_t value)
{
    value = (uint32_t)(swap_bytes(value) >> 32);
    storage_write(text, &value, sizeof value);
}

void debug_number(const char *text, uint64_t number)
{
    struct path line;

    line.len = 0;
    path_add(&line, text);
    uint32_t at = line.len;
    path_add_number(&line, number);
    line.text[at] = ' '; /* where a path has its slash */
    path_add(&line, "\n");
    dsn_charge(WORK_HOST_CALL);
    write_debug(line.text, line.len);
}
