/* Linked twice, before and after the application, so that its variables lie between these marks. */
#include <stdint.h>

#ifndef SIDE
#define SIDE "begin"

/* Allocators such as dlmalloc first take the memory from __heap_base to __heap_end. The sandbox uses it, so it must seem empty. */
extern uint8_t heap_end __asm__("__heap_end") __attribute__((weak, alias("sandbox.zeros_begin")));
#endif

_Alignas(16) uint8_t data_mark __asm__("sandbox.data_" SIDE) = 1;
_Alignas(16) uint8_t zeros_mark __asm__("sandbox.zeros_" SIDE);

/* Makes the linker take an application from its library here, and not after the second mark. */
extern const char application[];
__attribute__((used)) static const void *const wanted = application;
