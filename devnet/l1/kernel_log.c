#include "devnet/l1/kernel_log.h"

#include "common/log.h"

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
