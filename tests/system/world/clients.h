/* The committee's clients, built on clients/grpc. They submit transactions, and follow every namespace at every member. */
#ifndef TESTS_SYSTEM_WORLD_CLIENTS_H
#define TESTS_SYSTEM_WORLD_CLIENTS_H

#include "proto/receipt.h"
#include "tests/system/world/machines.h"

struct transaction {
    uint64_t number;
    size_t len;
    namespace_t ns;
    const struct machine *machine;
    uint64_t submitted;
    uint32_t losses; /* the machine's wipes and checkpoint starts before that */
    uint64_t epoch;  /* that the node had last reported by then */
    bool is_answered;
    bool has_receipt;
    struct receipt receipt;
    const char *refusal;
};

void clients_start(void);
void clients_pause_traffic(bool is_paused);
bool clients_are_paused(void);

/* Stops only the step `traffic`, and only for this time. */
void clients_hold_traffic(uint64_t duration);

/* `level` as in enum client_level. */
const struct transaction *clients_submit(const struct machine *machine,
                                         namespace_t ns,
                                         int level,
                                         size_t len);

/* Submits any bytes, and ignores the answer. */
void clients_send(const struct machine *machine, namespace_t ns, int level, struct bytes content);

/* All that were submitted, by their numbers from 0. NULL after the last. */
const struct transaction *clients_transaction(uint64_t number);

/* The transaction with exactly these bytes. NULL: the clients made none. */
const struct transaction *clients_recognize(struct bytes content);

/* The last index that the world has read, or was told to skip, at this machine. */
uint64_t clients_read_position(const struct machine *machine, namespace_t ns);

/* Reads the machine's pre-blocks again from this index on. */
void clients_read_again(const struct machine *machine, namespace_t ns, uint64_t index);

/* A client with the world's token, and its channel to one of a machine's ports. */
struct client;
void clients_open(struct client **ret);
struct client_channel *clients_open_channel(struct client *client,
                                            const struct machine *machine,
                                            uint32_t port);

#endif
