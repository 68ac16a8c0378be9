/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/pubsub/pubsub_members.h"

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "node/im/core/im.h"
#include "node/im/presence/item_event.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/pep/pep_batch.h"
#include "node/xmpp/pep/pubsub_change.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/delay.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/pubsub_admin.h"
#include "replication/apply/user/apply_item.h"
#include "replication/apply/user/apply_pubsub.h"
#include "replication/apply/user/pubsub_privilege.h"
#include "replication/read/read_item.h"
#include "replication/read/read_wall.h"

static_assert((int)PUBSUB_ADMIN_OWNER == (int)PUBSUB_PRIVILEGE(OWNER) &&
                  (int)PUBSUB_ADMIN_MEMBER == (int)PUBSUB_PRIVILEGE(MEMBER),
              "the affiliations have the same order");

/* ---- Changes ---------------------------------------------------------------------------- */

static struct pep_batch pubsub_members_batch(struct arena *arena, const struct pubsub_admin *r)
{
    Store__PubsubChange *change = RPC_MESSAGE_NEW(arena, store__pubsub_change);

    change->node = arena_text(arena, r->node);
    change->is_managed = r->is_of_owner;
    change->affiliations = arena_zeroed(arena, r->entry_count * sizeof(void *));
    change->subscriptions = arena_zeroed(arena, r->entry_count * sizeof(void *));
    for (size_t i = 0; i < r->entry_count && r->is_affiliations; i++) {
        Store__PubsubMember *member = RPC_MESSAGE_NEW(arena, store__pubsub_member);
        member->address = arena_text(arena, r->entries[i].address);
        member->affiliation = (Store__PubsubAffiliation)r->entries[i].affiliation;
        change->affiliations[change->n_affiliations++] = member;
    }
    for (size_t i = 0; i < r->entry_count && !r->is_affiliations; i++) {
        Store__PubsubSubscription *subscription =
            RPC_MESSAGE_NEW(arena, store__pubsub_subscription);
        subscription->address = arena_text(arena, r->entries[i].address);
        subscription->is_cancelled = !r->entries[i].is_subscribed;
        change->subscriptions[change->n_subscriptions++] = subscription;
    }
    return (struct pep_batch){.arena = arena, .pubsub = change};
}

struct pubsub_members_last {
    struct session *session;
    struct span service, node;
    uint64_t index; /* of the subscription; later items arrive as notifications */
    const Store__ItemOptions *options;
};

/* Returns false to stop. */
static bool pubsub_members_send_item(const struct pubsub_members_last *last, uint64_t number,
                                     const Store__ItemRow *item)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf out = {0};

    if (number >> APPLY_ITEM_NUMBER_SHIFT > last->index)
        return true;
    struct xml_node *message =
        stanza_new(&arena, STANZA_MESSAGE, STANZA_HEADLINE, last->service,
                   session_info_address(last->session), SPAN_NONE);
    const ProtobufCBinaryData payload = item_event_payload(last->options, item);
    xml_node_add(message, pubsub_stanza_event(
                              &arena, PUBSUB_STANZA_PUBLISH, last->node, span_text(item->id),
                              payload.len ? span_of(payload.data, payload.len) : SPAN_NONE));
    delay_add(&arena, message, last->service, item->stamp_us);
    xml_writer_node(&out, message, SPAN(XMPP_NS_CLIENT));
    session_write(last->session, strbuf_span(&out));
    return false;
}

/* XEP-0060, 6.1.7: the new subscriber receives the last published item. */
static void pubsub_members_send_last(struct session *s, struct span name, uint64_t index)
{
    const struct im *im = im_worker_im(session_worker(s));
    CLEANUP(strbuf_done) struct strbuf service = {0};
    READ_OWNED Store__ItemNodeRow *node = NULL;

    strbuf_add_text(&service, APPLY_PUBSUB_SERVICE);
    strbuf_add(&service, im_domain(im));
    if (read_item_node(im_view(im), strbuf_span(&service), name, &node) != 1)
        return;
    struct pubsub_members_last last = {s, strbuf_span(&service), name, index, node->options};
    if (node->options->last != STORE__ITEM_LAST__LAST_NEVER &&
        !pubsub_privilege_read_refusal(node, session_user(s)))
        READ_EACH (read_item_list, it, im_view(im), last.service, name, NULL)
            if (!read_wall_separates(im_view(im), session_user(s),
                                     span_text(it.row->publisher)) &&
                !pubsub_members_send_item(&last, it.number, it.row))
                break;
}

