/* Prints the CPU time that the plain kernel takes in the engine: to start, for an empty level, to
 * check a certificate of seven members, and to apply 1,000 transactions of up to 200 bytes. */
#include <stdio.h>
#include <time.h>

#include "tests/kernel/rig.h"

#define PREBLOCKS 60u

static struct rig rig;

static double cpu_us(void)
{
    struct timespec now;

    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    return (double)now.tv_sec * 1e6 + (double)now.tv_nsec / 1e3;
}

static double level_us(void)
{
    rig_begin(&rig);
    const double start = cpu_us();
    const enum pvm_result result = pvm_finish(rig.pvm);
    const double took = cpu_us() - start;
    const bool agrees = rig_end(&rig);

    CHECK(result == PVM_LEVEL_DONE);
    CHECK(agrees);
    return took;
}

int main(void)
{
    struct chain chain;
    uint64_t random = 1;
    double empty = 0, certificate = 0, transactions = 0;

    chain_open(&chain, 1, 7);
    const double before = cpu_us();
    rig_open(&rig, &chain, MODEL_COUNTER, 0, NULL);
    level_us();
    const double start = cpu_us() - before;

    for (uint64_t index = 1; index <= PREBLOCKS; index++) {
        struct chain_batch batch;

        batch_random(&batch, &random, 1000, 200);
        chain_append(&chain, &batch, 1, 0);
        empty += level_us();
        rig_headers(&rig, index, index);
        certificate += level_us();
        rig_pages(&rig, index);
        transactions += level_us();
    }
    CHECK(rig.model.applied == PREBLOCKS);
    printf("start %.0f us, empty level %.0f us, certificate %.0f us, transactions %.0f us\n", start,
           empty / PREBLOCKS, certificate / PREBLOCKS, transactions / PREBLOCKS);
    rig_close(&rig);
    chain_close(&chain);
    return 0;
}
