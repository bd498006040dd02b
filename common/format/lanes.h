/* format.h leaves this header out, because applications include format.h and may have a LANES_MAX of their own. */
#ifndef COMMON_FORMAT_LANES_H
#define COMMON_FORMAT_LANES_H

/* Interleaved DAGs of an epoch (docs/spec/lanes.md). */
#define LANES_MAX 4u

#endif
