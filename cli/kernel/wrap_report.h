/* What dsn kernel wrap tells about a kernel that it has written. */
#ifndef CLI_KERNEL_WRAP_REPORT_H
#define CLI_KERNEL_WRAP_REPORT_H

#include "rollup-kernel/host/host.h"

struct wrap_report {
    const char *output;
    struct bytes guest;
    struct bytes wrapped;
    struct wrap_request request;
    bool measures_pace;
};

/* Prints on stdout. The pace is measured in a child process, whose time and memory are limited. */
void wrap_report_print(const struct wrap_report *report);

#endif
