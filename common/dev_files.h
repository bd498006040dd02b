/* The files in a sequencer's data directory through which --mock-rollup and `dsn dev` work together. Numbers are little-endian. */
#ifndef COMMON_DEV_FILES_H
#define COMMON_DEV_FILES_H

/* The simulated L1's deposits and other transfers. */
#define DEV_FILE_TRANSFERS "transfers.log"

/* version u32 (1) | changes u32 | digest of the packed kernel 32 | rewinds u32. The sequencer replaces it in each run,
 * before it serves. */
#define DEV_FILE_REPLAYS "replays"

/* time u64 in ms. `dsn dev` has cut the history after a pre-block of that time. The next run drops what is later, and this file. */
#define DEV_FILE_REWOUND "rewound"

#endif
