/* Preloaded into one program: a machine with so much room on its disk, a clock that is ahead, and a processor that
 * miscalculates signatures or digests. The test says how, in the file named by BAD_MACHINE. */
#include <sodium/crypto_generichash.h>
#include <sodium/crypto_sign_ed25519.h>
#include <sys/statvfs.h>
#include <time.h>

#include "common/format/format.h"
#include "tests/cluster/programs/preload.h"

static const volatile struct {
    uint64_t free_bytes;
    uint64_t ahead_seconds;
    uint64_t wrong_signatures; /* of headers */
    uint64_t wrong_digests;    /* of pre-blocks */
} * machine;

__attribute__((constructor)) static void open_machine(void)
{
    machine = preload_control("BAD_MACHINE", sizeof *machine);
}

int statvfs64(const char *path, struct statvfs64 *ret)
{
    NEXT(statvfs64);
    const int result = next(path, ret);

    if (result == 0) ret->f_bavail = machine->free_bytes / ret->f_frsize;
    return result;
}

/* Other libraries' constructors ask before ours has run. */
int clock_gettime(clockid_t clock, struct timespec *ret)
{
    NEXT(clock_gettime);
    const int result = next(clock, ret);

    if (clock == CLOCK_REALTIME && machine != NULL) ret->tv_sec += (time_t)machine->ahead_seconds;
    return result;
}

int crypto_sign_ed25519_detached(unsigned char *ret,
                                 unsigned long long *ret_len,
                                 const unsigned char *message,
                                 unsigned long long len,
                                 const unsigned char *key)
{
    NEXT(crypto_sign_ed25519_detached);
    const int result = next(ret, ret_len, message, len, key);

    if (machine->wrong_signatures && len > 0 && message[0] == SCOPE_HEADER) ret[0] ^= 1;
    return result;
}

int crypto_generichash(unsigned char *ret,
                       size_t ret_len,
                       const unsigned char *data,
                       unsigned long long len,
                       const unsigned char *key,
                       size_t key_len)
{
    NEXT(crypto_generichash);
    const int result = next(ret, ret_len, data, len, key, key_len);

    if (machine->wrong_digests && len == PREBLOCK_HEADER_BYTES && data[0] == PREBLOCK_VERSION)
        ret[0] ^= 1;
    return result;
}
