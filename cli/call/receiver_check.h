/* Checks the receiver of a deposit or of an action before anything is signed or sent (docs/build/calls.md#receivers). A
 * kernel cannot ask other chains, and older kernels check less, so the tools check too. */
#ifndef CLI_CALL_RECEIVER_CHECK_H
#define CLI_CALL_RECEIVER_CHECK_H

#include "cli/ask.h"
#include "common/wallet/wallet.h"

struct receiver_flags {
    bool any_receiver;
    char *ethereum_url;
    char *l1_node_url;
};

/* For the table of a program whose settings have a struct receiver_flags named `receivers`. */
/* clang-format off */
#define RECEIVER_FIELDS(type)                                                                      \
    {"any_receiver", CONFIG_BOOL, offsetof(type, receivers.any_receiver), "false", 0, 0, NULL,     \
     "allow a receiver that cannot sign or be paid; checksums are still checked", 0},              \
    {"ethereum_url", CONFIG_STRING, offsetof(type, receivers.ethereum_url), "", 0, 0, NULL,        \
     "Ethereum node that tells whether a 0x receiver is a contract; empty: not checked", 0},       \
    {"l1_node_url", CONFIG_STRING, offsetof(type, receivers.l1_node_url), "", 0, 0, NULL,          \
     "L1 node that tells whether a KT1 can receive a withdrawal; empty: a KT1 is refused", 0}
/* clang-format on */

struct receiver_check {
    const struct receiver_flags *flags;
    const char *tls_ca;
    uint8_t schemes;    /* as /wallets has them; 0 if the rollup takes no wallet calls */
    const char *bridge; /* KT1..., or NULL */
    bool is_simulated;  /* so L1 has no contracts to ask */
};

/* `rollup` is the answer of /v1/rollup, and must outlive the result. */
struct receiver_check receiver_check_make(const struct receiver_flags *flags,
                                          const char *tls_ca,
                                          const json_t *rollup);

/* Reads the RECEIVER of a deposit: an address, or any bytes in hex. `ret_is_address` tells which. ERR_CONFIG: it is refused.
 * ERR_IO: a node gave no answer. */
enum status receiver_check_deposit(struct dsn_address *ret_address,
                                   bool *ret_is_address,
                                   const struct receiver_check *check,
                                   const char *text,
                                   struct error_line *error);

/* Checks the checksum of each address, and the receiver of "pay ... to" and "withdraw ... to". The errors are the same. */
enum status receiver_check_action(const struct receiver_check *check,
                                  const char *action,
                                  struct error_line *error);

#endif
