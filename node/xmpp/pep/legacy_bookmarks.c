/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/pep/legacy_bookmarks.h"

#include "base/event/loop.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "node/im/core/im.h"
#include "node/im/presence/pep_notify.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/pep/iq_storage.h"
#include "node/xmpp/pep/pep_batch.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/bookmarks.h"
#include "proto/xmpp/ext/pubsub_stanza.h"
#include "replication/read/read_item.h"

#define LEGACY_BOOKMARKS_ID "current" /* XEP-0048, 3.1 */

enum { LEGACY_BOOKMARKS_DELAY_MS = 100 };

/* The payload of the item. */
static struct span legacy_bookmarks_payload(const struct xmpp_session *f, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};

    pubsub_stanza_format_payload(
        &bytes, iq_storage_bookmarks(im_view(f->im), span_text(f->user), arena));
    return arena_copy(arena, strbuf_span(&bytes));
}

struct xml_node *legacy_bookmarks_items(const struct xmpp_iq *iq)
{
    struct xml_node *pubsub = pubsub_stanza_items(iq->arena, SPAN(BOOKMARKS_STORAGE));

    pubsub_stanza_add_item(iq->arena, pubsub, SPAN(LEGACY_BOOKMARKS_ID),
                           legacy_bookmarks_payload(iq->xmpp, iq->arena));
    return pubsub;
}

bool legacy_bookmarks_take(struct xmpp_iq *iq, const struct pubsub_stanza *request,
                           struct pep_batch *steps)
{
    const bool is_published = request->kind == PUBSUB_STANZA_PUBLISH;
    const struct xml_node *storage =
        is_published ? request->items[0].payload
                     : xml_node_new(iq->arena, "storage", BOOKMARKS_STORAGE);

    if ((is_published && request->item_count != 1) ||
        !xml_node_is(storage, "storage", BOOKMARKS_STORAGE) ||
        ((request->options.fields & PUBSUB_STANZA_HAS_ACCESS) &&
         request->options.access != PUBSUB_STANZA_WHITELIST))
        return false;
    iq_storage_put(iq, xml_node_copy(iq->arena, storage), steps);
    return true;
}

/* ---- Notifications ----------------------------------------------------------------------- */

static void legacy_bookmarks_due(struct wheel_timer *timer, void *arg)
{
    const struct xmpp_session *f = arg;
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf out = {0};
    (void)timer;

    if (!f->session)
        return;
    struct xml_node *message =
        stanza_new(&arena, STANZA_MESSAGE, STANZA_HEADLINE, span_text(f->user),
                   session_info_address(f->session), SPAN_NONE);
    xml_node_add(message, pubsub_stanza_event(
                              &arena, PUBSUB_STANZA_PUBLISH, SPAN(BOOKMARKS_STORAGE),
                              SPAN(LEGACY_BOOKMARKS_ID), legacy_bookmarks_payload(f, &arena)));
    xml_writer_node(&out, message, SPAN(XMPP_NS_CLIENT));
    session_write(f->session, strbuf_span(&out));
}

void legacy_bookmarks_open(struct xmpp_session *f)
{
    f->bookmarks = (struct wheel_timer){.expired = legacy_bookmarks_due, .arg = f};
}

void legacy_bookmarks_stop(struct xmpp_session *f)
{
    wheel_cancel(loop_wheel(im_worker_loop(f->worker)), &f->bookmarks);
}

static void legacy_bookmarks_notify_soon(struct xmpp_session *f)
{
    struct loop *loop = im_worker_loop(f->worker);

    if (f->session && !wheel_is_set(&f->bookmarks) &&
        pep_notify_has_interest(f->session, SPAN(BOOKMARKS_STORAGE)))
        loop_timer_after(loop, &f->bookmarks, LEGACY_BOOKMARKS_DELAY_MS);
}

void legacy_bookmarks_published(struct xmpp_session *f, struct span node)
{
    if (span_is(node, BOOKMARKS_NODE))
        legacy_bookmarks_notify_soon(f);
}

void legacy_bookmarks_set_interest(struct xmpp_session *f)
{
    READ_OWNED Store__ItemNodeRow *node = NULL;

    if (read_item_node(im_view(f->im), span_text(f->user), SPAN(BOOKMARKS_NODE), &node) != 1)
        return; /* the user has never had bookmarks */
    legacy_bookmarks_notify_soon(f);
}
