/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/pep/pubsub_change.h"

#include <string.h>

#include "base/sys/entropy.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "base/util/hex.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/pep/iq_pubsub.h"
#include "node/xmpp/pep/pep_batch.h"
#include "replication/apply/refusal.h"
#include "replication/apply/user/apply_item.h"
#include "replication/read/read_item.h"

enum { PUBSUB_ID_SIZE = 16 }; /* characters of a generated id */

struct xml_node *pubsub_change_error(struct arena *arena, enum refusal reason)
{
    static const struct {
        enum refusal reason;
        struct pubsub_stanza_refusal refusal;
    } refusals[] = {
        {REFUSAL_PRECONDITION, {STANZA_ERROR_CONFLICT, "precondition-not-met", NULL}},
        {REFUSAL_TOO_MANY_NODES,
         {STANZA_ERROR_RESOURCE_CONSTRAINT, "max-nodes-exceeded", NULL}},
        {REFUSAL_OVER_QUOTA, {STANZA_ERROR_RESOURCE_CONSTRAINT, NULL, NULL}},
        {REFUSAL_FORBIDDEN, {STANZA_ERROR_FORBIDDEN, NULL, NULL}},
        {REFUSAL_CLOSED_NODE, {STANZA_ERROR_NOT_ALLOWED, "closed-node", NULL}},
        {REFUSAL_NOT_SUBSCRIBED, {STANZA_ERROR_UNEXPECTED_REQUEST, "not-subscribed", NULL}},
        {REFUSAL_TOO_MANY_SUBSCRIPTIONS,
         {STANZA_ERROR_POLICY_VIOLATION, "too-many-subscriptions", NULL}},
        {REFUSAL_TOO_MANY_AFFILIATIONS, {STANZA_ERROR_POLICY_VIOLATION, NULL, NULL}},
        {REFUSAL_LAST_OWNER, {STANZA_ERROR_NOT_ACCEPTABLE, NULL, NULL}},
    };

    for (size_t i = 0; i < COUNT_OF(refusals); i++)
        if (refusals[i].reason == reason)
            return pubsub_stanza_error(arena, &refusals[i].refusal);
    return stanza_error_node(arena, STANZA_ERROR_INTERNAL_SERVER_ERROR, NULL);
}

void pubsub_change_refuse(struct session *s, struct span ticket, const Store__Result *result)
{
    CLEANUP(arena_done) struct arena arena = {0};

    if (result->outcome == STORE__RESULT__OUTCOME__EXISTS)
        xmpp_iq_refuse(s, ticket, STANZA_ERROR_CONFLICT);
    else if (result->outcome == STORE__RESULT__OUTCOME__NOT_FOUND)
        xmpp_iq_refuse(s, ticket, STANZA_ERROR_ITEM_NOT_FOUND);
    else
        xmpp_iq_refuse_with(s, ticket, pubsub_change_error(&arena, refusal_of(result)));
}

/* Ticket format: the node name and the item id, each preceded by its 4-byte size, then the
 * ticket of xmpp_iq_ticket(). Returns that last part. */
struct span pubsub_change_ticket_read(struct span ticket, struct span ret_texts[2])
{
    struct cursor c = cursor_of(ticket.ptr, ticket.size);

    for (size_t i = 0; i < 2; i++) {
        const uint32_t size = cursor_u32be(&c);
        ret_texts[i] = span_of(cursor_take(&c, size), size);
    }
    return span_of(c.pos, cursor_left(&c));
}

void pubsub_change_ticket(const struct xmpp_iq *iq, struct span node, struct span item,
                          struct strbuf *out)
{
    const struct span texts[] = {node, item};

    for (size_t i = 0; i < 2; i++) {
        strbuf_add_u32be(out, (uint32_t)texts[i].size);
        if (texts[i].size)
            strbuf_add(out, texts[i]);
    }
    xmpp_iq_ticket(iq, out);
}

static struct xml_node *pubsub_change_result(struct arena *arena, struct span node,
                                             struct span item)
{
    if (node.size == 0)
        return NULL;
    return item.size ? pubsub_stanza_published(arena, node, item)
                     : pubsub_stanza_created(arena, node);
}

static void pubsub_changed(struct session *s, struct span ticket, int rc,
                           const Store__Result *result)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct span texts[2];
    const struct span rest = pubsub_change_ticket_read(ticket, texts);

    if (rc < 0 || xmpp_iq_is_done(rc, result))
        xmpp_iq_answer(s, rest, rc, result, pubsub_change_result(&arena, texts[0], texts[1]));
    else
        pubsub_change_refuse(s, rest, result);
}

