#include "common/membership/knock.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

void knock_write_head(uint8_t ret[KNOCK_HEAD_BYTES], const struct knock *knock)
{
    struct writer writer = writer_make(ret, KNOCK_HEAD_BYTES);

    writer_copy(&writer, KNOCK_MAGIC, strlen(KNOCK_MAGIC));
    writer_u8(&writer, (uint8_t)knock->kind);
    writer_copy(&writer, &knock->committee, sizeof knock->committee);
    writer_u32(&writer, (uint32_t)knock->body.len);
    CHECK(writer.len == KNOCK_HEAD_BYTES);
}

bool knock_read_head(struct knock *ret, const uint8_t head[KNOCK_HEAD_BYTES])
{
    struct reader reader = reader_make(head, KNOCK_HEAD_BYTES);
    const struct bytes magic = reader_view(&reader, strlen(KNOCK_MAGIC));

    ret->kind = (enum knock_kind)reader_u8(&reader);
    reader_copy(&reader, &ret->committee, sizeof ret->committee);
    ret->body.len = reader_u32(&reader);
    return memcmp(magic.data, KNOCK_MAGIC, magic.len) == 0 && ret->kind <= KNOCK_SEATS &&
           ret->body.len <= KNOCK_BYTES_MAX;
}

struct line {
    int socket;
    int timer; /* readable when the time is over */
};

/* Sends all of `out`, or with NULL fills `in`. */
static bool transfer(const struct line *line, const void *out, void *in, size_t len)
{
    struct pollfd fds[2] = {{.fd = line->socket, .events = out != NULL ? POLLOUT : POLLIN},
                            {.fd = line->timer, .events = POLLIN}};

    for (size_t done = 0; done < len;) {
        if ((poll(fds, 2, -1) < 0 && errno != EINTR) || fds[1].revents != 0) return false;
        const ssize_t count =
            out != NULL ? send(line->socket, (const char *)out + done, len - done, MSG_NOSIGNAL)
                        : recv(line->socket, (char *)in + done, len - done, 0);
        if (count == 0 || (count < 0 && errno != EAGAIN)) return false;
        if (count > 0) done += (size_t)count;
    }
    return true;
}

static bool exchange(struct text_file *ret_answer,
                     const struct line *line,
                     const struct knock *knock)
{
    uint8_t head[KNOCK_HEAD_BYTES] = {0};
    struct reader length = reader_make(head, sizeof(uint32_t));

    knock_write_head(head, knock);
    if (!transfer(line, head, NULL, sizeof head) ||
        !transfer(line, knock->body.data, NULL, knock->body.len) ||
        !transfer(line, NULL, head, length.left))
        return false;
    ret_answer->len = reader_u32(&length);
    if (ret_answer->len > KNOCK_BYTES_MAX) return false;
    ret_answer->text = calloc(1, ret_answer->len + 1);
    CHECK(ret_answer->text != NULL);
    if (transfer(line, NULL, ret_answer->text, ret_answer->len)) return true;
    text_file_free(ret_answer);
    return false;
}

/* A socket whose connection attempt has ended within `timeout_ms`, or -1. */
static int dial(const struct sockaddr_storage *to, int timeout_ms)
{
    const int fd = socket(to->ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    struct pollfd writable = {.fd = fd, .events = POLLOUT};

    if (fd < 0) return -1;
    if ((connect(fd, (const struct sockaddr *)to, address_socket_len(to)) == 0 ||
         errno == EINPROGRESS) &&
        poll(&writable, 1, timeout_ms) != 0)
        return fd;
    (void)close(fd);
    return -1;
}

static int left_ms(int timer)
{
    struct itimerspec left;

    CHECK(timerfd_gettime(timer, &left) == 0);
    return (int)(left.it_value.tv_sec * 1000 + left.it_value.tv_nsec / 1000000);
}

enum status knock_ask(struct text_file *ret_answer,
                      const struct address *address,
                      const struct knock *knock)
{
    const struct itimerspec time = {.it_value.tv_sec = KNOCK_MS_MAX / 1000};
    struct address_list list;
    bool answered = false;

    if (address_resolve_all(&list, address) != OK) return ERR_IO;
    const int timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
    if (timer < 0) return ERR_IO;
    CHECK(timerfd_settime(timer, 0, &time, NULL) == 0);
    for (size_t i = 0; i < list.count && !answered && left_ms(timer) > 0; i++) {
        /* An address that drops packets leaves time for the others. */
        const int share_ms = left_ms(timer) / (int)u64_min(list.count - i, 3);
        const struct line line = {dial(&list.items[i], share_ms), timer};
        if (line.socket < 0) continue;
        answered = exchange(ret_answer, &line, knock);
        (void)close(line.socket);
    }
    (void)close(timer);
    return answered ? OK : ERR_IO;
}
