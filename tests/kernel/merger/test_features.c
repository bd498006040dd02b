/* Goal: each kind of kernel declares what it can do, and tools that read only its texts find the same.
 * Arguments: the kernel of an application, a custom one with a bridge, and one without. */
#include <stdlib.h>

#include "rollup-kernel/host/embedded.h"
#include "rollup-kernel/host/kernel_features.h"
#include "tests/kernel/merger/guests.h"

#define BIT(name) (1u << KERNEL_##name)
#define ANY       (BIT(FOLLOWS_DSN) | BIT(NAMESPACES) | BIT(APPOINTED))
#define PLAIN     (ANY | BIT(CONFIG))
#define OWN       (PLAIN | BIT(GOVERNANCE) | BIT(BRIDGE) | BIT(BRIDGE_2) | BIT(TOKENS) | BIT(NEW_KINDS))

static char **paths;

static uint32_t features_of(struct bytes wasm)
{
    uint32_t found = 0;

    for (enum kernel_feature feature = 0; feature < KERNEL_FEATURES; feature++)
        found |= (uint32_t)kernel_has(wasm, feature) << feature;
    return found;
}

/* With the first letter of `text` changed. */
static uint32_t features_without(struct bytes wasm, const char *text)
{
    uint8_t *copy = memcpy(malloc(wasm.len), wasm.data, wasm.len);
    uint8_t *found = memmem(copy, wasm.len, text, strlen(text));

    assert_non_null(found);
    *found = '?';
    const uint32_t features = features_of((struct bytes){copy, wasm.len});

    free(copy);
    return features;
}

static void expect_features(struct bytes wasm, uint32_t expected)
{
    assert_int_equal(features_of(wasm), expected);
    assert_int_equal(features_without(wasm, KERNEL_FEATURES_SECTION), expected);
    assert_int_equal(features_without(wasm, "no config"), expected);
    assert_int_equal(features_without(wasm, "namespaces "), expected & ~BIT(NAMESPACES));
}

static void the_section_and_the_texts_agree(void **state)
{
    const uint32_t expected[] = {OWN | BIT(APPLICATION) | BIT(TRIAL), OWN, PLAIN};
    struct error_line error;
    uint8_t *data;
    size_t len;

    (void)state;
    expect_features(engine_builtin_wasm(), PLAIN);
    for (size_t i = 0; i < COUNT(expected); i++) {
        assert_int_equal(kernel_file_read(&data, &len, paths[i], &error), OK);
        expect_features((struct bytes){data, len}, expected[i]);
        free(data);
    }
}

static void a_wrapped_kernel_has_the_wrappers_features(void **state)
{
    const struct bytes wrapped = wrap_or_fail(engine_builtin_wasm(), &default_request);

    (void)state;
    expect_features(wrapped, ANY | BIT(GOVERNANCE));
    release(wrapped);
}

static void other_files_have_none(void **state)
{
    (void)state;
    assert_int_equal(features_of(embedded_installer_wasm()), 0);
    assert_int_equal(features_of((struct bytes){NULL, 0}), 0);
    assert_int_equal(features_of(text_view("no module, and no config")), 0);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_section_and_the_texts_agree),
        cmocka_unit_test(a_wrapped_kernel_has_the_wrappers_features),
        cmocka_unit_test(other_files_have_none),
    };

    CHECK(argc == 4);
    paths = argv + 1;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
