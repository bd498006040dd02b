#include "consensus/node/l1/applied_file.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/config/config.h"

#define FILE_BYTES_MAX 64u
#define HEAD           "version 1\napplied "
#define REPLACED       "replaced\n"

static const char *path_of(char ret[PATH_MAX], const char *directory, namespace_t ns)
{
    snprintf(ret, PATH_MAX, "%s/applied-%u", directory, ns);
    return ret;
}

struct applied_file applied_file_read(const char *directory, namespace_t ns)
{
    struct error_line unused;
    struct text_file file;
    char path[PATH_MAX], digits[21];
    struct applied_file content = {0};

    if (text_file_read(&file, path_of(path, directory, ns), FILE_BYTES_MAX, false, &unused) != OK)
        return content;
    if (sscanf(file.text, HEAD "%20[0-9]", digits) == 1)
        content = (struct applied_file){strtoull(digits, NULL, 10),
                                        strstr(file.text, "\n" REPLACED) != NULL};
    text_file_free(&file);
    return content;
}

bool applied_file_write(const char *directory, namespace_t ns, struct applied_file content)
{
    char path[PATH_MAX], text[FILE_BYTES_MAX];
    struct error_line unused;
    const int len = snprintf(text, sizeof text, HEAD "%" PRIu64 "\n%s", content.applied,
                             content.is_replaced ? REPLACED : "");

    return file_replace(path_of(path, directory, ns), (struct bytes){(uint8_t *)text, (size_t)len},
                        &unused) == OK;
}
