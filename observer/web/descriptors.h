/* How the observer shares its descriptors. */
#ifndef OBSERVER_WEB_DESCRIPTORS_H
#define OBSERVER_WEB_DESCRIPTORS_H

#include <stdint.h>

struct descriptors {
    int lowest; /* for clients and forwarded requests, because gRPC accepts connections only below it */
    uint32_t clients;   /* HTTP connections */
    uint32_t forwarded; /* requests */
    uint32_t pages;     /* of each kind of streams, subscribers.h */
};
struct descriptors descriptors_share(void);

#endif
