/* The way out to L1: tickets go back to the bridge, which credits the receivers. dsn_withdraw is here.
 *
 *   /state/locked              u64: mutez that were deposited and not withdrawn. More is never sent: L1 would refuse the
 *                              message, with the others in it
 *   /state/tokens/TOKEN        u128 LE: the same for a token, which is in hex
 *   /state/withdrawals         u64: how many there are; part of the state, so a step that is redone writes the same again
 *   /withdrawals/N             receiver and amount (common/wallet/token.h)
 *   /withdrawals/N/message     struct withdrawals_message, of the part (withdrawal_message.h) that begins with N
 *   /withdrawals/N/paid        level u32 LE at which the contract (version 2) acknowledged that part; it is never resent
 *   /withdrawals/paid          u64: the highest number that the contract has acknowledged
 *   /withdrawals               u64: up to this number, all have left
 *
 * What a part holds is fixed before it leaves and never changes, and the bridge pays the part of a first number once.
 * So it may leave again, after a trap or when L1 has let it expire: none is lost, and none is paid twice. */
#ifndef KERNEL_WITHDRAWALS_H
#define KERNEL_WITHDRAWALS_H

#include "rollup-kernel/kernel/withdrawal_message.h"

/* Messages that are sent again (config.h) in one level: the outbox stays free for new ones. */
#define WITHDRAWALS_AGAIN_PER_LEVEL 10u

/* The most that a level sends while the application's own messages wait, so that withdrawals cannot hold those back for ever. */
#define WITHDRAWALS_SHARE_PER_LEVEL 90u

/* That one call of withdrawals_skip_settled reads: ten times what a level can add. */
#define WITHDRAWALS_SETTLED_PER_LEVEL 1000u

/* As stored, little-endian. */
struct withdrawals_message {
    uint32_t count;
    int32_t level;  /* of the outbox that it was put into last, */
    uint32_t index; /* and its place there, unless the kernel had put others before ours */
};

/* Which unpaid withdrawals count as settled. */
struct withdrawals_waivers {
    bool expired;
    bool doubtful; /* receivers_is_doubtful */
};

/* In the first run of a level: the contract has paid the part that begins with `first`. */
void withdrawals_acknowledge(uint64_t first);

/* The highest such number, or 0. */
uint64_t withdrawals_last_paid(void);

/* In the step of a deposit. */
void withdrawals_fund(const struct funds *funds);

/* In a step: dsn_withdraw for tez or a token. */
bool withdrawals_add(const uint8_t address[L1_ADDRESS_BYTES], const struct funds *funds);

/* Adds to `settled` the withdrawals of the next parts that L1 has paid, or that are waived, until it reaches `sent`. */
uint64_t withdrawals_skip_settled(uint64_t settled,
                                  uint64_t sent,
                                  struct withdrawals_waivers waivers,
                                  int32_t level);

/* It must exist. */
struct withdrawal_record withdrawals_read(uint64_t number);

/* In the first run of a level: at its beginning; for the body of a message 06; at its end, as far as the outbox has room. */
void withdrawals_begin_level(int32_t level);
void withdrawals_send_again(struct bytes body);
void withdrawals_send(void);

#endif
