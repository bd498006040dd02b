/* A plain Tezos kernel for tests/lib/wrapped.py. It appends each transfer and external message to /messages/N, with its kind
 * byte, and keeps their number in /count (u32 LE), the last one's level in /level, and its own /version. The first byte of an
 * external message can be a command:
 *
 *   !              asks for a reboot and writes out of bounds, so the next message waits for the next L1 level
 *   $              takes a quarter of an L1 level's steps in one failing call, and reboots
 *   @              recurses without end, in wide frames
 *   K COUNT        writes /keys/0000000 and so on, each with its number eight times; numbers are u32 LE
 *   V COUNT        writes /large, of so many slices of 2,048 bytes that each repeat their number
 *   b              reboots before the next message
 *   l              loops for ever
 *   m FROM 00 TO   moves a subtree
 *   o BYTES        writes them to the outbox
 *   p TEXT         prints it
 *   r HASH         stores that preimage at /revealed
 *   t              traps
 *   u HASH         installs a kernel; the preimage lists the hashes of its pages
 *   w PATH 00 VALUE */
#include "rollup-kernel/kernel/host.h"

#define TEXT(text) text, sizeof(text) - 1
#define HASH_BYTES 33

static uint8_t message[HOST_MESSAGE_BYTES_MAX + 1], page[4096], hashes[4096];

static void write_at(const char *path,
                     uint32_t path_len,
                     uint32_t at,
                     const uint8_t *data,
                     uint32_t len)
{
    do {
        const uint32_t slice = len < HOST_STORE_BYTES_MAX ? len : HOST_STORE_BYTES_MAX;

        store_write(path, path_len, at, data, slice);
        at += slice;
        data += slice;
        len -= slice;
    } while (len > 0);
}

static void append(uint32_t len, int32_t level)
{
    static char path[] = "/messages/000000";
    uint32_t count = 0;

    store_read(TEXT("/count"), 0, &count, sizeof count);
    for (uint32_t rest = count++, at = sizeof path - 2; path[at] != '/'; rest /= 10)
        path[at--] = (char)('0' + rest % 10);
    write_at(TEXT(path), 0, message, len);
    store_write(TEXT("/count"), 0, &count, sizeof count);
    store_write(TEXT("/level"), 0, &level, sizeof level);
    store_write(TEXT("/version"), 0, TEXT("guest version 1"));
}

static void upgrade(const uint8_t *root)
{
    const int32_t len = reveal_preimage(root, HASH_BYTES, hashes, sizeof hashes);
    uint32_t written = 0;

    for (int32_t at = 0; at < len; at += HASH_BYTES) {
        const uint32_t got = (uint32_t)reveal_preimage(hashes + at, HASH_BYTES, page, sizeof page);

        write_at(TEXT("/next"), written, page, got);
        written += got;
    }
    store_move(TEXT("/next"), TEXT(HOST_KERNEL_PATH));
}

static void write_value(const uint8_t *body, uint32_t len)
{
    for (uint32_t end = 0; end < len; end++) {
        if (body[end] != 0) continue;
        store_delete_value((const char *)body, end);
        write_at((const char *)body, end, 0, body + end + 1, len - end - 1);
        return;
    }
}

static void move(const uint8_t *body, uint32_t len)
{
    for (uint32_t end = 0; end < len; end++)
        if (body[end] == 0)
            store_move((const char *)body, end, (const char *)body + end + 1, len - end - 1);
}

static void fill(uint8_t command, const uint8_t *body)
{
    static char path[] = "/keys/0000000";
    static uint32_t words[HOST_STORE_BYTES_MAX / 4];
    const uint32_t len = command == 'K' ? 32 : sizeof words;
    uint32_t count;

    __builtin_memcpy(&count, body, sizeof count);
    for (uint32_t n = 0; n < count; n++) {
        for (uint32_t i = 0; i < len / 4; i++)
            words[i] = n;
        for (uint32_t rest = n, at = sizeof path - 2; path[at] != '/'; rest /= 10)
            path[at--] = (char)('0' + rest % 10);
        if (command == 'K')
            store_write(TEXT(path), 0, words, len);
        else
            store_write(TEXT("/large"), n * len, words, len);
    }
}

static uint64_t recurse(void)
{
    static volatile uint64_t value = 1;
    const uint64_t a = value, b = value, c = value, d = value;

    return a == 0 ? 0 : ((recurse() ^ a) * b ^ c) * d;
}

/* False ends the run. */
static bool obey(uint8_t command, const uint8_t *body, uint32_t len)
{
    for (volatile uint8_t loops = command == 'l'; loops;) {
    }
    if (command == '@') page[0] = (uint8_t)recurse();
    if (command == '$') {
        store_create(TEXT("/count"), INT32_MAX);
        command = 'b';
    }
    if (command == 'b' || command == '!') store_write(TEXT("/kernel/env/reboot"), 0, "", 0);
    if (command == '!') ((volatile uint8_t *)page)[len + (1u << 30)] = 0;
    if ((command == 'K' || command == 'V') && len == 4) fill(command, body);
    if (command == 'm') move(body, len);
    if (command == 'o') write_output(body, len);
    if (command == 'p') write_debug((const char *)body, len);
    if (command == 'r')
        write_at(TEXT("/revealed"), 0, page,
                 (uint32_t)reveal_preimage(body, len, page, sizeof page));
    if (command == 't') __builtin_trap();
    if (command == 'u') upgrade(body);
    if (command == 'w') write_value(body, len);
    return command != 'b';
}

void kernel_run(void)
{
    struct host_message_info info;
    int32_t len;

    while ((len = read_input(&info, message, HOST_MESSAGE_BYTES_MAX)) > 0) {
        const bool is_external = message[0] == 1;

        if (!is_external && message[1] != 0) continue;
        append((uint32_t)len, info.level);
        if (is_external && len > 1 && !obey(message[1], message + 2, (uint32_t)len - 2)) return;
    }
}
