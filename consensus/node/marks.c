#include "consensus/node/marks.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#define FORM           "from %" PRIu64 "\nnext %" PRIu64 "\nforgot %d\n"
#define FILE_BYTES_MAX 100u

enum status marks_read(struct marks *ret, const char *directory, struct error_line *error)
{
    struct text_file file;
    char path[PATH_MAX];
    int forgot = 0;

    snprintf(path, sizeof path, "%s/epochs", directory);
    if (access(path, F_OK) != 0) return ERR_NOT_FOUND;
    if (text_file_read(&file, path, FILE_BYTES_MAX, false, error) != OK) return ERR_IO;
    const int count = sscanf(file.text, FORM, &ret->from, &ret->next, &forgot);
    text_file_free(&file);
    ret->forgot = forgot != 0;
    return count == 3
               ? OK
               : error_line_set(error, ERR_CORRUPT, "%s: corrupt, start with --rejoin", path);
}

enum status marks_write(const struct marks *marks, const char *directory, struct error_line *error)
{
    char path[PATH_MAX], text[FILE_BYTES_MAX];

    snprintf(path, sizeof path, "%s/epochs", directory);
    snprintf(text, sizeof text, FORM, marks->from, marks->next, marks->forgot);
    return file_replace(path, (struct bytes){(uint8_t *)text, strlen(text)}, error);
}
