#include "rollup-kernel/host/kernel_code.h"

#include <elf.h>

static void read_at(void *ret_item, size_t len, struct bytes image, uint64_t offset)
{
    CHECK(offset <= image.len);
    CHECK(len <= image.len - offset);
    memcpy(ret_item, image.data + offset, len);
}

static uint64_t largest_function(struct bytes image)
{
    Elf64_Ehdr file;
    Elf64_Shdr section;
    Elf64_Sym symbol;
    uint64_t largest = 0;

    read_at(&file, sizeof file, image, 0);
    for (size_t i = 0; i < file.e_shnum; i++) {
        read_at(&section, sizeof section, image, file.e_shoff + i * sizeof section);
        if (section.sh_type != SHT_SYMTAB) continue;
        for (uint64_t at = 0; at < section.sh_size; at += sizeof symbol) {
            read_at(&symbol, sizeof symbol, image, section.sh_offset + at);
            if (ELF64_ST_TYPE(symbol.st_info) == STT_FUNC && symbol.st_size > largest)
                largest = symbol.st_size;
        }
    }
    return largest;
}

const char *kernel_code_excess(struct bytes image)
{
    if (image.len > KERNEL_CODE_BYTES_MAX) return "it becomes 2 GiB of machine code or more";
    if (largest_function(image) > KERNEL_CODE_FUNCTION_BYTES_MAX)
        return "one of its functions becomes more than 4 MiB of machine code";
    return NULL;
}
