/* The file that says what a data directory holds, in which format version, and for which network:
 *
 *     {"kind": "archive", "version": 1, "network": HEX, "epoch": 0, "committee": HEX}
 *
 * `committee` is the digest of the committee of `epoch`, the first that the writer knew. A reader that does not know that
 * epoch, because its committee file is a later one, compares `network` alone.
 * Above namespace 0, the kind names the lineage's namespace: "archive of namespace 3". */
#ifndef COMMON_CONFIG_DIRECTORY_LABEL_H
#define COMMON_CONFIG_DIRECTORY_LABEL_H

#include "common/config/network_name.h"

#define DIRECTORY_LABEL_FILE "label.json"

struct directory_label {
    const char *directory;
    const char *kind;
    uint32_t version;
    const struct lineage *lineage;
};

/* Changes nothing. ERR_NOT_FOUND, without a line: there is no label. With a line: ERR_CONFIG for another kind, namespace, version or
 * network, ERR_CORRUPT or ERR_IO for a label that cannot be read. */
enum status directory_label_check(const struct directory_label *expected, struct error_line *error);

/* Durably, into a directory that exists. ERR_IO with a line. */
enum status directory_label_write(const struct directory_label *label, struct error_line *error);

/* The same format, for the label of one file among others. */
struct label_file {
    const char *path;
    const char *kind;
    uint32_t version;
};

/* As the two above, but the caller compares the network. */
enum status label_file_read(struct network_name *ret,
                            const struct label_file *label,
                            struct error_line *error);
enum status label_file_write(const struct label_file *label,
                             const struct network_name *name,
                             struct error_line *error);

/* For the digest, in hex, by which another program names its first committee: true when it is of no epoch of this lineage.
 * False when that cannot be told: `hex` is NULL, or the lineage does not begin with epoch 0. */
bool committee_hex_is_foreign(const struct lineage *lineage, const char *hex);

/* For a directory without a label (directory_owner.c). ERR_CONFIG with a line if the names in it are a member's. With `is_strict`
 * also if they are another program's, with which none would collide. `kind` is what the caller wants to write, such as "an archive". */
enum status directory_owner_check(const char *directory,
                                  const char *kind,
                                  bool is_strict,
                                  struct error_line *error);

#endif
