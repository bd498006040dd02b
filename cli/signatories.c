#include "cli/signatories.h"

#include <stdio.h>
#include <string.h>

#define MORE " ..."

static void append(char *text, size_t size, const char *separator, const char *item)
{
    const size_t len = strlen(text);

    if (len >= strlen(MORE) && strcmp(text + len - strlen(MORE), MORE) == 0) return;
    if (len + strlen(separator) + strlen(item) + sizeof MORE <= size)
        snprintf(text + len, size - len, "%s%s", separator, item);
    else
        snprintf(text + len, size - len, MORE);
}

void signatories_count(struct signatories *signatories, const char *name)
{
    append(signatories->counted, sizeof signatories->counted,
           signatories->counted[0] != '\0' ? ", " : "", name);
}

void signatories_leave_out(struct signatories *signatories, const char *name, const char *why)
{
    char item[200];

    snprintf(item, sizeof item, "%.80s does not count: %.100s", name, why);
    if (strstr(signatories->uncounted, item) == NULL)
        append(signatories->uncounted, sizeof signatories->uncounted, "; ", item);
}

enum status signatories_explain(struct error_line *error,
                                enum status status,
                                const struct signatories *signatories)
{
    const struct error_line lack = *error;

    return error_line_set(error, status, "%s; signed by: %s%s", lack.text,
                          signatories->counted[0] != '\0' ? signatories->counted : "nobody",
                          signatories->uncounted);
}
