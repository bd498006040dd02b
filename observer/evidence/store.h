/* DATA/evidence/KEY.json: the first conflict of each key, for at most CONFLICTS_MAX keys. One conflict takes the whole
 * bond, so a member cannot fill the disk by equivocating. Nothing is deleted. */
#ifndef OBSERVER_EVIDENCE_STORE_H
#define OBSERVER_EVIDENCE_STORE_H

#include "proto/bond/bond.h"

struct conflict_store {
    const char *data_dir;
    json_t *list;  /* of conflict_json */
    json_t *saved; /* by key: whether its file is durable */
};

/* A file that is no valid evidence is logged and skipped. ERR_IO with a line; close the store in any case. */
enum status conflict_store_open(struct conflict_store *ret,
                                const char *data_dir,
                                const struct digest *network,
                                struct error_line *error);
void conflict_store_close(struct conflict_store *store);

/* A failed write is logged, and the key's next conflict is written instead. The list has the key either way. */
void conflict_store_add(struct conflict_store *store, const struct conflict *conflict);

#endif
