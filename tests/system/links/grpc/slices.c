/* Slices and byte buffers. No slice is inlined, and a byte buffer is one slice. */
#include <grpc/byte_buffer_reader.h>
#include <grpc/support/alloc.h>
#include <stdlib.h>

#include "tests/system/links/grpc/internal.h"

struct grpc_slice_refcount {
    void (*destroy)(void *context);
    void *context;
    uint8_t data[];
};

/* Of slices that own nothing. */
static struct grpc_slice_refcount borrowed;

void gpr_free(void *ptr)
{
    free(ptr);
}

grpc_slice grpc_slice_from_static_buffer(const void *source, size_t len)
{
    return (grpc_slice){&borrowed, {.refcounted = {len, (uint8_t *)(uintptr_t)source}}};
}

grpc_slice grpc_slice_from_static_string(const char *source)
{
    return grpc_slice_from_static_buffer(source, strlen(source));
}

grpc_slice grpc_empty_slice(void)
{
    return grpc_slice_from_static_string("");
}

grpc_slice grpc_slice_malloc(size_t len)
{
    struct grpc_slice_refcount *owner = malloc(sizeof *owner + len);

    CHECK(owner != NULL);
    owner->destroy = NULL;
    return (grpc_slice){owner, {.refcounted = {len, owner->data}}};
}

grpc_slice grpc_slice_malloc_large(size_t len)
{
    return grpc_slice_malloc(len);
}

grpc_slice grpc_slice_from_copied_buffer(const char *source, size_t len)
{
    const grpc_slice slice = grpc_slice_malloc(len);

    if (len > 0) memcpy(slice.data.refcounted.bytes, source, len);
    return slice;
}

grpc_slice grpc_slice_from_copied_string(const char *source)
{
    return grpc_slice_from_copied_buffer(source, strlen(source));
}

grpc_slice grpc_slice_dup(grpc_slice a)
{
    return grpc_slice_from_copied_buffer((const char *)GRPC_SLICE_START_PTR(a),
                                         GRPC_SLICE_LENGTH(a));
}

grpc_slice grpc_slice_new_with_user_data(void *p,
                                         size_t len,
                                         void (*destroy)(void *),
                                         void *user_data)
{
    grpc_slice slice = grpc_slice_malloc(0);

    slice.refcount->destroy = destroy;
    slice.refcount->context = user_data;
    slice.data.refcounted = (struct grpc_slice_refcounted){len, p};
    return slice;
}

/* The product never calls grpc_slice_ref, so each slice has one owner. */
void grpc_slice_unref(grpc_slice slice)
{
    if (slice.refcount == NULL || slice.refcount == &borrowed) return;
    if (slice.refcount->destroy != NULL) slice.refcount->destroy(slice.refcount->context);
    free(slice.refcount);
}

int grpc_slice_str_cmp(grpc_slice a, const char *b)
{
    const size_t len = GRPC_SLICE_LENGTH(a);

    return len != strlen(b) ? 1 : memcmp(GRPC_SLICE_START_PTR(a), b, len);
}

int grpc_slice_chr(grpc_slice slice, char c)
{
    const uint8_t *data = GRPC_SLICE_START_PTR(slice);
    const uint8_t *found = memchr(data, c, GRPC_SLICE_LENGTH(slice));

    return found == NULL ? -1 : (int)(found - data);
}

char *grpc_slice_to_c_string(grpc_slice slice)
{
    char *text = calloc(1, GRPC_SLICE_LENGTH(slice) + 1);

    CHECK(text != NULL);
    return memcpy(text, GRPC_SLICE_START_PTR(slice), GRPC_SLICE_LENGTH(slice));
}

void grpc_slice_buffer_init(grpc_slice_buffer *sb)
{
    *sb = (grpc_slice_buffer){0};
}

void grpc_slice_buffer_add(grpc_slice_buffer *sb, grpc_slice slice)
{
    sb->slices = reallocarray(sb->slices, sb->count + 1, sizeof slice);
    CHECK(sb->slices != NULL);
    sb->slices[sb->count++] = slice;
    sb->length += GRPC_SLICE_LENGTH(slice);
}

void grpc_slice_buffer_move_into(grpc_slice_buffer *src, grpc_slice_buffer *dst)
{
    for (size_t i = 0; i < src->count; i++)
        grpc_slice_buffer_add(dst, src->slices[i]);
    src->count = src->length = 0;
}

void grpc_slice_buffer_destroy(grpc_slice_buffer *sb)
{
    for (size_t i = 0; i < sb->count; i++)
        grpc_slice_unref(sb->slices[i]);
    free(sb->slices);
}

static grpc_slice *content_of(grpc_byte_buffer *buffer)
{
    return &buffer->data.raw.slice_buffer.inlined[0];
}

grpc_byte_buffer *grpc_raw_byte_buffer_create(grpc_slice *slices, size_t nslices)
{
    grpc_byte_buffer *buffer = malloc(sizeof *buffer);
    size_t len = 0;

    CHECK(buffer != NULL);
    for (size_t i = 0; i < nslices; i++)
        len += GRPC_SLICE_LENGTH(slices[i]);
    *content_of(buffer) = grpc_slice_malloc(len);
    struct writer writer = writer_make(content_of(buffer)->data.refcounted.bytes, len);
    for (size_t i = 0; i < nslices; i++)
        writer_copy(&writer, GRPC_SLICE_START_PTR(slices[i]), GRPC_SLICE_LENGTH(slices[i]));
    return buffer;
}

size_t grpc_byte_buffer_length(grpc_byte_buffer *bb)
{
    return GRPC_SLICE_LENGTH(*content_of(bb));
}

void grpc_byte_buffer_destroy(grpc_byte_buffer *bb)
{
    if (bb != NULL) grpc_slice_unref(*content_of(bb));
    free(bb);
}

int grpc_byte_buffer_reader_init(grpc_byte_buffer_reader *reader, grpc_byte_buffer *buffer)
{
    *reader = (grpc_byte_buffer_reader){.buffer_in = buffer};
    return 1;
}

int grpc_byte_buffer_reader_peek(grpc_byte_buffer_reader *reader, grpc_slice **ret_slice)
{
    *ret_slice = content_of(reader->buffer_in);
    return reader->current.index++ == 0;
}

grpc_slice grpc_byte_buffer_reader_readall(grpc_byte_buffer_reader *reader)
{
    return grpc_slice_dup(*content_of(reader->buffer_in));
}

void grpc_byte_buffer_reader_destroy(grpc_byte_buffer_reader *reader)
{
    (void)reader;
}
