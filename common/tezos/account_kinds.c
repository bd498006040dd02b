#include "common/tezos/account_kinds.h"

#include <string.h>

#include "common/wallet/wallet.h"

bool tezos_has_new_kinds(const char *protocol)
{
    return strcmp(protocol, TEZOS_PROTOCOL_026) != 0;
}

bool tezos_is_tz5(const uint8_t address[L1_ADDRESS_BYTES])
{
    return address[0] == 0 && address[1] == DSN_ACCOUNT_KIND_TZ5;
}

bool tezos_is_new_kind(const uint8_t address[L1_ADDRESS_BYTES])
{
    return address[0] == 0 && address[1] > DSN_ACCOUNT_KIND_TZ5;
}
