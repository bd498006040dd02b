#include "common/rope.h"

#include <stdatomic.h>
#include <stdlib.h>

struct block {
    struct rope rope; /* first, so that a pointer to it is a pointer to the block */
    atomic_uint count;
    size_t pieces_max;
    struct rope_piece pieces[];
};

struct rope *rope_new(size_t pieces_max)
{
    struct block *block = malloc(sizeof *block + pieces_max * sizeof *block->pieces);

    CHECK(block != NULL);
    block->rope = (struct rope){.pieces = block->pieces};
    block->pieces_max = pieces_max;
    atomic_init(&block->count, 1);
    return &block->rope;
}

struct rope *rope_of(struct buffer *buffer)
{
    struct rope *rope = rope_new(1);

    rope_add(rope, buffer, buffer->begin, buffer->len);
    return rope;
}

/* From the end: a buffer that comes again is the one with what stands between the others. */
static bool holds(const struct rope *rope, const struct buffer *buffer)
{
    for (size_t i = rope->count; i > 0; i--)
        if (rope->pieces[i - 1].buffer == buffer) return true;
    return false;
}

void rope_add(struct rope *rope, struct buffer *buffer, size_t begin, size_t len)
{
    CHECK(rope->count < ((struct block *)rope)->pieces_max);
    CHECK(begin <= buffer->capacity);
    CHECK(len <= buffer->capacity - begin);
    if (!holds(rope, buffer)) rope->memory += buffer->capacity;
    rope->pieces[rope->count++] = (struct rope_piece){buffer_ref(buffer), begin, len};
    rope->len += len;
}

void rope_write(struct writer *writer, const struct rope *rope)
{
    for (const struct rope_piece *piece = rope->pieces; piece < rope->pieces + rope->count; piece++)
        writer_copy(writer, piece->buffer->data + piece->begin, piece->len);
}

struct rope *rope_ref(struct rope *rope)
{
    CHECK(atomic_fetch_add_explicit(&((struct block *)rope)->count, 1, memory_order_relaxed) >= 1);
    return rope;
}

void rope_unref(struct rope *rope)
{
    struct block *block = (struct block *)rope;

    if (rope == NULL) return;
    const unsigned before = atomic_fetch_sub_explicit(&block->count, 1, memory_order_acq_rel);
    CHECK(before >= 1);
    if (before > 1) return;
    for (size_t i = 0; i < rope->count; i++)
        buffer_unref(rope->pieces[i].buffer);
    free(block);
}
