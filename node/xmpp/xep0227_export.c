/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/xep0227_export.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/directory/directory_profile.h"
#include "node/im/core/packet.h"
#include "node/xmpp/core/privacy_xml.h"
#include "node/xmpp/core/xmpp_render.h"
#include "node/xmpp/import/import_account.h"
#include "node/xmpp/pep/iq_pubsub.h"
#include "node/xmpp/pep/pep_batch.h"
#include "proto/auth/address.h"
#include "proto/auth/scram_verifier.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/delay.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/pubsub_stanza.h"
#include "proto/xmpp/im/mam_query.h"
#include "proto/xmpp/im/roster_stanza.h"
#include "replication/read/read.h"
#include "replication/read/read_account.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_archive_id.h"
#include "replication/read/read_item.h"
#include "replication/read/read_privacy.h"
#include "replication/read/read_room.h"

/* The parts of an export, in order. A cursor has the format "PART NUMBER NODE". */
enum export_part {
    PART_ACCOUNT,
    PART_ROSTER,
    PART_REQUESTS,
    PART_BLOCKS,
    PART_ITEMS,
    PART_OFFLINE,
    PART_ARCHIVE,
    PART_END
};

struct export_writer {
    const struct statedb_view *view;
    struct span user;
    struct strbuf *out;
    struct arena arena;
    size_t start; /* offset of this chunk in out */
    /* Position within the part at which the chunk ends; 0 and empty at a part boundary. */
    uint64_t number;
    struct strbuf node;
    uint64_t archive_tag;
    int rc;
};

static bool writer_is_full(const struct export_writer *w)
{
    return w->out->size - w->start >= XEP0227_EXPORT_SIZE;
}

static void writer_add(struct export_writer *w, const struct xml_node *n)
{
    xml_writer_node(w->out, n, SPAN(XMPP_NS_PORTABLE));
}

/* ---- Account ----------------------------------------------------------------------------- */

static void writer_add_bytes(struct export_writer *w, struct xml_node *parent, const char *name,
                             ProtobufCBinaryData bytes)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    base64_encode(&text, span_of(bytes.data, bytes.len));
    xml_node_add_leaf(&w->arena, parent, name, arena_copy(&w->arena, strbuf_span(&text)));
}

static void writer_add_verifier(struct export_writer *w, const Store__Verifier *v)
{
    if (v->kind < 1 || (int)v->kind > SCRAM_VERIFIER_KINDS)
        return;
    struct xml_node *n = xml_node_new(&w->arena, "scram-credentials", XMPP_NS_PORTABLE_SCRAM);
    xml_node_set(&w->arena, n, "mechanism",
                 span_text(scram_verifier_kind_name((enum scram_verifier_kind)v->kind)));
    xml_node_add_leaf(&w->arena, n, "iter-count", decimal_text(&w->arena, v->iterations));
    writer_add_bytes(w, n, "salt", v->salt);
    writer_add_bytes(w, n, "server-key", v->server_key);
    writer_add_bytes(w, n, "stored-key", v->stored_key);
    writer_add(w, n);
}

/* Writes a pending subscription request as a presence stanza, outside the roster. */
static void writer_add_requester(struct export_writer *w, struct span contact,
                                 const Store__RosterRow *row)
{
    struct xml_node *n = xml_node_new(&w->arena, "presence", XMPP_NS_CLIENT);
    xml_node_set(&w->arena, n, "type", SPAN("subscribe"));
    xml_node_set(&w->arena, n, "from", contact);
    xml_node_set(&w->arena, n, "to", w->user);
    if (row->pending_body.len)
        xml_node_add_raw(&w->arena, n, span_of(row->pending_body.data, row->pending_body.len));
    writer_add(w, n);
}

/* If the address sorts after the cursor, moves the cursor to it and returns true. */
static bool writer_advance(struct export_writer *w, struct span address)
{
    if (span_compare(address, strbuf_span(&w->node)) <= 0)
        return false;
    strbuf_clear(&w->node);
    strbuf_add(&w->node, address);
    return true;
}

