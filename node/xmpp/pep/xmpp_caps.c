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
#include "node/im/presence/temporary_presence.h"
#include "node/im/session/session.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/pep/legacy_bookmarks.h"
#include "node/xmpp/pep/pep_batch.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/caps.h"

enum { CAPS_DIRECTED_MAX = 1000 }; /* unresolved recipients; the excess is ignored */

void xmpp_caps_name(const struct caps *caps, struct strbuf *out)
{
    strbuf_printf(out, "%.*s#%.*s", SPAN_ARG(caps->hash), SPAN_ARG(caps->ver));
}

static void caps_ask(struct xmpp_session *f, struct arena *arena, const struct caps *caps)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};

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
        domain_item_get(f->im, SPAN(XMPP_NS_CAPS), strbuf_span(&name), &interests)) {
        caps_set_interests(f, &interests);
    } else {
        session_await_interests(f->session);
        caps_ask(f, arena, caps);
    }
}

/* ---- Directed presence ------------------------------------------------------------------ */

static void caps_apply_directed(struct xmpp_session *f, struct span to, struct span interests)
{
    for (size_t at = 0; at < interests.size; at += strlen(interests.ptr + at) + 1)
        if (strcmp(interests.ptr + at, XMPP_NS_TEMP_PRESENCE) == 0) {
            temporary_presence_subscribe(f->session, to);
            return;
        }
    temporary_presence_unsubscribe(f->session, to);
}

static bool caps_is_awaited(const struct xmpp_session *f, struct span name)
{
    void *value = NULL;
    for (size_t at = 0; hashmap_next(&f->directed, &at, NULL, &value);)
        if (span_is(name, value))
            return true;
    return false;
}

/* Applies the interests to the recipients that wait for these capabilities. With a name of
 * SPAN_NONE, forgets all recipients. */
static void caps_settle_directed(struct xmpp_session *f, struct span name,
                                 struct span interests)
{
    struct hashmap all = f->directed;
    struct span to;
    void *value = NULL;

    f->directed = (struct hashmap){0};
    for (size_t at = 0; hashmap_next(&all, &at, &to, &value);) {
        if (!span_is_none(name) && !span_is(name, value)) {
            (void)hashmap_set(&f->directed, to, value);
            continue;
        }
        if (!span_is_none(name) && f->session)
            caps_apply_directed(f, to, interests);
        free(value);
    }
    hashmap_done(&all);
}

void xmpp_caps_directed(struct xmpp_session *f, struct arena *arena, struct span to,
                        const struct xml_node *presence)
{
    CLEANUP(strbuf_done) struct strbuf name = {0}, interests = {0};
    struct caps caps;

    if (!f->session || !temporary_presence_is_possible(f->worker, to))
        return;
    const bool has_caps = presence && caps_find(presence, &caps);
    if (has_caps)
        xmpp_caps_name(&caps, &name);
    const bool is_asked = has_caps && caps_is_awaited(f, strbuf_span(&name));
    free(hashmap_remove(&f->directed, to));
    if (!has_caps ||
        (!span_is_none(caps.hash) &&
         domain_item_get(f->im, SPAN(XMPP_NS_CAPS), strbuf_span(&name), &interests))) {
        caps_apply_directed(f, to, strbuf_span(&interests));
    } else if (hashmap_count(&f->directed) < CAPS_DIRECTED_MAX) {
        (void)hashmap_set(&f->directed, to, mem_text(name.data, name.size));
        if (!is_asked)
            caps_ask(f, arena, &caps);
    }
}

/* ---- Broadcast presence and answers ----------------------------------------------------- */

void xmpp_caps_done(struct xmpp_session *f)
{
    free(STEAL(f->caps));
    caps_settle_directed(f, SPAN_NONE, SPAN_NONE);
}

void xmpp_caps_shown(struct xmpp_session *f, struct arena *arena,
                     const struct xml_node *presence)
{
    struct caps caps;

    if (!f->session)
        return;
    if (!presence) {
        xmpp_caps_done(f);
        temporary_presence_unsubscribe(f->session, SPAN_NONE);
        session_set_interests(f->session, SPAN(""));
    } else if (caps_find(presence, &caps)) {
        caps_look(f, arena, &caps);
    }
}

void xmpp_caps_resumed(struct xmpp_session *f)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct presence *shown = session_shown(f->session);

    temporary_presence_resumed(f->session);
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
    CLEANUP(strbuf_done) struct strbuf name = {0}, interests = {0};
    const struct xml_node *query = NULL;
    struct caps caps;

    if (!caps_answer(iq, &caps, &query) || !xmpp_caps_learn(f->worker, arena, iq, &interests))
        return;
    xmpp_caps_name(&caps, &name);
    if (f->caps && span_is(strbuf_span(&name), f->caps))
        caps_set_interests(f, &interests);
    caps_settle_directed(f, strbuf_span(&name), strbuf_span(&interests));
}
