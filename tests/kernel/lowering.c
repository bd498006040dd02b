/* A kernel that is compiled with bulk memory and sign extension. It traps unless the code that
 * scripts/build_kernel.sh puts in their place gives the same results as plain loops. */
#include <stddef.h>
#include <stdint.h>

#define SPAN 20u

static uint8_t buffer[2 * SPAN];
static volatile uint8_t *const bytes = buffer;

static void expect(int condition)
{
    if (!condition) __builtin_trap();
}

static void reset(void)
{
    for (size_t i = 0; i < sizeof buffer; i++) {
        bytes[i] = (uint8_t)i;
    }
}

static void check_memory(size_t to, size_t from, size_t len)
{
    reset();
    __builtin_memmove(buffer + to, buffer + from, len);
    for (size_t i = 0; i < sizeof buffer; i++) {
        expect(bytes[i] == (i - to < len ? i - to + from : i));
    }
    reset();
    __builtin_memset(buffer + to, 0xff, len);
    for (size_t i = 0; i < sizeof buffer; i++) {
        expect(bytes[i] == (i - to < len ? 0xff : i));
    }
}

static void check_signs(void)
{
    /* The sums keep the compiler from using a sign-extending load. */
    volatile int32_t word = 0x12348180, zero = 0;
    volatile int64_t wide = 0x1234567883828180, wide_zero = 0;
    volatile int32_t words[] = {(int8_t)(word + zero), (int16_t)(word + zero)};
    volatile int64_t wides[] = {(int8_t)(wide + wide_zero), (int16_t)(wide + wide_zero),
                                (int32_t)(wide + wide_zero)};

    expect(words[0] == -0x80 && words[1] == -0x7e80);
    expect(wides[0] == -0x80 && wides[1] == -0x7e80 && wides[2] == -0x7c7d7e80);
}

__attribute__((export_name("kernel_run"))) void kernel_run(void);

void kernel_run(void)
{
    check_signs();
    for (uint32_t i = 0; i < SPAN * SPAN * SPAN; i++) {
        check_memory(i % SPAN, i / SPAN % SPAN, i / SPAN / SPAN);
    }
}