static void pubsub_members_subscribed(struct session *s, struct span ticket, int rc,
                                      const Store__Result *result)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct span texts[2]; /* the node and the subscriber */
    const struct span rest = pubsub_change_ticket_read(ticket, texts);

    if (rc < 0 || xmpp_iq_is_done(rc, result))
        xmpp_iq_answer(s, rest, rc, result,
                       pubsub_stanza_subscription(&arena, texts[0], texts[1], true));
    else
        pubsub_change_refuse(s, rest, result);
    if (xmpp_iq_is_done(rc, result))
        pubsub_members_send_last(s, texts[0], result->index);
}

void pubsub_members_subscribe(struct xmpp_iq *iq, const struct pubsub_stanza *request)
{
    static const struct pubsub_stanza_refusal invalid = {STANZA_ERROR_BAD_REQUEST,
                                                         "invalid-jid", NULL};
    CLEANUP(strbuf_done) struct strbuf ticket = {0};
    struct pubsub_admin_entry entry = {.is_subscribed =
                                           request->kind == PUBSUB_STANZA_SUBSCRIBE};
    struct address jid;

    /* Unsubscribing another user is forbidden (6.2.3.3), which the applier reports. */
    if (address_parse_in(request->subscriber, iq->arena, &jid) < 0 ||
        (entry.is_subscribed && !span_equal(address_bare(&jid), iq->requester))) {
        xmpp_iq_fail_with(iq, pubsub_stanza_error(iq->arena, &invalid));
        return;
    }
    entry.address = address_full(&jid);
    const struct pep_batch batch = pubsub_members_batch(
        iq->arena,
        &(struct pubsub_admin){.node = request->node, .entries = &entry, .entry_count = 1});
    if (!entry.is_subscribed) {
        pubsub_change_commit(iq, &batch, SPAN_NONE, SPAN_NONE);
        return;
    }
    pubsub_change_ticket(iq, request->node, entry.address, &ticket);
    pep_batch_commit(iq, &batch, strbuf_span(&ticket), pubsub_members_subscribed);
}

/* ---- Lists ------------------------------------------------------------------------------ */

struct pubsub_members_listing {
    const struct xmpp_iq *iq;
    const struct pubsub_admin *request;
    struct xml_node *pubsub;
};

/* Adds all entries of the node for an owner's request, otherwise the requester's. */
static void pubsub_members_add(const struct pubsub_members_listing *l, struct span name,
                               const Store__ItemNodeRow *node)
{
    const struct pubsub_admin *r = l->request;
    const size_t count = r->is_affiliations ? node->n_members : node->options->n_subscribers;

    for (size_t i = 0; i < count; i++) {
        struct pubsub_admin_entry entry = {
            .node = r->is_of_owner ? SPAN_NONE : name,
            .address = span_text(r->is_affiliations ? node->members[i]->address
                                                    : node->options->subscribers[i]),
            .is_subscribed = !r->is_affiliations};
        if (!r->is_of_owner && !span_equal(address_bare_of(entry.address), l->iq->requester))
            continue;
        if (r->is_affiliations) {
            entry.affiliation = (enum pubsub_admin_affiliation)node->members[i]->affiliation;
            entry.address = r->is_of_owner ? entry.address : SPAN_NONE;
        }
        pubsub_admin_add(l->iq->arena, l->pubsub, &entry);
    }
}

static void pubsub_members_of_node(struct xmpp_iq *iq, struct pubsub_members_listing *listing)
{
    const struct pubsub_admin *r = listing->request;
    READ_OWNED Store__ItemNodeRow *node = NULL;

    if (read_item_node(xmpp_iq_view(iq), iq->to.domain, r->node, &node) != 1) {
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
    } else if (r->is_of_owner &&
               pubsub_privilege_of(node, iq->requester) != PUBSUB_PRIVILEGE(OWNER)) {
        xmpp_iq_fail(iq, STANZA_ERROR_FORBIDDEN);
    } else if (iq->stanza->type == STANZA_SET) { /* a set without changes */
        xmpp_iq_result(iq, NULL);
    } else {
        pubsub_members_add(listing, r->node, node);
        xmpp_iq_result(iq, listing->pubsub);
    }
}

void pubsub_members_handle(struct xmpp_iq *iq, const struct pubsub_admin *request)
{
    struct pubsub_members_listing listing = {iq, request,
                                             pubsub_admin_list(iq->arena, request)};

    if (request->entry_count) {
        const struct pep_batch batch = pubsub_members_batch(iq->arena, request);
        pubsub_change_commit(iq, &batch, SPAN_NONE, SPAN_NONE);
    } else if (request->node.size) {
        pubsub_members_of_node(iq, &listing);
    } else {
        int rc = 0;
        READ_EACH (read_item_nodes, it, xmpp_iq_view(iq), iq->to.domain, &rc)
            pubsub_members_add(&listing, it.node, it.row);
        if (rc < 0)
            xmpp_iq_fail(iq, STANZA_ERROR_INTERNAL_SERVER_ERROR);
        else
            xmpp_iq_result(iq, listing.pubsub);
    }
}
