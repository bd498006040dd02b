#include "rollup-kernel/host/kernel_features.h"

#include "common/format/governance.h"
#include "common/format/seat_terms.h"
#include "common/format/upgrade_records.h"
#include "common/wallet/wallet.h"
#include "common/wrapped/wrapped.h"
#include "rollup-kernel/host/wasm_reader.h"

#define MAGIC_BYTES 8u

/* After its length. */
#define DECLARATION "\014" KERNEL_FEATURES_SECTION

/* No kernel declares the first layout. */
static const char *const words[KERNEL_FEATURES] = {
    [KERNEL_FOLLOWS_DSN] = "dsn",       [KERNEL_CONFIG] = "config",
    [KERNEL_NAMESPACES] = "namespaces", [KERNEL_APPOINTED] = "appointed",
    [KERNEL_GOVERNANCE] = "governance", [KERNEL_BRIDGE] = "bridge",
    [KERNEL_BRIDGE_2] = "bridge-2",     [KERNEL_TOKENS] = "tokens",
    [KERNEL_NEW_KINDS] = "new-kinds",   [KERNEL_APPLICATION] = "application",
    [KERNEL_TRIAL] = "trial",
};

/* The content of the first section of that kind that begins with `start`. */
static struct bytes find_section(struct bytes wasm, uint8_t kind, struct bytes start)
{
    struct reader reader = reader_make(wasm.data, wasm.len);

    (void)reader_view(&reader, MAGIC_BYTES);
    while (!reader.failed && reader.left > 0) {
        const bool is_of_kind = reader_u8(&reader) == kind;
        const struct bytes content = reader_view(&reader, bcs_read_length(&reader, UINT32_MAX));

        if (is_of_kind && content.len > 0 && content.len >= start.len &&
            memcmp(content.data, start.data, start.len) == 0)
            return content;
    }
    return text_view("");
}

struct bytes kernel_custom_section(struct bytes wasm, const char *name)
{
    return find_section(wasm, SECTION_CUSTOM, text_view(name));
}

struct bytes kernel_features_section(struct bytes wasm)
{
    return kernel_custom_section(wasm, DECLARATION);
}

static bool declares(struct bytes section, const char *word)
{
    size_t start = sizeof DECLARATION - 1;

    for (size_t at = start; word != NULL && at < section.len; at++) {
        if (section.data[at] != ' ') continue;
        if (at - start == strlen(word) && memcmp(section.data + start, word, at - start) == 0)
            return true;
        start = at + 1;
    }
    return false;
}

/* ---- kernels without the section ------------------------------------------------------------- */

static bool contains(struct bytes data, const void *text, size_t len)
{
    return data.len >= len && memmem(data.data, data.len, text, len) != NULL;
}

static bool has_text(struct bytes data, const char *text)
{
    return contains(data, text, strlen(text));
}

/* The texts are debug lines and storage paths. New kernels keep them, because the last release's tools read only these. */
static bool shows(struct bytes wasm, enum kernel_feature feature)
{
    struct wrapped_options options;
    const bool is_wrapped = wrapped_read_options(&options, wasm);

    /* A wrapped kernel has its guest's data there, which must not count. */
    const struct bytes data =
        is_wrapped ? text_view("") : find_section(wasm, SECTION_DATA, text_view(""));

    switch (feature) {
    case KERNEL_FOLLOWS_DSN:
        return is_wrapped || (has_text(data, "no config") && has_text(data, "/accepted") &&
                              has_text(data, "/authorities"));
    case KERNEL_CONFIG:
        return has_text(data, "no config");
    case KERNEL_FIRST_LAYOUT:
        return has_text(data, "no config") && has_text(data, "/mode") &&
               !has_text(data, "/settings/next");
    case KERNEL_NAMESPACES:
        return is_wrapped || has_text(data, "/namespace");
    case KERNEL_APPOINTED:
        return contains(wasm, SEAT_TERMS_KEY, sizeof SEAT_TERMS_KEY);
    case KERNEL_GOVERNANCE:
        return contains(wasm, SUCCESSOR_PATH "/base", sizeof SUCCESSOR_PATH "/base");
    case KERNEL_BRIDGE:
        return has_text(data, "/state/bridge");
    case KERNEL_BRIDGE_2:
        return has_text(data, "bridge_v2 paid");
    case KERNEL_TOKENS:
        return has_text(data, "bridge_v3 token");
    case KERNEL_NEW_KINDS:
        return has_text(data, "/stage/kinds");
    case KERNEL_APPLICATION:
        return has_text(data, "/stage/app/") && has_text(data, "/state/bridge");
    case KERNEL_TRIAL:
        return has_text(data, UPGRADE_PREVIOUS_PATH);
    case KERNEL_FEATURES:
        break;
    }
    return false;
}

bool kernel_has(struct bytes wasm, enum kernel_feature feature)
{
    const struct bytes section = kernel_features_section(wasm);

    CHECK(feature < KERNEL_FEATURES);
    return section.len > 0 ? declares(section, words[feature]) : shows(wasm, feature);
}
