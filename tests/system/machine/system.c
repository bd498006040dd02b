/* What else a program asks of the system: random bytes, limits, memory, and what the machine lacks. */
#include <dlfcn.h>
#include <malloc.h>
#include <sched.h>
#include <sodium/crypto_shorthash.h>
#include <sodium/randombytes.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <unistd.h>

#include "tests/system/machine/descriptor.h"
#include "tests/system/machine/process.h"

/* ---- random bytes ---------------------------------------------------------------------------- */

static void fill_randomly(void *const ret_data, const size_t len)
{
    for (size_t done = 0; done < len; done += sizeof(uint64_t)) {
        const uint64_t word = random_u64(&process_self()->entropy);

        memcpy((uint8_t *)ret_data + done, &word, u64_min(sizeof word, len - done));
    }
}

static ssize_t get_random(void *ret_data, size_t len, unsigned flags)
{
    (void)flags;
    fill_randomly(ret_data, len);
    return (ssize_t)len;
}

static uint32_t draw_below(const uint32_t bound)
{
    return bound == 0 ? 0 : (uint32_t)random_below(&process_self()->entropy, bound);
}

static void draw_hash_key(unsigned char ret_key[crypto_shorthash_KEYBYTES])
{
    fill_randomly(ret_key, crypto_shorthash_KEYBYTES);
}

/* ---- limits and settings --------------------------------------------------------------------- */

static int get_limit(__rlimit_resource_t resource, struct rlimit64 *ret_limit)
{
    CHECK(resource == RLIMIT_NOFILE || resource == RLIMIT_CORE);
    *ret_limit = (struct rlimit64){DESCRIPTORS_MAX, DESCRIPTORS_MAX};
    return 0;
}

static int set_limit(__rlimit_resource_t resource, const struct rlimit64 *limit)
{
    (void)resource;
    return limit->rlim_cur <= DESCRIPTORS_MAX ? 0 : fail_with(EPERM);
}

static long get_setting(int name)
{
    CHECK(name == _SC_PAGESIZE);
    return 4096;
}

static int get_cores(pid_t id, size_t len, cpu_set_t *ret_cores)
{
    CHECK(id == 0);
    CPU_ZERO_S(len, ret_cores);
    for (size_t core = 0; core < 3; core++)
        CPU_SET_S(core, len, ret_cores);
    return 0;
}

static int set_priority(__priority_which_t which, id_t who, int priority)
{
    (void)which, (void)who, (void)priority;
    return 0;
}

static uid_t get_user(void)
{
    return 0;
}

/* ---- memory ---------------------------------------------------------------------------------- */

static int tune_allocator(int parameter, int value)
{
    (void)parameter, (void)value;
    return 1;
}

/* Huge pages would be cleared whole, although a simulated node touches little of them. */
static int advise_memory(void *address, size_t len, int advice)
{
    return advice == MADV_HUGEPAGE ? 0 : madvise(address, len, advice);
}

static void *map_memory(void *address, size_t len, int access, int flags, int fd, off64_t offset)
{
    CHECK((flags & MAP_ANONYMOUS) != 0);
    return mmap64(address, len, access, flags | MAP_NORESERVE, fd, offset);
}

/* ---- what the machine lacks ------------------------------------------------------------------ */

/* Programs look up only optional parts of gRPC's inside. */
static void *find_symbol(void *handle, const char *name)
{
    (void)handle, (void)name;
    return NULL;
}

static pid_t refuse_fork(void)
{
    return fail_with(ENOSYS);
}

static int refuse_spawn(pid_t *ret_id,
                        const char *program,
                        const posix_spawn_file_actions_t *actions,
                        const posix_spawnattr_t *attributes,
                        char *const arguments[],
                        char *const variables[])
{
    (void)ret_id, (void)program, (void)actions, (void)attributes, (void)arguments, (void)variables;
    return ENOENT;
}

static _Noreturn void fail_as_unsupported(void)
{
    sim_fail("%s makes a call that the machine does not have", process_self()->name);
}

/* Only the code that starts and ends other programs makes these calls. */
#define UNSUPPORTED(name)                                                              \
    void seam_of_##name(void) __asm__("__wrap_" #name) __attribute__((alias("fail_as_" \
                                                                            "unsupported")))
UNSUPPORTED(dup2);
UNSUPPORTED(execve);
UNSUPPORTED(execvpe);
UNSUPPORTED(getppid);
UNSUPPORTED(kill);
UNSUPPORTED(memfd_create);
UNSUPPORTED(prctl);
UNSUPPORTED(setitimer);
UNSUPPORTED(setpgid);
UNSUPPORTED(setsid);
UNSUPPORTED(syscall);
UNSUPPORTED(wait);
UNSUPPORTED(waitpid);

/* Only `dsn dev` makes these. */
UNSUPPORTED(fts64_close);
UNSUPPORTED(fts64_open);
UNSUPPORTED(fts64_read);
UNSUPPORTED(fts64_set);
UNSUPPORTED(msync);
UNSUPPORTED(sendfile64);
UNSUPPORTED(truncate64);

SIM_SEAM(crypto_shorthash_keygen, draw_hash_key);
SIM_SEAM(dlsym, find_symbol);
SIM_SEAM(fork, refuse_fork);
SIM_SEAM(geteuid, get_user);
SIM_SEAM(getrandom, get_random);
SIM_SEAM(getrlimit64, get_limit);
SIM_SEAM(madvise, advise_memory);
SIM_SEAM(mallopt, tune_allocator);
SIM_SEAM(mmap64, map_memory);
SIM_SEAM(posix_spawnp, refuse_spawn);
SIM_SEAM(randombytes_buf, fill_randomly);
SIM_SEAM(randombytes_uniform, draw_below);
SIM_SEAM(sched_getaffinity, get_cores);
SIM_SEAM(setpriority, set_priority);
SIM_SEAM(setrlimit64, set_limit);
SIM_SEAM(sysconf, get_setting);
