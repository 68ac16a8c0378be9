/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/xep0227_import.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "node/im/core/packet.h"
#include "node/xmpp/pep/iq_pubsub.h"
#include "node/xmpp/pep/pep_batch.h"
#include "proto/auth/address.h"
#include "proto/auth/verifier_record.h"
#include "proto/xml/xml_reader.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/delay.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/pubsub_stanza.h"
#include "proto/xmpp/im/blocking_stanza.h"
#include "proto/xmpp/im/message_class.h"

enum { IN_NODES_MAX = 1 << 20 }; /* of one piece */

/* ---- What comes of it ------------------------------------------------------------------- */

static void *in_grown(struct arena *arena, void *former, size_t count, size_t *capacity)
{
    if (count < *capacity)
        return former;
    *capacity = *capacity ? 2 * *capacity : 16;
    void *list = arena_zeroed(arena, *capacity * sizeof(void *));
    if (count)
        memcpy(list, former, count * sizeof(void *));
    return list;
}

static Store__Command *in_add(struct xep0227_import *in, Store__Command__BodyCase what)
{
    Store__Command *command = arena_zeroed(in->arena, sizeof(*command));
    store__command__init(command);
    command->body_case = what;
    in->commands =
        (Store__Command **)in_grown(in->arena, (void *)in->commands, in->count, &in->capacity);
    in->commands[in->count++] = command;
    return command;
}

static void in_refuse(struct xep0227_import *in, const struct xml_node *what, const char *why)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    strbuf_printf(&text, "<%.*s/>: %s", SPAN_ARG(what->name), why);
    in->refused = (const char **)in_grown(in->arena, (void *)in->refused, in->refused_count,
                                          &in->refused_capacity);
    in->refused[in->refused_count++] = arena_copy(in->arena, strbuf_span(&text)).ptr;
}

static char *in_text(const struct xep0227_import *in, struct span text)
{
    return packet_borrowed(text.size ? arena_copy(in->arena, text) : SPAN_NONE);
}

static char *in_user(const struct xep0227_import *in)
{
    return (char *)(uintptr_t)in->user;
}

/* A whole address, prepared; NULL: it is none. */
static char *in_address(const struct xep0227_import *in, struct span text)
{
    struct address address;
    return address_parse_in(text, in->arena, &address) < 0
               ? NULL
               : in_text(in, address_full(&address));
}

static char *in_bare(const struct xep0227_import *in, struct span text)
{
    struct address address;
    return address_parse_in(text, in->arena, &address) < 0
               ? NULL
               : in_text(in, address_bare(&address));
}

/* ---- Credentials ------------------------------------------------------------------------ */

static ProtobufCBinaryData in_bytes(const struct xep0227_import *in,
                                    const struct xml_node *parent, const char *name)
{
    CLEANUP(strbuf_wipe) struct strbuf bytes = {0};
    const struct xml_node *child = xml_node_child(parent, name, NULL);
    if (!child || base64_decode(&bytes, xml_node_text(child, in->arena)) < 0)
        return (ProtobufCBinaryData){0};
    const struct span copy = arena_copy(in->arena, strbuf_span(&bytes));
    return (ProtobufCBinaryData){copy.size, (uint8_t *)(uintptr_t)copy.ptr};
}

/* NULL: nobody could sign in with it. */
static Store__Verifier *in_verifier(const struct xep0227_import *in, const struct xml_node *n)
{
    const struct xml_node *count = xml_node_child(n, "iter-count", NULL);
    const struct span mechanism = xml_node_attr(n, "mechanism");
    int kind = SCRAM_VERIFIER_KINDS;
    Store__Verifier *v = arena_zeroed(in->arena, sizeof(*v));
    store__verifier__init(v);
    while (kind > 0 &&
           !span_is(mechanism, scram_verifier_kind_name((enum scram_verifier_kind)kind)))
        kind--;
    v->kind = (Store__Verifier__Kind)kind;
    v->iterations =
        count ? (uint32_t)strtoul(in_text(in, xml_node_text(count, in->arena)), NULL, 10) : 0;
    v->salt = in_bytes(in, n, "salt");
    v->server_key = in_bytes(in, n, "server-key");
    v->stored_key = in_bytes(in, n, "stored-key");
    return verifier_record_kinds(&v, 1) ? v : NULL;
}

