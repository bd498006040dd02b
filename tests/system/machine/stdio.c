/* The standard descriptors of a process, and FILE streams over its descriptors. The streams are the
 * C library's own, so fprintf, fread and the like need no seam. */
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdio_ext.h>
#include <stdlib.h>
#include <unistd.h>

#include "tests/system/disk/calls.h"
#include "tests/system/machine/descriptor.h"
#include "tests/system/machine/process.h"

struct console {
    struct sim_file file;
    struct text *text;
    size_t position; /* of the next read, or of the first line that the hook has not seen */
};

struct stream {
    FILE *file;
    int fd;
    struct stream *next; /* of its process */
};

static void (*log_hook)(struct sim_process *process, const char *line);

/* All processes share these three. They have no buffer, and use the current process's descriptors. */
static FILE *standard_input, *standard_output, *standard_error;

/* ---- descriptors 0 to 2 ---------------------------------------------------------------------- */

static void append(struct text *text, const void *data, size_t len)
{
    if (text->len + len >= text->capacity) {
        text->capacity = 2 * (text->len + len + 1);
        text->data = realloc(text->data, text->capacity);
        CHECK(text->data != NULL);
    }
    if (len > 0) memcpy(text->data + text->len, data, len);
    text->len += len;
    text->data[text->len] = '\0';
}

static void report_lines(struct console *console)
{
    const struct text *text = console->text;
    const char *end;

    while ((end = strchr(text->data + console->position, '\n')) != NULL) {
        const char *begin = text->data + console->position;
        char *line = strndup(begin, (size_t)(end - begin));

        console->position += (size_t)(end - begin) + 1;
        log_hook(console->file.process, line);
        free(line);
    }
}

static ssize_t console_write(struct sim_file *file, const void *data, size_t len)
{
    struct console *console = (struct console *)file;

    append(console->text, data, len);
    sim_hash_add(data, len);
    if (log_hook != NULL && console->text == &file->process->log) report_lines(console);
    return (ssize_t)len;
}

static ssize_t console_read(struct sim_file *file, void *ret_data, size_t len)
{
    struct console *console = (struct console *)file;
    const size_t count = u64_min(len, console->text->len - console->position);

    if (count > 0) memcpy(ret_data, console->text->data + console->position, count);
    console->position += count;
    return (ssize_t)count;
}

static void console_describe(const struct sim_file *file, struct stat64 *ret_status)
{
    (void)file;
    ret_status->st_mode = S_IFREG | 0600;
}

static void console_close(struct sim_file *file)
{
    free(file);
}

static const struct file_kind console_kind = {.read = console_read,
                                              .write = console_write,
                                              .describe = console_describe,
                                              .close = console_close};

void sim_on_log(void (*hook)(struct sim_process *process, const char *line))
{
    log_hook = hook;
}

void sim_process_set_input(struct sim_process *process, struct bytes input)
{
    append(&process->input, input.data, input.len);
    clearerr(standard_input);
}

const char *sim_process_output(const struct sim_process *process)
{
    return process->output.data != NULL ? process->output.data : "";
}

const char *sim_process_log(const struct sim_process *process)
{
    return process->log.data != NULL ? process->log.data : "";
}

/* ---- streams --------------------------------------------------------------------------------- */

static struct stream **streams_of(struct sim_process *process)
{
    static const char key;

    return (struct stream **)sim_process_local(process, &key);
}

static ssize_t stream_read(void *cookie, char *ret_data, size_t len)
{
    return descriptor_read(((struct stream *)cookie)->fd, ret_data, len);
}

static ssize_t stream_write(void *cookie, const char *data, size_t len)
{
    size_t done = 0;

    for (ssize_t written; done < len; done += (size_t)written) {
        written = descriptor_write(((struct stream *)cookie)->fd, data + done, len - done);
        if (written <= 0) break;
    }
    return (ssize_t)done;
}

static int stream_seek(void *cookie, off64_t *offset, int whence)
{
    *offset = disk_seek(((struct stream *)cookie)->fd, *offset, whence);
    return *offset < 0 ? -1 : 0;
}

static int stream_close(void *cookie)
{
    struct stream *stream = cookie, **link = streams_of(process_self());
    const int fd = stream->fd;

    while (*link != stream)
        link = &(*link)->next;
    *link = stream->next;
    free(stream);
    return descriptor_close(fd);
}

static struct stream *stream_new(int fd, const char *mode)
{
    struct stream *stream = sim_allocate(sizeof *stream);

    stream->fd = fd;
    stream->file =
        fopencookie(stream, mode,
                    (cookie_io_functions_t){stream_read, stream_write, stream_seek, stream_close});
    CHECK(stream->file != NULL);
    return stream;
}

