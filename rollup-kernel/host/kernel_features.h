/* What a kernel's file can do. scripts/build_kernel.sh declares it in a custom section:
 *
 *   section   00 | ULEB128 length of the rest | 0c "dsn-features" | words, each followed by a space
 *
 * A kernel of an earlier release has no such section, nor has a stripped one. The texts in its data then tell. */
#ifndef HOST_KERNEL_FEATURES_H
#define HOST_KERNEL_FEATURES_H

#include "common/format/format.h"

#define KERNEL_FEATURES_SECTION "dsn-features"

enum kernel_feature {
    KERNEL_FOLLOWS_DSN,  /* it has DSN's code, wrapped or not */
    KERNEL_CONFIG,       /* it reads a configuration, and is not wrapped */
    KERNEL_FIRST_LAYOUT, /* that of first_layout.h */
    KERNEL_NAMESPACES,
    KERNEL_APPOINTED,   /* the appointed members of a guarded election can decide */
    KERNEL_GOVERNANCE,  /* it obeys the one in its configuration */
    KERNEL_BRIDGE,      /* and an application of its own */
    KERNEL_BRIDGE_2,    /* version 2 of the contract */
    KERNEL_TOKENS,      /* versions 3 and 4 */
    KERNEL_NEW_KINDS,   /* it pays the kinds of accounts above tz5 */
    KERNEL_APPLICATION, /* it is built around an application, and so always takes upgrades */
    KERNEL_TRIAL,       /* it has the code that undoes a failed upgrade */
    KERNEL_FEATURES
};

/* Takes any bytes. Of a wrapped kernel it describes the wrapper, and not the guest. */
bool kernel_has(struct bytes wasm, enum kernel_feature feature);

/* That section's content, beginning with its name. Empty if there is none. */
struct bytes kernel_features_section(struct bytes wasm);

/* The same for any custom section. `name` begins with its length. */
struct bytes kernel_custom_section(struct bytes wasm, const char *name);

#endif
