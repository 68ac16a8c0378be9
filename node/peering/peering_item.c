/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peering/peering_item.h"

#include <stdlib.h>

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "node/im/core/packet.h"
#include "node/im/schedule/scheduler.h"
#include "proto/auth/address.h"
#include "proto/xml/xml_reader.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/delay.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/im/message_class.h"
#include "replication/apply/peer/apply_inbound.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_conversation.h"
#include "replication/read/routing.h"

enum { ITEM_REPORT_MAX = 16 << 10 }; /* bytes */

enum { ITEM_SKEW_MIN_US = 1000000 }; /* less may be the delay of the network */

enum item_content { ITEM_PLAIN, ITEM_ADDRESS, ITEM_XML };

/* Validation rules by field name. A name has the same meaning in every message. */
static const struct item_rule {
    const char *name;
    enum item_content content;
    size_t count_max; /* 0: as many as fit a frame */
} item_rules[] = {
    {"from", ITEM_ADDRESS, 0},      {"to", ITEM_ADDRESS, 0},
    {"body", ITEM_XML, 0},          {"address", ITEM_ADDRESS, 0},
    {"room", ITEM_ADDRESS, 0},      {"user", ITEM_ADDRESS, 0},
    {"contact", ITEM_ADDRESS, 0},   {"payload", ITEM_XML, 0},
    {"pending_body", ITEM_XML, 0},  {"only_user", ITEM_ADDRESS, 0},
    {"entries", ITEM_PLAIN, 1000},  {"attributes", ITEM_PLAIN, 32},
    {"keys", ITEM_PLAIN, 16},       {"words", ITEM_PLAIN, 16},
    {"nodes", ITEM_PLAIN, 1000},    {"compared", ITEM_PLAIN, 1000},
    {"corrections", ITEM_PLAIN, 8}, {"examples", ITEM_PLAIN, 5},
    {"files", ITEM_PLAIN, 1000},    {"tombstone", ITEM_XML, 0},
};

static struct item_rule item_rule_of(const char *name)
{
    for (size_t i = 0; i < COUNT_OF(item_rules); i++)
        if (strcmp(item_rules[i].name, name) == 0)
            return item_rules[i];
    return (struct item_rule){0};
}

struct xml_node *peering_item_parse(ProtobufCBinaryData payload, struct arena *arena)
{
    const struct xml_reader_limits limits = xml_reader_limits_rewritten(payload.len);
    struct xml_node *parent = NULL;

    return xml_reader_fragment(span_of(payload.len ? (char *)payload.data : "", payload.len),
                               SPAN(XMPP_NS_CLIENT), &limits, arena, &parent) == 0
               ? parent
               : NULL;
}

static const char *item_text_fault(char *text, enum item_content content)
{
    struct address_text storage;
    struct address address;

    if (content == ITEM_ADDRESS && text[0])
        return address_parse(span_text(text), &storage, &address) == 0 &&
                       span_is(address_full(&address), text)
                   ? NULL
                   : "an address is not a prepared JID";
    for (char *at = text; *at; at++) {
        const bool is_nonchar =
            strncmp(at, "\xef\xbf\xbe", 3) == 0 || strncmp(at, "\xef\xbf\xbf", 3) == 0;
        if (is_nonchar)
            memset(at, ' ', 3);
        else if ((unsigned char)*at < ' ' && !strchr("\t\n\r", *at))
            *at = ' ';
    }
    return NULL;
}

static const char *item_value_fault(const ProtobufCFieldDescriptor *field,
                                    enum item_content content, void *values, size_t n)
{
    CLEANUP(arena_done) struct arena arena = {0};

    switch (field->type) {
    case PROTOBUF_C_TYPE_STRING:
        return item_text_fault(((char **)values)[n], content);
    case PROTOBUF_C_TYPE_BYTES: {
        const ProtobufCBinaryData bytes = ((ProtobufCBinaryData *)values)[n];
        return content != ITEM_XML || bytes.len == 0 || peering_item_parse(bytes, &arena)
                   ? NULL
                   : "a payload is not well-formed XML";
    }
    case PROTOBUF_C_TYPE_ENUM:
        return protobuf_c_enum_descriptor_get_value(field->descriptor, ((int *)values)[n])
                   ? NULL
                   : "an enum value is unknown";
    case PROTOBUF_C_TYPE_MESSAGE:
        return peering_item_message_fault(((ProtobufCMessage **)values)[n]);
    default:
        return NULL;
    }
}

