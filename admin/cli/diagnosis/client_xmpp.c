/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/diagnosis/client_xmpp.h"

#include "base/util/cleanup.h"
#include "proto/xml/xml_reader.h"
#include "proto/xml/xml_writer.h"

enum { STREAM_ELEMENT_MAX = 4 << 20, STREAM_NODES_MAX = 200000, STREAM_CONTACTS_SHOWN = 10 };

struct client_stream {
    struct client_conn *conn;
    struct xml_reader *reader;
    const struct xml_node *last; /* until the next element is read */
};

/* Sends, and reads the next element. Stanzas other than IQ replies are skipped. */
static bool stream_ask(struct client_stream *s, const char *xml)
{
    struct xml_reader_event event;
    if (!client_conn_send(s->conn, span_text(xml)))
        return false;
    for (;;) {
        CLEANUP(strbuf_done) struct strbuf bytes = {0};
        if (xml_reader_next(s->reader, &event) == 0) {
            if (!client_conn_receive(s->conn, &bytes))
                return false;
            xml_reader_feed(s->reader, strbuf_span(&bytes));
        } else if (event.kind == XML_READER_FAILED || event.kind == XML_READER_CLOSED) {
            return client_conn_fail(
                s->conn, "%s",
                event.kind == XML_READER_FAILED ? event.why : "the server closed the stream");
        } else if (event.kind == XML_READER_ELEMENT &&
                   !xml_node_is(event.node, "message", NULL) &&
                   !xml_node_is(event.node, "presence", NULL)) {
            s->last = event.node;
            return true;
        }
    }
}

/* The same; another element, or an IQ error, fails with its condition. */
static bool stream_expect(struct client_stream *s, const char *xml, const char *name)
{
    if (!stream_ask(s, xml) || !s->last)
        return false;
    const struct xml_node *error = xml_node_child(s->last, "error", NULL);
    if (xml_node_is(s->last, name, NULL) && !error)
        return true;
    const struct xml_node *condition = xml_node_child(error ? error : s->last, NULL, NULL);
    return client_conn_fail(s->conn, "%.*s", SPAN_ARG((condition ? condition : s->last)->name));
}

static bool stream_open(struct client_stream *s, const char *domain)
{
    CLEANUP(strbuf_done) struct strbuf header = {0};
    xml_reader_restart(s->reader, false);
    strbuf_add_text(&header, "<stream:stream");
    xml_writer_attr(&header, "to", span_text(domain));
    strbuf_add_text(&header, " version='1.0' xmlns='jabber:client' "
                             "xmlns:stream='http://etherx.jabber.org/streams'>");
    return stream_expect(s, header.data, "features");
}

static const char *stream_contacts(const struct xml_node *query, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    size_t count = 0;
    for (const struct xml_node *item = query ? xml_node_child(query, "item", NULL) : NULL; item;
         item = xml_node_next(item, "item", NULL))
        if (count++ < STREAM_CONTACTS_SHOWN) {
            strbuf_add_text(&text, count > 1 ? ", " : "");
            strbuf_add(&text, xml_node_attr(item, "jid"));
        }
    if (count > STREAM_CONTACTS_SHOWN)
        strbuf_printf(&text, " and %zu more", count - STREAM_CONTACTS_SHOWN);
    return count ? arena_text(arena, strbuf_span(&text)) : "none";
}

static bool stream_login(struct client_stream *s, struct client_xmpp *login,
                         struct arena *arena)
{
    CLEANUP(strbuf_wipe) struct strbuf auth = {0};
    if (!stream_open(s, login->domain) ||
        !stream_expect(s, "<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>", "proceed") ||
        !client_conn_start_tls(s->conn, login->domain) || !stream_open(s, login->domain))
        return false;
    strbuf_printf(&auth,
                  "<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='%s'>%s</auth>",
                  login->mechanism, login->response);
    s->last = NULL;
    if (!stream_expect(s, auth.data, "success")) {
        login->is_refused = s->last && !xml_node_is(s->last, "error", NULL);
        if (s->last && xml_node_is(s->last, "challenge", NULL)) /* RFC 7628, 3.2.2 */
            (void)client_conn_fail(s->conn, "the token is not accepted");
        return false;
    }
    if (!stream_open(s, login->domain) ||
        !stream_expect(
            s, "<iq type='set' id='1'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>",
            "iq"))
        return false;
    const struct xml_node *bind = xml_node_child(s->last, "bind", NULL);
    const struct xml_node *jid = bind ? xml_node_child(bind, "jid", NULL) : NULL;
    if (!jid)
        return client_conn_fail(s->conn, "binding gave no address");
    login->jid = arena_text(arena, xml_node_text(jid, arena));
    if (!stream_expect(s, "<iq type='get' id='2'><query xmlns='jabber:iq:roster'/></iq>", "iq"))
        return false;
    login->contacts = stream_contacts(xml_node_child(s->last, "query", NULL), arena);
    return client_conn_send(s->conn, SPAN("</stream:stream>"));
}

bool client_xmpp_login(struct client_conn *c, struct client_xmpp *login, struct arena *arena)
{
    struct xml_reader_limits limits = xml_reader_limits_standard;
    limits.element_size = limits.written_size = STREAM_ELEMENT_MAX;
    limits.node_count = STREAM_NODES_MAX;
    struct client_stream s = {.conn = c, .reader = xml_reader_new(&limits, 0)};
    const bool is_done = stream_login(&s, login, arena);
    xml_reader_free(s.reader);
    client_conn_close(c);
    return is_done;
}
