/* The kinds of accounts that protocol 027 adds or abolishes (docs/spec/kernel.md#kinds-of-accounts). */
#ifndef COMMON_TEZOS_ACCOUNT_KINDS_H
#define COMMON_TEZOS_ACCOUNT_KINDS_H

#include "common/format/format.h"

#define TEZOS_PROTOCOL_026 "PtUSHuaiA2pg9vB3Lruk6qkuvu55J41qxECxUuNRXj3HDFmykQy"

#define TEZOS_KIND_TZA     255u

/* A hash does not tell a protocol's age, so an unknown one counts as a later one. */
bool tezos_has_new_kinds(const char *protocol);

bool tezos_is_tz5(const uint8_t address[L1_ADDRESS_BYTES]);

/* True for an account of a kind above tz5. */
bool tezos_is_new_kind(const uint8_t address[L1_ADDRESS_BYTES]);

#endif
