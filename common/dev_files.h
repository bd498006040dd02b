/* The files in a sequencer's data directory through which --mock-rollup and `dsn dev` work together. Numbers are little-endian. */
#ifndef COMMON_DEV_FILES_H
#define COMMON_DEV_FILES_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>

/* The simulated L1's deposits and other transfers. */
#define DEV_FILE_TRANSFERS "transfers.log"

/* version u32 (1) | changes u32 | digest of the packed kernel 32 | rewinds u32. The sequencer replaces it in each run,
 * before it serves. */
#define DEV_FILE_REPLAYS "replays"

/* time u64 in ms. `dsn dev` has cut the history after a pre-block of that time. The next run drops what is later, and this file. */
#define DEV_FILE_REWOUND "rewound"

/* Changes whenever a file is written or replaced. All zeros: there is no such file. */
struct dev_stamp {
    uint64_t inode, bytes, modified_ns;
};

static inline struct dev_stamp dev_stamp_of(const char *path)
{
    struct stat about;

    if (stat(path, &about) != 0) return (struct dev_stamp){0};
    return (struct dev_stamp){about.st_ino, (uint64_t)about.st_size,
                              (uint64_t)about.st_mtim.tv_sec * 1000000000u +
                                  (uint64_t)about.st_mtim.tv_nsec};
}

static inline bool dev_stamp_equal(struct dev_stamp a, struct dev_stamp b)
{
    return a.inode == b.inode && a.bytes == b.bytes && a.modified_ns == b.modified_ns;
}

/* A struct dev_watched: the last --kernel file that the sequencer has dealt with. Each run replaces it before it serves, or deletes it
 * if it does not watch that file. So it never outlasts a run, and needs no version. */
#define DEV_FILE_WATCHED "watched"

struct dev_watched {
    struct dev_stamp kernel;
    uint64_t is_refused; /* the kernel before it still runs */
};

#endif
