#include "consensus/api/quota.h"

#include <grpc/grpc_security.h>
#include <malloc.h>
#include <stdlib.h>

#include "common/format/format.h"

#define QUOTA_BYTES         ((size_t)1280 << 20)
#define BALLAST_PIECES      8u
#define BALLAST_PIECE_BYTES ((size_t)127 << 20)

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define SANITIZED true
#elif defined(__has_feature)
#define SANITIZED (__has_feature(address_sanitizer) || __has_feature(thread_sanitizer))
#else
#define SANITIZED false
#endif

grpc_arg quota_argument(const struct quota *quota)
{
    CHECK(quota->grpc != NULL);
    return (grpc_arg){.type = GRPC_ARG_POINTER,
                      .key = (char *)(uintptr_t)GRPC_ARG_RESOURCE_QUOTA,
                      .value.pointer = {quota->grpc, grpc_resource_quota_arg_vtable()}};
}

/* A call's arena counts against its channel's quota. With MALLOC_PERTURB_, malloc would fill the pages. */
static void allocate_ballast(grpc_call *call)
{
    const char *perturb = getenv("MALLOC_PERTURB_");

    if (perturb != NULL) (void)mallopt(M_PERTURB, 0);
    for (unsigned i = 0; i < BALLAST_PIECES; i++)
        CHECK(grpc_call_arena_alloc(call, BALLAST_PIECE_BYTES) != NULL);
    if (perturb != NULL) (void)mallopt(M_PERTURB, (int)strtol(perturb, NULL, 0));
}

struct quota quota_open(grpc_completion_queue *completions)
{
    struct quota quota = {0};

    if (SANITIZED) return quota;
    quota.grpc = grpc_resource_quota_create(NULL);
    grpc_resource_quota_resize(quota.grpc, QUOTA_BYTES);

    grpc_arg argument = quota_argument(&quota);
    grpc_channel_credentials *credentials = grpc_insecure_credentials_create();
    quota.channel =
        grpc_channel_create("unix:/dev/null", credentials, &(grpc_channel_args){1, &argument});
    grpc_channel_credentials_release(credentials);
    quota.ballast = grpc_channel_create_call(quota.channel, NULL, 0, completions,
                                             grpc_slice_from_static_string("/quota/ballast"), NULL,
                                             gpr_inf_future(GPR_CLOCK_REALTIME), NULL);
    CHECK(quota.ballast != NULL);
    allocate_ballast(quota.ballast);
    return quota;
}

void quota_close(struct quota *quota)
{
    if (quota->grpc == NULL) return;
    grpc_call_unref(quota->ballast);
    grpc_channel_destroy(quota->channel);
    grpc_resource_quota_unref(quota->grpc);
    *quota = (struct quota){0};
}
