/* What the parts of wrap_read_setup share. docs/reference/wrapping.md has the rules, and common/wrapped/wrapped.h the encoding. */
#ifndef HOST_WRAP_SETUP_H
#define HOST_WRAP_SETUP_H

#include <jansson.h>

#include "rollup-kernel/host/wrap/wrap.h"

/* Pages that all reveals of a file may read. A small tree can name one page millions of times. */
#define SETUP_PAGES_MAX 100000u

#define SETUP_EMPTY     ((struct bytes){(const uint8_t *)"", 0})

#define SETUP_RULES_MAX 64u

/* A line of the guest's section dsn.setup. */
struct setup_rule {
    char path[241]; /* # stands for a lowercase hex digit */
    char need[241]; /* required, optional, a path that must be set before, or PATH=HEX */
    bool is_number;
    uint32_t line;        /* of its last set, or 0 */
    uint64_t least, most; /* of the number, or else of the length */
};

/* Without any, a setup may write whatever it likes. */
struct setup_rules {
    struct setup_rule items[SETUP_RULES_MAX];
    size_t count;
    json_t *seen; /* the paths that were set, with their bytes */
};

struct setup_reader {
    const char *file;
    const char *preimages;
    struct writer encoded;
    struct setup_rules rules;
    uint32_t pages;
    uint32_t outside_line; /* of the first key that the installer ignores, or 0 */
    struct error_line *warning;
    struct error_line *error;
};

/* ERR_CONFIG with a line unless the wrapper can carry out the encoded setup. */
enum status setup_check(struct bytes setup, struct error_line *error);

/* NULL if a setup may change `path`, or else why not. */
const char *setup_check_path(struct bytes path);

/* The paths must have been checked. setup_add_set returns false unless `digits` is hex. */
bool setup_add_set(struct writer *encoded, struct bytes path, struct bytes digits);
void setup_add_move(struct writer *encoded, struct bytes from, struct bytes to);

/* Adds a set of the content below the page `root`. The line of a failure does not name the setup file. */
enum status setup_add_reveal(struct setup_reader *reader,
                             struct bytes path,
                             const uint8_t root[PAGE_HASH_BYTES],
                             struct error_line *error);

/* Before the file, for each of its sets, and after it. Each failure comes with a line. */
enum status setup_rules_read(struct setup_reader *reader, struct bytes guest);
enum status setup_rules_check(struct setup_reader *reader,
                              uint32_t line,
                              struct bytes path,
                              struct bytes value);
enum status setup_rules_finish(const struct setup_reader *reader);

/* As the installer reads it, with the differences that the manual lists. */
enum status setup_read_yaml(struct setup_reader *reader, struct bytes text);

#endif
