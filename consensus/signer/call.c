#include "consensus/signer/call.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/clock.h"
#include "consensus/signer/request.h"
#include "proto/proto.h"

#define WAIT_MS 1000
#define REST_US 3000000u

static int open_socket(const char *path, bool listens)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const struct sockaddr *any = (const struct sockaddr *)&address;

    errno = ENAMETOOLONG;
    if (strlen(path) >= sizeof address.sun_path) return -1;
    memcpy(address.sun_path, path, strlen(path));
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) return -1;
    if (listens ? bind(fd, any, sizeof address) == 0 && listen(fd, SOMAXCONN) == 0
                : connect(fd, any, sizeof address) == 0)
        return fd;
    (void)close(fd);
    return -1;
}

int call_connect(const char *path)
{
    return open_socket(path, false);
}

int call_listen(const char *path)
{
    return open_socket(path, true);
}

void signer_caller_close(struct signer_caller *caller)
{
    if (caller->fd >= 0) (void)close(caller->fd);
    caller->fd = -1;
}

/* A request so small that it goes in one piece. False and errno; a late answer finds the connection closed. */
static bool call(struct signer_caller *caller,
                 struct request_answer *ret_answer,
                 struct bytes request)
{
    if (caller->fd < 0) caller->fd = call_connect(caller->path);
    if (caller->fd < 0) return false;
    if (send(caller->fd, request.data, request.len, MSG_NOSIGNAL) == (ssize_t)request.len) {
        const int ready = poll(&(struct pollfd){.fd = caller->fd, .events = POLLIN}, 1, WAIT_MS);

        if (recv(caller->fd, ret_answer, sizeof *ret_answer, 0) == sizeof *ret_answer) return true;
        errno = ready == 0 ? ETIMEDOUT : ECONNRESET;
    }
    signer_caller_close(caller);
    return false;
}

/* On a connection of its own, again and again for so long. */
static enum status call_at_start(struct request_answer *ret_answer,
                                 const char *path,
                                 struct bytes request,
                                 uint64_t timeout_us,
                                 struct error_line *error)
{
    const uint64_t end_us = clock_now_us() + timeout_us;
    struct signer_caller caller = {.path = path, .fd = -1};

    while (!call(&caller, ret_answer, request)) {
        if (clock_now_us() >= end_us)
            return error_line_set(error, ERR_IO, "--signer: %s: no dsn-signer answers: %s", path,
                                  strerror(errno));
        (void)usleep(CALL_AGAIN_US);
    }
    signer_caller_close(&caller);
    return OK;
}

enum status signer_first_key(struct public_key *ret_key,
                             const char *path,
                             uint64_t timeout_us,
                             struct error_line *error)
{
    uint8_t memory[REQUEST_HEAD_BYTES];
    struct writer writer = writer_make(memory, sizeof memory);
    struct request_answer answer = {0};

    request_begin(&writer, REQUEST_FIRST_KEY, &(struct public_key){{0}});
    const enum status status =
        call_at_start(&answer, path, request_end(&writer), timeout_us, error);
    memcpy(ret_key, &answer.signature, sizeof *ret_key);
    return status;
}

static enum status compare_network(const struct request_answer *answer,
                                   const struct committee *committee,
                                   struct error_line *error)
{
    const struct network_name own = network_name_of(committee);
    struct network_name found = {.epoch = 0};

    memcpy(&found.id, &answer->signature, sizeof found.id);
    return network_name_check(&found, &own, "--signer: its record of signatures", error);
}

enum status signer_peek_network(const char *path,
                                const struct public_key *key,
                                const struct committee *committee,
                                uint64_t timeout_us,
                                struct error_line *error)
{
    uint8_t memory[REQUEST_HEAD_BYTES];
    struct writer writer = writer_make(memory, sizeof memory);
    struct request_answer answer = {0};
    struct digest id;

    request_begin(&writer, REQUEST_HAS_KEY, key);
    const enum status status =
        call_at_start(&answer, path, request_end(&writer), timeout_us, error);
    memcpy(&id, &answer.signature, sizeof id);
    return status != OK || digest_is_zero(&id) ? status
                                               : compare_network(&answer, committee, error);
}

enum status signer_check_network(const char *path,
                                 const struct public_key *key,
                                 const struct committee *committee,
                                 uint64_t timeout_us,
                                 struct error_line *error)
{
    const struct network_name own = network_name_of(committee);
    uint8_t memory[REQUEST_HEAD_BYTES + NETWORK_NAME_BYTES];
    struct writer writer = writer_make(memory, sizeof memory);
    struct request_answer answer = {0};

    request_begin(&writer, REQUEST_NETWORK, key);
    network_name_encode(&writer, &own);
    const enum status status =
        call_at_start(&answer, path, request_end(&writer), timeout_us, error);
    if (status != OK || -answer.refusal != ERR_CONFIG) return status;
    return compare_network(&answer, committee, error);
}

static enum status ask_for_key(struct request_answer *ret_answer,
                               const char *path,
                               const struct public_key *key,
                               struct error_line *error)
{
    struct signer_caller caller = {.path = path, .fd = -1};
    uint8_t memory[REQUEST_HEAD_BYTES];
    struct writer writer = writer_make(memory, sizeof memory);

    request_begin(&writer, REQUEST_HAS_KEY, key);
    if (!call(&caller, ret_answer, request_end(&writer)))
        return error_line_set(error, ERR_IO, "its dsn-signer does not answer: %s", strerror(errno));
    signer_caller_close(&caller);
    return OK;
}

/* REQUEST_HAS_KEY and namespaces came with the same release. */
enum status signer_check_namespaces(const char *path,
                                    const struct public_key *key,
                                    struct error_line *error)
{
    struct request_answer answer = {0};
    const enum status status = ask_for_key(&answer, path, key, error);

    if (status != OK || -answer.refusal != ERR_MALFORMED) return status;
    return error_line_set(error, ERR_CONFIG,
                          "its dsn-signer is of release 74df9e1, which has no namespaces, so "
                          "upgrade it");
}

enum status signer_check_key(const char *path,
                             const struct public_key *key,
                             struct error_line *error)
{
    struct request_answer answer = {0};
    const enum status status = ask_for_key(&answer, path, key, error);

    if (status != OK || -answer.refusal != ERR_NOT_FOUND) return status;
    return error_line_set(error, ERR_NOT_FOUND,
                          "its dsn-signer cannot read the new key; --signer-dir of dsn committee "
                          "rekey puts it there");
}

bool signer_sign_receipt(struct signer_caller *caller,
                         struct receipt *receipt,
                         const struct digest *network,
                         const struct public_key *key)
{
    uint8_t memory[REQUEST_HEAD_BYTES + sizeof *network + RECEIPT_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);
    struct request_answer answer;

    request_begin(&writer, receipt->namespace > 0 ? REQUEST_RECEIPT : SCOPE_RECEIPT, key);
    writer_copy(&writer, network->bytes, sizeof network->bytes);
    receipt_write(&writer, receipt);
    /* Twice: the connection may be that to a signer which was restarted since. */
    for (int i = 0; i < 2 && clock_now_us() >= caller->rests_until_us; i++) {
        if (call(caller, &answer, request_end(&writer))) {
            receipt->signature = answer.signature;
            return answer.refusal == 0;
        }
        if (errno == ETIMEDOUT) caller->rests_until_us = clock_now_us() + REST_US;
    }
    return false;
}
