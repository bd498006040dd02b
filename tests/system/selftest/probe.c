/* probe NAME SEED DIRECTORY */
#include "tests/system/selftest/probe.h"

#include <errno.h>
#include <stdlib.h>

#include "tests/sim/random.h"

static const struct {
    const char *name;
    void (*run)(const char *directory);
} probes[] = {{"events", probe_events},
              {"files", probe_files},
              {"rocksdb", probe_rocksdb},
              {"sockets", probe_sockets}};

static struct random generator;

uint32_t draw(uint64_t bound)
{
    return (uint32_t)random_below(&generator, bound);
}

void draw_bytes(void *ret_data, size_t len)
{
    const uint32_t first = draw(256), stride = draw(256);

    for (size_t i = 0; i < len; i++)
        ((uint8_t *)ret_data)[i] = (uint8_t)(first + i * stride + i / 251);
}

void show(const char *call, long result)
{
    if (result < 0)
        printf("%s: %s\n", call, strerror(errno));
    else
        printf("%s: %ld\n", call, result);
}

void show_bytes(const char *name, const void *data, size_t len)
{
    uint32_t hash = 0;

    for (size_t i = 0; i < len; i++)
        hash = hash * 31 + ((const uint8_t *)data)[i];
    printf("%s: %zu bytes, %08x\n", name, len, hash);
}

int main(int argc, char **argv)
{
    CHECK(argc == 4);
    generator = random_make(strtoull(argv[2], NULL, 10), 0);
    for (size_t i = 0; i < sizeof probes / sizeof probes[0]; i++) {
        if (strcmp(probes[i].name, argv[1]) == 0) probes[i].run(argv[3]);
    }
    return 0;
}
