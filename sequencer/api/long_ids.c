#include "sequencer/api/long_ids.h"

#include <errno.h>
#include <stdlib.h>

/* U+FFFF, which Unicode reserves for such use. */
#define MARK      "\xef\xbf\xbf"
#define ID_KEY    "\"id\":"
#define MARKED_ID ID_KEY "\"" MARK

/* Of the string, the number or else the one character at `at`. The text ends with 0. */
static size_t token_len(const char *at)
{
    size_t len = 1;

    if (*at != '"') return u64_max(strspn(at, "+-.0123456789Ee"), 1);
    for (; at[len] != '"' && at[len] != '\0'; len++)
        len += at[len] == '\\' && at[len + 1] != '\0';
    return len + (at[len] == '"');
}

static bool is_long_integer(const char *at, size_t len)
{
    char *end;

    if (len < strlen("9223372036854775808") || *at == '+' || at[*at == '-'] == '0') return false;
    errno = 0;
    (void)strtoll(at, &end, 10);
    return errno == ERANGE && end == at + len;
}

json_t *long_ids_parse(struct bytes body, struct error_line *error)
{
    if (body.len == 0 || memchr(body.data, '\0', body.len) != NULL) return NULL;
    char *text = strndup((const char *)body.data, body.len), *marked = NULL;
    size_t marked_len = 0;
    FILE *out = open_memstream(&marked, &marked_len);
    const char *copied = text;

    CHECK(text != NULL && out != NULL);
    for (const char *at = text; *at != '\0';) {
        const size_t len = token_len(at);

        if (is_long_integer(at, len)) {
            (void)fprintf(out, "%.*s\"" MARK "%.*s\"", (int)(at - copied), copied, (int)len, at);
            copied = at + len;
        }
        at += len;
    }
    (void)fputs(copied, out);
    CHECK(fclose(out) == 0);
    json_t *json = copied == text
                       ? NULL
                       : text_json_parse((struct bytes){(const uint8_t *)marked, marked_len},
                                         JSON_DECODE_ANY, "not JSON: body", error);
    free(marked);
    free(text);
    return json;
}

char *long_ids_dump(const json_t *reply)
{
    char *text = json_dumps(reply, JSON_COMPACT), *to = text;

    CHECK(text != NULL);
    for (const char *from = text; *from != '\0';) {
        const bool is_marked = strncmp(from, MARKED_ID, strlen(MARKED_ID)) == 0;
        const char *digits = is_marked ? from + strlen(MARKED_ID) : "";
        const size_t len = strcspn(digits, "\"");

        if (is_long_integer(digits, len)) {
            to = mempcpy(to, ID_KEY, strlen(ID_KEY));
            to = (char *)memmove(to, digits, len) + len;
            from = digits + len + 1;
        } else {
            *to++ = *from++;
        }
    }
    *to = '\0';
    return text;
}
