/* Around a kernel that runs natively: its machine and storage, and how it is packed and compiled.
 *
 *   pvm.h      levels, runs, inbox, outbox, reveals          durable.h         the storage that a kernel sees
 *   engine.h   which native code runs it                     kernel_compile.h  how that is made from its wasm
 *   pack.h     kernel.wasm and its configuration             preimages.h       pages by their hash, in a directory
 *   wrap/      any other kernel, merged with DSN's             durable_table.h   an application's table in that storage
 *   signature.h  the kernel's check of a call's signature, in native code
 *   kernel_features.h  what a kernel's file can do */
#ifndef ROLLUP_KERNEL_HOST_HOST_H
#define ROLLUP_KERNEL_HOST_HOST_H

#include "rollup-kernel/host/durable.h"
#include "rollup-kernel/host/durable_table.h"
#include "rollup-kernel/host/engine.h"
#include "rollup-kernel/host/kernel_compile.h"
#include "rollup-kernel/host/kernel_features.h"
#include "rollup-kernel/host/kernel_file.h"
#include "rollup-kernel/host/pack.h"
#include "rollup-kernel/host/preimages.h"
#include "rollup-kernel/host/pvm.h"
#include "rollup-kernel/host/signature.h"
#include "rollup-kernel/host/wrap/flags.h"
#include "rollup-kernel/host/wrap/sample.h"
#include "rollup-kernel/host/wrap/wrap.h"

#endif
