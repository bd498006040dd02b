/* A network as its users know it: committee.json of the first epoch, which never changes, and the handovers since
 * (common/lineage.h), which are kept beside it as committee.json.handovers and which any member tells. */
#ifndef COMMON_MEMBERSHIP_NETWORK_H
#define COMMON_MEMBERSHIP_NETWORK_H

#include "common/lineage.h"
#include "common/membership/committee_file.h"

#define HANDOVERS_SUFFIX ".handovers"

/* The same in the directory of a node, or of an observer. */
#define HANDOVERS_FILE "handovers"

/* Large: on the heap or static. */
struct network {
    struct committee_file first;
    struct committee_file newest; /* as of the last call below */
    struct lineage *lineage;
};

/* Reads committee.json, and the handovers beside it if there are any. Errors of committee_file_load and network_read;
 * to be closed in any case. */
enum status network_load(struct network *ret, const char *path, struct error_line *error);
void network_close(struct network *network);

/* Adds the handovers of a file, which need not exist. ERR_IO; ERR_CONFIG: they are not this network's. */
enum status network_read(struct network *network, const char *path, struct error_line *error);

/* Writes all handovers. ERR_IO. */
enum status network_write(const struct network *network,
                          const char *path,
                          struct error_line *error);

/* The file of a known epoch. Errors of committee_file_parse: only a later version can have certified such a one. */
enum status network_file(struct committee_file *ret,
                         const struct network *network,
                         uint64_t epoch,
                         struct error_line *error);

/* After handovers were added to the lineage: `newest` follows. Errors of network_file. */
enum status network_refresh(struct network *network, struct error_line *error);

/* A node needs the handovers of all namespaces, while a reader's file may have those of one. ERR_CONFIG. */
enum status network_check_whole(const struct network *network, struct error_line *error);

/* Asks the newest members known for later handovers, until those of stake V, or all that answer, know of none. Blocks.
 * ERR_IO: nobody answers. */
enum status network_ask(struct network *network, struct error_line *error);

#endif
