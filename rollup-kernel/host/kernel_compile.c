#include "rollup-kernel/host/kernel_compile.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "common/file.h"

#define FORMAT         "DSNCODE1"
#define FILE_BYTES_MAX (1L << 30)

struct trailer {
    uint8_t format[sizeof FORMAT - 1];
    struct digest hash;
};

static struct trailer make_trailer(struct bytes wasm, struct bytes code)
{
    struct trailer trailer;
    const struct bytes parts[] = {wasm, code, {trailer.format, sizeof trailer.format}};

    memcpy(trailer.format, FORMAT, sizeof trailer.format);
    crypto_hash(&trailer.hash, parts, 3);
    return trailer;
}

/* Returns 0 or an errno. There is no fsync, because a torn file is compiled again. */
static int write_file(const char *path, struct bytes code, const struct trailer *trailer)
{
    const struct bytes parts[] = {code, {(const uint8_t *)trailer, sizeof *trailer}};

    return file_write_atomic(path, parts, 2, FILE_CACHE) == OK ? 0 : errno;
}

enum status kernel_compile_write(const char *output,
                                 const struct kernel_module *module,
                                 struct bytes wasm,
                                 char *ret_error,
                                 size_t error_len)
{
    size_t len;
    uint8_t *data = kernel_module_serialize(&len, module);
    const struct bytes code = {data, len};
    const struct trailer trailer = make_trailer(wasm, code);
    const int failure = write_file(output, code, &trailer);

    free(data);
    if (failure == 0) return OK;
    snprintf(ret_error, error_len, "cannot write %s: %s", output, strerror(failure));
    return ERR_IO;
}

enum status kernel_compile(const char *output, struct bytes wasm, char *ret_error, size_t error_len)
{
    struct kernel_module *module;
    enum status status = kernel_module_new(&module, wasm, ret_error, error_len);

    if (status != OK) return status;
    status = kernel_compile_write(output, module, wasm, ret_error, error_len);
    kernel_module_close(module);
    return status;
}

static struct kernel_module *read_module(FILE *file, size_t code_len, struct bytes wasm)
{
    struct kernel_module *module = NULL;
    struct trailer found;
    uint8_t *data = malloc(code_len);

    if (data != NULL && fread(data, code_len, 1, file) == 1 &&
        fread(&found, sizeof found, 1, file) == 1) {
        const struct bytes code = {data, code_len};
        const struct trailer expected = make_trailer(wasm, code);

        if (memcmp(&found, &expected, sizeof found) == 0) module = kernel_module_deserialize(code);
    }
    free(data);
    return module;
}

struct kernel_module *kernel_compile_load(const char *path, struct bytes wasm)
{
    struct kernel_module *module = NULL;
    struct stat found;
    FILE *file = fopen(path, "rb");

    if (file == NULL) return NULL;
    if (fstat(fileno(file), &found) == 0 && found.st_size > (off_t)sizeof(struct trailer) &&
        found.st_size <= FILE_BYTES_MAX)
        module = read_module(file, (size_t)found.st_size - sizeof(struct trailer), wasm);
    fclose(file);
    return module;
}
