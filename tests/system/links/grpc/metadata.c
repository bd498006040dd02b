#include <stdlib.h>

#include "tests/system/links/grpc/internal.h"

#define ENTRIES_MAX 8u
#define BYTES_MAX   2048u

static void write_slice(struct writer *writer, grpc_slice slice)
{
    writer_u32(writer, (uint32_t)GRPC_SLICE_LENGTH(slice));
    writer_copy(writer, GRPC_SLICE_START_PTR(slice), GRPC_SLICE_LENGTH(slice));
}

static grpc_slice read_slice(struct reader *reader)
{
    const struct bytes view = reader_view(reader, reader_u32(reader));

    CHECK(!reader->failed);
    return grpc_slice_from_static_buffer(view.data, view.len);
}

grpc_slice metadata_encode(grpc_slice first, const grpc_metadata *entries, size_t count)
{
    char memory[BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);

    write_slice(&writer, first);
    for (size_t i = 0; i < count; i++) {
        write_slice(&writer, entries[i].key);
        write_slice(&writer, entries[i].value);
    }
    CHECK(!writer.failed && count <= ENTRIES_MAX);
    return grpc_slice_from_copied_buffer(memory, writer.len);
}

grpc_slice metadata_decode(grpc_metadata_array *ret, grpc_slice encoded)
{
    struct reader reader = reader_make(GRPC_SLICE_START_PTR(encoded), GRPC_SLICE_LENGTH(encoded));

    if (reader.left == 0) return grpc_empty_slice();
    const grpc_slice first = read_slice(&reader);
    ret->metadata = calloc(ENTRIES_MAX, sizeof *ret->metadata);
    CHECK(ret->metadata != NULL);
    for (ret->count = 0; reader.left > 0; ret->count++) {
        ret->metadata[ret->count].key = read_slice(&reader);
        ret->metadata[ret->count].value = read_slice(&reader);
    }
    return first;
}

void grpc_metadata_array_init(grpc_metadata_array *array)
{
    *array = (grpc_metadata_array){0};
}

void grpc_metadata_array_destroy(grpc_metadata_array *array)
{
    free(array->metadata);
}
