/* Machine code that is too large never runs, whether it is compiled or loaded. To compile that much takes over 10 GB of memory,
 * so the test changes the sizes that Wasmtime reports for a small kernel. */
#include <elf.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "rollup-kernel/host/kernel_module.h"
#include "rollup-kernel/host/wasmtime_api.h"

wasmtime_error_t *wasmtime_wat2wasm(const char *, size_t, wasm_byte_vec_t *);
__typeof__(wasmtime_module_image_range) real_range __asm__("__real_wasmtime_module_image_range");
__typeof__(wasmtime_module_image_range) changed_range __asm__("__wrap_wasmtime_module_image_range");

#define COPY   "(table.copy (call $n) (call $n) (call $n))"
#define COPY_8 COPY COPY COPY COPY COPY COPY COPY COPY
#define LEAST  2000 /* bytes of code for COPY_8; no other function has as many */
#define KERNEL                                                                       \
    "(memory (export \"m\") 1) (table 9 funcref) (func $n (result i32) memory.size)" \
    "(func " COPY_8 ") (func (export \"kernel_run\") call 1)"

static size_t function_bytes, image_bytes;

void changed_range(const wasmtime_module_t *module, void **ret_start, void **ret_end)
{
    static uint64_t copy[1 << 16];
    uint8_t *image = (uint8_t *)copy;
    unsigned changed = 0;

    real_range(module, ret_start, ret_end);
    const size_t len = (size_t)((uint8_t *)*ret_end - (uint8_t *)*ret_start);
    assert_true(len <= sizeof copy);
    memcpy(copy, *ret_start, len);

    const Elf64_Ehdr *file = (void *)copy;
    const Elf64_Shdr *sections = (void *)(image + file->e_shoff);
    for (const Elf64_Shdr *section = sections; section < sections + file->e_shnum; section++) {
        Elf64_Sym *symbols = (void *)(image + section->sh_offset);
        const size_t count =
            section->sh_type == SHT_SYMTAB ? section->sh_size / sizeof *symbols : 0;

        for (size_t i = 0; i < count; i++) {
            if (symbols[i].st_size < LEAST) continue;
            symbols[i].st_size = function_bytes;
            changed++;
        }
    }
    assert_int_equal(changed, 1);
    *ret_start = image;
    *ret_end = (void *)((uintptr_t)image + image_bytes); /* NOLINT(performance-no-int-to-ptr) */
}

/* The code with one more byte in its function or in all is refused with `words`. */
static void expect_limit(size_t *bytes, const char *words)
{
    struct kernel_module *module;
    wasm_byte_vec_t wasm;
    char error[256];
    size_t len;

    assert_null(wasmtime_wat2wasm(KERNEL, strlen(KERNEL), &wasm));
    const struct bytes kernel = {(const uint8_t *)wasm.data, wasm.size};

    function_bytes = (size_t)4 << 20;
    image_bytes = ((size_t)2 << 30) - 1;
    assert_int_equal(kernel_module_new(&module, kernel, error, sizeof error), OK);
    uint8_t *code = kernel_module_serialize(&len, module);
    kernel_module_close(module);
    module = kernel_module_deserialize((struct bytes){code, len});
    assert_non_null(module);
    kernel_module_close(module);

    ++*bytes;
    /* With ERR_MALFORMED, a sequencer would go on as if the rollup had refused the kernel. */
    assert_int_equal(kernel_module_new(&module, kernel, error, sizeof error), ERR_IO);
    assert_non_null(strstr(error, words));
    assert_null(kernel_module_deserialize((struct bytes){code, len}));
    free(code);
    wasm_byte_vec_delete(&wasm);
}

static void a_function_whose_spill_slots_could_wrap_is_refused(void **state)
{
    (void)state;
    expect_limit(&function_bytes, "more than 4 MiB");
}

static void code_whose_jumps_could_wrap_is_refused(void **state)
{
    (void)state;
    expect_limit(&image_bytes, "2 GiB");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_function_whose_spill_slots_could_wrap_is_refused),
        cmocka_unit_test(code_whose_jumps_could_wrap_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
