/* The kernel of --mock-rollup when nobody packed one: it is packed here, for the committee of the mocks. It is that of this
 * build, or, under construction, one that was built with an application of its own (rollup-kernel/application/application.mk),
 * or one that knows nothing of DSN, which is wrapped first.
 * That one is originated anew at each start, and whenever its file has changed: it applies the certified transactions, and
 * what came through its bridge, from the first on. */
#ifndef DEVNET_MOCKS_MOCK_KERNEL_H
#define DEVNET_MOCKS_MOCK_KERNEL_H

#include "common/config/config.h"
#include "common/dev_files.h"
#include "rollup-kernel/host/host.h"

struct event_base;
struct mock_kernel;

/* Whether the file is a kernel that is not packed. */
bool mock_kernel_is_built(const char *kernel);

/* For a kernel that is not wrapped here. ERR_CONFIG with a line if one of these is set. */
enum status mock_kernel_refuse_wrapping(const char *setup,
                                        const struct wrap_flags *flags,
                                        struct error_line *error);

struct mock_kernel_source {
    const char *kernel;     /* as it was built; NULL: that of this build, which is written once */
    const char *parameters; /* of its application, in hex */
    const char *governance; /* KT1 address, or "" */
    uint32_t bridge_timeout;
    const char *setup;     /* file with the first values of a kernel that is wrapped here, or "" */
    const char *preimages; /* directory of the pages that it reveals, or "" */
    struct wrap_flags wrapping;
    bool is_custom; /* it links libdsn_kernel.a */
};

/* Writes the file `packed`. ERR_CONFIG or ERR_IO with a line. */
enum status mock_kernel_pack(bool *ret_is_wrapped,
                             const char *packed,
                             const struct mock_kernel_source *source,
                             const struct committee *committee,
                             struct config_namespace ns,
                             struct error_line *error);

/* From now on `on_changed` comes whenever the file `kernel` differs from `seen`, and soon again if it returns false. Never NULL. */
struct mock_kernel *mock_kernel_watch(struct event_base *base,
                                      const char *kernel,
                                      struct dev_stamp seen,
                                      bool (*on_changed)(void *context, struct dev_stamp now),
                                      void *context);
void mock_kernel_close(struct mock_kernel *watch); /* NULL is fine */

#endif
