/* Marks what scripts/kernel_meter.py must find in the linked kernel. sandbox.h explains the roles. */
#ifndef KERNEL_RUNTIME_BOUNDARY_H
#define KERNEL_RUNTIME_BOUNDARY_H

#if defined(__wasm__) && defined(APPLICATION_SANDBOX)

/* A function that metered code calls as it is: it gets no metered copy, and is never interrupted. */
#define SANDBOX_BOUNDARY(name) __attribute__((noinline, export_name("sandbox." #name)))

/* A function that the script writes. */
#define SANDBOX_GENERATED(name) \
    __asm__("sandbox." #name) __attribute__((import_module("sandbox"), import_name(#name)))

#else
#define SANDBOX_BOUNDARY(name)
#define SANDBOX_GENERATED(name)
#endif

#endif
