/* Guests of random code end alike, bare and wrapped.
 *
 *     test_merger_random [GUESTS [FIRST_SEED]] */
#include <stdlib.h>

#include "tests/kernel/merger/guests.h"

#define CASES     120u
#define FUNCTIONS 12u /* each calls only those before it; the first three may be in the table */
#define DEPTH     6u

static uint32_t guests = 2;
static uint64_t first_seed = 1;

struct generator {
    FILE *text;
    uint64_t state;
    uint32_t callees;
    uint32_t labels; /* blocks named $b0 and so on, with an i64 */
};

static uint32_t below(struct generator *generator, size_t bound)
{
    generator->state = generator->state * UINT64_C(6364136223846793005) + 1442695040888963407u;
    return (uint32_t)((generator->state >> 33) % bound);
}

/* Code that leaves an i64. Capitals stand for: Expression, Narrow expression, Block, branch Target, Local, Callee, Operator. */
static const char *const leaves[] = {
    "local.get L",  "local.get L", "global.get $global",     "i64.const 1",
    "i64.const -1", "i64.const 0", "i64.const 0x123456789a", "i64.const 0x8000000000000000",
};
static const char *const forms[] = {
    "E E i64.O",
    "E E i64.O",
    "N N i32.O i64.extend_i32_s",
    "E local.tee L",
    "E global.set $global E",
    "E E N select",
    "N if (result i64) E else E end",
    "N if E local.set L end E",
    "B",
    "B",
    "E N br_if T",
    "N i32.const 1 i32.and if E br T end E",
    "N if E N br_table T T T end E",
    "N i32.const 3 i32.eq if E return end E",
    "N i32.const 61 i32.rem_u i32.const 7 i32.eq if unreachable end E",
    ("loop (result i64) E global.get $fuel i32.const 1 i32.sub global.set $fuel global.get $fuel "
     "i32.const 0 i32.gt_s br_if 0 end"),
    "N i32.const 255 i32.and i64.load offset=2048",
    "N i32.const 255 i32.and E i64.store32 offset=2048 E",
    "i32.const 2048 N N i32.const 63 i32.and memory.fill E",
    "i32.const 2060 N i32.const 255 i32.and i32.const 2048 i32.add i32.const 16 memory.copy E",
    "N i32.const 1 i32.and memory.grow i64.extend_i32_s",
    "E C",
    "E C",
};
static const char *const operators[] = {"add",  "sub",   "mul",   "xor",   "or",
                                        "rotl", "add",   "sub",   "mul",   "xor",
                                        "shl",  "shr_u", "div_s", "rem_u", "rem_s"};

static void expand(struct generator *generator, const char *form, uint32_t depth);

static void expression(struct generator *generator, uint32_t depth)
{
    if (depth == 0 || below(generator, 4) == 0)
        expand(generator, leaves[below(generator, COUNT(leaves))], 0);
    else
        expand(generator, forms[below(generator, COUNT(forms))], depth - 1);
}

static void callee(struct generator *generator)
{
    if (generator->callees > 3 && below(generator, 4) == 0)
        fprintf(generator->text, "i32.const %u call_indirect (param i64) (result i64)",
                below(generator, 20) == 0 ? 0 : 1 + below(generator, 3));
    else if (generator->callees > 0)
        fprintf(generator->text, "call $f%u", below(generator, generator->callees));
}

static void expand(struct generator *generator, const char *form, uint32_t depth)
{
    for (; *form != '\0'; form++) {
        if (*form == 'E' || *form == 'N') expression(generator, depth);
        if (*form == 'N') fputs(" i32.wrap_i64", generator->text);
        if (*form == 'L') fprintf(generator->text, "%u", below(generator, 3));
        if (*form == 'T') fprintf(generator->text, "$b%u", below(generator, generator->labels));
        if (*form == 'O') fputs(operators[below(generator, COUNT(operators))], generator->text);
        if (*form == 'C') callee(generator);
        if (*form == 'B') {
            fprintf(generator->text, "block $b%u (result i64) ", generator->labels++);
            expand(generator, "E end", depth);
            generator->labels--;
        }
        if (strchr("ENLTOCB", *form) == NULL) fputc(*form, generator->text);
    }
}

static char *body(struct generator *generator, uint32_t callees, uint32_t depth)
{
    char *text;
    size_t len;

    generator->text = open_memstream(&text, &len);
    generator->callees = callees;
    expand(generator, "(local i64 i64 i64) i64.const 77 local.set 1 i64.const -5 local.set 2 B",
           depth);
    fclose(generator->text);
    return text;
}

static struct bytes generate(uint64_t seed)
{
    struct generator generator = {.state = seed};
    char *cases[CASES];
    char *declarations =
        format("(memory (export \"memory\") 1 5) (table 4 funcref)"
               "(elem (i32.const 1) $f0 $f1 $f2) (global $fuel (mut i32) (i32.const 9))"
               "(global $global (mut i64) (i64.const 3))");

    for (uint32_t i = 0; i < FUNCTIONS; i++) {
        char *code = body(&generator, i, 1 + i % 3), *before = declarations;

        declarations = format("%s (func $f%u (param i64) (result i64) %s)\n", before, i, code);
        free(before);
        free(code);
    }
    for (uint32_t i = 0; i < CASES; i++)
        cases[i] = body(&generator, FUNCTIONS, 1 + i % DEPTH);
    const struct bytes guest = assemble_cases(declarations, (const char *const *)cases, CASES);

    for (uint32_t i = 0; i < CASES; i++)
        free(cases[i]);
    free(declarations);
    return guest;
}

/* Returns how many cases have returned. */
static uint32_t compare(uint64_t seed)
{
    const struct bytes guest = generate(seed), kernel = wrap_or_fail(guest, &default_request);
    struct rollup bare, wrapped;
    uint32_t returned = 0;

    rollup_open(&bare, guest);
    rollup_open(&wrapped, kernel);
    for (uint32_t i = 0; i < CASES; i++) {
        const struct ending expected = rollup_run(&bare, i), found = rollup_run(&wrapped, i);

        if (found.stop != expected.stop || found.value != expected.value || found.has_failed)
            fail_msg("seed %llu, case %u: stop %d, expected %d; value %lld, expected %lld",
                     (unsigned long long)seed, i, found.stop, expected.stop, (long long)found.value,
                     (long long)expected.value);
        returned += found.stop == WRAPPED_RETURNED;
    }
    rollup_close(&bare);
    rollup_close(&wrapped);
    release(guest);
    release(kernel);
    return returned;
}

static void random_guests_end_alike(void **state)
{
    uint32_t returned = 0;

    (void)state;
    for (uint32_t i = 0; i < guests; i++)
        returned += compare(first_seed + i);
    print_message("%u of %u cases returned\n", returned, guests * CASES);
    assert_in_range(returned, guests * CASES / 2, guests * CASES - 1);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(random_guests_end_alike)};

    if (argc > 1) guests = (uint32_t)strtoul(argv[1], NULL, 10);
    if (argc > 2) first_seed = strtoull(argv[2], NULL, 10);
    return cmocka_run_group_tests_name("merger_random", tests, NULL, NULL);
}