/* All of them are one change of the account. */
static void in_take_credentials(struct xep0227_import *in, const struct xml_node *parent)
{
    const struct xml_node *n =
        xml_node_child(parent, "scram-credentials", XMPP_NS_PORTABLE_SCRAM);
    Store__UserPut *put = n ? arena_zeroed(in->arena, sizeof(*put)) : NULL;
    if (!put)
        return;
    store__user_put__init(put);
    put->mode = STORE__USER_PUT__MODE__REPLACE;
    put->user = in_user(in);
    put->verifiers = arena_zeroed(in->arena, 8 * sizeof(void *));
    for (; n && put->n_verifiers < 8;
         n = xml_node_next(n, "scram-credentials", XMPP_NS_PORTABLE_SCRAM)) {
        Store__Verifier *v = in_verifier(in, n);
        if (v)
            put->verifiers[put->n_verifiers++] = v;
        else
            in_refuse(in, n, "unsupported credentials");
    }
    if (put->n_verifiers)
        in_add(in, STORE__COMMAND__BODY_USER_PUT)->user_put = put;
}

/* ---- Roster and blocks ------------------------------------------------------------------ */

static Store__RosterRow *in_add_contact(struct xep0227_import *in, const struct xml_node *n,
                                        struct span address)
{
    char *contact = in_bare(in, address);
    Store__RosterPut *put = arena_zeroed(in->arena, sizeof(*put));
    Store__RosterRow *row = arena_zeroed(in->arena, sizeof(*row));
    store__roster_put__init(put);
    store__roster_row__init(row);
    if (!contact) {
        in_refuse(in, n, "invalid address");
        return row;
    }
    put->user = in_user(in);
    put->contact = contact;
    put->row = row;
    in_add(in, STORE__COMMAND__BODY_ROSTER_PUT)->roster_put = put;
    return row;
}

static void in_take_roster(struct xep0227_import *in, const struct xml_node *query)
{
    const struct xml_node *item = xml_node_child(query, "item", NULL);
    for (; item; item = xml_node_next(item, "item", NULL)) {
        const struct span subscription = xml_node_attr(item, "subscription");
        const bool is_both = span_is(subscription, "both");
        Store__RosterRow *row = in_add_contact(in, item, xml_node_attr(item, "jid"));
        row->is_listed = true;
        row->name = in_text(in, xml_node_attr(item, "name"));
        row->is_to = is_both || span_is(subscription, "to");
        row->is_from = is_both || span_is(subscription, "from");
        row->is_pending_out = !row->is_to && span_is(xml_node_attr(item, "ask"), "subscribe");
        row->is_approved = !row->is_from && span_is(xml_node_attr(item, "approved"), "true");
        row->groups = arena_zeroed(in->arena, xml_node_child_count(item) * sizeof(char *) + 1);
        for (const struct xml_node *g = xml_node_child(item, "group", NULL); g;
             g = xml_node_next(g, "group", NULL))
            if (xml_node_text(g, in->arena).size)
                row->groups[row->n_groups++] = in_text(in, xml_node_text(g, in->arena));
    }
}

/* Somebody asked to see the user's presence, and waits. */
static void in_take_presence(struct xep0227_import *in, const struct xml_node *n)
{
    if (span_is(xml_node_attr(n, "type"), "subscribe"))
        in_add_contact(in, n, xml_node_attr(n, "from"))->is_pending_in = true;
    else
        in_refuse(in, n, "only subscription requests are imported");
}

static void in_block(struct xep0227_import *in, const struct xml_node *n, struct span address)
{
    char *blocked = in_address(in, address);
    if (!blocked) {
        in_refuse(in, n, "invalid address");
        return;
    }
    Store__BlockSet *set = arena_zeroed(in->arena, sizeof(*set));
    store__block_set__init(set);
    set->user = in_user(in);
    set->add = arena_zeroed(in->arena, sizeof(char *));
    set->add[set->n_add++] = blocked;
    in_add(in, STORE__COMMAND__BODY_BLOCK_SET)->block_set = set;
}

static void in_take_blocks(struct xep0227_import *in, const struct xml_node *list)
{
    const struct xml_node *item = xml_node_child(list, "item", NULL);
    for (; item; item = xml_node_next(item, "item", NULL))
        in_block(in, item, xml_node_attr(item, "jid"));
}

/* Of privacy lists what a block list can say, of the default one. */
static void in_take_privacy(struct xep0227_import *in, const struct xml_node *query)
{
    const struct xml_node *standard = xml_node_child(query, "default", NULL);
    const struct span name = standard ? xml_node_attr(standard, "name") : SPAN_NONE;
    const struct xml_node *list = xml_node_child(query, "list", NULL);
    while (list && !span_equal(xml_node_attr(list, "name"), name))
        list = xml_node_next(list, "list", NULL);
    const struct xml_node *item = list ? xml_node_child(list, "item", NULL) : NULL;
    for (; item; item = xml_node_next(item, "item", NULL)) {
        if (span_is(xml_node_attr(item, "type"), "jid") &&
            span_is(xml_node_attr(item, "action"), "deny"))
            in_block(in, item, xml_node_attr(item, "value"));
        else
            in_refuse(in, item, "only blocked addresses are imported from privacy lists");
    }
}