static bool writer_contact(struct span contact, const Store__RosterRow *row, void *arg)
{
    struct export_writer *w = arg;
    struct roster_stanza_item item;
    if (!row->is_listed || !writer_advance(w, contact))
        return true;
    xmpp_render_item_of_row(contact, row, &item);
    struct xml_node *query = roster_stanza_query(&w->arena, SPAN_NONE);
    roster_stanza_add_item(&w->arena, query, &item);
    xml_writer_children(w->out, query, SPAN(XMPP_NS_ROSTER));
    return !writer_is_full(w);
}

static bool writer_request(struct span contact, const Store__RosterRow *row, void *arg)
{
    if (row->is_pending_in && writer_advance(arg, contact))
        writer_add_requester(arg, contact, row);
    return !writer_is_full(arg);
}

/* Returns false to stop. */
static bool writer_block(struct export_writer *w, struct span address)
{
    const bool is_first = w->node.size == 0;
    if (!writer_advance(w, address))
        return true;
    strbuf_add_text(w->out,
                    is_first ? "<blocklist xmlns='" XMPP_NS_BLOCKING "'><item" : "<item");
    xml_writer_attr(w->out, "jid", address);
    strbuf_add_text(w->out, "/>");
    return !writer_is_full(w);
}

/* After the block list, which an import then finds in the default list. */
static void writer_privacy(struct export_writer *w)
{
    struct xml_node *query = xml_node_new(&w->arena, "query", XMPP_NS_PRIVACY);
    Store__PrivacyLists *lists = NULL;
    const int rc = read_privacy(w->view, w->user, &w->arena, &lists);

    if (rc < 0)
        w->rc = rc;
    if (rc < 1)
        return;
    if (lists->default_list[0])
        privacy_xml_add_name(&w->arena, query, "default", lists->default_list);
    for (size_t i = 0; i < lists->n_lists; i++)
        privacy_xml_add_list(&w->arena, query, lists->lists[i]);
    writer_add(w, query);
}

/* Writes the roster, the subscription requests or the block list from the cursor on. The
 * enclosing element may span several chunks. Returns whether the list is complete. */
static bool writer_list(struct export_writer *w, enum export_part part)
{
    if (part == PART_ROSTER && w->number == 0)
        strbuf_add_text(w->out, "<query xmlns='" XMPP_NS_ROSTER "'>");
    w->number = 1;
    if (part == PART_BLOCKS) {
        READ_EACH (read_blocks, it, w->view, w->user, &w->rc)
            if (!writer_block(w, it.address))
                break;
    } else {
        w->rc = read_roster(w->view, w->user,
                            part == PART_ROSTER ? writer_contact : writer_request, w);
    }
    if (writer_is_full(w))
        return false;
    if (part == PART_ROSTER)
        strbuf_add_text(w->out, "</query>");
    else if (part == PART_BLOCKS && w->node.size > 0)
        strbuf_add_text(w->out, "</blocklist>");
    if (part == PART_BLOCKS)
        writer_privacy(w);
    return true;
}

static void writer_account(struct export_writer *w)
{
    READ_OWNED Store__UserRow *row = NULL;
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;
    const int found = read_user(w->view, w->user, &row);
    if (found != 1) {
        w->rc = found < 0 ? found : ERR_NOT_FOUND;
        return;
    }
    for (size_t i = 0; i < row->n_verifiers; i++)
        writer_add_verifier(w, row->verifiers[i]);
    struct xml_node *state = xml_node_new(&w->arena, "account", IMPORT_ACCOUNT_NS);
    if (row->is_disabled)
        xml_node_set(&w->arena, state, "disabled", SPAN("true"));
    const int rc = read_account_policy(w->view, w->user, &policy);
    w->rc = rc < 0 ? rc : 0;
    if (policy.kind == STORE__ARCHIVE_POLICY__KIND__HOLD)
        xml_node_set(&w->arena, state, "hold", SPAN("true"));
    if (state->attrs)
        writer_add(w, state);
}

