#include "common/config/error_line.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/log.h"

enum status error_line_set(struct error_line *error, enum status status, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(error->text, sizeof error->text, format, arguments);
    va_end(arguments);
    log_hide_passwords(error->text);

    for (char *c = error->text; *c != '\0'; c++) {
        if ((unsigned char)*c < 0x20 || *c == 0x7f) *c = '?';
    }
    return status;
}

const char *error_line_unquoted(char *text)
{
    char *quote = strstr(text, " near ");

    if (quote != NULL) *quote = '\0';
    return text;
}
