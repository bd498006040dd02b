#include "observer/web/descriptors.h"

#include "common/http/http.h"

/* The descriptors of gRPC's clients (consensus/api/accept.h), and those for files, streams and members. */
#define GRPC_DESCRIPTORS_MAX  4096u
#define OTHER_DESCRIPTORS_MAX 1024u

/* A sequencer answers a page in about the time of a round trip. */
#define PAGES_MAX 32u

/* Clients get five sixths of the spare ones, because a request can queue but a client that is refused cannot. */
struct descriptors descriptors_share(void)
{
    const uint32_t all = waiting_raise_descriptors();
    const uint32_t lowest = (uint32_t)u64_min(all / 2, GRPC_DESCRIPTORS_MAX);
    const uint32_t spare = all - lowest - (uint32_t)u64_min(all / 8, OTHER_DESCRIPTORS_MAX);
    const uint32_t clients = (uint32_t)u64_min(spare / 6 * 5, WAITING_CONNECTIONS_MAX);

    return (struct descriptors){(int)lowest, clients, spare - clients,
                                (uint32_t)u64_min(all / 64, PAGES_MAX)};
}
