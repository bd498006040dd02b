#include "rollup-kernel/kernel/config.h"

#include "common/format/format.h"

#define NETWORK_BYTES 32u

/* A member in the record. */
#define MEMBER_BYTES 68u

static struct bytes read_option(struct reader *reader, size_t len)
{
    uint8_t present = reader_u8(reader);

    if (present > 1) reader_fail(reader);
    return reader_view(reader, present == 1 ? len : 0);
}

void config_settings_decode(struct config_settings *ret_settings, struct reader *reader)
{
    rollup_settings_decode(ret_settings, reader);
}

enum status config_parse(struct config_view *ret_view, struct bytes body)
{
    struct reader reader = reader_make(body.data, body.len);
    struct config_settings settings;

    const uint8_t version = reader_u8(&reader);
    if (version != CONFIG_VERSION && version != CONFIG_VERSION_NAMESPACE) return ERR_VERSION;
    ret_view->namespace =
        reader_view(&reader, version == CONFIG_VERSION ? 0 : CONFIG_NAMESPACE_BYTES);
    const uint8_t *record = reader.next;
    reader_view(&reader, NETWORK_BYTES);
    ret_view->epoch = reader_u64(&reader);
    reader_view(&reader, bcs_read_length(&reader, AUTHORITIES_MAX) * MEMBER_BYTES);
    ret_view->record = (struct bytes){record, (size_t)(reader.next - record)};
    ret_view->governance = read_option(&reader, CONFIG_CONTRACT_BYTES);
    ret_view->bridge = read_option(&reader, sizeof(struct config_bridge));
    const uint8_t *begin = reader.next;
    config_settings_decode(&settings, &reader);
    ret_view->settings = (struct bytes){begin, (size_t)(reader.next - begin)};
    ret_view->application =
        reader_view(&reader, bcs_read_length(&reader, CONFIG_APPLICATION_BYTES_MAX));
    if (!reader_done(&reader)) return ERR_MALFORMED;

    if (settings.mode > CONFIG_MODE_DAL || ret_view->application.len == 0) return ERR_CONFIG;
    const uint8_t application = ret_view->application.data[0];
    return application > 0 && application <= CONFIG_APPLICATION_OWN ? OK : ERR_CONFIG;
}

static bool has_contract(const struct config_bridge *bridge)
{
    static const uint8_t zeros[CONFIG_CONTRACT_BYTES];

    return memcmp(bridge->contract, zeros, sizeof zeros) != 0;
}

enum status config_decode_wrapped(struct config *ret_config, struct bytes body)
{
    struct config_view view;

    enum status status = config_parse(&view, body);
    if (status != OK) return status;
    struct reader reader = reader_make(view.record.data, view.record.len);
    status = committee_decode(&ret_config->committee, &reader);
    if (status != OK) return status;

    ret_config->namespace = (struct config_namespace){.number = 0};
    if (view.namespace.len > 0) {
        memcpy(&ret_config->namespace, view.namespace.data, view.namespace.len);
        if (ret_config->namespace.number == 0 || ret_config->namespace.number >= NAMESPACES_MAX)
            return ERR_CONFIG;
    }
    reader = reader_make(view.settings.data, view.settings.len);
    config_settings_decode(&ret_config->settings, &reader);
    ret_config->has_governance = view.governance.len > 0;
    ret_config->has_bridge = view.bridge.len > 0;
    if (view.governance.len > 0)
        memcpy(ret_config->governance, view.governance.data, view.governance.len);
    if (view.bridge.len > 0) {
        memcpy(&ret_config->bridge, view.bridge.data, view.bridge.len);
        if (ret_config->bridge.timeout == 0 ||
            (ret_config->settings.mode == CONFIG_MODE_REVEAL &&
             has_contract(&ret_config->bridge)) ||
            view.application.data[0] != CONFIG_APPLICATION_OWN)
            return ERR_CONFIG;
    }
    ret_config->application_len = (uint32_t)view.application.len;
    memcpy(ret_config->application, view.application.data, view.application.len);
    return OK;
}

enum status config_decode(struct config *ret_config, struct bytes body)
{
    const enum status status = config_decode_wrapped(ret_config, body);

    if (status != OK) return status;
    return ret_config->has_bridge && ret_config->settings.mode == CONFIG_MODE_REVEAL ? ERR_CONFIG
                                                                                     : OK;
}

static void write_option(struct writer *writer, bool present, const void *value, size_t len)
{
    writer_u8(writer, present);
    if (present) writer_copy(writer, value, len);
}

void config_settings_encode(struct writer *writer, const struct config_settings *settings)
{
    writer_u8(writer, settings->mode);
    bcs_write_length(writer, settings->publishers_count);
    writer_copy(writer, settings->publishers, settings->publishers_count * PUBLISHER_BYTES);
    writer_copy(writer, settings->slots, sizeof settings->slots);
    writer_u64(writer, settings->from);
    writer_u32(writer, settings->notice);
    writer_u64(writer, settings->number);
}

void config_encode(struct writer *writer, const struct config *config)
{
    const bool has_namespace = config->namespace.number > 0;

    writer_u8(writer, has_namespace ? CONFIG_VERSION_NAMESPACE : CONFIG_VERSION);
    if (has_namespace) writer_copy(writer, &config->namespace, sizeof config->namespace);
    committee_encode(writer, &config->committee);
    write_option(writer, config->has_governance, config->governance, sizeof config->governance);
    write_option(writer, config->has_bridge, &config->bridge, sizeof config->bridge);
    config_settings_encode(writer, &config->settings);
    bcs_write_length(writer, config->application_len);
    writer_copy(writer, config->application, config->application_len);
}
