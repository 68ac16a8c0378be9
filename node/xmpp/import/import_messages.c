/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/import/import_messages.h"

#include "base/util/cleanup.h"
#include "node/im/core/packet.h"
#include "node/xmpp/import/import_archived.h"
#include "node/xmpp/import/import_earlier.h"
#include "node/xmpp/import/import_merge.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/core/xmpp_time.h"
#include "proto/xmpp/im/message_class.h"
#include "replication/read/read.h"
#include "replication/read/read_account.h"
#include "replication/read/read_backup.h"
#include "replication/read/read_expiry.h"
#include "replication/read/read_history.h"

static uint32_t import_message_kind(const struct stanza *stanza)
{
    static const enum packet_kind kinds[] = {
        [STANZA_NORMAL] = PACKET_NORMAL,     [STANZA_CHAT] = PACKET_CHAT,
        [STANZA_HEADLINE] = PACKET_HEADLINE, [STANZA_GROUPCHAT] = PACKET_GROUPCHAT,
        [STANZA_ERROR] = PACKET_ERROR,
    };
    struct message_class class;
    message_class_of(stanza, &class);
    return packet_stored_kind(&(struct packet){.kind = kinds[stanza->type],
                                               .is_carbon_sent = class.is_carbon_sent,
                                               .is_carbon_received = class.is_carbon_received});
}

static ProtobufCBinaryData import_message_body(const struct xep0227_import *in,
                                               const struct xml_node *n)
{
    CLEANUP(strbuf_done) struct strbuf body = {0};
    xml_writer_children(&body, n, SPAN(XMPP_NS_CLIENT));
    return (ProtobufCBinaryData){body.size,
                                 (uint8_t *)import_output_text(in, strbuf_span(&body))};
}

/* Removes the source server's archive ids, which are invalid here. */
static void import_remove_ids(const struct xep0227_import *in, struct xml_node *n)
{
    for (struct xml_node *next, *id = xml_node_child(n, NULL, NULL); id; id = next) {
        next = xml_node_next(id, NULL, NULL);
        if ((xml_node_is(id, "stanza-id", XMPP_NS_SID) ||
             xml_node_is(id, "archived", "urn:xmpp:mam:tmp")) &&
            span_is(xml_node_attr(id, "by"), in->user))
            xml_node_remove(n, id);
    }
}

Store__MessagePut *import_messages_convert(struct xep0227_import *in, struct xml_node *n)
{
    struct stanza stanza;
    enum stanza_error_condition condition;
    if (stanza_parse(n, &stanza, &condition) != 0 || stanza.kind != STANZA_MESSAGE) {
        import_output_refuse(in, n, "not a valid message in the namespace jabber:client");
        return NULL;
    }
    Store__MessagePut *put = RPC_MESSAGE_NEW(in->arena, store__message_put);
    put->from = import_output_address(in, stanza.from);
    put->to = stanza.to.size ? import_output_address(in, stanza.to) : import_output_user(in);
    if (!put->from || !put->to) {
        import_output_refuse(in, n, "invalid sender or recipient");
        return NULL;
    }
    import_remove_ids(in, n);
    put->kind = import_message_kind(&stanza);
    put->body = import_message_body(in, n);
    put->id = import_output_text(in, stanza.id);
    put->lang = import_output_text(in, stanza.lang);
    return put;
}

/* The time in the delay element; 0 if it is missing or invalid. */
static uint64_t import_delay_us(const struct xml_node *parent)
{
    const struct xml_node *delay = xml_node_child(parent, "delay", XMPP_NS_DELAY);
    uint64_t us = 0;
    return delay && xmpp_time_parse(xml_node_attr(delay, "stamp"), &us) == 0 ? us : 0;
}

/* ---- Duplicate detection for merges ------------------------------------------------------ */

static void **import_offline_slot(struct xep0227_import *in, const char *from, const char *id,
                                  ProtobufCBinaryData body)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    strbuf_printf(&key, "%s %s ", from, id);
    strbuf_add(&key, span_of(body.data, body.len));
    const uint64_t hash = hashmap_hash(strbuf_span(&key));
    return import_output_slot(in, "inbox", span_of(&hash, sizeof(hash)));
}

static void import_note_offline(struct xep0227_import *in)
{
    READ_EACH (read_inbox, it, in->view, span_text(in->user), 0, NULL) {
        READ_OWNED Store__MessageRow *m = NULL;
        if (read_message(in->view, it.index, &m) == 1)
            *import_offline_slot(in, m->from, m->id, m->body) = in;
    }
}

/* ---- Elements --------------------------------------------------------------------------- */