/* ---- Items: vCard, private XML and PEP --------------------------------------------------- */

/* Writes one item. Items of hidden nodes take their legacy form: a vCard or private XML. */
static void writer_item(struct export_writer *w, struct span node, const Store__ItemRow *row)
{
    const struct span payload = span_of(row->payload.data, row->payload.len);
    if (!pep_batch_is_hidden(node)) {
        struct xml_node *pubsub = pubsub_stanza_items(&w->arena, node);
        pubsub_stanza_add_item(&w->arena, pubsub, span_text(row->id), payload);
        writer_add(w, pubsub);
        return;
    }
    struct xml_node *element = pep_batch_element(&w->arena, payload);
    struct xml_node *query = xml_node_new(&w->arena, "query", XMPP_NS_PRIVATE);
    if (element && span_is(node, PEP_BATCH_PRIVATE)) {
        xml_node_add(query, element);
        writer_add(w, query);
    } else if (element) {
        writer_add(w, element);
    }
}

static void writer_configuration(struct export_writer *w, struct span node,
                                 const Store__ItemNodeRow *row)
{
    static const Store__ItemOptions standard = STORE__ITEM_OPTIONS__INIT;
    const struct pubsub_stanza_options options =
        iq_pubsub_options_of(&w->arena, row->options ? row->options : &standard);
    if (!pep_batch_is_hidden(node))
        writer_add(w, pubsub_stanza_configuration(&w->arena, node, &options));
}

/* Writes the node's items that follow the cursor, oldest first. */
static void writer_node_items(struct export_writer *w, struct span node)
{
    uint64_t *numbers = NULL; /* newest first */
    size_t count = 0, capacity = 0;
    const uint64_t after = w->number;
    READ_EACH (read_item_list, it, w->view, w->user, node, &w->rc) {
        if (count == capacity) {
            capacity = capacity ? 2 * capacity : 64;
            numbers = mem_resized(numbers, capacity, sizeof(uint64_t));
        }
        numbers[count++] = it.number;
    }
    w->number = 0;
    for (size_t i = count; i > 0 && w->rc == 0 && !writer_is_full(w); i--) {
        READ_OWNED Store__ItemRow *row = NULL;
        const uint64_t number = numbers[i - 1];
        if (number <= after || read_item_at(w->view, w->user, node, number, &row) != 1)
            continue;
        writer_item(w, node, row);
        w->number = i > 1 ? number : 0;
    }
    free(numbers);
}

/* The cursor's node if it has items left, or else the next node; SPAN_NONE after the last. */
static struct span writer_next_node(struct export_writer *w)
{
    READ_EACH (read_item_nodes, it, w->view, w->user, &w->rc) {
        const int order = span_compare(it.node, strbuf_span(&w->node));
        if (order < 0 || (order == 0 && w->number == 0) || directory_profile_is_photo(it.node))
            continue;
        if (order > 0) {
            writer_configuration(w, it.node, it.row);
            w->number = 0;
        }
        return arena_copy(&w->arena, it.node);
    }
    return SPAN_NONE;
}

/* Returns whether all items are written. */
static bool writer_items(struct export_writer *w)
{
    while (w->rc == 0 && !writer_is_full(w)) {
        const struct span node = writer_next_node(w);
        if (span_is_none(node))
            return true;
        writer_node_items(w, node);
        strbuf_clear(&w->node);
        strbuf_add(&w->node, node);
    }
    return false;
}

/* ---- Messages --------------------------------------------------------------------------- */

/* Returns false to stop. */
static bool writer_waiting(struct export_writer *w, uint64_t index, const Store__InboxRow *row)
{
    READ_OWNED Store__MessageRow *message = NULL;
    w->number = index;
    if (row->kind != STORE__INBOX_ROW__KIND__MESSAGE ||
        read_message(w->view, index, &message) != 1)
        return true;
    struct packet *p = packet_of_row(read_room_private_for(message, w->user, &w->arena), index);
    struct xml_node *n = xmpp_render_plain(&w->arena, p, p->from);
    delay_add(&w->arena, n, address_domain_of(w->user), p->stamp_us);
    writer_add(w, n);
    packet_unref(p);
    return !writer_is_full(w);
}

