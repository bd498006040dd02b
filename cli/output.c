#include "cli/output.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/file.h"
#include "common/file_draft.h"
#include "common/membership/membership.h"

/* What is read of an existing file. Motions and proposals fit whole. */
#define HEAD_BYTES MOTION_BYTES_MAX

static bool starts_with(struct bytes head, const char *prefix, size_t len)
{
    return head.len >= len && memcmp(head.data, prefix, len) == 0;
}

static bool is_motion(struct bytes head)
{
    struct reader reader = reader_make(head.data, head.len);
    struct motion motion;

    motion_decode(&motion, &reader);
    return reader_done(&reader);
}

static bool is_proposal(struct bytes head)
{
    struct error_line ignored;
    json_t *json = text_json_parse(head, 0, "", &ignored);
    const bool is = json_is_string(json_object_get(json, "body")) &&
                    json_is_object(json_object_get(json, "signatures"));

    json_decref(json);
    return is;
}

static bool is_kernel(struct bytes head)
{
    return starts_with(head, "\0asm", 4);
}

static bool is_library(struct bytes head)
{
    return starts_with(head, "\177ELF", 4);
}

/* The header line, or a first line of five numbers. */
static bool is_times(struct bytes head)
{
    size_t commas = 0;

    if (starts_with(head, "sent_ms,", strlen("sent_ms,"))) return true;
    for (size_t i = 0; i < head.len && head.data[i] != '\n'; i++) {
        if (head.data[i] == ',')
            commas++;
        else if (head.data[i] < '0' || head.data[i] > '9')
            return false;
    }
    return commas == 4;
}

static const struct {
    const char *name;
    bool (*matches)(struct bytes head);
} kinds[] = {
    [OUTPUT_MOTION] = {"a motion", is_motion},
    [OUTPUT_PROPOSAL] = {"a settings or upgrade proposal", is_proposal},
    [OUTPUT_KERNEL] = {"a WebAssembly kernel", is_kernel},
    [OUTPUT_LIBRARY] = {"a compiled kernel", is_library},
    [OUTPUT_TIMES] = {"a CSV file of dsn-listener", is_times},
};

enum status output_check(const char *flag,
                         const char *path,
                         enum output_kind kind,
                         struct error_line *error)
{
    static uint8_t head[HEAD_BYTES];
    struct stat found;

    if (stat(path, &found) != 0 || !S_ISREG(found.st_mode) || found.st_size == 0) return OK;
    size_t len;
    if (!file_read(head, &len, sizeof head, path))
        return error_line_set(error, ERR_CONFIG, "%s: %s: exists and cannot be read: %s", flag,
                              path, strerror(errno));
    if (kinds[kind].matches((struct bytes){head, len})) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "%s: %s: exists and is not %s; choose another name or remove it", flag,
                          path, kinds[kind].name);
}

FILE *output_create(const char *path, struct error_line *error)
{
    FILE *file = fopen(path, "abe");
    struct stat found;

    if (file == NULL) {
        (void)error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
        return NULL;
    }
    if (fstat(fileno(file), &found) != 0 || !S_ISREG(found.st_mode)) return file;
    if (!file_lock_at(fileno(file), path))
        (void)error_line_set(error, ERR_IO, "%s: another process is writing it", path);
    else if (ftruncate(fileno(file), 0) != 0)
        (void)error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
    else
        return file;
    (void)fclose(file);
    return NULL;
}

static enum status write_in_place(const char *path, struct bytes content, struct error_line *error)
{
    FILE *file = output_create(path, error);

    if (file == NULL) return ERR_IO;
    const bool is_whole = fwrite(content.data, 1, content.len, file) == content.len;
    if (fclose(file) == 0 && is_whole) return OK;
    return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
}

enum status output_write(const char *path,
                         enum output_kind kind,
                         struct bytes content,
                         struct error_line *error)
{
    const enum status status = output_check("--output", path, kind, error);
    struct stat found;

    if (status != OK) return status;
    /* A rename would replace the link or the device itself, such as /dev/stdout. */
    if (lstat(path, &found) == 0 && !S_ISREG(found.st_mode))
        return write_in_place(path, content, error);
    return file_replace(path, content, error);
}