/* ---- vCard, private data, published items ----------------------------------------------- */

static void in_add_items(struct xep0227_import *in, const struct pep_batch *steps)
{
    Store__ItemsChange *change = arena_zeroed(in->arena, sizeof(*change));
    store__items_change__init(change); /* no limits: it was allowed where it comes from */
    change->user = in_user(in);
    change->steps = steps->steps;
    change->n_steps = steps->count;
    change->person = steps->person;
    for (size_t i = 0; i < steps->count; i++)
        steps->steps[i]->is_silent = true;
    in_add(in, STORE__COMMAND__BODY_ITEMS_CHANGE)->items_change = change;
}

static struct span in_payload(const struct xep0227_import *in, const struct xml_node *element)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    pubsub_stanza_format_payload(&bytes, element);
    return arena_copy(in->arena, strbuf_span(&bytes));
}

static void in_take_vcard(struct xep0227_import *in, const struct xml_node *vcard)
{
    struct pep_batch steps = {.arena = in->arena};
    pep_batch_hide(&steps, SPAN(PEP_BATCH_VCARD), SPAN(PEP_BATCH_VCARD_ID),
                   in_payload(in, vcard));
    pep_batch_introduce(&steps, vcard);
    in_add_items(in, &steps);
}

static void in_take_private(struct xep0227_import *in, const struct xml_node *query)
{
    const struct xml_node *element = xml_node_child(query, NULL, NULL);
    for (; element; element = xml_node_next(element, NULL, NULL)) {
        struct pep_batch steps = {.arena = in->arena};
        pep_batch_hide(&steps, SPAN(PEP_BATCH_PRIVATE),
                       pep_batch_private_id(in->arena, element), in_payload(in, element));
        in_add_items(in, &steps);
    }
}

/* The options of a node, for what follows. */
static void in_take_configuration(struct xep0227_import *in, const struct xml_node *pubsub)
{
    struct pubsub_stanza request;
    struct pubsub_stanza_refusal refusal;
    struct xml_node *copy = xml_node_copy(in->arena, pubsub);
    struct xml_node *configure = xml_node_child(copy, "configure", NULL);
    struct xml_node *form = configure ? dataform_find(configure) : NULL;
    if (form)
        xml_node_set(in->arena, form, "type", SPAN("submit"));
    if (!form || pubsub_stanza_parse(copy, true, in->arena, &request, &refusal) < 0 ||
        request.kind != PUBSUB_STANZA_CONFIGURE) {
        in_refuse(in, pubsub, "unsupported node options");
        return;
    }
    struct pep_batch steps = {.arena = in->arena};
    Store__ItemStep *step =
        pep_batch_add(&steps, STORE__ITEM_STEP__KIND__CREATE, request.node, SPAN_NONE);
    step->options = iq_pubsub_options_row(in->arena, &request.options);
    in_add_items(in, &steps);
}

static void in_take_items(struct xep0227_import *in, const struct xml_node *pubsub)
{
    const struct xml_node *items = xml_node_child(pubsub, "items", NULL);
    for (; items; items = xml_node_next(items, "items", NULL)) {
        const struct xml_node *item = xml_node_child(items, "item", NULL);
        for (; item; item = xml_node_next(item, "item", NULL)) {
            struct pep_batch steps = {.arena = in->arena};
            const struct xml_node *payload = xml_node_child(item, NULL, NULL);
            if (!payload)
                continue;
            (void)pep_batch_publish(&steps, xml_node_attr(items, "node"),
                                    xml_node_attr(item, "id"), payload);
            in_add_items(in, &steps);
        }
    }
}

/* ---- Messages --------------------------------------------------------------------------- */

static uint32_t in_message_kind(const struct stanza *stanza)
{
    static const enum packet_kind kinds[] = {
        [STANZA_NORMAL] = PACKET_NORMAL,     [STANZA_CHAT] = PACKET_CHAT,
        [STANZA_HEADLINE] = PACKET_HEADLINE, [STANZA_GROUPCHAT] = PACKET_GROUPCHAT,
        [STANZA_ERROR] = PACKET_FAULT,
    };
    struct message_class class;
    message_class_of(stanza, &class);
    return packet_stored_kind(&(struct packet){.kind = kinds[stanza->type],
                                               .is_carbon_sent = class.is_carbon_sent,
                                               .is_carbon_received = class.is_carbon_received});
}

