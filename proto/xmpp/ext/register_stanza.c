/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/ext/register_stanza.h"

#include "base/util/cleanup.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"

#define REGISTER_CHANGE_FORM XMPP_NS_REGISTER ":changepassword"

static struct register_stanza register_parse_change_form(const struct xml_node *form,
                                                         struct arena *arena)
{
    const struct register_stanza r = {
        .request = REGISTER_STANZA_PASSWORD,
        .username = dataform_value(dataform_field(form, "username"), arena),
        .password = dataform_value(dataform_field(form, "password"), arena),
        .old_password = dataform_value(dataform_field(form, "old_password"), arena)};
    if (span_is(xml_node_attr(form, "type"), "submit") && r.username.size > 0 &&
        r.password.size > 0 && r.old_password.size > 0)
        return r;
    return (struct register_stanza){.request = REGISTER_STANZA_MALFORMED};
}

void register_stanza_parse(const struct xml_node *query, struct arena *arena,
                           struct register_stanza *ret_register)
{
    struct register_stanza r = {.request = REGISTER_STANZA_MALFORMED};
    const struct xml_node *username = xml_node_child(query, "username", XMPP_NS_REGISTER);
    const struct xml_node *password = xml_node_child(query, "password", XMPP_NS_REGISTER);
    const struct xml_node *form = dataform_find(query);
    if (xml_node_child(query, "remove", XMPP_NS_REGISTER)) {
        r.request = REGISTER_STANZA_REMOVE;
    } else if (form && span_is(dataform_form_type(form, arena), REGISTER_CHANGE_FORM)) {
        r = register_parse_change_form(form, arena);
    } else if (username && password) {
        r.username = xml_node_text(username, arena);
        r.password = xml_node_text(password, arena);
        if (r.username.size > 0 && r.password.size > 0)
            r.request = REGISTER_STANZA_PASSWORD;
    }
    *ret_register = r;
}

struct xml_node *register_stanza_form(struct arena *arena, struct span username)
{
    struct xml_node *query = xml_node_new(arena, "query", XMPP_NS_REGISTER);
    xml_node_add_new(arena, query, "registered", XMPP_NS_REGISTER);
    xml_node_add_leaf(arena, query, "username", username);
    xml_node_add_new(arena, query, "password", XMPP_NS_REGISTER);
    return query;
}

static void register_add_required(struct arena *arena, struct xml_node *form, const char *var,
                                  const char *type, const char *label)
{
    struct xml_node *field = dataform_add_field(arena, form, var, type, SPAN_NONE);
    xml_node_set(arena, field, "label", span_text(label));
    xml_node_add_new(arena, field, "required", XMPP_NS_DATA);
}

struct xml_node *register_stanza_change_form(struct arena *arena, struct span username)
{
    struct xml_node *query = xml_node_new(arena, "query", XMPP_NS_REGISTER);
    struct xml_node *form = dataform_new(arena, "form", REGISTER_CHANGE_FORM);
    dataform_add_field(arena, form, "username", "hidden", username);
    register_add_required(arena, form, "old_password", "text-private", "Current password");
    register_add_required(arena, form, "password", "text-private", "New password");
    xml_node_add(query, form);
    return query;
}

/* ---- Unauthenticated clients ------------------------------------------------------------- */

static struct span register_field(const struct xml_node *query, const char *name)
{
    const struct xml_node *field = xml_node_child(query, name, XMPP_NS_REGISTER);
    return field ? xml_node_first_text(field) : SPAN("");
}

enum register_stanza_kind register_stanza_read(const struct xml_node *iq,
                                               struct span *ret_username,
                                               struct span *ret_password)
{
    const struct xml_node *query = xml_node_child(iq, "query", XMPP_NS_REGISTER);
    const struct span type = xml_node_attr(iq, "type");

    if (!query || xml_node_attr(iq, "id").size == 0)
        return REGISTER_STANZA_OTHER;
    if (span_is(type, "get"))
        return REGISTER_STANZA_GET_FIELDS;
    if (!span_is(type, "set"))
        return REGISTER_STANZA_OTHER;
    *ret_username = register_field(query, "username");
    *ret_password = register_field(query, "password");
    return ret_username->size && ret_password->size ? REGISTER_STANZA_ACCOUNT
                                                    : REGISTER_STANZA_INCOMPLETE;
}

static void register_write(struct strbuf *out, const char *type, struct span id,
                           struct span inner)
{
    strbuf_printf(out, "<iq type='%s'", type);
    xml_writer_attr(out, "id", id);
    strbuf_add_byte(out, '>');
    strbuf_add(out, inner);
    strbuf_add_text(out, "</iq>");
}

void register_stanza_offer(struct strbuf *out, struct span id)
{
    register_write(out, "result", id,
                   SPAN("<query xmlns='" XMPP_NS_REGISTER "'><instructions>Choose a name and a "
                        "password.</instructions><username/><password/></query>"));
}

void register_stanza_accept(struct strbuf *out, struct span id)
{
    register_write(out, "result", id, SPAN(""));
}

void register_stanza_refuse(struct strbuf *out, struct span id,
                            enum stanza_error_condition condition, const char *text)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf error = {0};
    xml_writer_node(&error, stanza_error_node(&arena, condition, text), SPAN(XMPP_NS_CLIENT));
    register_write(out, "error", id, strbuf_span(&error));
}
