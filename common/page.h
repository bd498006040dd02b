/* An include path of release 5b4c319, kept for its applications. */
#ifndef COMMON_PAGE_H
#define COMMON_PAGE_H

#include "common/format/format.h"

#endif