const char *peering_item_message_fault(ProtobufCMessage *message)
{
    const char *fault = NULL;

    for (unsigned i = 0; message && !fault && i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        void *values = (char *)message + field->offset;
        const void *quantifier = (char *)message + field->quantifier_offset;
        size_t count = 1;
        if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) &&
            *(const uint32_t *)quantifier != field->id)
            continue;
        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            count = *(const size_t *)quantifier;
            values = *(void **)values;
        }
        const struct item_rule rule = item_rule_of(field->name);
        if (rule.count_max && count > rule.count_max)
            return "a list is too long";
        for (size_t n = 0; n < count && !fault; n++)
            fault = item_value_fault(field, rule.content, values, n);
    }
    return fault;
}

static bool item_is_kind(const Peering__Stanza *stanza, enum packet_kind last)
{
    return !stanza || (stanza->kind & UINT8_MAX) <= last;
}

Peering__DirectoryPage *peering_item_directory(const Peering__Item *item)
{
    if (item->body_case == PEERING__ITEM__BODY_COMPARISON)
        return item->comparison->directory;
    return item->body_case == PEERING__ITEM__BODY_DIRECTORY ? item->directory : NULL;
}

/* A report is stored with the comparison's state. */
static bool item_has_short_report(const Peering__Comparison *comparison)
{
    return !comparison->report ||
           peering__comparison_report__get_packed_size(comparison->report) <= ITEM_REPORT_MAX;
}

static bool item_has_bare_entries(const Peering__DirectoryPage *page)
{
    for (size_t i = 0; page && i < page->n_entries; i++)
        if (!strchr(page->entries[i]->address, '@') || strchr(page->entries[i]->address, '/'))
            return false;
    return true;
}

static bool item_has_shape(const Peering__Item *item)
{
    const bool is_durable = item->position > 0;

    switch (item->body_case) {
    case PEERING__ITEM__BODY_STANZA:
        return item_is_kind(item->stanza, is_durable ? PACKET_ERROR : PACKET_IQ_ERROR);
    case PEERING__ITEM__BODY_BOUNCE:
        return item->bounce->stanza && item->bounce->stanza->to[0] &&
               item_is_kind(item->bounce->stanza, PACKET_IQ_ERROR);
    case PEERING__ITEM__BODY_RELAYED:
        return item->relayed->stanza != NULL;
    case PEERING__ITEM__BODY_SUBSCRIPTION:
    case PEERING__ITEM__BODY_ERASURE:
        return is_durable;
    case PEERING__ITEM__BODY_DIRECTORY:
        return is_durable && item_has_bare_entries(item->directory);
    case PEERING__ITEM__BODY_COMPARISON:
        return is_durable && item_has_bare_entries(item->comparison->directory) &&
               item_has_short_report(item->comparison);
    case PEERING__ITEM__BODY_ROOM_REQUEST:
        return is_durable &&
               (item->room_request->is_reset || strchr(item->room_request->from, '/')) &&
               item_is_kind(item->room_request->stanza, PACKET_ERROR);
    case PEERING__ITEM__BODY_ROOM_UPDATE:
        return is_durable && item_is_kind(item->room_update->stanza, PACKET_ERROR);
    case PEERING__ITEM__BODY_REVOCATIONS:
        return is_durable && strchr(item->revocations->user, '@');
    case PEERING__ITEM__BODY_MOVE:
        return is_durable && strchr(item->move->user, '@') && !strchr(item->move->user, '/') &&
               item_is_kind(item->move->stanza, PACKET_ERROR);
    case PEERING__ITEM__BODY_PRESENCE:
    case PEERING__ITEM__BODY_EVENT:
    case PEERING__ITEM__BODY_LAST_ITEMS:
        return !is_durable;
    default:
        return false;
    }
}

