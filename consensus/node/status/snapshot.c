#include "consensus/node/status/snapshot.h"

#include <pthread.h>
#include <stdlib.h>

struct snapshot_board {
    pthread_mutex_t epochs_lock; /* taken before `lock` */
    pthread_mutex_t lock;
    struct snapshot snapshot;
};

struct snapshot_board *snapshot_board_new(void)
{
    struct snapshot_board *board = calloc(1, sizeof *board);

    CHECK(board != NULL && pthread_mutex_init(&board->lock, NULL) == 0);
    CHECK(pthread_mutex_init(&board->epochs_lock, NULL) == 0);
    return board;
}

void snapshot_board_free(struct snapshot_board *board)
{
    if (board == NULL) return;
    pthread_mutex_destroy(&board->lock);
    pthread_mutex_destroy(&board->epochs_lock);
    free(board);
}

void snapshot_publish(struct snapshot_board *board, const struct snapshot *snapshot)
{
    pthread_mutex_lock(&board->lock);
    board->snapshot = *snapshot;
    pthread_mutex_unlock(&board->lock);
}

void snapshot_read(struct snapshot *ret, struct snapshot_board *board)
{
    pthread_mutex_lock(&board->lock);
    *ret = board->snapshot;
    pthread_mutex_unlock(&board->lock);
}

void snapshot_lock_epochs(struct snapshot_board *board)
{
    pthread_mutex_lock(&board->epochs_lock);
}

void snapshot_unlock_epochs(struct snapshot_board *board)
{
    pthread_mutex_unlock(&board->epochs_lock);
}
