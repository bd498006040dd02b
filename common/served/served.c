#include "common/served/served.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

static bool starts_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

bool served_is_node_path(const char *path)
{
    return starts_with(path, "/global/") || starts_with(path, "/local/") ||
           strcmp(path, "/health") == 0 || strcmp(path, "/version") == 0 ||
           strcmp(path, "/ping") == 0;
}

bool served_reads_head(const char *path)
{
    return starts_with(path, SERVED_BLOCK "head/durable/");
}

bool served_is_plain(const char *text)
{
    for (const char *at = text; *at != '\0'; at++) {
        const bool begins_segment = *at == '/' && at[1] != '/' && at[1] != '\0';

        if (!begins_segment && *at != '_' && !isalnum((unsigned char)*at)) return false;
    }
    return true;
}

bool served_check_path(struct http_request *request)
{
    if (strlen(request->path) <= SERVED_PATH_BYTES_MAX && served_is_plain(request->path))
        return true;
    served_refuse(request,
                  "Failed to parse an argument in path: expected a name, a number or a hash");
    return false;
}

void served_refuse(struct http_request *request, const char *format, ...)
{
    char text[512];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    http_reply(request, 400, "text/plain", text);
}

void served_pass_on(struct http_request *request, int code, struct bytes body)
{
    char *text = strndup(body.len > 0 ? (const char *)body.data : "", body.len);

    CHECK(text != NULL);
    const bool is_json = code == 200 || text[0] == '[' || text[0] == '{';
    http_reply(request, code, is_json ? "application/json" : "text/plain", text);
    free(text);
}
