/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/ext/upload_stanza.h"

#include "base/util/decimal.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/stanza_error.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/core/xmpp_time.h"

static const struct disco_identity upload_identities[] = {{"store", "file", "File upload"}};
static const char *const upload_features[] = {XMPP_NS_DISCO_INFO, XMPP_NS_DISCO_ITEMS,
                                              XMPP_NS_PING, XMPP_NS_UPLOAD};
const struct disco_entity upload_stanza_service = {upload_identities, 1, upload_features,
                                                   COUNT_OF(upload_features)};

int upload_stanza_parse(const struct xml_node *payload, struct upload_stanza *ret_request)
{
    const struct upload_stanza r = {.name = xml_node_attr(payload, "filename"),
                                    .type = xml_node_attr(payload, "content-type")};
    uint64_t size = 0;
    if (!xml_node_is(payload, "request", XMPP_NS_UPLOAD) || r.name.size == 0 ||
        decimal_u64(xml_node_attr(payload, "size"), &size) < 0 || size == 0 ||
        r.type.size > UPLOAD_STANZA_TYPE_MAX)
        return ERR_PROTOCOL;
    *ret_request = r;
    ret_request->size = size;
    return 0;
}

struct xml_node *upload_stanza_slot(struct arena *arena, struct span put, struct span get)
{
    struct xml_node *slot = xml_node_new(arena, "slot", XMPP_NS_UPLOAD);
    xml_node_set(arena, xml_node_add_new(arena, slot, "put", XMPP_NS_UPLOAD), "url", put);
    xml_node_set(arena, xml_node_add_new(arena, slot, "get", XMPP_NS_UPLOAD), "url", get);
    return slot;
}

struct xml_node *upload_stanza_too_large(struct arena *arena, uint64_t size_max)
{
    struct xml_node *error =
        stanza_error_node(arena, STANZA_ERROR_NOT_ACCEPTABLE, "The file is too large.");
    xml_node_add_leaf(arena, xml_node_add_new(arena, error, "file-too-large", XMPP_NS_UPLOAD),
                      "max-file-size", decimal_text(arena, size_max));
    return error;
}

struct xml_node *upload_stanza_retry(struct arena *arena, uint64_t at_us)
{
    char stamp[XMPP_TIME_SIZE];
    struct xml_node *error = stanza_error_node(arena, STANZA_ERROR_RESOURCE_CONSTRAINT,
                                               "The daily upload quota is exceeded.");
    xmpp_time_format(at_us, stamp);
    xml_node_set_copy(arena, xml_node_add_new(arena, error, "retry", XMPP_NS_UPLOAD), "stamp",
                      span_text(stamp));
    return error;
}

struct xml_node *upload_stanza_form(struct arena *arena, uint64_t size_max)
{
    struct xml_node *form = dataform_new(arena, "result", XMPP_NS_UPLOAD);
    (void)dataform_add_field(arena, form, "max-file-size", NULL, decimal_text(arena, size_max));
    return form;
}
