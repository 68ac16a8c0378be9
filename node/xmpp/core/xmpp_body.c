/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/core/xmpp_body.h"

#include <assert.h>

#include "cluster/link/cluster_types.h"
#include "node/im/core/im.h"
#include "node/im/core/live_session.h"
#include "node/im/presence/temporary_presence.h"
#include "node/im/room/rooms.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "proto/auth/address.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/delay.h"
#include "proto/xmpp/core/stanza_id.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/im/carbons.h"

enum { BODY_USUAL_SIZE = 500 }; /* initial buffer size, bytes */

/* The largest note between nodes is a session record. It holds a presence, the JIDs of its
 * directed presence, up to 500 temporary subscriptions (presence.temporary_max), and fields of
 * a few JIDs' length. */
enum {
    BODY_DIRECTED_SIZE = LIVE_SESSION_DIRECTED_MAX * (ADDRESS_TEXT_MAX + 16),
    BODY_WATCHED_SIZE = 500 * (TEMPORARY_PRESENCE_ADDRESS_MAX + 16),
    BODY_FIELDS_SIZE = 128 * 1024,
};
static_assert(BODY_DIRECTED_SIZE + BODY_WATCHED_SIZE + BODY_FIELDS_SIZE <=
                  CLUSTER_LIVE_MAX - XML_WRITER_STANZA_MAX,
              "a session record fits a note");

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
