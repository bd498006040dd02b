/* Links the roots of uploads into groups, so that a copy needs one pin for a group, and lists the roots that cover all uploads.
 *
 * Every 32nd root of a group links the 31 before it, and the last one links all that are left. A single chain would need only
 * one pin, but Kubo reads everything below a root to pin it. This way it reads each page at most three times. */
#ifndef OBSERVER_IPFS_ROOTS_H
#define OBSERVER_IPFS_ROOTS_H

#include "common/config/config.h"
#include "observer/ipfs/car.h"

#define ROOTS_FANOUT   32u
#define ROOTS_OPEN_MAX (2 * (ROOTS_FANOUT - 1))

/* A group ends with the upload that reaches one of these. Kubo must read its pages, up to 256 MiB, within one call. */
#define ROOTS_GROUP_UPLOADS (ROOTS_FANOUT * ROOTS_FANOUT)
#define ROOTS_GROUP_PAGES   65536u

struct roots {
    uint64_t closed;  /* lines of the list that belong to earlier groups */
    uint32_t uploads; /* of the latest group */
    uint32_t pages;
    uint32_t count;
    struct digest open[ROOTS_OPEN_MAX]; /* its roots that no other links, oldest first */
};

/* Calls car_finish with the links that are due, and adds the new root. */
void roots_finish_car(struct roots *roots, struct car *car, uint64_t first, uint64_t last);

/* The open roots stay in the list for good, and the next upload begins a group. */
void roots_end_group(struct roots *roots);

/* Durably updates the list, ipfs-roots.txt in `directory`: a CID on each line. It can be repeated. ERR_IO with a line. */
enum status roots_write(struct roots *roots, const char *directory, struct error_line *error);

#endif
