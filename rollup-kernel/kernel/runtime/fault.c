#include "rollup-kernel/kernel/runtime/fault.h"

#include "common/wallet/wallet.h"

/* A longer name loses its beginning, so that the message has room. */
#define FILE_BYTES_MAX 80u

static uint8_t text[OUTCOME_REASON_BYTES_MAX];
static size_t len;

static bool continues_character(char byte)
{
    return ((uint8_t)byte & 0xc0) == 0x80;
}

static void add(const char *part)
{
    size_t count = 0;

    while (part[count] != '\0' && count < sizeof text - len)
        count++;
    while (count > 0 && continues_character(part[count])) /* UTF-8 stays valid */
        count--;
    memcpy(text + len, part, count);
    len += count;
}

void fault_clear(void)
{
    len = 0;
}

void fault_set(const char *message)
{
    len = 0;
    add(message);
}

void fault_set_at(const char *file, int line, const char *message)
{
    char digits[1 + 10 + 1] = ":";
    struct writer writer = writer_make((uint8_t *)digits + 1, sizeof digits - 2);

    text_write_number(&writer, (uint32_t)line, 1);
    file += u64_minus(text_view(file).len, FILE_BYTES_MAX);
    while (continues_character(*file))
        file++;
    fault_set(file);
    add(digits);
    add(": ");
    add(message);
}

struct bytes fault_text(void)
{
    return (struct bytes){text, len};
}
