/* A message in pieces that stay in the buffers where they are: a pre-block on its way to subscribers is mostly batches,
 * which the store has in memory already.
 *
 * One thread makes a rope and adds to it; once it is shared nobody changes it, or the bytes of its pieces. The count is
 * atomic, as that of buffers. */
#ifndef COMMON_ROPE_H
#define COMMON_ROPE_H

#include "common/buffer.h"

struct rope_piece {
    struct buffer *buffer; /* the rope holds a reference */
    size_t begin;          /* in its data */
    size_t len;
};

struct rope {
    struct rope_piece *pieces;
    size_t count;
    size_t len;    /* of all pieces */
    size_t memory; /* capacity of the buffers that it keeps alive, bytes */
};

/* An empty one with room for so many pieces, count 1. Never NULL. */
struct rope *rope_new(size_t pieces_max);

/* One of the bytes in use in `buffer`, which stays the caller's too. */
struct rope *rope_of(struct buffer *buffer);

/* Appends `len` bytes from `begin` of the buffer's data, and takes a reference. There must be room, checked. */
void rope_add(struct rope *rope, struct buffer *buffer, size_t begin, size_t len);

/* Copies all pieces. */
void rope_write(struct writer *writer, const struct rope *rope);

struct rope *rope_ref(struct rope *rope);
void rope_unref(struct rope *rope); /* NULL is fine */

#endif