static bool writer_archived(const struct read_archive_row *row, void *arg)
{
    static const struct mam_query any = {0};
    struct export_writer *w = arg;
    struct packet *p = packet_of_row(row->message, row->index);
    w->number = row->index;
    strbuf_clear(&w->node);
    strbuf_add_number(&w->node, row->placed_us);
    writer_add(w, mam_query_result(&w->arena, &any,
                                   read_archive_id_text(&w->arena, w->archive_tag, row->index),
                                   p->stamp_us, xmpp_render_plain(&w->arena, p, p->from)));
    packet_unref(p);
    return !writer_is_full(w);
}

/* Writes the messages after w->number, whose placed_us is in w->node. The enclosing element
 * opens in the first chunk and closes in the last. Returns whether all messages are written. */
static bool writer_messages(struct export_writer *w, bool is_archive)
{
    const struct read_archive_query query = {
        .with = SPAN_NONE,
        .after = w->number,
        .after_us = w->node.size ? strtoull(w->node.data, NULL, 10) : 0,
        .max = UINT32_MAX};
    bool is_complete = false;
    w->archive_tag = read_archive_id_tag(w->view, w->user);
    if (w->number == 0)
        strbuf_add_text(w->out, is_archive ? "<archive xmlns='" XMPP_NS_PORTABLE_MAM "'>"
                                           : "<offline-messages>");
    if (is_archive) {
        w->rc = read_archive(w->view, w->user, &query, writer_archived, w, &is_complete);
    } else {
        READ_EACH (read_inbox, it, w->view, w->user, w->number, &w->rc)
            if (!writer_waiting(w, it.index, it.row))
                break;
    }
    if (writer_is_full(w))
        return false;
    strbuf_add_text(w->out, is_archive ? "</archive>" : "</offline-messages>");
    return true;
}

/* ---- Chunks ------------------------------------------------------------------------------ */

static enum export_part writer_begin(struct export_writer *w, struct span cursor,
                                     bool is_archive_only)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    char *end = NULL;
    if (cursor.size == 0)
        return is_archive_only ? PART_ARCHIVE : PART_ACCOUNT;
    strbuf_add(&text, cursor);
    const unsigned long part = strtoul(text.data, &end, 10);
    w->number = strtoull(end, &end, 10);
    if (*end == ' ')
        strbuf_add_text(&w->node, end + 1);
    return part < PART_END ? (enum export_part)part : PART_END;
}

int xep0227_export_write(const struct statedb_view *view, struct span user, struct span cursor,
                         bool is_archive_only, struct strbuf *out, struct strbuf *ret_next)
{
    struct export_writer w = {.view = view, .user = user, .out = out, .start = out->size};
    enum export_part part = writer_begin(&w, cursor, is_archive_only);
    bool is_done = true;

    while (part < PART_END && is_done && w.rc == 0) {
        if (part == PART_ACCOUNT)
            writer_account(&w);
        else if (part < PART_ITEMS)
            is_done = writer_list(&w, part);
        else if (part == PART_ITEMS)
            is_done = writer_items(&w);
        else
            is_done = writer_messages(&w, part == PART_ARCHIVE);
        if (!is_done)
            break;
        part++;
        w.number = 0;
        strbuf_clear(&w.node);
        is_done = !writer_is_full(&w);
    }
    strbuf_clear(ret_next);
    if (part < PART_END)
        strbuf_printf(ret_next, "%d %" PRIu64 " %s", (int)part, w.number,
                      w.node.size ? w.node.data : "");
    strbuf_done(&w.node);
    arena_wipe(&w.arena);
    return w.rc;
}
