/* Signs the DATA of `dsn bridge force`. It is the exit from a running application that takes no wallet calls, but the format of
 * common/format/signed_call.h. */
#ifndef CLI_BRIDGE_SIGNED_DATA_H
#define CLI_BRIDGE_SIGNED_DATA_H

#include "cli/dsn.h"

/* `text` and the result are hex. The result is valid until the next call. The nonce is the time, which rises. */
enum status signed_data_make(const char **ret_hex,
                             const char *key_file,
                             const uint8_t rollup[SIGNED_CALL_ROLLUP_BYTES],
                             const char *text,
                             struct error_line *error);

#endif
