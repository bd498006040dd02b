#include "tests/system/machine/program.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <link.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include "tests/system/machine/machine.h"

struct program_copy {
    char *name;
    char path[PATH_MAX];
    void *handle; /* NULL: not loaded */
    size_t thread_local_bytes;
    bool is_taken;
    struct program_copy *next;
};

static const char *programs_directory = SIM_PROGRAMS_DIRECTORY;
static struct program_copy *copies;

/* Loading the libraries that a program names takes longer than a short seed, so the children of a
 * fork inherit them. */
static void load_libraries_of(const char *path)
{
    void *handle = dlopen(path, RTLD_LAZY | RTLD_LOCAL);

    if (handle == NULL) sim_fail("%s", dlerror());
}

void sim_load_programs(const char *directory)
{
    char pattern[PATH_MAX];
    glob_t found;

    if (directory != NULL) programs_directory = strdup(directory);
    (void)snprintf(pattern, sizeof pattern, "%s/*.so", programs_directory);
    if (glob(pattern, 0, NULL, &found) != 0) sim_fail("%s: no programs", programs_directory);
    for (size_t i = 0; i < found.gl_pathc; i++)
        load_libraries_of(found.gl_pathv[i]);
    globfree(&found);
}

const char *sim_programs_directory(void)
{
    return programs_directory;
}

/* In memory, unless SIM_COPIES names a directory: perf finds symbols only in files that stay. */
static int create_file(struct program_copy *copy)
{
    const char *directory = getenv("SIM_COPIES");

    if (directory != NULL) {
        (void)snprintf(copy->path, sizeof copy->path, "%s/%s.XXXXXX", directory, copy->name);
        return mkstemp(copy->path);
    }
    const int fd = memfd_create(copy->name, MFD_CLOEXEC);
    (void)snprintf(copy->path, sizeof copy->path, "/proc/%d/fd/%d", getpid(), fd);
    return fd;
}

static struct program_copy *make_copy(const char *name)
{
    struct program_copy *copy = sim_allocate(sizeof *copy);
    char original[PATH_MAX];
    ssize_t sent;

    (void)snprintf(original, sizeof original, "%s/%s.so", programs_directory, name);
    copy->name = strdup(name);
    const int from = open(original, O_RDONLY | O_CLOEXEC);
    if (from < 0) sim_fail("%s: no such program", original);
    const int to = create_file(copy);
    if (to < 0) sim_fail("%s: cannot be created", copy->path);
    while ((sent = sendfile(to, from, NULL, INT_MAX / 2)) > 0)
        continue;
    CHECK(sent == 0);
    (void)close(from);
    copy->next = copies;
    copies = copy;
    return copy;
}

static int note_thread_locals(struct dl_phdr_info *object, size_t size, void *argument)
{
    struct program_copy *copy = argument;

    (void)size;
    if (strcmp(object->dlpi_name, copy->path) != 0) return 0;
    for (size_t i = 0; i < object->dlpi_phnum; i++) {
        if (object->dlpi_phdr[i].p_type != PT_TLS) continue;
        CHECK(object->dlpi_phdr[i].p_filesz == 0);
        copy->thread_local_bytes = object->dlpi_phdr[i].p_memsz;
    }
    return 1;
}

static void unload(struct program_copy *copy)
{
    void *handle = copy->handle;

    copy->handle = NULL;
    if (handle != NULL) CHECK(dlclose(handle) == 0);
}

struct program_copy *program_take(const char *name)
{
    struct program_copy *copy = copies;

    while (copy != NULL && (copy->is_taken || strcmp(copy->name, name) != 0))
        copy = copy->next;
    if (copy == NULL) copy = make_copy(name);
    unload(copy);
    copy->is_taken = true;
    copy->handle = dlopen(copy->path, RTLD_LAZY | RTLD_LOCAL);
    if (copy->handle == NULL) sim_fail("%s", dlerror());
    (void)dl_iterate_phdr(note_thread_locals, copy);
    return copy;
}

program_function *program_main(const struct program_copy *copy)
{
    const void *symbol = dlsym(copy->handle, "main");
    program_function *function;

    CHECK(symbol != NULL);
    memcpy(&function, &symbol, sizeof function);
    return function;
}

size_t program_thread_local_bytes(const struct program_copy *copy)
{
    return copy->thread_local_bytes;
}

void program_release(struct program_copy *copy)
{
    copy->is_taken = false;
}

void program_unload_all(void)
{
    for (struct program_copy *copy = copies; copy != NULL; copy = copy->next)
        unload(copy);
}
