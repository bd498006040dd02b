#include "sequencer/spending.h"

#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/json_parse.h"

#define FILE_BYTES_MAX 16384u

static bool read_periods(struct spending *ret, const json_t *fees)
{
    if (!json_is_array(fees) || json_array_size(fees) > PRESSURE_PERIODS) return false;
    for (; ret->count < json_array_size(fees); ret->count++) {
        json_int_t at_s, estimated, posted;

        if (json_unpack(json_array_get(fees, ret->count), "[III!]", &at_s, &estimated, &posted) !=
                0 ||
            at_s < 0 || estimated < 0 || posted < 0)
            return false;
        ret->periods[ret->count] = (struct pressure_spent){(uint64_t)at_s * 1000000,
                                                           (uint64_t)estimated, (uint64_t)posted};
    }
    return true;
}

enum status spending_read(struct spending *ret, const char *path, struct error_line *error)
{
    struct text_file file;

    ret->count = 0;
    if (access(path, F_OK) != 0 && errno == ENOENT) return OK;
    const enum status status = text_file_read(&file, path, FILE_BYTES_MAX, false, error);
    if (status != OK) return status;
    json_t *json = json_parse(NULL, (struct bytes){(const uint8_t *)file.text, file.len}, 0);
    const bool is_good = json_integer_value(json_object_get(json, "version")) == SPENDING_VERSION &&
                         read_periods(ret, json_object_get(json, "fees"));
    json_decref(json);
    text_file_free(&file);
    if (is_good) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "%s: damaged, or of a later release; delete it to start a new fee budget",
                          path);
}

enum status spending_write(const struct spending *spending,
                           const char *path,
                           struct error_line *error)
{
    json_t *fees = json_array();

    for (uint32_t i = 0; i < spending->count; i++) {
        const struct pressure_spent *spent = &spending->periods[i];

        json_array_append_new(fees, json_pack("[III]", (json_int_t)(spent->at_us / 1000000),
                                              (json_int_t)spent->estimated_mutez,
                                              (json_int_t)spent->posted_mutez));
    }
    json_t *json = json_pack("{s:i, s:o}", "version", SPENDING_VERSION, "fees", fees);
    char *text = json_dumps(json, 0);
    CHECK(text != NULL);
    const enum status status = file_replace(path, text_view(text), error);
    free(text);
    json_decref(json);
    return status;
}
