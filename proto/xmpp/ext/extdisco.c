/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/ext/extdisco.h"

#include "base/util/decimal.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/core/xmpp_time.h"

enum extdisco_request extdisco_parse(const struct xml_node *payload,
                                     struct turn_server *ret_wanted)
{
    *ret_wanted = (struct turn_server){
        .type = xml_node_attr(payload, "type"), .host = SPAN_NONE, .transport = SPAN_NONE};
    if (xml_node_is(payload, "services", XMPP_NS_EXTDISCO))
        return EXTDISCO_SERVICES;
    const struct xml_node *service = xml_node_is(payload, "credentials", XMPP_NS_EXTDISCO)
                                         ? xml_node_child(payload, "service", XMPP_NS_EXTDISCO)
                                         : NULL;
    if (!service)
        return EXTDISCO_NONE;
    const struct span port = xml_node_attr(service, "port");
    ret_wanted->type = xml_node_attr(service, "type");
    ret_wanted->host = xml_node_attr(service, "host");
    ret_wanted->transport = xml_node_attr(service, "transport");
    if (span_is_none(ret_wanted->type) || span_is_none(ret_wanted->host) ||
        (!span_is_none(port) && decimal_u32(port, &ret_wanted->port) < 0))
        return EXTDISCO_NONE;
    return EXTDISCO_CREDENTIALS;
}

static bool extdisco_is_like(struct span text, struct span wanted)
{
    return span_is_none(wanted) || span_equal(text, wanted);
}

bool extdisco_is_wanted(const struct turn_server *s, const struct turn_server *wanted)
{
    return extdisco_is_like(s->type, wanted->type) && extdisco_is_like(s->host, wanted->host) &&
           extdisco_is_like(s->transport, wanted->transport) &&
           (wanted->port == 0 || wanted->port == s->port);
}

void extdisco_add(struct arena *arena, struct xml_node *answer, const struct turn_server *s,
                  const struct turn_server_credentials *credentials)
{
    struct xml_node *n = xml_node_add_new(arena, answer, "service", XMPP_NS_EXTDISCO);
    char expires[XMPP_TIME_SIZE];

    xml_node_set(arena, n, "type", s->type);
    xml_node_set(arena, n, "host", s->host);
    xml_node_set_number(arena, n, "port", s->port);
    xml_node_set(arena, n, "transport", s->transport);
    if (turn_server_is_restricted(s))
        xml_node_set(arena, n, "restricted", SPAN("true"));
    if (!credentials)
        return;
    xmpp_time_format(credentials->expires_us, expires);
    xml_node_set_copy(arena, n, "username", span_text(credentials->username));
    xml_node_set_copy(arena, n, "password", span_text(credentials->password));
    xml_node_set_copy(arena, n, "expires", span_text(expires));
}
