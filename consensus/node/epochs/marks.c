/* Version 1 has the first three lines. Version 2 adds its number, and a line for each open epoch. */
#include "consensus/node/epochs/marks.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#define VERSION        2u
#define FORM           "from %" PRIu64 "\nnext %" PRIu64 "\nforgot %d\nversion %u\n"
#define OPEN_FORM      "open %" PRIu64 "\n"
#define FILE_BYTES_MAX (100u + MARKS_OPEN_MAX * 26u)

/* Version 1 carries over between consecutive epochs, as long as they run. */
static void assume_open(struct marks *marks)
{
    for (uint64_t number = u64_max(marks->from, u64_minus(marks->next, EPOCHS_RUNNING + 1));
         number < marks->next; number++)
        marks->open[marks->open_count++] = number;
}

static bool read_open(struct marks *marks, const char *text)
{
    for (uint64_t number, least = 0; *text != '\0'; least = number + 1) {
        int len = 0;

        if (sscanf(text, OPEN_FORM "%n", &number, &len) != 1 || number < least ||
            number >= marks->next || marks->open_count == MARKS_OPEN_MAX)
            return false;
        marks->open[marks->open_count++] = number;
        text += len;
    }
    return true;
}

enum status marks_read(struct marks *ret, const char *directory, struct error_line *error)
{
    struct text_file file;
    char path[PATH_MAX];
    unsigned version = 1;
    int forgot = 0, len = 0;

    snprintf(path, sizeof path, "%s/epochs", directory);
    if (access(path, F_OK) != 0) return ERR_NOT_FOUND;
    if (text_file_read(&file, path, FILE_BYTES_MAX, false, error) != OK) return ERR_IO;
    *ret = (struct marks){0};
    const int count = sscanf(file.text, FORM "%n", &ret->from, &ret->next, &forgot, &version, &len);
    const bool is_valid = count == 3 || (count == 4 && read_open(ret, file.text + len));
    text_file_free(&file);
    ret->forgot = forgot != 0;
    if (count == 3) assume_open(ret);
    if (version > VERSION)
        return error_line_set(error, ERR_CONFIG,
                              "%s: has version %u, and this program reads up to %u; upgrade it",
                              path, version, VERSION);
    return is_valid ? OK
                    : error_line_set(error, ERR_CORRUPT, "%s: corrupt, start with --rejoin", path);
}

enum status marks_write(const struct marks *marks, const char *directory, struct error_line *error)
{
    char path[PATH_MAX], text[FILE_BYTES_MAX];
    size_t len =
        (size_t)snprintf(text, sizeof text, FORM, marks->from, marks->next, marks->forgot, VERSION);

    for (uint32_t i = 0; i < marks->open_count; i++)
        len += (size_t)snprintf(text + len, sizeof text - len, OPEN_FORM, marks->open[i]);
    snprintf(path, sizeof path, "%s/epochs", directory);
    return file_replace(path, (struct bytes){(uint8_t *)text, len}, error);
}
