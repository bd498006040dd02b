#include "tests/fuzz/fuzz.h"

#include <strings.h>

#include "common/config/key_file.h"
#include "tests/fuzz/memory_file.h"

/* A file that is to hold a secret: a key that is taken stands in it as 64 digits. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t seed[KEY_SEED_BYTES];
    char hex[2 * KEY_SEED_BYTES + 1];
    struct error_line error = {""};
    enum status status = key_file_read(seed, memory_file(0, data, size), &error);

    CHECK((status == OK) == (error.text[0] == '\0'));
    CHECK(strchr(error.text, '\n') == NULL);
    if (status != OK) return 0;
    hex_encode(hex, seed, sizeof seed);
    bool found = false;
    for (size_t at = 0; at + 64 <= size; at++)
        found |= strncasecmp((const char *)data + at, hex, 64) == 0;
    CHECK(found);
    return 0;
}
