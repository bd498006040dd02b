/* /v1/evidence */
#include "observer/web/web_internal.h"

void web_get_evidence(void *context, struct http_request *request)
{
    const struct web *web = context;
    const json_t *list = evidence_list(observer_parts(web->observer)->evidence);
    uint64_t position;

    if (!web_query_number(&position, request, "position", 0, INT32_MAX)) return;
    json_t *items = json_array();
    while (position < json_array_size(list) && json_array_size(items) < LIST_MAX)
        json_array_append(items, json_array_get(list, position++));
    http_reply_json(request, 200, web_page(items, position < json_array_size(list), position));
}

static bool is_list_of_documents(const json_t *json)
{
    for (size_t i = 0; i < json_array_size(json); i++)
        if (!json_is_object(json_array_get(json, i))) return false;
    return json_is_array(json) && json_array_size(json) <= EVIDENCE_DOCUMENTS_MAX;
}

void web_post_evidence(void *context, struct http_request *request)
{
    const struct web *web = context;
    struct evidence *evidence = observer_parts(web->observer)->evidence;
    struct error_line syntax;
    json_t *documents = text_json_parse(request->body, 0, "body", &syntax);

    if (documents == NULL) {
        http_fail(request, 400, "bad_request", "%s", syntax.text);
    } else if (is_list_of_documents(documents)) {
        json_t *valid = json_array();

        for (size_t i = 0; i < json_array_size(documents); i++)
            json_array_append_new(
                valid, json_integer(evidence_add(evidence, json_array_get(documents, i))));
        http_reply_json(request, 200,
                        json_pack("{s:o, s:I}", "valid", valid, "accused",
                                  (json_int_t)json_array_size(evidence_list(evidence))));
    } else {
        http_fail(request, 400, "bad_request",
                  "expected a JSON array of at most %u receipts or proofs", EVIDENCE_DOCUMENTS_MAX);
    }
    json_decref(documents);
}

void web_check_receipt(void *context, json_t *answer)
{
    const struct web *web = context;

    (void)evidence_add(observer_parts(web->observer)->evidence, answer);
}
