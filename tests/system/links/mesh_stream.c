/* Replaces consensus/mesh/tls.c and stream.c: the mesh without encryption. In the handshake each side sends its network
 * key, and the other side accepts the same keys as with TLS. The rest of the mesh is the product's. */
#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "consensus/mesh/mesh.h"
#include "consensus/mesh/stream.h"

/* TLS begins with this byte, and a knock with another. */
#define HELLO_TYPE 0x16u

struct hello {
    uint8_t type;
    struct public_key key;
};

struct mesh_tls {
    struct public_key key;
};

/* OpenSSL's SSL. */
struct ssl_st {
    struct mesh_pin *pin;
    struct hello own, other;
    size_t received_bytes; /* of `other` */
    bool has_sent;
};

enum status mesh_tls_open(struct mesh_tls **ret_tls,
                          const struct committee *committee,
                          authority_t self,
                          const uint8_t network_seed[32])
{
    struct secret_key secret;
    struct public_key key;

    crypto_key_pair(&key, &secret, network_seed);
    if (memcmp(&key, &committee->members[self].network_key, sizeof key) != 0) return ERR_CONFIG;
    *ret_tls = malloc(sizeof **ret_tls);
    CHECK(*ret_tls != NULL);
    (*ret_tls)->key = key;
    return OK;
}

void mesh_tls_close(struct mesh_tls *tls)
{
    free(tls);
}

const SSL_CIPHER *SSL_get_current_cipher(const SSL *ssl)
{
    (void)ssl;
    return NULL;
}

const char *SSL_CIPHER_get_name(const SSL_CIPHER *cipher)
{
    (void)cipher;
    return "no cipher";
}

enum status mesh_stream_pool_open(struct mesh_stream_pool *pool, struct mesh_tls *tls)
{
    *pool = (struct mesh_stream_pool){
        .tls = tls, .input = malloc(MESH_READ_BYTES_MAX), .input_bytes = MESH_READ_BYTES_MAX};
    CHECK(pool->input != NULL);
    return OK;
}

void mesh_stream_pool_close(struct mesh_stream_pool *pool)
{
    free(pool->input);
    *pool = (struct mesh_stream_pool){0};
}

enum status mesh_stream_open(struct mesh_stream *stream,
                             struct mesh_stream_pool *pool,
                             int fd,
                             struct mesh_pin *pin)
{
    *stream = (struct mesh_stream){
        .fd = fd, .pool = pool, .ssl = malloc(sizeof(SSL)), .chunk = malloc(sizeof *stream->chunk)};
    CHECK(stream->ssl != NULL && stream->chunk != NULL);
    *stream->ssl = (SSL){.pin = pin, .own = {HELLO_TYPE, pool->tls->key}};
    stream->chunk->begin = stream->chunk->end = 0;
    return OK;
}

void mesh_stream_close(struct mesh_stream *stream)
{
    if (stream->ssl == NULL) return;
    free(stream->ssl);
    free(stream->chunk);
    (void)close(stream->fd);
    *stream = (struct mesh_stream){.fd = -1};
}

enum mesh_stream_result mesh_stream_fill(size_t *ret_len, struct mesh_stream *stream, size_t max)
{
    CHECK(stream->input_len == 0);
    const ssize_t len = recv(stream->fd, stream->pool->input, max, 0);

    if (len > 0) {
        stream->input = stream->pool->input;
        *ret_len = stream->input_len = (size_t)len;
        return MESH_STREAM_DONE;
    }
    if (len < 0 && errno == EAGAIN) return MESH_STREAM_WAIT;
    stream->error = len == 0 ? "it closed the connection" : strerror(errno);
    return MESH_STREAM_CLOSED;
}

enum mesh_stream_result mesh_stream_read(size_t *ret_len,
                                         struct mesh_stream *stream,
                                         void *data,
                                         size_t len)
{
    if (stream->input_len == 0) return MESH_STREAM_WAIT;
    *ret_len = u64_min(len, stream->input_len);
    memcpy(data, stream->input, *ret_len);
    stream->input += *ret_len;
    stream->input_len -= *ret_len;
    return MESH_STREAM_DONE;
}

bool mesh_stream_has_room(const struct mesh_stream *stream)
{
    return MESH_CHUNK_BYTES - stream->chunk->end >= MESH_RECORD_WIRE_BYTES;
}

bool mesh_stream_write(struct mesh_stream *stream, const void *data, size_t len)
{
    CHECK(len <= MESH_RECORD_BYTES && mesh_stream_has_room(stream));
    memcpy(stream->chunk->data + stream->chunk->end, data, len);
    stream->chunk->end += len;
    return true;
}

enum mesh_stream_result mesh_stream_send(struct mesh_stream *stream)
{
    struct mesh_chunk *chunk = stream->chunk;

    while (chunk->begin < chunk->end) {
        const ssize_t len =
            send(stream->fd, chunk->data + chunk->begin, chunk->end - chunk->begin, MSG_NOSIGNAL);

        if (len < 0 && errno == EAGAIN) return MESH_STREAM_WAIT;
        if (len < 0) {
            stream->error = strerror(errno);
            return MESH_STREAM_CLOSED;
        }
        chunk->begin += (size_t)len;
    }
    chunk->begin = chunk->end = 0;
    return MESH_STREAM_DONE;
}

size_t mesh_stream_unsent(const struct mesh_stream *stream)
{
    return stream->chunk == NULL ? 0 : stream->chunk->end - stream->chunk->begin;
}

void mesh_stream_goodbye(struct mesh_stream *stream)
{
    (void)stream;
}

/* The dialled member's key, or that of any member below this one, who dials. */
static bool accept_key(struct mesh_pin *pin, const struct public_key *key)
{
    const uint32_t end = pin->dialled ? pin->peer + 1u : pin->self;

    for (uint32_t i = pin->dialled ? pin->peer : 0; i < end; i++) {
        if (memcmp(&pin->committee->members[i].network_key, key, sizeof *key) != 0) continue;
        pin->peer = (authority_t)i;
        return true;
    }
    return false;
}

static void send_hello(struct mesh_stream *stream)
{
    SSL *ssl = stream->ssl;

    if (!ssl->has_sent) ssl->has_sent = mesh_stream_write(stream, &ssl->own, sizeof ssl->own);
}

enum mesh_stream_result mesh_stream_handshake(struct mesh_stream *stream)
{
    SSL *ssl = stream->ssl;
    size_t len = 0;

    if (ssl->pin->dialled) send_hello(stream);
    (void)mesh_stream_read(&len, stream, (uint8_t *)&ssl->other + ssl->received_bytes,
                           sizeof ssl->other - ssl->received_bytes);
    ssl->received_bytes += len;
    if (ssl->received_bytes < sizeof ssl->other) return MESH_STREAM_WAIT;
    ssl->pin->key_accepted = ssl->other.type == HELLO_TYPE && accept_key(ssl->pin, &ssl->other.key);
    if (!ssl->pin->key_accepted) {
        stream->error = "its key is not the expected network key";
        return MESH_STREAM_CLOSED;
    }
    send_hello(stream);
    return MESH_STREAM_DONE;
}