static FILE *stream_open(const char *path, const char *mode)
{
    const bool updates = strchr(mode, '+') != NULL;
    const int access = updates ? O_RDWR : mode[0] == 'r' ? O_RDONLY : O_WRONLY;
    const int creation = mode[0] == 'r' ? 0 : O_CREAT | (mode[0] == 'w' ? O_TRUNC : O_APPEND);
    const int fd = disk_open(path, access | creation | (strchr(mode, 'x') ? O_EXCL : 0), 0666);

    if (fd < 0) return NULL;
    struct stream *stream = stream_new(fd, (char[]){mode[0], updates ? '+' : '\0', '\0'});
    stream->next = *streams_of(process_self());
    *streams_of(process_self()) = stream;
    return stream->file;
}

static int stream_descriptor(FILE *file)
{
    if (file == standard_input) return STDIN_FILENO;
    if (file == standard_output) return STDOUT_FILENO;
    if (file == standard_error) return STDERR_FILENO;
    for (const struct stream *stream = *streams_of(process_self()); stream; stream = stream->next) {
        if (stream->file == file) return stream->fd;
    }
    return fail_with(EBADF);
}

static FILE *standard_stream(int fd, const char *mode)
{
    FILE *file = stream_new(fd, mode)->file;

    CHECK(setvbuf(file, NULL, _IONBF, 0) == 0);
    return file;
}

/* A killed process loses what its streams have buffered. */
static void discard_buffers(void *process)
{
    for (const struct stream *stream = *streams_of(process); stream; stream = stream->next)
        __fpurge(stream->file);
}

void stdio_open(struct sim_process *process)
{
    struct text *const texts[] = {&process->input, &process->output, &process->log};

    if (standard_input == NULL) {
        standard_input = standard_stream(STDIN_FILENO, "r");
        standard_output = standard_stream(STDOUT_FILENO, "w");
        standard_error = standard_stream(STDERR_FILENO, "w");
    }
    for (size_t fd = 0; fd < sizeof texts / sizeof texts[0]; fd++) {
        struct console *console = sim_allocate(sizeof *console);

        console->text = texts[fd];
        (void)descriptor_add(process, &console->file, &console_kind, O_RDWR);
    }
    sim_process_on_end(process, discard_buffers, process);
}

void stdio_flush(struct sim_process *process)
{
    for (const struct stream *stream = *streams_of(process); stream; stream = stream->next)
        (void)fflush(stream->file);
}

/* ---- calls that name no stream --------------------------------------------------------------- */

__attribute__((format(printf, 1, 2))) static int print(const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    const int len = vfprintf(standard_output, format, arguments);
    va_end(arguments);
    return len;
}

static int print_line(const char *line)
{
    return fprintf(standard_output, "%s\n", line);
}

static int print_character(int character)
{
    return fputc(character, standard_output);
}

__attribute__((format(printf, 2, 0))) static int print_list_to(int fd,
                                                               const char *format,
                                                               va_list arguments)
{
    char *text;

    CHECK(vasprintf(&text, format, arguments) >= 0);
    const ssize_t written = descriptor_write(fd, text, strlen(text));
    free(text);
    return (int)written;
}

__attribute__((format(printf, 2, 3))) static int print_to(int fd, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    const int len = print_list_to(fd, format, arguments);
    va_end(arguments);
    return len;
}

__attribute__((format(printf, 2, 3))) static int fortified_print(int level, const char *format, ...)
{
    va_list arguments;

    (void)level;
    va_start(arguments, format);
    const int len = vfprintf(standard_output, format, arguments);
    va_end(arguments);
    return len;
}

__attribute__((format(printf, 3, 4))) static int fortified_print_to(int fd,
                                                                    int level,
                                                                    const char *format,
                                                                    ...)
{
    va_list arguments;

    (void)level;
    va_start(arguments, format);
    const int len = print_list_to(fd, format, arguments);
    va_end(arguments);
    return len;
}

SIM_FORTIFIED_SEAM(dprintf_chk, fortified_print_to);
SIM_FORTIFIED_SEAM(printf_chk, fortified_print);
SIM_SEAM(dprintf, print_to);
SIM_SEAM(fileno, stream_descriptor);
SIM_SEAM(fopen64, stream_open);
SIM_SEAM(printf, print);
SIM_SEAM(putchar, print_character);
SIM_SEAM(puts, print_line);
SIM_SEAM(stderr, standard_error);
SIM_SEAM(stdin, standard_input);
SIM_SEAM(stdout, standard_output);
