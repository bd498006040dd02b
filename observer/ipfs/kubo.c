#include "observer/ipfs/kubo.h"

#include <event2/buffer.h>

#include "common/clock.h"
#include "common/json_parse.h"

#define CONNECT_MS       5000u
#define ANSWER_MS        120000u
#define ANSWER_BYTES_MAX 65536u
#define QUOTED_BYTES_MAX 160u

/* Status 200 proves nothing: Kubo sends it before it pins. */
static bool confirms_pin(json_t *answer, const char *root)
{
    const char *cid, *problem;

    if (json_unpack(answer, "{s:{s:{s:s}, s:s}}", "Root", "Cid", "/", &cid, "PinErrorMsg",
                    &problem) == 0)
        return strcmp(cid, root) == 0 && problem[0] == '\0';
    return json_object_get(json_object_get(answer, "Keys"), root) != NULL;
}

static enum status read_answer(const struct http_response *response,
                               const char *root,
                               struct error_line *error)
{
    if (response->code == 0) return error_line_set(error, ERR_IO, "%s", response->failure);
    const char *body = response->body.len > 0 ? (const char *)response->body.data : "";
    json_t *answer = json_parse(NULL, response->body, JSON_DISABLE_EOF_CHECK);
    const char *message = json_string_value(json_object_get(answer, "Message"));
    const bool is_pinned = response->code == 200 && confirms_pin(answer, root);
    const bool is_unpinned = message != NULL && strstr(message, "is not pinned") != NULL;

    json_decref(answer);
    if (is_pinned) return OK;
    return error_line_set(
        error, is_unpinned ? ERR_NOT_FOUND : ERR_IO,
        "expected a pin from Kubo's RPC API (its URL, without /api/v0), got status %d: %.*s",
        response->code, (int)u64_min(response->body.len, QUOTED_BYTES_MAX), body);
}

static void on_answer(void *context, const struct http_response *response)
{
    struct kubo *kubo = context;
    struct error_line error;
    const enum status status = read_answer(response, kubo->root, &error);

    kubo->call = NULL;
    http_backoff_note(&kubo->backoff, response, clock_now_us());
    kubo->done(kubo->context, status, status == OK ? NULL : error.text);
}

static void post(struct kubo *kubo, const char *path, const char *header, struct bytes body)
{
    const struct http_call_options options = {
        .url = kubo->url,
        .tls = kubo->access.roots,
        .token = kubo->access.token,
        .method = "POST",
        .path = path,
        .body = body,
        .headers = (const char *const[]){header, NULL},
        .timeout_ms = ANSWER_MS,
        .connect_timeout_ms = CONNECT_MS,
        .response_bytes_max = ANSWER_BYTES_MAX,
        .on_done = on_answer,
        .context = kubo,
    };

    CHECK(kubo->call == NULL);
    kubo->call = http_call_start(kubo->base, &options);
}

void kubo_check_pin(struct kubo *kubo, const struct digest *root, kubo_done *done)
{
    char path[64 + CID_TEXT_BYTES];

    kubo->done = done;
    cid_format(kubo->root, CID_DAG_CBOR, root);
    (void)snprintf(path, sizeof path, "/api/v0/pin/ls?type=recursive&offline=true&arg=%s",
                   kubo->root);
    post(kubo, path, NULL, (struct bytes){NULL, 0});
}

void kubo_import(struct kubo *kubo, struct car *car, kubo_done *done)
{
    char header[64 + CID_TEXT_BYTES];
    struct evbuffer *body = evbuffer_new();

    CHECK(body != NULL);
    kubo->done = done;
    /* The root is also the boundary. It is a hash over all pages, so no transaction can contain it. */
    cid_format(kubo->root, CID_DAG_CBOR, &car->root);
    (void)snprintf(header, sizeof header, "Content-Type: multipart/form-data; boundary=%s",
                   kubo->root);
    CHECK(evbuffer_add_printf(body,
                              "--%s\r\n"
                              "Content-Disposition: form-data; name=\"file\"\r\n"
                              "Content-Type: application/octet-stream\r\n\r\n",
                              kubo->root) > 0);
    CHECK(evbuffer_add_buffer(body, car->file) == 0);
    CHECK(evbuffer_add_printf(body, "\r\n--%s--\r\n", kubo->root) > 0);
    post(kubo, "/api/v0/dag/import?pin-roots=true", header,
         (struct bytes){evbuffer_pullup(body, -1), evbuffer_get_length(body)});
    evbuffer_free(body);
}

void kubo_close(struct kubo *kubo)
{
    http_call_cancel(kubo->call);
    client_access_clear(&kubo->access);
}
