#include "common/config/pasted.h"

#include <ctype.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/stat.h>

#include "common/config/config.h"

#define BYTE_ORDER_MARK "\ufeff"

static const char *const line_ends[] = {"\r", "\n", BYTE_ORDER_MARK, NULL};

/* With no-break and zero-width spaces, and the marks of direction that chats and file dialogs add. */
static const char *const blanks[] = {" ",      "\t",     "\r",     "\n",     BYTE_ORDER_MARK,
                                     "\u00a0", "\u202f", "\u200b", "\u2060", "\u200e",
                                     "\u200f", "\u202a", "\u202c", NULL};

static const char *const quotes[][2] = {{"\"", "\""},
                                        {"'", "'"},
                                        {"\u201c", "\u201d"},
                                        {"\u2018", "\u2019"}};

static bool cut_prefix(struct bytes *text, const char *prefix)
{
    const size_t len = strlen(prefix);

    if (text->len < len || memcmp(text->data, prefix, len) != 0) return false;
    *text = (struct bytes){text->data + len, text->len - len};
    return true;
}

static bool cut_suffix(struct bytes *text, const char *suffix)
{
    const size_t len = strlen(suffix);

    if (text->len < len || memcmp(text->data + text->len - len, suffix, len) != 0) return false;
    text->len -= len;
    return true;
}

static struct bytes without_around(struct bytes text, const char *const *unwanted)
{
    for (size_t i = 0; unwanted[i] != NULL;)
        i = cut_prefix(&text, unwanted[i]) || cut_suffix(&text, unwanted[i]) ? 0 : i + 1;
    return text;
}

static char *copy_of(struct bytes text)
{
    char *copy = strndup((const char *)text.data, text.len);

    CHECK(copy != NULL);
    return copy;
}

char *pasted_trim(const char *text, size_t len)
{
    const struct bytes whole = without_around((struct bytes){(const uint8_t *)text, len}, blanks);

    for (size_t i = 0; i < sizeof quotes / sizeof quotes[0]; i++) {
        struct bytes inner = whole;

        /* "a","b" is a list, and no quoted value. */
        if (cut_prefix(&inner, quotes[i][0]) && cut_suffix(&inner, quotes[i][1]) &&
            memmem(inner.data, inner.len, quotes[i][1], strlen(quotes[i][1])) == NULL)
            return copy_of(without_around(inner, blanks));
    }
    return copy_of(whole);
}

/* A name can end with an apostrophe. */
static bool has_lone_quote(const char *path)
{
    struct bytes text = {(const uint8_t *)path, strlen(path)};

    for (size_t i = 0; i < sizeof quotes / sizeof quotes[0]; i++)
        if (cut_prefix(&text, quotes[i][0])) return true;
    return cut_suffix(&text, "\"") || cut_suffix(&text, "\u201d");
}

/* A program that creates its folder would take each of these as a name in the working directory. */
static const char *find_path_problem(const char *path)
{
    const bool has_name = path[0] != '\0' && isalpha((unsigned char)path[1]);

    if (has_lone_quote(path)) return "has a quote without a partner; remove it";
    if (path[0] == '~')
        return "only ~/ stands for a home folder; write the whole path, or ./ before this name";
    if ((path[0] == '$' && (has_name || path[1] == '{' || path[1] == '(')) ||
        (path[0] == '%' && has_name && strchr(path + 1, '%') != NULL))
        return "variables are not expanded here; write the value, or ./ before this name";
    if (strncmp(path, CONFIG_FOLDER, strlen(CONFIG_FOLDER)) == 0)
        return CONFIG_FOLDER " works only in a regular file that --config names";
    if (strncasecmp(path, "file://", strlen("file://")) == 0)
        return "write the path without file://";
    if (isalpha((unsigned char)path[0]) && path[1] == ':' && (path[2] == '\\' || path[2] == '/'))
        return "this is a path of Windows; write it as Linux sees it, such as /mnt/c/...";
    return NULL;
}

static const char *expand_home(char **path)
{
    const char *home = getenv("HOME");
    char *expanded;

    if (strcmp(*path, "~") != 0 && strncmp(*path, "~/", 2) != 0) return NULL;
    if (home == NULL || home[0] != '/') return "HOME is not set, so write the whole path for ~";
    CHECK(asprintf(&expanded, "%s%s", home, *path + 1) > 0);
    free(*path);
    *path = expanded;
    return NULL;
}

static const char *clean_path(char **path, const char *given)
{
    struct stat about;
    const char *problem = expand_home(path);

    if (problem == NULL) problem = find_path_problem(*path);
    if (problem != NULL || strcmp(*path, given) == 0 || lstat(given, &about) != 0) return problem;
    return "ambiguous, because a file or folder has the ~, quotes or blanks in its name; rename it";
}

const char *pasted_clean(char **text, enum pasted_kind kind)
{
    char *given = *text;
    const char *problem = NULL;
    const struct bytes whole = {(const uint8_t *)given, strlen(given)};

    if (kind == PASTED_TEXT) return NULL;
    *text = kind == PASTED_LINE ? copy_of(without_around(whole, line_ends))
                                : pasted_trim(given, whole.len);
    if (kind != PASTED_LINE && strpbrk(*text, "\r\n") != NULL)
        problem = "has a line break inside; expected one line";
    else if (kind == PASTED_PATH)
        problem = clean_path(text, given);
    free(given);
    return problem;
}
