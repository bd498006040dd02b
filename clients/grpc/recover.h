/* Submissions that can be continued at the same member after an uncertain answer (docs/reference/grpc.md#recovering). */
#ifndef CLIENTS_GRPC_RECOVER_H
#define CLIENTS_GRPC_RECOVER_H

#include "clients/grpc/client.h"

struct recoverable {
    uint8_t id[SUBMIT_ID_BYTES];
    uint64_t sent_us, sent_wall_us;
    bool is_new; /* the caller itself tells a resend from a new submission of the same bytes */
};

/* Just before each call that submits. */
struct recoverable recoverable_new(void);

/* client_submit with an id, at a level that has receipts. With NULL for the bytes it is a call of Recover (submit.c). */
enum status client_submit_with_id(struct client_channel *channel,
                                  enum client_level level,
                                  struct bytes transaction,
                                  const struct recoverable *recoverable,
                                  uint32_t timeout_ms,
                                  void *user);

/* The same for client_submit_many, or for a single transaction. With NULL it has no id. */
enum status client_submit_all(struct client_channel *channel,
                              enum client_level level,
                              const struct bytes *transactions,
                              uint32_t count,
                              const struct recoverable *recoverable,
                              uint32_t timeout_ms,
                              void *user);

enum recovery {
    RECOVERY_RECEIPT,
    RECOVERY_UNTAKEN,     /* the member never took it, and never will */
    RECOVERY_UNKNOWN,     /* it cannot say */
    RECOVERY_UNANSWERED,  /* ask again */
    RECOVERY_UNSUPPORTED, /* it is of a release without ids */
};

/* Of an answer to Recover. */
enum recovery recovery_of(const struct client_event *answer, const struct recoverable *recoverable);

/* Blocks until `deadline_us` at the latest. The client has no other call. Never RECOVERY_UNANSWERED. With RECOVERY_RECEIPT the caller frees the answer. */
enum recovery recover_submission(struct client_event **ret_answer,
                                 struct client *client,
                                 struct client_channel *channel,
                                 enum client_level level,
                                 const struct recoverable *recoverable,
                                 uint64_t deadline_us);

#endif
