/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/pep/xmpp_caps.h"

#include <stdlib.h>

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "node/im/core/im.h"
#include "node/im/core/presence.h"
#include "node/im/presence/domain_item.h"
#include "node/im/session/session.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/pep/legacy_bookmarks.h"
#include "node/xmpp/pep/pep_batch.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/caps.h"

void xmpp_caps_name(const struct caps *caps, struct strbuf *out)
{
    strbuf_printf(out, "%.*s#%.*s", SPAN_ARG(caps->hash), SPAN_ARG(caps->ver));
}

static void caps_ask(struct xmpp_session *f, struct arena *arena, const struct caps *caps)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};

    session_await_interests(f->session);
    xml_writer_node(&out,
                    caps_request(arena, caps, routing_domain(span_text(f->user)),
                                 session_info_address(f->session)),
                    SPAN(XMPP_NS_CLIENT));
    session_write(f->session, strbuf_span(&out));
}

static void caps_set_interests(struct xmpp_session *f, const struct strbuf *interests)
{
    session_set_interests(f->session, strbuf_span(interests));
    legacy_bookmarks_set_interest(f);
}

static void caps_look(struct xmpp_session *f, struct arena *arena, const struct caps *caps)
{
    CLEANUP(strbuf_done) struct strbuf name = {0}, interests = {0};

    xmpp_caps_name(caps, &name);
    if (f->caps && span_is(strbuf_span(&name), f->caps))
        return; /* unchanged: already known or requested */
    free(f->caps);
    f->caps = mem_text(name.data, name.size);
    if (!span_is_none(caps->hash) &&
        domain_item_get(f->im, SPAN(XMPP_NS_CAPS), strbuf_span(&name), &interests))
        caps_set_interests(f, &interests);
    else
        caps_ask(f, arena, caps);
}

void xmpp_caps_shown(struct xmpp_session *f, struct arena *arena,
                     const struct xml_node *presence)
{
    struct caps caps;

    if (!f->session)
        return;
    if (!presence) {
        free(f->caps);
        f->caps = NULL;
        session_set_interests(f->session, SPAN(""));
    } else if (caps_find(presence, &caps)) {
        caps_look(f, arena, &caps);
    }
}

void xmpp_caps_resumed(struct xmpp_session *f)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct presence *shown = session_shown(f->session);

    if (!shown || shown->kind != PRESENCE_AVAILABLE)
        return;
    const struct xml_node *presence = pep_batch_content(&arena, shown->body);
    if (presence)
        xmpp_caps_shown(f, &arena, presence);
}

bool xmpp_caps_learn(struct im_worker *w, struct arena *arena, const struct stanza *iq,
                     struct strbuf *ret_interests)
{
    CLEANUP(strbuf_done) struct strbuf name = {0}, known = {0};
    const struct xml_node *query = NULL;
    struct caps caps;

    if (!caps_answer(iq, &caps, &query))
        return false;
    xmpp_caps_name(&caps, &name);
    if (query)
        caps_interests(query, ret_interests);
    if (query && caps_verify(query, &caps, arena) &&
        !domain_item_get(im_worker_im(w), SPAN(XMPP_NS_CAPS), strbuf_span(&name), &known))
        domain_item_put(w, SPAN(XMPP_NS_CAPS), strbuf_span(&name), strbuf_span(ret_interests));
    return true;
}

void xmpp_caps_answered(struct xmpp_session *f, struct arena *arena, const struct stanza *iq)
{
    CLEANUP(strbuf_done) struct strbuf interests = {0};

    if (xmpp_caps_learn(f->worker, arena, iq, &interests))
        caps_set_interests(f, &interests);
}
