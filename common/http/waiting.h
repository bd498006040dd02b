/* Strangers' connections to a server: how many there may be, and who makes place when there are too many.
 *
 * A connection waits while it owes the server something: the rest of a request, or the taking of a reply. When one more
 * comes than there may be, of its address or of all, the one that has waited longest is cut; so idle connections keep
 * nobody out, however many there are. When more bytes lie there than may, those that have waited longest to take theirs
 * are. Who is being served is never cut. If all are being served, the new connection stays only to be told so.
 *
 * To cut is to shut the socket down: its owner sees the end. From any thread. No function's time grows with the number
 * of connections, and only logarithmically with the number of addresses. */
#ifndef COMMON_HTTP_WAITING_H
#define COMMON_HTTP_WAITING_H

#include "common/access/access.h"

struct error_line;
struct sockaddr;
struct waiting; /* one connection */
struct waiting_room;

/* Each takes a descriptor, and 32 KiB in libmicrohttpd. */
#define WAITING_CONNECTIONS_MAX 16384u

/* For `connections`, up to WAITING_CONNECTIONS_MAX. One address may have 29/32 of them, because it can be an observer or a
 * proxy with thousands of users. With 0 it is for 256, fewer where the process may have few descriptors, and half of them of
 * one address. They may have 64 MiB to take. */
struct waiting_room *waiting_room_new(uint32_t connections);
void waiting_room_free(struct waiting_room *room); /* when all have left */

/* How many can be served at once; and how many of one client may stay, see waiting_may_stay. */
uint32_t waiting_room_places(const struct waiting_room *room);
uint32_t waiting_room_client_places(const struct waiting_room *room);

/* Descriptors below which no server begins: libraries under it abort when they get none. */
#define WAITING_DESCRIPTORS_MIN 256u

/* ERR_IO with a line when this process may open fewer. */
enum status waiting_check_descriptors(struct error_line *error);

/* Raises the soft limit to the hard one, or to what the largest server can use, and returns it. */
uint32_t waiting_raise_descriptors(void);

/* Closes `fd` and returns a copy whose number is at least `min`. Returns `fd` if it is that already, or if none is free. */
int waiting_move_descriptor(int fd, int min);

/* `peer` is NULL for a trusted proxy: only the total limits its connections, and waiting_set_client names each request's
 * client, for the limits of requests and streams. */
struct waiting *waiting_enter(struct waiting_room *room, int fd, const struct sockaddr *peer);
void waiting_set_client(struct waiting *waiting, const struct sockaddr *client);
void waiting_leave(struct waiting *waiting);

/* NULL, or the limit that this connection exceeded when it entered: the server replies with it and closes. Such
 * connections have a few more places, in which the oldest is cut for a new one. */
const char *waiting_refusal(const struct waiting *waiting);

/* It is served from now on. Returns NULL, or the reason for a refusal: it was cut, or its client has too many requests. */
const char *waiting_serve(struct waiting *waiting);

/* It waits again, behind all others, with so much to take. */
void waiting_again(struct waiting *waiting, size_t bytes);

/* Of one that is served. It may stay for long while at most 7/8 of the places serve its client, and 31/32 anybody. So
 * other clients can stay too, and every client's short requests find a place. */
bool waiting_may_stay(const struct waiting *waiting);

/* Of one that is served: a number that stands for its client, and how many of that client's are served. */
uint32_t waiting_client_number(const struct waiting *waiting);
uint32_t waiting_client_served(const struct waiting *waiting);
uint32_t waiting_client_streams(const struct waiting *waiting);

/* It is served for as long as it likes, until waiting_again. Returns NULL, or the reason for a refusal. Streams leave an eighth
 * of the places to requests, and in a small room a quarter. One address may have half of the streams, unless it is this machine. */
const char *waiting_stream(struct waiting *waiting, bool is_local);
const char *waiting_stream_refusal(const struct waiting *waiting, bool is_local); /* only asks */

#endif
