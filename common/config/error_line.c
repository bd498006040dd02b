#include "common/config/error_line.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/log.h"
#include "common/terminal_text.h"

enum status error_line_set(struct error_line *error, enum status status, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(error->text, sizeof error->text, format, arguments);
    va_end(arguments);
    log_hide_passwords(error->text);

    const size_t len = strlen(error->text);
    size_t kept = 0;
    for (size_t at = 0; at < len; kept++) {
        uint32_t code;
        const size_t control = terminal_control_len(&code, error->text + at, len - at);

        error->text[kept] = control > 0 ? '?' : error->text[at];
        at += control > 0 ? control : 1;
    }
    error->text[kept] = '\0';
    return status;
}

const char *error_line_unquoted(char *text)
{
    char *quote = strstr(text, " near ");

    if (quote != NULL) *quote = '\0';
    return text;
}
