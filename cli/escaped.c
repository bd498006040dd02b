#include "cli/escaped.h"

#include <stdio.h>
#include <string.h>

#include "common/terminal_text.h"

#define ESCAPE_FORMAT(code) ((code) > 0xff ? "\\u%04x" : "\\x%02x")

#define PLAIN_CHARACTERS    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+./:@,"

void escaped_print(const char *text, size_t len)
{
    for (size_t i = 0; i < len;) {
        uint32_t code;
        const size_t control = terminal_control_len(&code, text + i, len - i);

        if (control > 0)
            printf(ESCAPE_FORMAT(code), code);
        else
            putchar(text[i]);
        i += control > 0 ? control : 1;
    }
}

size_t escaped_width(const char *text, size_t len)
{
    size_t width = 0;

    for (size_t i = 0; i < len;) {
        uint32_t code;
        const size_t control = terminal_control_len(&code, text + i, len - i);

        if (control > 0)
            width += (size_t)snprintf(NULL, 0, ESCAPE_FORMAT(code), code);
        else if ((text[i] & 0xc0) != 0x80) /* not the rest of a character in UTF-8 */
            width++;
        i += control > 0 ? control : 1;
    }
    return width;
}

struct shell_word escaped_for_shell(const char *text)
{
    static const char quote[] = "'\"'\"'"; /* without a backslash, which the log would double */
    struct shell_word word = {"'"};
    size_t len = 1;

    if (text[0] != '\0' && text[strspn(text, PLAIN_CHARACTERS)] == '\0') {
        (void)snprintf(word.text, sizeof word.text, "%s", text);
        return word;
    }
    for (; *text != '\0' && len + sizeof quote < sizeof word.text; text++) {
        if (*text == '\'')
            len = (size_t)(stpcpy(word.text + len, quote) - word.text);
        else
            word.text[len++] = *text;
    }
    word.text[len] = '\'';
    return word;
}
