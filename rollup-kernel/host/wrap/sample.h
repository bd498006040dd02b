/* Runs a wrapped kernel on this machine, to see what a level of its guest takes. */
#ifndef HOST_WRAP_SAMPLE_H
#define HOST_WRAP_SAMPLE_H

#include "common/config/config.h"

/* Of the guest's second level with one message, since the first often initializes its storage. */
struct wrap_sample {
    uint64_t runs;
    uint64_t traps;
    uint64_t work;    /* steps, as an L1 level is charged for them */
    bool is_finished; /* otherwise the numbers are of the part that ran */
};

/* `wrapped` is neither packed nor made for leaving. Compiling it takes seconds for each megabyte. The guest gets empty
 * preimages. ERR_IO with a line if the kernel does not run. A run can take Tezos' whole limit and cannot be interrupted, so
 * `before_run` is called when the kernel is compiled and a run begins. */
enum status wrap_sample(struct wrap_sample *ret_sample,
                        struct bytes wrapped,
                        void (*before_run)(void),
                        struct error_line *error);

/* The least time between pre-blocks at which Octez keeps up with such levels, in milliseconds. */
uint64_t wrap_sample_delay_ms(const struct wrap_sample *sample, size_t wrapped_bytes);

#endif
