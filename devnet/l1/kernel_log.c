#include "devnet/l1/kernel_log.h"

#include "common/log.h"
#include "common/wrapped/wrapped.h"

/* DSN's library writes two such lines for each pre-block, which would bury those of the author's own code. */
static bool is_progress(const char *line)
{
    const char *space = strchr(line, ' ');

    return (strncmp(line, "accepted ", 9) == 0 || strncmp(line, "applied ", 8) == 0) &&
           space[1 + strspn(space + 1, "0123456789")] == '\0';
}

void kernel_log_flush(struct kernel_log *log)
{
    if (log->len == 0) return;
    log->line[log->len] = '\0';
    log_at(is_progress(log->line) ? LOG_LEVEL_DEBUG : LOG_LEVEL_INFO, "kernel: %s", log->line);
    log->len = 0;
}

void kernel_log_add(struct kernel_log *log, struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] != '\n' && text.data[i] != '\0')
            log->line[log->len++] = (char)text.data[i];
        if (text.data[i] == '\n' || log->len == sizeof log->line - 1) kernel_log_flush(log);
    }
}

/* DSN's own messages have the rollup's frame, and a tag up to that of a direct message. */
static bool is_plain(const uint8_t *address, struct bytes message)
{
    return message.len <= INBOX_FRAME_BYTES || message.data[0] != 0 ||
           memcmp(message.data + 1, address, INBOX_FRAME_BYTES - 1) != 0 ||
           message.data[INBOX_FRAME_BYTES] == 0 ||
           message.data[INBOX_FRAME_BYTES] > WRAPPED_TAG_DIRECT;
}

void kernel_log_plain_messages(const uint8_t *address, const struct bytes *messages, size_t count)
{
    size_t plain = 0;

    for (size_t i = 0; i < count; i++)
        plain += is_plain(address, messages[i]);
    if (plain > 0)
        log_warn("rollup: L1 got %zu plain external message%s, which a wrapped kernel's guest "
                 "never reads; point the client at the observer's URL, or use dsn bridge force",
                 plain, plain == 1 ? "" : "s");
}
