/* libsecp256k1 names these in functions that no kernel links. */
#ifndef SHIM_STDIO_H
#define SHIM_STDIO_H

#include <stddef.h>

int printf(const char *format, ...);
void *malloc(size_t len);
void free(void *memory);

#endif
