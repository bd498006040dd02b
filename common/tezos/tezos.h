/* What programs need to talk to a Tezos node or a rollup node.
 *
 *   rpc.h      requests, and the reader of durable values
 *   answer.h   parsers of a rollup node's answers
 *   health.h   the parser of its /health
 *   constants.h   the protocol's constants, and what DSN does when they change
 *   outlook.h     the protocols that are coming
 *   account_kinds.h  the kinds of accounts that a protocol adds or abolishes
 *
 * It also brings base58 from common/wallet. */
#ifndef COMMON_TEZOS_TEZOS_H
#define COMMON_TEZOS_TEZOS_H

#include "common/tezos/account_kinds.h"
#include "common/tezos/answer.h"
#include "common/tezos/constants.h"
#include "common/tezos/health.h"
#include "common/tezos/outlook.h"
#include "common/tezos/rpc.h"
#include "common/wallet/wallet.h"

#endif
