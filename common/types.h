/* An include path of release 5b4c319, kept for its applications. */
#ifndef COMMON_TYPES_H
#define COMMON_TYPES_H

#include "common/format/format.h"

#endif
