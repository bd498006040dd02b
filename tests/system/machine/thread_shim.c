#include "tests/system/machine/thread_shim.h"

#include "tests/system/machine/machine.h"

static int create(pthread_t *ret_id,
                  const pthread_attr_t *attributes,
                  void *(*main)(void *),
                  void *argument)
{
    return sim_thread_create(ret_id, attributes, main, argument);
}

SIM_SEAM(pthread_create, create);
