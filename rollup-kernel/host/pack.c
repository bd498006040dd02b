#include "rollup-kernel/host/pack.h"

#include <stdlib.h>

#include "common/format/format.h"
#include "common/format/upgrade_records.h"
#include "common/wallet/wallet.h"
#include "common/wrapped/wrapped.h"
#include "rollup-kernel/host/embedded.h"
#include "rollup-kernel/host/first_layout.h"
#include "rollup-kernel/host/kernel_features.h"

#define SECTION_CUSTOM 0u
#define SECTION_CONFIG "config"
#define SECTION_ROOT   "root"

/* What a section has besides its body. */
#define SECTION_OVERHEAD_BYTES 32u

static const uint8_t module_magic[8] = {0, 'a', 's', 'm', 1, 0, 0, 0};

/* Walks the sections; views the content of the custom one named `wanted`, if any. */
static enum status find_section(struct bytes *ret_body,
                                bool *ret_found,
                                struct bytes wasm,
                                const char *wanted)
{
    struct reader reader = reader_make(wasm.data, wasm.len);
    struct bytes magic = reader_view(&reader, sizeof module_magic);

    *ret_found = false;
    if (reader.failed || memcmp(magic.data, module_magic, sizeof module_magic) != 0) {
        return ERR_MALFORMED;
    }
    while (!reader.failed && reader.left > 0) {
        uint8_t kind = reader_u8(&reader);
        struct bytes content = reader_view(&reader, bcs_read_length(&reader, UINT32_MAX));
        if (kind != SECTION_CUSTOM || *ret_found) continue;
        struct reader custom = reader_make(content.data, content.len);
        struct bytes name = reader_view(&custom, bcs_read_length(&custom, UINT32_MAX));
        if (custom.failed || name.len != strlen(wanted)) continue;
        *ret_found = memcmp(name.data, wanted, name.len) == 0;
        if (*ret_found) *ret_body = (struct bytes){custom.next, custom.left};
    }
    return reader.failed ? ERR_MALFORMED : OK;
}

bool pack_is_wrapped(struct bytes wasm)
{
    struct wrapped_options options;

    return wrapped_read_options(&options, wasm);
}

bool pack_takes_first_layout(struct bytes wasm)
{
    return kernel_has(wasm, KERNEL_FIRST_LAYOUT);
}

bool pack_lacks_namespaces(struct bytes wasm)
{
    return kernel_has(wasm, KERNEL_CONFIG) && !kernel_has(wasm, KERNEL_NAMESPACES);
}

uint32_t pack_bridge_version(struct bytes wasm)
{
    if (!kernel_has(wasm, KERNEL_BRIDGE_2)) return 1;
    /* Version 4 has the messages of version 3. */
    return kernel_has(wasm, KERNEL_TOKENS) ? 4 : 2;
}

bool pack_lacks_new_kinds(struct bytes wasm)
{
    return kernel_has(wasm, KERNEL_BRIDGE) && !kernel_has(wasm, KERNEL_NEW_KINDS);
}

struct config_namespace pack_namespace(const struct committee *first, namespace_t ns)
{
    if (ns == 0) return (struct config_namespace){.number = 0};
    return (struct config_namespace){namespace_chain_id(&first->digest, ns), ns};
}

/* An installer carries a copy of its kernel's configuration, in either layout, and that kernel can be wrapped. */
static enum status decode_body(struct config *ret_config, struct bytes body, struct bytes wasm)
{
    struct digest root;

    if (pack_is_wrapped(wasm)) return config_decode_wrapped(ret_config, body);
    if (pack_takes_first_layout(wasm)) return first_layout_decode(ret_config, body);
    const enum status status = pack_read_root(&root, wasm) ? config_decode_wrapped(ret_config, body)
                                                           : config_decode(ret_config, body);
    if (status == OK || kernel_has(wasm, KERNEL_CONFIG)) return status;
    return first_layout_decode(ret_config, body) == OK ? OK : status;
}

static void write_section(struct writer *writer, const char *name, struct bytes body)
{
    const uint32_t name_len = (uint32_t)strlen(name);

    writer_u8(writer, SECTION_CUSTOM);
    bcs_write_length(writer, (uint32_t)(1 + name_len + body.len));
    bcs_write_length(writer, name_len);
    writer_copy(writer, name, name_len);
    writer_copy(writer, body.data, body.len);
}

