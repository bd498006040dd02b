/* An include path of release 5b4c319, kept for its applications. */
#ifndef COMMON_BCS_H
#define COMMON_BCS_H

#include "common/format/format.h"

#endif
