/* What is agreed on, byte for byte: the door to everything that is signed, hashed and sent.
 *
 *   base.h       numbers with meaning, byte views, status codes, checks
 *   limits.h     every limit, with its unit and its reason
 *   types.h      header, vote, certificate, as values           codec.h      as bytes
 *   committee.h  who signs, with what stake; the thresholds     votes.h      what makes a certificate valid
 *   batch.h      transactions as they travel and are stored     page.h       and as pages named by their hash
 *   preblock.h   one numbered, chained, signed item of the sequence
 *   namespace.h  which of the committee's sequences it is in
 *   change.h     what the last one of an epoch hands over to
 *   envelope.h   a transaction with its sender's signature      signed_call.h  and one for `dsn bridge force`
 *   micheline.h  what a rollup and its bridge on L1 send each other
 *   rollup_settings.h  where a rollup takes its payload from, and which kernel is announced
 *   crypto.h     hashes and signatures, whoever computes them   bytes.h, bcs.h   cursors over memory
 *
 * Freestanding: the kernel compiles the same files to wasm32. Nothing here allocates, or knows of files or clocks.
 * It leaves crypto_* and check_failed to the program it is linked into. */
#ifndef COMMON_FORMAT_FORMAT_H
#define COMMON_FORMAT_FORMAT_H

#include "common/format/base.h"
#include "common/format/batch.h"
#include "common/format/bcs.h"
#include "common/format/bytes.h"
#include "common/format/change.h"
#include "common/format/codec.h"
#include "common/format/committee.h"
#include "common/format/crypto.h"
#include "common/format/envelope.h"
#include "common/format/limits.h"
#include "common/format/micheline.h"
#include "common/format/namespace.h"
#include "common/format/page.h"
#include "common/format/preblock.h"
#include "common/format/rollup_settings.h"
#include "common/format/signed_call.h"
#include "common/format/types.h"
#include "common/format/votes.h"

#endif