bool pack_is_stock_kernel(struct bytes wasm)
{
    return kernel_has(wasm, KERNEL_CONFIG) && !kernel_has(wasm, KERNEL_BRIDGE);
}

bool pack_is_foreign(struct bytes wasm)
{
    return !kernel_has(wasm, KERNEL_FOLLOWS_DSN);
}

bool pack_own_application(struct config *config, const char *parameters)
{
    const size_t digits = strlen(parameters);

    if (digits / 2 >= sizeof config->application) return false;
    config->application[0] = CONFIG_APPLICATION_OWN;
    config->application_len = 1 + (uint32_t)digits / 2;
    return hex_decode(config->application + 1, digits / 2, parameters, digits);
}

void pack_wrapped(struct config *config, uint32_t timeout)
{
    config->application[0] = CONFIG_APPLICATION_OWN;
    config->application_len = 1;
    config->has_bridge = true;
    config->bridge = (struct config_bridge){.timeout = timeout};
}

enum status pack_kernel(uint8_t **ret_packed,
                        size_t *ret_len,
                        struct bytes wasm,
                        const struct config *config)
{
    uint8_t body[CONFIG_BYTES_MAX + sizeof(uint32_t)];
    struct writer encoded = writer_make(body, sizeof body);
    static struct config decoded;
    struct bytes section;
    bool found;

    enum status status = find_section(&section, &found, wasm, SECTION_CONFIG);
    if (status != OK) return status;
    if (found) return ERR_CONFLICT;
    if (config->namespace.number > 0 && pack_lacks_namespaces(wasm)) return ERR_VERSION;
    if (pack_takes_first_layout(wasm)) return ERR_VERSION;
    config_encode(&encoded, config);
    if (encoded.failed) return ERR_CONFIG;
    status = decode_body(&decoded, writer_view(&encoded), wasm);
    if (status != OK) return status;

    writer_u32(&encoded, (uint32_t)encoded.len); /* for who reads from the end */
    const size_t capacity = wasm.len + sizeof body + SECTION_OVERHEAD_BYTES;
    uint8_t *packed = malloc(capacity);
    CHECK(packed != NULL);
    struct writer writer = writer_make(packed, capacity);
    writer_copy(&writer, wasm.data, wasm.len);
    write_section(&writer, SECTION_CONFIG, writer_view(&encoded));
    CHECK(!writer.failed);
    *ret_packed = packed;
    *ret_len = writer.len;
    return OK;
}

void pack_installer(uint8_t **ret_installer,
                    size_t *ret_len,
                    struct bytes packed,
                    page_emit *emit,
                    void *context)
{
    const struct bytes wasm = embedded_installer_wasm();
    struct bytes section;
    struct digest root;
    bool found;

    CHECK(find_section(&section, &found, packed, SECTION_CONFIG) == OK);
    CHECK(found);
    const size_t capacity = wasm.len + section.len + sizeof root + 2 * SECTION_OVERHEAD_BYTES;
    uint8_t *installer = malloc(capacity);
    CHECK(installer != NULL);
    struct writer writer = writer_make(installer, capacity);
    writer_copy(&writer, wasm.data, wasm.len);
    write_section(&writer, SECTION_CONFIG, section);
    page_tree(&root, packed.data, packed.len, emit, context);
    write_section(&writer, SECTION_ROOT, (struct bytes){root.bytes, sizeof root.bytes});
    CHECK(!writer.failed);
    *ret_installer = installer;
    *ret_len = writer.len;
}

/* Where the configuration's section begins, or the length of a module that is not packed. */
static size_t config_offset(struct bytes wasm)
{
    struct reader reader = reader_make(wasm.data, wasm.len);
    struct bytes body;
    bool found;

    CHECK(find_section(&body, &found, wasm, SECTION_CONFIG) == OK);
    if (!found) return wasm.len;
    (void)reader_view(&reader, sizeof module_magic);
    for (;;) {
        const size_t offset = wasm.len - reader.left;

        (void)reader_u8(&reader);
        (void)reader_view(&reader, bcs_read_length(&reader, UINT32_MAX));
        if (reader.next >= body.data) return offset;
    }
}

