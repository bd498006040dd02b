#include "sequencer/kernel_flag.h"

#include <stdlib.h>

#include "common/file.h"
#include "common/membership/membership.h"

enum status kernel_flag_check(const char *path,
                              const struct committee *committee,
                              namespace_t ns,
                              struct error_line *error)
{
    static struct config config;
    struct error_line unread;
    uint8_t *data;
    size_t len;

    enum status status = kernel_file_read(&data, &len, path, &unread);
    if (status != OK) return error_line_set(error, file_blame(status), "--kernel: %s", unread.text);
    status = pack_read_config(&config, (struct bytes){data, len});
    free(data);
    if (status != OK)
        return error_line_set(error, ERR_CONFIG, "--kernel: %s: %s", path,
                              status == ERR_NOT_FOUND ? "not packed (dsn kernel pack)"
                                                      : status_text(status));
    if (config.namespace.number != ns)
        return error_line_set(error, ERR_CONFIG,
                              "--kernel: %s: packed for namespace %u; expected namespace %u", path,
                              config.namespace.number, ns);
    const struct digest id = namespace_chain_id(&committee->digest, ns);
    const bool is_same_chain = ns == 0 ? config.committee.epoch == committee->epoch
                                       : digest_equal(&config.namespace.chain_id, &id);
    const struct network_name found = network_name_of(&config.committee),
                              own = network_name_of(committee);
    struct error_line line = {"it is of another epoch"};
    if (ns > 0) line = (struct error_line){"it has another chain id"};
    if (network_name_check(&found, &own, "it", &line) == OK && is_same_chain) return OK;
    return error_line_set(error, ERR_CONFIG, "--kernel: %s: packed for another committee: %s", path,
                          line.text);
}

enum status kernel_flag_find(struct engine *engine,
                             const char *flag,
                             const char *kernel,
                             struct error_line *error)
{
    struct error_line unread;
    uint8_t *data;
    size_t len;
    engine_entry *entry;
    const char *reason;

    enum status status = kernel_file_read(&data, &len, kernel, &unread);
    if (status != OK) return error_line_set(error, file_blame(status), "%s: %s", flag, unread.text);
    status = engine_find(&entry, &reason, engine, (struct bytes){data, len});
    if (status != OK) (void)error_line_set(error, status, "%s: %s: %s", flag, kernel, reason);
    free(data);
    return status;
}

enum status kernel_flag_compile(const char *cache,
                                const char *flag,
                                const char *kernel,
                                struct error_line *error)
{
    struct engine *engine = engine_new(cache);
    const enum status status = kernel_flag_find(engine, flag, kernel, error);

    engine_close(engine);
    return status;
}
