/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/pep/iq_pubsub.h"

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "cluster/services/directory/directory_profile.h"
#include "node/im/core/im.h"
#include "node/im/core/im_commit.h"
#include "node/im/core/packet.h"
#include "node/im/presence/pep_notify.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/pep/legacy_bookmarks.h"
#include "node/xmpp/pep/pep_batch.h"
#include "node/xmpp/pep/pubsub_change.h"
#include "node/xmpp/pep/pubsub_page.h"
#include "node/xmpp/pep/user_vcard.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/disco.h"
#include "proto/xmpp/ext/avatar.h"
#include "proto/xmpp/ext/bookmarks.h"
#include "proto/xmpp/ext/pubsub_stanza.h"
#include "proto/xmpp/ext/vcard4.h"
#include "replication/apply/user/apply_item.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_item.h"

enum { PUBSUB_OFFERS_MAX = 256 }; /* roster groups in a configuration form */

/* Parsed and stored options have their field flags in the same order. The stored flags start at
 * bit 2. */
enum { PUBSUB_FIELDS_SHIFT = 2 };
static_assert((int)PUBSUB_STANZA_WHITELIST == (int)STORE__ITEM_ACCESS__ACCESS_WHITELIST &&
                  (int)PUBSUB_STANZA_LAST_ON_SUBSCRIBE ==
                      (int)STORE__ITEM_LAST__LAST_ON_SUBSCRIBE,
              "one order of words");

/* ---- Options ---------------------------------------------------------------------------- */

Store__ItemOptions *iq_pubsub_options_row(struct arena *arena,
                                          const struct pubsub_stanza_options *o)
{
    Store__ItemOptions *row = RPC_MESSAGE_NEW(arena, store__item_options);

    row->fields =
        o->fields << PUBSUB_FIELDS_SHIFT | (o->omits_payloads ? APPLY_ITEM_OMITS_PAYLOADS : 0U);
    row->access = (Store__ItemAccess)o->access;
    row->items_max = o->items_max;
    row->is_volatile = o->is_volatile;
    row->last = (Store__ItemLast)o->last;
    row->is_retract_quiet = o->is_retract_quiet;
    row->is_delete_quiet = o->is_delete_quiet;
    row->is_configure_told = o->is_configure_notified;
    row->title =
        packet_borrowed(span_is_none(o->title) ? SPAN("") : arena_copy(arena, o->title));
    row->type = packet_borrowed(span_is_none(o->type) ? SPAN("") : arena_copy(arena, o->type));
    row->groups = arena_zeroed(arena, (o->group_count + 1) * sizeof(char *));
    for (size_t i = 0; i < o->group_count; i++)
        row->groups[row->n_groups++] = packet_borrowed(arena_copy(arena, o->groups[i]));
    return row;
}

/* The strings are copied. */
struct pubsub_stanza_options iq_pubsub_options_of(struct arena *arena,
                                                  const Store__ItemOptions *row)
{
    struct pubsub_stanza_options o = {.access = (enum pubsub_stanza_access)row->access,
                                      .last = (enum pubsub_stanza_last)row->last,
                                      .items_max = row->items_max,
                                      .is_volatile = row->is_volatile,
                                      .is_retract_quiet = row->is_retract_quiet,
                                      .is_delete_quiet = row->is_delete_quiet,
                                      .is_configure_notified = row->is_configure_told};

    o.omits_payloads = row->fields & APPLY_ITEM_OMITS_PAYLOADS;
    o.title = arena_copy(arena, span_text(row->title));
    o.type = arena_copy(arena, span_text(row->type));
    o.groups = arena_zeroed(arena, (row->n_groups + 1) * sizeof(*o.groups));
    for (size_t i = 0; i < row->n_groups; i++)
        o.groups[o.group_count++] = arena_copy(arena, span_text(row->groups[i]));
    return o;
}

struct pubsub_groups {
    struct arena *arena;
    struct xml_node *field;
    struct hashmap offered;
};

static bool pubsub_offer_groups(struct span contact, const Store__RosterRow *row, void *arg)
{
    struct pubsub_groups *groups = arg;
    (void)contact;

    for (size_t i = 0; i < row->n_groups && hashmap_count(&groups->offered) < PUBSUB_OFFERS_MAX;
         i++)
        if (!hashmap_set(&groups->offered, span_text(row->groups[i]), groups))
            dataform_add_option(groups->arena, groups->field,
                                arena_copy(groups->arena, span_text(row->groups[i])));
    return true;
}

