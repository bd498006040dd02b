/* An include path of release 5b4c319, kept for its applications. */
#ifndef COMMON_BATCH_H
#define COMMON_BATCH_H

#include "common/format/format.h"

#endif
