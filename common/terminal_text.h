/* The characters that a terminal obeys instead of showing them. */
#ifndef COMMON_TERMINAL_TEXT_H
#define COMMON_TERMINAL_TEXT_H

#include <stddef.h>
#include <stdint.h>

/* The length of such a character at the start of `len` > 0 bytes of UTF-8, or 0. These are the control characters, also those
 * from U+0080, Unicode's line breaks, and the marks that change the direction of text. */
static inline size_t terminal_control_len(uint32_t *ret_code, const char *text, size_t len)
{
    const unsigned char *bytes = (const unsigned char *)text;
    const size_t size = bytes[0] < 0x80 ? 1 : bytes[0] < 0xe0 ? 2 : 3;
    uint32_t code = size == 1 ? bytes[0] : bytes[0] & 0x1fu;

    if (size > len || (bytes[0] & 0xc0) == 0x80) return 0;
    for (size_t i = 1; i < size; i++) {
        if ((bytes[i] & 0xc0) != 0x80) return 0;
        code = code << 6 | (bytes[i] & 0x3fu);
    }
    *ret_code = code;
    if (bytes[0] >= 0xf0) return 0;
    if (code < ' ' || (code >= 0x7f && code < 0xa0) || code == 0x61c) return size;
    if (code == 0x200e || code == 0x200f || (code >= 0x2028 && code <= 0x202e)) return size;
    return code >= 0x2066 && code <= 0x2069 ? size : 0;
}

#endif