/* Replies with the configuration form, which offers the requester's roster groups. */
static void pubsub_show_form(struct xmpp_iq *iq, struct span node,
                             const struct pubsub_stanza_options *options)
{
    struct xml_node *pubsub = pubsub_stanza_configuration(iq->arena, node, options);
    struct pubsub_groups groups = {.arena = iq->arena,
                                   .field = dataform_field(dataform_find(pubsub->first_child),
                                                           "pubsub#roster_groups_allowed")};

    for (size_t i = 0; i < options->group_count; i++)
        (void)hashmap_set(&groups.offered, options->groups[i], &groups);
    (void)read_roster(xmpp_iq_view(iq), iq->requester, pubsub_offer_groups, &groups);
    hashmap_done(&groups.offered);
    xmpp_iq_result(iq, pubsub);
}

static void pubsub_show_options(struct xmpp_iq *iq, struct span node)
{
    READ_OWNED Store__ItemNodeRow *row = NULL;

    if (pep_batch_is_hidden(node) ||
        read_item_node(xmpp_iq_view(iq), iq->requester, node, &row) != 1) {
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
        return;
    }
    const struct pubsub_stanza_options options = iq_pubsub_options_of(iq->arena, row->options);
    pubsub_show_form(iq, node, &options);
}

/* ---- Reading ---------------------------------------------------------------------------- */

/* Whether the requester may read the account's node. */
static bool pubsub_may_read(const struct xmpp_iq *iq, struct span node,
                            const Store__ItemOptions *options)
{
    return !pep_batch_is_hidden(node) &&
           pep_notify_may_see(xmpp_iq_view(iq), address_full(&iq->to), node, options,
                              iq->requester);
}

/* The vCard4 that the directory supplies for this node, or NULL. */
static const struct xml_node *pubsub_vcard4(const struct xmpp_iq *iq, struct span node)
{
    return span_is(node, VCARD4_NODE)
               ? user_vcard_as_vcard4(xmpp_iq_view(iq), address_full(&iq->to), iq->requester,
                                      iq->arena)
               : NULL;
}

/* Whether the directory supplies the node's item to the requester. */
static bool pubsub_is_supplied(const struct xmpp_iq *iq, struct span node)
{
    return pubsub_vcard4(iq, node) ||
           directory_profile_photo_node(xmpp_iq_view(iq), address_full(&iq->to), node,
                                        iq->requester)
                   .size > 0;
}

bool iq_pubsub_has_node(const struct xmpp_iq *iq, struct span node)
{
    READ_OWNED Store__ItemNodeRow *row = NULL;

    if (pubsub_is_supplied(iq, node))
        return true;
    if (span_is_none(iq->to.local) ||
        read_item_node(xmpp_iq_view(iq), address_full(&iq->to), node, &row) != 1)
        return false;
    return pubsub_may_read(iq, node, row->options);
}

static void pubsub_read_vcard4(struct xmpp_iq *iq, const struct pubsub_stanza *request,
                               const struct xml_node *vcard)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    struct xml_node *pubsub = pubsub_stanza_items(iq->arena, request->node);
    bool is_wanted = request->item_count == 0;

    for (size_t i = 0; i < request->item_count; i++)
        is_wanted = is_wanted || span_is(request->items[i].id, PEP_BATCH_VCARD_ID);
    pubsub_stanza_format_payload(&bytes, vcard);
    pubsub_stanza_add_item(iq->arena, pubsub, SPAN(PEP_BATCH_VCARD_ID), strbuf_span(&bytes));
    if (is_wanted)
        xmpp_iq_result(iq, pubsub);
    else
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
}

static void pubsub_read(struct xmpp_iq *iq, const struct pubsub_stanza *request)
{
    const struct xml_node *vcard = pubsub_vcard4(iq, request->node);

    if (vcard)
        pubsub_read_vcard4(iq, request, vcard);
    else if (iq_pubsub_has_node(iq, request->node))
        pubsub_page_answer(iq, request);
    else
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
}

/* ---- Subscriptions ---------------------------------------------------------------------- */

static void pubsub_subscribed(struct session *s, struct span ticket, int rc,
                              const Store__Result *result)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct span texts[2]; /* the node; "" to subscribe or "-" to unsubscribe */
    const struct span rest = pubsub_change_ticket_read(ticket, texts);

    if (rc < 0 || xmpp_iq_is_done(rc, result))
        xmpp_iq_answer(
            s, rest, rc, result,
            pubsub_stanza_subscription(&arena, texts[0], session_user(s), texts[1].size == 0));
    else
        pubsub_change_refuse(s, rest, result);
}

struct pubsub_remote {
    struct im_worker *worker;
    struct strbuf ticket;
};

