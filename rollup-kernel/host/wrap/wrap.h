/* The merger: makes one kernel of the wrapper and any other kernel, the guest. README.md has the design. */
#ifndef HOST_WRAP_WRAP_H
#define HOST_WRAP_WRAP_H

#include "common/config/config.h"
#include "common/wrapped/wrapped.h"

/* Of the buffer for the result. Packing needs the rest of 16 MiB. */
#define WRAP_BYTES_MAX (((size_t)16 << 20) - 16384)

/* About an eighth of the ticks that Tezos allows for a run. */
#define WRAP_STEPS_MAX UINT64_C(1000000000000)

/* As in struct wrapped_options. */
struct wrap_request {
    uint32_t flags;
    uint64_t steps; /* from 1 to WRAP_STEPS_MAX */
    uint32_t level_seconds;
    struct bytes setup; /* encoded */
};

/* The wrapped kernel, from malloc. The same arguments give the same bytes. Each failure comes with a line:
 *
 *   ERR_MALFORMED  a rollup would refuse the guest     ERR_CONFLICT  it is wrapped already, or an installer
 *   ERR_TOO_LARGE  it exceeds a limit of the merger    ERR_CORRUPT   the engine refuses the result
 *   ERR_CONFIG     the request is wrong */
enum status wrap_kernel(uint8_t **ret_wrapped,
                        size_t *ret_len,
                        struct bytes guest,
                        const struct wrap_request *request,
                        struct error_line *error);

#define WRAP_SETUP_WARNINGS 3u

struct wrap_setup {
    uint8_t *data; /* encoded, from malloc */
    size_t len;
    struct error_line warnings[WRAP_SETUP_WARNINGS]; /* for the user, unless empty */
};

/* Reads a setup file of Tezos' smart-rollup-installer. `preimages` is the directory with the pages that it reveals, or "". The
 * file must follow the rules that `guest` declares, if any. The line of a failure starts with `file`. */
enum status wrap_read_setup(struct wrap_setup *ret_setup,
                            const char *file,
                            const char *preimages,
                            struct bytes guest,
                            struct error_line *error);

/* Whether that is a wrapped kernel whose setup only sets values below `top`. Takes any bytes. */
bool wrap_setup_stays_below(struct bytes wrapped, const char *top);

#define WRAP_IMPORTS_MAX 32u

/* Host functions, each once. The names are views into the guest. */
struct wrap_imports {
    struct bytes names[WRAP_IMPORTS_MAX];
    size_t count;
};

/* Only for a guest that wrap_kernel has accepted. */
void wrap_list_imports(struct wrap_imports *ret_imports, struct bytes guest);
bool wrap_has_import(const struct wrap_imports *imports, const char *name);

#endif
