/* Which epochs have a store in the data directory, and when each is created, opened and closed. */
#ifndef CONSENSUS_NODE_DATA_DIR_H
#define CONSENSUS_NODE_DATA_DIR_H

#include "consensus/node/node.h"

/* Before anything is opened: ERR_VERSION if the store of any epoch needs a newer RocksDB. Otherwise the node would leave out
 * the store of a past epoch as damaged. */
enum status data_dir_check_formats(const struct node *node, struct error_line *error);

/* True when another process has the store of the newest epoch open. */
bool data_dir_is_in_use(const struct node *node);

/* At startup: adds the epochs that the directory has, or that options.mode creates, to the node's list. With
 * options.only_checks it only returns the verdict. */
enum status data_dir_open(struct node *node, struct error_line *error);

/* True when the marks let this epoch run and the node has its keys. `ret_seat` may be NULL. */
bool data_dir_may_run(const struct node *node, struct seat *ret_seat, uint64_t number);

/* Creates the store of a new epoch, adds the epoch to the list and makes its mark durable. Only then may it start. */
enum status data_dir_begin_epoch(struct node *node, uint64_t number, struct error_line *error);

enum status data_dir_write_handovers(const struct node *node, struct error_line *error);

/* Frees the epochs that no longer run, and gives their stores to consensus/history. */
void data_dir_close_stopped(struct node *node);

/* Closes and frees all epochs. */
void data_dir_close(struct node *node);

#endif