void import_messages_offline(struct xep0227_import *in, const struct xml_node *element)
{
    void **scanned = import_output_slot(in, "scanned", SPAN("inbox"));
    if (in->is_merge && in->view && !*scanned)
        import_note_offline(in);
    *scanned = in;
    for (struct xml_node *n = xml_node_child(element, NULL, NULL); n;
         n = xml_node_next(n, NULL, NULL)) {
        const uint64_t us = import_delay_us(n);
        if (us) /* delivery adds it again */
            (void)xml_node_remove_all(n, "delay", XMPP_NS_DELAY);
        Store__MessagePut *put = import_messages_convert(in, n);
        if (!put)
            continue;
        CLEANUP(strbuf_done) struct strbuf name = {0};
        strbuf_add_number(&name, us);
        strbuf_add_number(&name, read_history_fingerprint(put));
        if (!import_merge_wants(in, "offline", strbuf_span(&name),
                                *import_offline_slot(in, put->from, put->id, put->body) !=
                                    NULL))
            continue;
        put->to = import_output_user(in);
        put->class_ = STORE__MESSAGE_CLASS__QUEUE; /* the archive has its own copy */
        put->original_us = us;
        import_output_add(in, STORE__COMMAND__BODY_MESSAGE_PUT)->message_put = put;
    }
}

static bool import_is_user(const struct xep0227_import *in, const char *address)
{
    const struct span text = span_text(address);
    return span_is(address_bare_of(text), in->user);
}

/* Whether a user of the message was erased, it was retracted, or a purge covers it that is
 * final or has yet to erase. 1, 0 or an error. */
static int import_is_withdrawn(struct xep0227_import *in, const Store__MessagePut *put)
{
    Store__MessageRow row = STORE__MESSAGE_ROW__INIT;

    row.from = put->from;
    row.to = put->to;
    row.id = put->id;
    row.body = put->body;
    row.stamp_us = put->original_us;
    struct read_expiry_rule rule;
    int rc = read_expiry_rule(in->view, span_text(in->user), &rule);
    if (rc == 0)
        rc = row.stamp_us < rule.purged_us
                 ? 1
                 : read_history_is_deleted(in->view, KEYSPACE_DELETION_PURGED,
                                           span_text(in->user), row.stamp_us);
    if (rc == 0)
        rc = read_backup_is_withdrawn(in->view, &row, 0);
    return rc != 0 ? rc : import_archived_is_retracted(in, put);
}

/* In a merge: whether the archive has the message, or has had it. Counts it if so. 1, 0 or an
 * error. */
static int import_is_known(struct xep0227_import *in, const Store__MessagePut *put,
                           uint64_t fingerprint, bool is_sent)
{
    const struct span user = span_text(in->user);
    const struct span with = address_bare_of(span_text(is_sent ? put->to : put->from));
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;

    int rc = import_archived_take(in, put, user, with, false);
    in->skipped += rc == 1;
    if (rc != 0)
        return rc;
    rc = read_history_places(in->view, put->original_us, fingerprint, put->imported->ordinal);
    rc = rc < 0 ? rc : (rc & (is_sent ? 1 : 2)) != 0;
    put->imported->is_restored = rc == 1;
    if (rc == 0 && (rc = read_account_policy(in->view, user, &policy)) >= 0)
        rc = import_earlier_is_deleted(in, user, with, put->original_us,
                                       policy.kind == STORE__ARCHIVE_POLICY__KIND__STANDARD);
    if (rc == 1 && in->with_deleted)
        rc = import_is_withdrawn(in, put);
    if (rc == 1)
        import_merge_leave_out(in);
    return rc;
}

static void import_placed(struct xep0227_import *in, const struct xml_node *n,
                          Store__MessagePut *put, uint64_t us)
{
    const bool is_sent = import_is_user(in, put->from);

    put->class_ = STORE__MESSAGE_CLASS__KEEP;
    put->original_us = us;
    const uint64_t fingerprint = import_earlier_begin(in, put);
    const int rc =
        in->is_merge && in->view ? import_is_known(in, put, fingerprint, is_sent) : 0;
    put->imported->for_sender = is_sent;
    put->imported->for_recipient = !is_sent;
    put->imported->is_restored |= !in->is_merge;
    if (rc < 0)
        import_output_refuse(in, n, "the store cannot be read");
    else if (rc == 0)
        import_output_add(in, STORE__COMMAND__BODY_MESSAGE_PUT)->message_put = put;
}

static void import_archived(struct xep0227_import *in, struct xml_node *n, uint64_t us)
{
    Store__MessagePut *put = import_messages_convert(in, n);
    if (!put)
        return;
    if (!import_is_user(in, put->from) && !import_is_user(in, put->to))
        import_output_refuse(in, n, "the user is neither its sender nor its recipient");
    else
        import_placed(in, n, put, us);
}

void import_messages_archive(struct xep0227_import *in, const struct xml_node *element)
{
    for (const struct xml_node *result = xml_node_child(element, NULL, NULL); result;
         result = xml_node_next(result, NULL, NULL)) {
        const struct xml_node *forwarded = xml_node_child(result, "forwarded", NULL);
        struct xml_node *n = forwarded ? xml_node_child(forwarded, "message", NULL) : NULL;
        const uint64_t us = n ? import_delay_us(forwarded) : 0;
        if (us)
            import_archived(in, n, us);
        else
            import_output_refuse(in, result, "no message with a timestamp");
    }
}
