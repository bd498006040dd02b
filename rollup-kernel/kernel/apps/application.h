/* An include path of release 5b4c319, kept for its applications. */
#ifndef KERNEL_APPS_APPLICATION_H
#define KERNEL_APPS_APPLICATION_H

#include "rollup-kernel/kernel/apps/builtin.h"

/* They list four callbacks by position, and struct application has gained a fifth. */
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"

#endif
