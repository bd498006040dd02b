/* Strangers' connections to a server: how many there may be, and who makes place when there are too many.
 *
 * A connection waits while it owes the server something: the rest of a request, or the taking of a reply. When one more
 * comes than there may be, of its address or of all, the one that has waited longest is cut; so idle connections keep
 * nobody out, however many there are. When more bytes lie there than may, those that have waited longest to take theirs
 * are. Who is being served is never cut. If all are being served, the new connection stays only to be told so.
 *
 * To cut is to shut the socket down: its owner sees the end. From any thread. */
#ifndef COMMON_HTTP_WAITING_H
#define COMMON_HTTP_WAITING_H

#include "common/access/access.h"

struct error_line;
struct sockaddr;
struct waiting; /* one connection */
struct waiting_room;

/* For 256 connections, fewer where the process may have few descriptors, half of them of one address; and 64 MiB for them
 * to take. */
struct waiting_room *waiting_room_new(void);

/* Descriptors below which no server begins: libraries under it abort when they get none. */
#define WAITING_DESCRIPTORS_MIN 256u

/* ERR_IO with a line when this process may open fewer. */
enum status waiting_check_descriptors(struct error_line *error);
void waiting_room_free(struct waiting_room *room); /* when all have left */

/* `peer` is NULL for a trusted proxy: only the total limits its connections, and waiting_set_client names each request's
 * client, for the limit of streams. */
struct waiting *waiting_enter(struct waiting_room *room, int fd, const struct sockaddr *peer);
void waiting_set_client(struct waiting *waiting, const struct sockaddr *client);
void waiting_leave(struct waiting *waiting);

/* NULL, or the limit that this connection exceeded when it entered: the server replies with it and closes. Such
 * connections have an eighth more places, in which the oldest is cut for a new one. */
const char *waiting_refusal(const struct waiting *waiting);

/* It is served from now on; or it waits again, behind all others, with so much to take. */
void waiting_serve(struct waiting *waiting);
void waiting_again(struct waiting *waiting, size_t bytes);

/* It is served for as long as it likes, until waiting_again. Returns NULL, or the reason for a refusal: too many are,
 * of its address (half of this) or of all; so streams leave place for requests. */
#define WAITING_STREAMS_MAX 192u
const char *waiting_stream(struct waiting *waiting);

#endif