static void pubsub_subscribed_remote(int rc, const Store__Result *result, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct pubsub_remote *remote = arg;
    struct span texts[2]; /* as above */
    const struct span rest = pubsub_change_ticket_read(strbuf_span(&remote->ticket), texts);

    if (xmpp_iq_is_done(rc, result))
        xmpp_iq_answer_remote(
            remote->worker, rest,
            pubsub_stanza_subscription(&arena, texts[0],
                                       address_bare_of(xmpp_iq_ticket_read(rest).from),
                                       texts[1].size == 0));
    else if (rc == 0 && result->outcome == STORE__RESULT__OUTCOME__NOT_FOUND)
        xmpp_iq_settle_remote(remote->worker, rest,
                              stanza_error_node(&arena, STANZA_ERROR_ITEM_NOT_FOUND, NULL));
    else
        xmpp_iq_answer_remote(remote->worker, rest, NULL);
    strbuf_done(&remote->ticket);
    free(remote);
}

static void pubsub_subscribe_remote(const struct xmpp_iq *iq, struct span node,
                                    bool is_cancelled, struct span ticket)
{
    struct pubsub_remote *remote = mem_zeroed(1, sizeof(*remote));
    Store__ItemSubscribe subscribe = STORE__ITEM_SUBSCRIBE__INIT;

    remote->worker = iq->worker;
    strbuf_add(&remote->ticket, ticket);
    subscribe.user = arena_text(iq->arena, iq->requester);
    subscribe.owner = arena_text(iq->arena, address_full(&iq->to));
    subscribe.node = arena_text(iq->arena, node);
    subscribe.is_cancelled = is_cancelled;
    im_commit(iq->worker, STORE_COMMAND(ITEM_SUBSCRIBE, item_subscribe, &subscribe),
              pubsub_subscribed_remote, remote);
}

/* The owner and presence subscribers are subscribed implicitly (XEP-0163, 3), so their requests
 * are answered with "subscribed" and nothing is stored. */
static void pubsub_subscribe(struct xmpp_iq *iq, const struct pubsub_stanza *request)
{
    static const struct pubsub_stanza_refusal refusal = {STANZA_ERROR_BAD_REQUEST,
                                                         "invalid-jid", NULL};
    CLEANUP(strbuf_done) struct strbuf ticket = {0};
    const bool is_cancelled = request->kind == PUBSUB_STANZA_UNSUBSCRIBE;
    const struct span user = iq->requester, owner = address_full(&iq->to);
    struct address subscriber;

    if (address_parse_in(request->subscriber, iq->arena, &subscriber) < 0 ||
        !span_equal(address_bare(&subscriber), user)) {
        xmpp_iq_fail_with(iq, pubsub_stanza_error(iq->arena, &refusal));
    } else if (!iq->xmpp && !im_peer_of(im_worker_im(iq->worker), user)) {
        /* Users of a component get no notifications. */
        xmpp_iq_fail(iq, STANZA_ERROR_FEATURE_NOT_IMPLEMENTED);
    } else if (span_equal(owner, user) ||
               pep_notify_is_trusted(xmpp_iq_view(iq), owner, user)) {
        xmpp_iq_result(iq, pubsub_stanza_subscription(iq->arena, request->node, user, true));
    } else {
        pubsub_change_ticket(iq, request->node, is_cancelled ? SPAN("-") : SPAN(""), &ticket);
        if (iq->xmpp)
            session_subscribe_items(iq->xmpp->session, iq->n, owner, request->node,
                                    is_cancelled, strbuf_span(&ticket), pubsub_subscribed);
        else
            pubsub_subscribe_remote(iq, request->node, is_cancelled, strbuf_span(&ticket));
    }
}

/* ---- Dispatch ---------------------------------------------------------------------------- */

static void pubsub_change_old_bookmarks(struct xmpp_iq *iq, const struct pubsub_stanza *request)
{
    static const struct pubsub_stanza_refusal refusal = {STANZA_ERROR_CONFLICT,
                                                         "precondition-not-met", NULL};
    const bool is_published = request->kind == PUBSUB_STANZA_PUBLISH;
    struct pep_batch steps = {.arena = iq->arena};

    if (!legacy_bookmarks_take(iq, request, &steps))
        xmpp_iq_fail_with(iq, pubsub_stanza_error(iq->arena, &refusal));
    else
        pubsub_change_commit(iq, &steps, is_published ? request->node : SPAN_NONE,
                             is_published ? request->items[0].id : SPAN_NONE);
}

/* Handles a request to the virtual node of legacy_bookmarks.h, which has one item and fixed
 * options. Returns false for a request that needs no special handling. */
