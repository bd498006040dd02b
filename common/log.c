#include "common/log.h"

#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <time.h>

#include "common/clock.h"
#include "common/log_output.h"

static const char *const names[] = {"error", "warn", "info", "debug", "trace"};
static const char *const labels[] = {"ERROR", "WARN", "INFO", "DEBUG", "TRACE"};
#define JSON_HEAD "{\"time\":\"%s.%03uZ\",\"level\":\"%s\",\"text\":\""
#define LEVELS    (sizeof names / sizeof names[0])

static atomic_int level_set = LOG_LEVEL_INFO;
static atomic_int level_now = LOG_LEVEL_INFO;
static atomic_bool in_json;

void log_set_level(enum log_level level)
{
    atomic_store(&level_set, (int)level);
    atomic_store(&level_now, (int)level);
}

void log_set_json(bool is_json)
{
    atomic_store(&in_json, is_json);
}

static void on_signal(int number)
{
    const int level = atomic_load(&level_now);

    if (number == SIGUSR2)
        atomic_store(&level_now, atomic_load(&level_set));
    else if (level < LOG_LEVEL_TRACE)
        atomic_store(&level_now, level + 1);
}

void log_take_signals(void)
{
    const struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};

    CHECK(sigaction(SIGUSR1, &action, NULL) == 0);
    CHECK(sigaction(SIGUSR2, &action, NULL) == 0);
}

bool log_is_on(enum log_level level)
{
    return (int)level <= atomic_load_explicit(&level_now, memory_order_relaxed);
}

bool log_level_parse(enum log_level *ret_level, const char *name)
{
    for (size_t i = 0; i < LEVELS; i++) {
        if (strcmp(names[i], name) == 0) {
            *ret_level = (enum log_level)i;
            return true;
        }
    }
    return false;
}

/* What a byte is written as; inside a JSON string backslashes are doubled, and quotes have one. */
static size_t escape(char *ret, size_t len_max, char c, bool is_json)
{
    if (c < 0x20 || c > 0x7e)
        return (size_t)snprintf(ret, len_max, is_json ? "\\\\x%02x" : "\\x%02x", (unsigned char)c);
    const bool is_marked = is_json && (c == '"' || c == '\\');
    if (is_marked) *ret++ = '\\';
    *ret = c;
    return is_marked ? 2 : 1;
}

/* Appends `text` escaped; what does not fit before `end` is three dots. */
static char *append_escaped(char *next, const char *end, const char *text, bool is_json)
{
    for (; *text != '\0'; text++) {
        char piece[8];
        const size_t len = escape(piece, sizeof piece, *text, is_json);

        if (end - next < (ptrdiff_t)len + 3) {
            memcpy(next, "...", 3);
            return next + 3;
        }
        memcpy(next, piece, len);
        next += len;
    }
    return next;
}

size_t log_format(char *ret, uint64_t unix_ms, enum log_level level, const char *text)
{
    const bool is_json = atomic_load_explicit(&in_json, memory_order_relaxed);
    const char *const end = ret + LOG_LINE_BYTES_MAX - sizeof "\"}";
    time_t seconds = (time_t)(unix_ms / 1000);
    char date[32];
    struct tm tm;

    gmtime_r(&seconds, &tm);
    strftime(date, sizeof date, "%Y-%m-%dT%H:%M:%S", &tm);
    char *next = ret + snprintf(ret, 100, is_json ? JSON_HEAD : "%s.%03uZ %s ", date,
                                (unsigned)(unix_ms % 1000), is_json ? names[level] : labels[level]);
    next = append_escaped(next, end, text, is_json);
    if (is_json) {
        *next++ = '"';
        *next++ = '}';
    }
    *next++ = '\n';
    return (size_t)(next - ret);
}

void log_hide_passwords(char *text)
{
    for (char *word = text; *word != '\0'; word += strspn(word, " ")) {
        const size_t len = strcspn(word, " ");
        char *at = memrchr(word, '@', len);
        char *colon = at == NULL ? NULL : memchr(word, ':', (size_t)(at - word));

        if (colon != NULL && strncmp(colon, "://", 3) == 0)
            colon = memchr(colon + 1, ':', (size_t)(at - colon));
        if (colon != NULL && colon + 1 < at) {
            colon[1] = '*';
            memmove(colon + 2, at, strlen(at) + 1);
        }
        word += strcspn(word, " ");
    }
}

void log_write(enum log_level level, const char *format, ...)
{
    char text[LOG_LINE_BYTES_MAX];
    char line[LOG_LINE_BYTES_MAX];

    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    log_hide_passwords(text);
    log_output_write(line, log_format(line, clock_wall_ms(), level, text));
}

void log_plain(const char *format, ...)
{
    char text[LOG_LINE_BYTES_MAX];
    char line[LOG_LINE_BYTES_MAX];

    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    log_hide_passwords(text);
    if (atomic_load(&in_json)) {
        log_output_write(line, log_format(line, clock_wall_ms(), LOG_LEVEL_ERROR, text));
        return;
    }
    char *end = append_escaped(line, line + LOG_LINE_BYTES_MAX - 1, text, false);
    *end++ = '\n';
    log_output_write(line, (size_t)(end - line));
}

bool log_changed(struct log_change *change, uint64_t value)
{
    if (change->any && change->last == value) return false;
    change->any = true;
    change->last = value;
    return true;
}