void pack_declaration(uint8_t **ret_declared, size_t *ret_len, struct bytes wasm)
{
    const struct upgrade_declaration declaration = {.version = 1, .layout = PACK_LAYOUT_UNKNOWN};
    const size_t capacity = wasm.len + sizeof declaration + SECTION_OVERHEAD_BYTES;
    const size_t offset = config_offset(wasm);
    uint8_t *declared = malloc(capacity);

    CHECK(declared != NULL);
    struct writer writer = writer_make(declared, capacity);
    writer_copy(&writer, wasm.data, offset);
    write_section(&writer, UPGRADE_SECTION,
                  (struct bytes){(const uint8_t *)&declaration, sizeof declaration});
    writer_copy(&writer, wasm.data + offset, wasm.len - offset);
    CHECK(!writer.failed);
    *ret_declared = declared;
    *ret_len = writer.len;
}

bool pack_runs_trial(struct bytes wasm)
{
    struct upgrade_declaration declaration;

    return upgrade_read_declaration(&declaration, wasm) && kernel_has(wasm, KERNEL_TRIAL);
}

bool pack_counts_appointed(struct bytes wasm)
{
    return kernel_has(wasm, KERNEL_APPOINTED);
}

bool pack_obeys_governance(struct bytes wasm)
{
    return kernel_has(wasm, KERNEL_GOVERNANCE);
}

bool pack_read_governance(uint8_t ret_contract[CONFIG_CONTRACT_BYTES], struct bytes wasm)
{
    static struct config config; /* large */

    if (pack_read_config(&config, wasm) != OK || !config.has_governance) return false;
    memcpy(ret_contract, config.governance, sizeof config.governance);
    return pack_obeys_governance(wasm);
}

bool pack_read_root(struct digest *ret_root, struct bytes installer)
{
    struct bytes section;
    bool found;

    if (find_section(&section, &found, installer, SECTION_ROOT) != OK || !found) return false;
    if (section.len != sizeof *ret_root) return false;
    memcpy(ret_root->bytes, section.data, section.len);
    return true;
}

enum status pack_read_publisher(uint8_t ret_publisher[PUBLISHER_BYTES], const char *text)
{
    for (uint8_t kind = 0; kind <= BASE58_ACCOUNT_5 - BASE58_ACCOUNT_1; kind++) {
        if (base58_decode(ret_publisher + 1, BASE58_ACCOUNT_1 + kind, text) != OK) continue;
        ret_publisher[0] = kind;
        return OK;
    }
    return ERR_MALFORMED;
}

void pack_write_publisher(char ret_text[BASE58_TEXT_MAX], const uint8_t publisher[PUBLISHER_BYTES])
{
    CHECK(publisher[0] <= BASE58_ACCOUNT_5 - BASE58_ACCOUNT_1);
    base58_encode(ret_text, BASE58_ACCOUNT_1 + publisher[0], publisher + 1);
}

enum status pack_read_address(uint8_t ret_address[L1_ADDRESS_BYTES], const char *text)
{
    struct dsn_address address;

    if (!wallet_address_parse(&address, text_view(text)) ||
        address.bytes[0] == WALLET_ADDRESS_ETHEREUM)
        return ERR_MALFORMED;
    memcpy(ret_address, address.bytes, sizeof address.bytes);
    return OK;
}

enum status pack_read_config(struct config *ret_config, struct bytes packed)
{
    struct bytes section;
    bool found;

    enum status status = find_section(&section, &found, packed, SECTION_CONFIG);
    if (status != OK) return status;
    if (!found) return ERR_NOT_FOUND;
    if (section.len < sizeof(uint32_t) || section.len - sizeof(uint32_t) > CONFIG_BYTES_MAX) {
        return ERR_MALFORMED;
    }
    struct reader reader =
        reader_make(section.data + section.len - sizeof(uint32_t), sizeof(uint32_t));
    size_t len = section.len - sizeof(uint32_t);
    if (reader_u32(&reader) != len) return ERR_MALFORMED;
    return decode_body(ret_config, (struct bytes){section.data, len}, packed);
}
