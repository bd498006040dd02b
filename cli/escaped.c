#include "cli/escaped.h"

#include <stdio.h>

#define ESCAPE_WIDTH 4u

/* The length of the control character that the text begins with, or 0. */
static size_t control_len(const unsigned char *bytes, size_t len)
{
    if (bytes[0] == 0xc2 && len > 1 && bytes[1] < 0xa0) return 2;
    return bytes[0] < ' ' || bytes[0] == 0x7f ? 1 : 0;
}

void escaped_print(const char *text, size_t len)
{
    const unsigned char *bytes = (const unsigned char *)text;

    for (size_t i = 0; i < len; i++) {
        const size_t control = control_len(bytes + i, len - i);

        if (control == 2) i++;
        if (control > 0)
            printf("\\x%02x", bytes[i]);
        else
            putchar(bytes[i]);
    }
}

size_t escaped_width(const char *text, size_t len)
{
    const unsigned char *bytes = (const unsigned char *)text;
    size_t width = 0;

    for (size_t i = 0; i < len; i++) {
        if (control_len(bytes + i, len - i) > 0)
            width += ESCAPE_WIDTH;
        else if ((bytes[i] & 0xc0) != 0x80) /* not the rest of a character in UTF-8 */
            width++;
    }
    return width;
}