void pubsub_change_commit(struct xmpp_iq *iq, const struct pep_batch *steps, struct span node,
                          struct span item)
{
    CLEANUP(strbuf_done) struct strbuf ticket = {0};

    pubsub_change_ticket(iq, node, item, &ticket);
    pep_batch_commit(iq, steps, strbuf_span(&ticket), pubsub_changed);
}

struct span pubsub_change_new_id(struct arena *arena)
{
    unsigned char random[PUBSUB_ID_SIZE / 2];
    char id[PUBSUB_ID_SIZE];

    entropy_fill(random, sizeof(random));
    return arena_copy(arena, hex_write(span_of(random, sizeof(random)), id));
}

/* XEP-0060, 4.3: whether the node is transient and sends no payloads, and so needs no items. */
static bool pubsub_change_is_itemless(const struct xmpp_iq *iq, struct span owner,
                                      const struct pubsub_stanza *request)
{
    READ_OWNED Store__ItemNodeRow *node = NULL;

    if (read_item_node(xmpp_iq_view(iq), owner, request->node, &node) != 1)
        return request->options.is_volatile && request->options.omits_payloads;
    return node->options->is_volatile && (node->options->fields & APPLY_ITEM_OMITS_PAYLOADS);
}

/* A publication without an item (XEP-0060, 7.1.3.6). Such a node also accepts one with an item,
 * because publishers may depend on that. */
static void pubsub_change_notify(struct xmpp_iq *iq, const struct pubsub_stanza *request,
                                 struct pep_batch *steps, Store__ItemOptions *options)
{
    static const struct pubsub_stanza_refusal refusal = {STANZA_ERROR_BAD_REQUEST,
                                                         "item-required", NULL};

    if (!pubsub_change_is_itemless(iq, steps->pubsub ? iq->to.domain : iq->requester,
                                   request)) {
        xmpp_iq_fail_with(iq, pubsub_stanza_error(iq->arena, &refusal));
        return;
    }
    pep_batch_add(steps, STORE__ITEM_STEP__KIND__PUBLISH, request->node,
                  SPAN(PUBSUB_STANZA_NO_ITEM))
        ->options = options;
    pubsub_change_commit(iq, steps, SPAN_NONE, SPAN_NONE);
}

void pubsub_change_request(struct xmpp_iq *iq, const struct pubsub_stanza *request,
                           Store__PubsubChange *service)
{
    static const Store__ItemStep__Kind node_steps[] = {
        [PUBSUB_STANZA_CREATE] = STORE__ITEM_STEP__KIND__CREATE,
        [PUBSUB_STANZA_CONFIGURE] = STORE__ITEM_STEP__KIND__CONFIGURE,
        [PUBSUB_STANZA_DELETE] = STORE__ITEM_STEP__KIND__DELETE,
        [PUBSUB_STANZA_PURGE] = STORE__ITEM_STEP__KIND__PURGE,
    };
    struct pep_batch steps = {.arena = iq->arena, .pubsub = service};
    Store__ItemOptions *options = iq_pubsub_options_row(iq->arena, &request->options);
    const bool is_publish = request->kind == PUBSUB_STANZA_PUBLISH;
    struct span id = SPAN_NONE;

    if (request->options.is_unsupported ||
        (!service && request->options.has_other_publishers)) {
        /* XEP-0060, 7.1.5 and 8.2.5 */
        xmpp_iq_fail_with(iq, is_publish
                                  ? pubsub_change_error(iq->arena, REFUSAL_PRECONDITION)
                                  : stanza_error_node(iq->arena, STANZA_ERROR_NOT_ACCEPTABLE,
                                                      "an option is not supported"));
        return;
    }
    if (is_publish && request->item_count == 0) {
        pubsub_change_notify(iq, request, &steps, request->options.fields ? options : NULL);
        return;
    }
    for (size_t i = 0; i < request->item_count; i++) {
        id = request->items[i].id.size ? request->items[i].id : pubsub_change_new_id(iq->arena);
        if (is_publish)
            pep_batch_publish(&steps, request->node, id, request->items[i].payload)->options =
                request->options.fields ? options : NULL;
        else
            pep_batch_add(&steps, STORE__ITEM_STEP__KIND__RETRACT, request->node, id)->is_told =
                request->is_notified;
    }
    if (request->item_count == 0)
        pep_batch_add(&steps, node_steps[request->kind], request->node, SPAN_NONE)->options =
            options;
    const bool names_node = is_publish || (service && request->kind == PUBSUB_STANZA_CREATE);
    pubsub_change_commit(iq, &steps, names_node ? request->node : SPAN_NONE, id);
}
