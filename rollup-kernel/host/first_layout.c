#include "rollup-kernel/host/first_layout.h"

#define VERSION       1u
#define NETWORK_BYTES 32u
#define MEMBER_BYTES  68u

static bool is_supported(const struct config *config)
{
    return config->settings.mode <= CONFIG_MODE_REVEAL && !config->has_bridge &&
           config->application_len > 0 &&
           (config->application[0] == CONFIG_APPLICATION_LOG ||
            config->application[0] == CONFIG_APPLICATION_COUNTER);
}

enum status first_layout_decode(struct config *ret_config, struct bytes body)
{
    uint8_t bytes[COMMITTEE_RECORD_BYTES_MAX];
    struct writer record = writer_make(bytes, sizeof bytes);
    struct reader reader = reader_make(body.data, body.len);

    if (reader_u8(&reader) != VERSION) return ERR_VERSION;
    memset(ret_config, 0, sizeof *ret_config);
    const struct bytes network = reader_view(&reader, NETWORK_BYTES);
    ret_config->settings.mode = reader_u8(&reader);
    const uint64_t epoch = reader_u64(&reader);
    const uint32_t count = bcs_read_length(&reader, AUTHORITIES_MAX);
    const struct bytes members = reader_view(&reader, (size_t)count * MEMBER_BYTES);
    if (reader_u16(&reader) != 0) reader_fail(&reader); /* no program ever set an option */
    ret_config->application_len = bcs_read_length(&reader, CONFIG_APPLICATION_BYTES_MAX);
    reader_copy(&reader, ret_config->application, ret_config->application_len);
    if (!reader_done(&reader)) return ERR_MALFORMED;
    if (!is_supported(ret_config)) return ERR_CONFIG;

    writer_copy(&record, network.data, network.len);
    writer_u64(&record, epoch);
    bcs_write_length(&record, count);
    writer_copy(&record, members.data, members.len);
    CHECK(!record.failed);
    reader = reader_make(bytes, record.len);
    return committee_decode(&ret_config->committee, &reader);
}
