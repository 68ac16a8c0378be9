/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/core/xmpp_body.h"

#include "node/im/core/im.h"
#include "node/im/room/rooms.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/delay.h"
#include "proto/xmpp/core/stanza_id.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/im/carbons.h"

enum { BODY_USUAL_SIZE = 500 }; /* initial buffer size, bytes */

static bool body_is_our_domain(struct span domain, void *arg)
{
    const struct xmpp_session *f = arg;
    return im_is_local(f->im, domain) || rooms_is(f->im, domain) || im_peer_of(f->im, domain);
}

void xmpp_body_write(struct xmpp_session *f, struct xml_node *node, struct strbuf *out)
{
    (void)delay_strip(node, body_is_our_domain, f);
    (void)stanza_id_strip(node, body_is_our_domain, f);
    (void)carbons_strip(node);
    (void)strbuf_reserve(out, BODY_USUAL_SIZE);
    xml_writer_children(out, node, SPAN(XMPP_NS_CLIENT));
}

struct span xmpp_body_lang(const struct xmpp_session *f, const struct stanza *stanza)
{
    return stanza->lang.size ? stanza->lang : span_text(f->lang);
}
