/* The state that one read sees. The optimistic state is whole. The state of a finalized block begins empty: a function that needs
 * a part of it records that need and fails, and the caller fetches the part and calls the function again. So both kinds of read run
 * the same code.
 *
 * While `need` is not ROWS_NEED_NOTHING, no result of this module means anything. */
#ifndef SEQUENCER_ROWS_STORAGE_H
#define SEQUENCER_ROWS_STORAGE_H

#include <jansson.h>

#include "rollup-kernel/host/host.h"

#define ROWS_PATH_BYTES (DURABLE_PATH_BYTES_MAX + 1u)

enum rows_need {
    ROWS_NEED_NOTHING,
    ROWS_NEED_VALUE,
    ROWS_NEED_NAMES,
    ROWS_NEED_ANY_NAME, /* one of the names is enough */
};

struct rows_storage {
    const char *prefix;          /* of the kernel's paths */
    const struct durable *whole; /* or NULL, and then the rest counts */

    struct durable *values;
    struct durable *absent; /* has a value where the state has none */
    struct durable
        *names;     /* has a value at each directory that was given, and at each of its names */
    uint32_t given; /* values, absent ones included */
    size_t given_bytes;

    enum rows_need need;
    char needed[ROWS_PATH_BYTES];
};

/* `whole` is NULL for a state that must be fetched. It and the prefix outlive the storage. */
void rows_storage_open(struct rows_storage *ret_storage,
                       const struct durable *whole,
                       const char *prefix);
void rows_storage_close(struct rows_storage *storage);

/* The prefix and then the format's text. False if that is no path of durable storage. */
bool rows_storage_path(char ret_path[ROWS_PATH_BYTES],
                       const struct rows_storage *storage,
                       const char *format,
                       ...) __attribute__((format(printf, 3, 4)));

/* False if there is no value at the path, which must be valid. The view lasts until the next rows_storage_give. */
bool rows_storage_value(struct bytes *ret_value, struct rows_storage *storage, const char *path);

/* A tree in which the path has the names that it has in the state, apart from the empty one. */
const struct durable *rows_storage_names(struct rows_storage *storage,
                                         const char *path,
                                         enum rows_need need);

/* Meets the need with a rollup node's answer: hex or null for a value, and an array for names. False if it has another form. */
bool rows_storage_give(struct rows_storage *storage, const json_t *answer);

/* Meets ROWS_NEED_ANY_NAME from a later state, whose old rows the earlier one has too. False if it has none. */
bool rows_storage_give_name(struct rows_storage *storage, const struct durable *later);

/* How many names under the path sort before `last` or equal it. */
size_t rows_names_until(const struct durable *tree, struct bytes path, struct bytes last);

#endif