const char *peering_item_fault(Peering__Item *item)
{
    if (!item_has_shape(item))
        return "an item is incomplete, of an unknown kind, or wrongly durable or transient";
    if (item->position && peering__item__get_packed_size(item) > PEERING_ITEM_SIZE_MAX)
        return "an item is too large";
    return peering_item_message_fault(&item->base);
}

const char *peering_item_sender(const Peering__Item *item)
{
    switch (item->body_case) {
    case PEERING__ITEM__BODY_STANZA:
        return item->stanza->from;
    case PEERING__ITEM__BODY_BOUNCE:
        return item->bounce->stanza->to;
    case PEERING__ITEM__BODY_SUBSCRIPTION:
        return item->subscription->from;
    case PEERING__ITEM__BODY_PRESENCE:
        return item->presence->from;
    case PEERING__ITEM__BODY_EVENT:
        return item->event->from;
    case PEERING__ITEM__BODY_LAST_ITEMS:
        return item->last_items->from;
    case PEERING__ITEM__BODY_RELAYED:
        return item->relayed->stanza->from;
    default:
        return "";
    }
}

bool peering_item_is_list_event(const Peering__Item *item)
{
    return item->body_case == PEERING__ITEM__BODY_EVENT &&
           strcmp(item->event->node, READ_CONVERSATION_ROOMS) == 0 && item->event->n_to == 1 &&
           strcmp(item->event->from, item->event->to[0]) == 0 && item->event->payload.len == 0;
}

/* The message of a stanza, a room request or a room update, or NULL. */
static Peering__Stanza *item_stanza(const Peering__Item *item)
{
    if (item->body_case == PEERING__ITEM__BODY_ROOM_REQUEST)
        return item->room_request->stanza;
    if (item->body_case == PEERING__ITEM__BODY_ROOM_UPDATE)
        return item->room_update->stanza;
    return item->body_case == PEERING__ITEM__BODY_STANZA ? item->stanza : NULL;
}

void peering_item_set_time(Peering__Item *item, uint64_t now_us, int64_t behind_us,
                           struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf body = {0};
    Peering__Stanza *stanza = item->position ? item_stanza(item) : NULL;
    const uint64_t shift_us = llabs(behind_us) >= ITEM_SKEW_MIN_US ? (uint64_t)behind_us : 0;

    if (stanza && shift_us)
        stanza->stamp_us = (stanza->stamp_us ? stanza->stamp_us : item->position) + shift_us;
    if (item->body_case != PEERING__ITEM__BODY_SUBSCRIPTION)
        return;
    Peering__Subscription *subscription = item->subscription;
    const uint64_t sent_us = apply_inbound_sent_us(item, now_us - shift_us);
    struct xml_node *content = sent_us ? peering_item_parse(subscription->body, arena) : NULL;
    if (!content)
        return;
    delay_add(arena, content, routing_domain(span_text(subscription->from)),
              sent_us + shift_us);
    xml_writer_children(&body, content, SPAN(XMPP_NS_CLIENT));
    subscription->body =
        (ProtobufCBinaryData){body.size, (uint8_t *)arena_text(arena, strbuf_span(&body))};
}

void peering_item_classify(Peering__Item *item)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Peering__Stanza *stanza = item_stanza(item);

    if (!stanza || !read_compliance_is_content(stanza->kind))
        return;
    const struct xml_node *content = peering_item_parse(stanza->body, &arena);
    if (content && !message_class_has_content(content))
        stanza->kind |= READ_COMPLIANCE_NO_CONTENT;
}

uint64_t peering_item_bulk_cost(const Peering__Item *item)
{
    enum { COST_ITEM = 20 }; /* every worker of every node unpacks it */

    if (item->body_case == PEERING__ITEM__BODY_PRESENCE)
        return COST_ITEM + item->presence->n_to * SCHEDULER_COST_RECIPIENT;
    if (item->body_case == PEERING__ITEM__BODY_EVENT)
        return COST_ITEM + item->event->n_to * SCHEDULER_COST_RECIPIENT;
    const bool is_stored_presence =
        item->body_case == PEERING__ITEM__BODY_STANZA &&
        packet_is_presence(&(struct packet){.kind = packet_kind_of(item->stanza->kind)});
    return is_stored_presence ? SCHEDULER_COST_PROPOSAL : 0;
}
