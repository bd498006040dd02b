/* Private copies of the programs. Each program is a shared object. The dynamic loader maps a file
 * only once, so each running process gets a copy of the file, and with it globals of its own. */
#ifndef TESTS_SYSTEM_MACHINE_PROGRAM_H
#define TESTS_SYSTEM_MACHINE_PROGRAM_H

#include <stddef.h>

struct program_copy;

typedef int program_function(int argc, char **argv);

/* A copy that no process uses, freshly loaded. */
struct program_copy *program_take(const char *name);
program_function *program_main(const struct program_copy *copy);

/* The size of a thread's thread-local variables, which all start as zero. */
size_t program_thread_local_bytes(const struct program_copy *copy);

/* The copy stays loaded until it is taken again, so the caller may still be running in it. */
void program_release(struct program_copy *copy);

/* A build that counts coverage saves a copy's counters when the copy is unloaded. */
void program_unload_all(void);

#endif