/* past: of the archive, with its time; NULL: it waits to be delivered. */
static void in_add_message(struct xep0227_import *in, struct xml_node *n,
                           const struct xml_node *past)
{
    CLEANUP(strbuf_done) struct strbuf body = {0};
    struct stanza stanza;
    enum stanza_error_condition condition;
    if (stanza_parse(n, &stanza, &condition) != 0 || stanza.kind != STANZA_MESSAGE) {
        in_refuse(in, n, "not a message");
        return;
    }
    char *from = in_address(in, stanza.from), *to = in_address(in, stanza.to);
    if (!from || (!to && past)) {
        in_refuse(in, n, "invalid sender or recipient");
        return;
    }
    if (past && !xml_node_child(n, "delay", XMPP_NS_DELAY))
        xml_node_add(n, xml_node_copy(in->arena, past));
    xml_writer_children(&body, n, SPAN(XMPP_NS_CLIENT));
    const struct span bytes = arena_copy(in->arena, strbuf_span(&body));
    Store__MessagePut *put = arena_zeroed(in->arena, sizeof(*put));
    store__message_put__init(put);
    put->from = from;
    put->to = past ? to : in_user(in);
    /* What waits comes with the archive, too, if its server had one. */
    put->class_ = past ? STORE__MESSAGE_CLASS__KEEP : STORE__MESSAGE_CLASS__QUEUE;
    put->kind = in_message_kind(&stanza);
    put->body = (ProtobufCBinaryData){bytes.size, (uint8_t *)(uintptr_t)bytes.ptr};
    put->id = in_text(in, stanza.id);
    put->lang = in_text(in, stanza.lang);
    put->past_of = past ? in_user(in) : put->past_of;
    in_add(in, STORE__COMMAND__BODY_MESSAGE_PUT)->message_put = put;
}

static void in_take_waiting(struct xep0227_import *in, const struct xml_node *list)
{
    struct xml_node *n = xml_node_child(list, "message", NULL);
    for (; n; n = xml_node_next(n, "message", NULL))
        in_add_message(in, n, NULL);
}

static void in_take_archive(struct xep0227_import *in, const struct xml_node *archive)
{
    const struct xml_node *result = xml_node_child(archive, "result", NULL);
    for (; result; result = xml_node_next(result, "result", NULL)) {
        const struct xml_node *forwarded = xml_node_child(result, "forwarded", NULL);
        const struct xml_node *delay =
            forwarded ? xml_node_child(forwarded, "delay", XMPP_NS_DELAY) : NULL;
        struct xml_node *n = forwarded ? xml_node_child(forwarded, "message", NULL) : NULL;
        if (n && delay)
            in_add_message(in, n, delay);
        else
            in_refuse(in, result, "no message with a timestamp");
    }
}

/* ---- Elements --------------------------------------------------------------------------- */

static const struct in_element {
    const char *name, *ns; /* ns NULL: any */
    void (*take)(struct xep0227_import *in, const struct xml_node *n);
} in_elements[] = {
    {"query", XMPP_NS_ROSTER, in_take_roster},
    {"presence", NULL, in_take_presence},
    {"blocklist", XMPP_NS_BLOCKING, in_take_blocks},
    {"query", XMPP_NS_PRIVACY, in_take_privacy},
    {"vCard", XMPP_NS_VCARD, in_take_vcard},
    {"query", XMPP_NS_PRIVATE, in_take_private},
    {"pubsub", XMPP_NS_PUBSUB_OWNER, in_take_configuration},
    {"pubsub", XMPP_NS_PUBSUB, in_take_items},
    {"offline-messages", NULL, in_take_waiting},
    {"archive", XMPP_NS_PORTABLE_MAM, in_take_archive},
    {"scram-credentials", XMPP_NS_PORTABLE_SCRAM, NULL}, /* taken together */
};

int xep0227_import_read(struct xep0227_import *in, struct span xml)
{
    struct xml_reader_limits limits = xml_reader_limits_standard;
    struct xml_node *parent = NULL;

    limits.element_size += xml.size;
    limits.tag_size += xml.size;
    limits.node_count = IN_NODES_MAX;
    if (xml_reader_fragment(xml, SPAN(XMPP_NS_PORTABLE), &limits, in->arena, &parent) < 0)
        return ERR_PROTOCOL;
    in_take_credentials(in, parent);
    for (const struct xml_node *n = xml_node_child(parent, NULL, NULL); n;
         n = xml_node_next(n, NULL, NULL)) {
        size_t i = 0;
        const size_t count = sizeof(in_elements) / sizeof(in_elements[0]);
        while (i < count && !xml_node_is(n, in_elements[i].name, in_elements[i].ns))
            i++;
        if (i == count)
            in_refuse(in, n, "unknown element");
        else if (in_elements[i].take)
            in_elements[i].take(in, n);
    }
    return 0;
}