static bool pubsub_handle_old_bookmarks(struct xmpp_iq *iq, const struct pubsub_stanza *request)
{
    static const struct pubsub_stanza_options options = {.access = PUBSUB_STANZA_WHITELIST};

    switch (request->kind) {
    case PUBSUB_STANZA_ITEMS:
        xmpp_iq_result(iq, legacy_bookmarks_items(iq));
        return true;
    case PUBSUB_STANZA_OPTIONS:
        xmpp_iq_result(iq, pubsub_stanza_configuration(iq->arena, request->node, &options));
        return true;
    case PUBSUB_STANZA_CREATE:
        xmpp_iq_fail(iq, STANZA_ERROR_CONFLICT);
        return true;
    case PUBSUB_STANZA_CONFIGURE:
        xmpp_iq_fail(iq, STANZA_ERROR_NOT_ALLOWED);
        return true;
    case PUBSUB_STANZA_PUBLISH:
    case PUBSUB_STANZA_RETRACT:
    case PUBSUB_STANZA_PURGE:
    case PUBSUB_STANZA_DELETE:
        pubsub_change_old_bookmarks(iq, request);
        return true;
    case PUBSUB_STANZA_DEFAULTS:
    case PUBSUB_STANZA_CANCEL:
    case PUBSUB_STANZA_SUBSCRIBE:
    case PUBSUB_STANZA_UNSUBSCRIBE:
        break;
    }
    return false;
}

static void pubsub_handle_own(struct xmpp_iq *iq, const struct pubsub_stanza *request)
{
    const struct pubsub_stanza_options defaults = {0};

    if (span_is(request->node, BOOKMARKS_STORAGE) && pubsub_handle_old_bookmarks(iq, request))
        return;
    switch (request->kind) {
    case PUBSUB_STANZA_ITEMS:
        pubsub_read(iq, request);
        return;
    case PUBSUB_STANZA_DEFAULTS:
        pubsub_show_form(iq, SPAN_NONE, &defaults);
        return;
    case PUBSUB_STANZA_OPTIONS:
        pubsub_show_options(iq, request->node);
        return;
    case PUBSUB_STANZA_CANCEL:
        xmpp_iq_result(iq, NULL);
        return;
    case PUBSUB_STANZA_SUBSCRIBE:
    case PUBSUB_STANZA_UNSUBSCRIBE:
        pubsub_subscribe(iq, request);
        return;
    case PUBSUB_STANZA_PUBLISH:
    case PUBSUB_STANZA_RETRACT:
    case PUBSUB_STANZA_CREATE:
    case PUBSUB_STANZA_CONFIGURE:
    case PUBSUB_STANZA_DELETE:
    case PUBSUB_STANZA_PURGE:
        break;
    }
    if (pep_batch_is_hidden(request->node))
        xmpp_iq_fail(iq, STANZA_ERROR_NOT_ALLOWED);
    else
        pubsub_change_request(iq, request, NULL);
}

void iq_pubsub_handle(struct xmpp_iq *iq, const struct xml_node *payload)
{
    const struct span user = iq->requester;
    const struct span owner = address_full(&iq->to);
    struct pubsub_stanza request = {0};
    struct pubsub_stanza_refusal refusal = {0};
    const int rc = pubsub_stanza_parse(payload, iq->stanza->type == STANZA_SET, iq->arena,
                                       &request, &refusal);
    const bool is_own = span_equal(owner, user);
    const bool is_reader = request.kind == PUBSUB_STANZA_ITEMS ||
                           request.kind == PUBSUB_STANZA_SUBSCRIBE ||
                           request.kind == PUBSUB_STANZA_UNSUBSCRIBE;
    const bool may_read = rc == 0 && is_reader && iq_pubsub_has_node(iq, request.node);

    if (!is_own && !may_read && !pep_notify_is_trusted(xmpp_iq_view(iq), owner, user))
        xmpp_iq_fail(iq, STANZA_ERROR_SERVICE_UNAVAILABLE);
    else if (rc < 0)
        xmpp_iq_fail_with(iq, pubsub_stanza_error(iq->arena, &refusal));
    else if (is_own)
        pubsub_handle_own(iq, &request);
    else if (may_read && request.kind == PUBSUB_STANZA_ITEMS)
        pubsub_read(iq, &request);
    else if (may_read)
        pubsub_subscribe(iq, &request);
    else
        xmpp_iq_fail(iq, is_reader ? STANZA_ERROR_ITEM_NOT_FOUND : STANZA_ERROR_FORBIDDEN);
}

/* ---- Discovery --------------------------------------------------------------------------- */

void iq_pubsub_list(struct xmpp_iq *iq, struct xml_node *query)
{
    static const char *const supplied[] = {AVATAR_DATA, AVATAR_METADATA, VCARD4_NODE};

    if (span_is_none(iq->to.local))
        return;
    for (size_t i = 0; i < COUNT_OF(supplied); i++)
        if (pubsub_is_supplied(iq, span_text(supplied[i])))
            disco_add_node(iq->arena, query, address_full(&iq->to), span_text(supplied[i]));
    READ_EACH (read_item_nodes, it, xmpp_iq_view(iq), address_full(&iq->to), NULL)
        if (pubsub_may_read(iq, it.node, it.row->options) && !pubsub_is_supplied(iq, it.node))
            disco_add_node(iq->arena, query, address_full(&iq->to),
                           arena_copy(iq->arena, it.node));
}
