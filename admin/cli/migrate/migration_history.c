/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/migrate/migration_history.h"

#include <ctype.h>

#include "admin/cli/migrate/row_sort.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/mem.h"
#include "proto/archive/message_text.h"
#include "proto/auth/address.h"
#include "proto/xml/xml_document.h"

enum {
    HISTORY_SAME_US = 5 * 1000 * 1000, /* rows of one message are written within this time */
    HISTORY_PROBES = 5000,
    HISTORY_IN_RECORD = 4, /* in MigrationResults.places, like the next */
    HISTORY_IN_ALL = 7,
    HISTORY_SECOND_US = 1000 * 1000,
    HISTORY_ROOM_ARCHIVE = 'a', /* in place of jm's directions, which are upper case */
    HISTORY_ROOM_RECENT = 'r',
};

/* A row as a message. */
struct history_row {
    struct arena arena;
    struct xml_document_parser *parser;
    Admin__MigratedMessage message;
    struct span body;
    bool has_content;    /* known if the stanza was read, like the next */
    uint64_t delayed_us; /* when it was first sent; 0: it was not delayed */
    struct address_text from_text, to_text;
    struct address from, to;
    const char *skipped, *refused; /* the reason */
};

/* ---- Rows ------------------------------------------------------------------------------- */

static char *history_text(struct span text)
{
    return UNCONST(text.ptr);
}

static char history_letter(const struct dump_file *f, enum dump_value value)
{
    return (char)toupper((unsigned char)f->values[value].ptr[0]);
}

/* The id attribute as it is written, or an empty one. */
static struct span history_stanza_id(struct span stanza)
{
    for (size_t at = 0; at < stanza.size && stanza.ptr[at] != '>'; at++) {
        if (stanza.ptr[at] != '\'' && stanza.ptr[at] != '"')
            continue;
        const struct span rest = span_from(stanza, at + 1);
        const size_t size = span_index(rest, stanza.ptr[at]);
        if (at >= 4 && memcmp(stanza.ptr + at - 4, " id=", 4) == 0)
            return span_first(rest, size);
        at += size + 1;
    }
    return SPAN("");
}

/* XEP-0203, or XEP-0091's 20020910T23:08:25. Returns 0 without a valid stamp. */
static uint64_t history_delay_us(const struct xml_node *stanza)
{
    CLEANUP(strbuf_done) struct strbuf stamp = {0};
    const struct xml_node *delay = xml_node_child(stanza, "delay", "urn:xmpp:delay");
    const struct xml_node *legacy = xml_node_child(stanza, "x", "jabber:x:delay");
    const struct span old = legacy ? xml_node_attr(legacy, "stamp") : SPAN("");
    uint64_t us = 0;

    if (delay)
        strbuf_add(&stamp, xml_node_attr(delay, "stamp"));
    else if (old.size == strlen("20020910T23:08:25"))
        strbuf_printf(&stamp, "%.4s-%.2s-%.11sZ", old.ptr, old.ptr + 4, old.ptr + 6);
    return stamp.size > 0 && pgcopy_time(strbuf_span(&stamp), &us) == 0 ? us : 0;
}

/* Whether it has more than a chat state, a receipt or a marker, and what comes with those. */
static bool history_has_content(const struct xml_node *stanza)
{
    static const char *const notices[] = {"http://jabber.org/protocol/chatstates",
                                          "urn:xmpp:receipts",
                                          "urn:xmpp:chat-markers:0",
                                          "urn:xmpp:hints",
                                          "urn:xmpp:sid:0",
                                          "urn:xmpp:delay",
                                          "jabber:x:delay"};

    for (const struct xml_node *n = xml_node_child(stanza, NULL, NULL); n;
         n = xml_node_next(n, NULL, NULL)) {
        bool is_notice = xml_node_is(n, "thread", NULL);
        for (size_t i = 0; i < COUNT_OF(notices); i++)
            is_notice = is_notice || (!n->first_child && xml_node_is(n, NULL, notices[i]));
        if (!is_notice)
            return true;
    }
    return false;
}

/* Takes the text from the stanza. tc_messages has no other column for it, nor for the sender,
 * which is an occupant's address or a real one. */
static void history_read_stanza(struct history_row *row, const struct dump_file *f)
{
    struct xml_node *stanza = NULL;
    const char *error = NULL;
    const bool is_only_source = f->table == DUMP_ROOM_HISTORY;

    if (xml_document_parse_with(row->parser, f->values[DUMP_STANZA], XML_DOCUMENT_DEPTH_MAX,
                                &row->arena, &stanza, &error) < 0) {
        row->refused = is_only_source ? "the stanza is not well-formed XML" : NULL;
        return;
    }
    const struct xml_node *body = xml_node_child(stanza, "body", NULL);
    if (body)
        row->body = xml_node_text(body, &row->arena);
    row->delayed_us = history_delay_us(stanza);
    row->has_content = history_has_content(stanza);
    if (!is_only_source)
        return;
    const struct span from = xml_node_attr(stanza, "from"),
                      type = xml_node_attr(stanza, "type");
    row->message.sender = arena_text(&row->arena, from.size ? from : SPAN(""));
    if (type.size > 0 && !span_is(type, "groupchat"))
        row->skipped = "private messages in rooms are not migrated";
}

static void history_find_nick(struct history_row *row, const struct dump_file *f)
{
    const struct span given = f->values[DUMP_NICK];
    struct span nick = span_from(given, span_index(given, '/') + 1);

    if (nick.size == 0 && span_equal(address_bare(&row->from), address_bare(&row->to)))
        nick = row->from.resource;
    else if (nick.size == 0)
        nick = row->from.local;
    if (nick.size == 0)
        row->skipped = "notices of the room itself are not migrated";
    else
        row->message.nick = arena_text(&row->arena, nick);
}

static bool history_is_room(const struct migration_history *h, const struct address *address)
{
    const struct span prefix = SPAN("conference-"), domain = address->domain;
    return hashmap_find(&h->room_domains, domain) ||
           (span_has_prefix(domain, prefix) && domain.size > prefix.size &&
            isdigit((unsigned char)domain.ptr[prefix.size]));
}

static const char *history_reason_to_skip(const struct history_row *row,
                                          const struct dump_file *f)
{
    const char type = history_letter(f, DUMP_TYPE);

    if (f->table == DUMP_ARCHIVE)
        return row->body.size || row->has_content
                   ? NULL
                   : "messages without content, such as chat states, are not migrated";
    if (type == 'E' || type == 'H')
        return "errors and headlines are not archived";
    if (row->body.size == 0)
        return "messages without text, such as chat states and subjects, are not migrated";
    return f->table == DUMP_ROOM_ARCHIVE && type != 'G'
               ? "private messages in rooms are not migrated"
               : NULL;
}

/* Every row of jm is recorded. Users' archives get only their chats: rooms get their messages
 * from tc_msgarchive and tc_messages. */
static void history_describe_record(const struct migration_history *h, struct history_row *row,
                                    const struct dump_file *f)
{
    Admin__MigratedMessage *message = &row->message;
    const char type = history_letter(f, DUMP_TYPE);
    const bool is_history = history_letter(f, DUMP_HISTORY_FLAG) == 'H';

    message->is_recorded = true;
    message->is_groupchat = type == 'G';
    message->is_outbound = history_letter(f, DUMP_DIRECTION) == 'O';
    if (history_is_room(h, &row->to) ||
        (type == 'G' && !message->is_outbound && address_is_bare(&row->to) &&
         !history_is_room(h, &row->from)))
        message->room = arena_text(&row->arena, address_bare(&row->to));
    else if (type == 'G' || history_is_room(h, &row->from))
        message->room = arena_text(&row->arena, address_bare(&row->from));
    message->is_unarchived =
        message->room[0] || is_history || type == 'E' || type == 'H' || row->body.size == 0;
    /* A late delivery is dated like the original, but after it: the stamp may have no fraction.
     */
    if (row->delayed_us && (message->is_outbound || is_history))
        message->time_us = MIN(message->time_us, row->delayed_us + HISTORY_SECOND_US);
}

/* Converts the file's current row. Returns false if it is to be skipped or refused. */
static bool history_read(const struct migration_history *h, const struct dump_file *f,
                         struct history_row *row)
{
    Admin__MigratedMessage *message = &row->message;
    const char type = history_letter(f, DUMP_TYPE);

    arena_reset(&row->arena);
    admin__migrated_message__init(message);
    row->skipped = row->refused = NULL;
    row->body = f->values[DUMP_BODY];
    row->has_content = false;
    row->delayed_us = 0;
    message->sender = history_text(f->values[DUMP_FROM]);
    message->recipient = history_text(f->values[DUMP_TO]);
    message->stanza = history_text(f->values[DUMP_STANZA]);
    message->text = history_text(f->values[DUMP_BODY]);
    if (f->table != DUMP_ARCHIVE || !row->body.size || strstr(message->stanza, ":delay"))
        history_read_stanza(row, f);
    if (row->refused || row->skipped)
        return false;
    if (pgcopy_time(f->values[DUMP_TIME], &message->time_us) < 0)
        row->refused = "the time is not like 2026-01-31 23:59:59; dump with DateStyle ISO";
    else if (address_parse(span_text(message->sender), &row->from_text, &row->from) < 0)
        row->refused = "the sender's address is invalid";
    else if (address_parse(f->values[DUMP_TO], &row->to_text, &row->to) < 0)
        row->refused = "the address of the recipient or room is invalid";
    else if (!strchr("CNGEH", type))
        row->refused = "msg_type is not c, n, g, e or h";
    else
        row->skipped = history_reason_to_skip(row, f);
    if (row->refused || row->skipped)
        return false;
    message->is_outbound = f->table == DUMP_ROOM_HISTORY;
    if (f->table == DUMP_ARCHIVE)
        history_describe_record(h, row, f);
    else
        history_find_nick(row, f);
    return !row->skipped;
}

static struct row_sort_entry history_entry(const struct history_row *row,
                                           const struct dump_file *f, struct strbuf *key)
{
    struct row_sort_entry entry = {.time_us = row->message.time_us, .position = f->position};

    strbuf_clear(key);
    strbuf_add(key, address_bare(&row->to));
    strbuf_add_byte(key, '\0');
    if (f->table == DUMP_ARCHIVE) {
        const struct span id = history_stanza_id(f->values[DUMP_STANZA]);
        strbuf_add(key, address_bare(&row->from));
        strbuf_add_byte(key, '\0');
        strbuf_add(key, id);
        strbuf_add_byte(key, '\0');
        entry.has_id = id.size > 0;
        entry.fingerprint = message_text_fingerprint(row->body, id, address_bare(&row->from),
                                                     address_bare(&row->to));
        if (entry.has_id) /* otherwise the node must count the equal ones */
            entry.places = row->message.is_unarchived ? HISTORY_IN_RECORD : HISTORY_IN_ALL;
        entry.direction = history_letter(f, DUMP_DIRECTION);
        entry.resource = (uint32_t)hashmap_hash(address_full(&row->to));
    } else {
        entry.direction =
            f->table == DUMP_ROOM_ARCHIVE ? HISTORY_ROOM_ARCHIVE : HISTORY_ROOM_RECENT;
        (void)decimal_u64(f->values[DUMP_NUMBER], &entry.number);
    }
    strbuf_add(key, row->body);
    entry.key = hashmap_hash(strbuf_span(key));
    return entry;
}

static void history_scan(const struct migration_history *h, uint16_t file,
                         struct history_row *row, struct row_sort *by_content)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    struct dump_file *f = &h->files[file];

    while (h->m->exit_code == CLI_EXIT_OK && dump_file_next(f)) {
        migration_progress(h->m, f->at.file, f->position.offset, f->size);
        if (history_read(h, f, row)) {
            struct row_sort_entry entry = history_entry(row, f, &key);
            entry.file = file;
            row_sort_add(by_content, &entry);
        } else if (row->refused) {
            migration_refuse(h->m, f->kind, f->at, "", row->refused);
        } else {
            migration_skip(h->m, f->kind, f->at, "", row->skipped);
        }
    }
}

/* ---- Copies ----------------------------------------------------------------------------- */

#define HISTORY_COMPARE(x, y) (((x) > (y)) - ((x) < (y)))

/* A row of tc_messages sorts after its copy in tc_msgarchive, which has the real sender. */
static uint64_t history_sort_us(const struct row_sort_entry *e)
{
    return e->time_us + (e->direction == HISTORY_ROOM_RECENT ? HISTORY_SAME_US : 0);
}

static int history_by_place(const struct row_sort_entry *a, const struct row_sort_entry *b)
{
    return a->file != b->file ? HISTORY_COMPARE(a->file, b->file)
                              : HISTORY_COMPARE(a->position.offset, b->position.offset);
}

static int history_by_content(const void *one, const void *other)
{
    const struct row_sort_entry *a = one, *b = other;
    if (a->key != b->key)
        return HISTORY_COMPARE(a->key, b->key);
    if (history_sort_us(a) != history_sort_us(b))
        return HISTORY_COMPARE(history_sort_us(a), history_sort_us(b));
    return a->direction != b->direction ? HISTORY_COMPARE(a->direction, b->direction)
                                        : history_by_place(a, b);
}

static int history_by_time(const void *one, const void *other)
{
    const struct row_sort_entry *a = one, *b = other;
    if (a->time_us != b->time_us)
        return HISTORY_COMPARE(a->time_us, b->time_us);
    return a->number != b->number ? HISTORY_COMPARE(a->number, b->number)
                                  : history_by_place(a, b);
}

/* Rows with the same parties and text, in the order of their times. */
struct history_group {
    struct row_sort_entry kept;  /* the last that is a message */
    struct row_sort_entry other; /* the last that is the other direction of one */
    size_t unpaired;             /* messages whose other direction has not come */
};

/* Whether another node or dump has the same row, or the message went to another device. */
static bool history_repeats(const struct row_sort_entry *e, const struct row_sort_entry *former)
{
    return e->key == former->key && e->direction == former->direction &&
           e->time_us - former->time_us <= HISTORY_SAME_US &&
           (e->has_id || e->file != former->file || e->resource != former->resource);
}

/* People do say the same twice, and not every client sets an ID. So without an ID, each message
 * accounts for one row of the other direction; that may be days later for an offline user. */
static bool history_is_copy(struct history_group *g, const struct row_sort_entry *e)
{
    const bool is_room =
        e->direction == HISTORY_ROOM_ARCHIVE || e->direction == HISTORY_ROOM_RECENT;
    const bool is_related =
        e->key == g->kept.key && (!is_room || history_sort_us(e) - history_sort_us(&g->kept) <=
                                                  UINT64_C(2) * HISTORY_SAME_US);

    if (history_repeats(e, &g->kept) || history_repeats(e, &g->other))
        return true;
    if (is_related && e->direction != g->kept.direction && (e->has_id || g->unpaired > 0)) {
        g->unpaired -= g->unpaired > 0;
        g->other = *e;
        return true;
    }
    g->unpaired = is_related && e->direction == g->kept.direction ? g->unpaired + 1 : 1;
    g->kept = *e;
    return false;
}

static void history_drop_copies(const struct migration_history *h, struct row_sort *by_content,
                                struct row_sort *by_time)
{
    struct history_group group = {0};
    struct row_sort_entry entry;

    for (uint64_t done = 0; row_sort_next(by_content, &entry); done++) {
        const struct dump_file *f = &h->files[entry.file];
        migration_progress(h->m, "sorting", done, row_sort_count(by_content));
        if (history_is_copy(&group, &entry))
            migration_skip(h->m, f->kind,
                           (struct migration_place){f->at.file, entry.position.line}, "",
                           "another row has the same message");
        else
            row_sort_add(by_time, &entry);
    }
}

/* ---- Sending ---------------------------------------------------------------------------- */

/* has_record: the node knows of MigratedMessage.is_unarchived. */
static void history_send_row(const struct migration_history *h, struct history_row *row,
                             const struct row_sort_entry *entry, bool has_record)
{
    Admin__MigratedMessage *message = &row->message;
    struct dump_file *f = &h->files[entry->file];

    if (!dump_file_read_at(f, entry->position))
        return;
    if (!history_read(h, f, row) || message->time_us != entry->time_us) {
        migration_fail(h->m, f->at, "the file changed during the migration");
        return;
    }
    message->is_sender_planned = migration_batch_is_planned(h->batch, address_bare(&row->from));
    message->is_recipient_planned =
        migration_batch_is_planned(h->batch, address_bare(&row->to));
    if (message->is_unarchived && !has_record)
        migration_skip(h->m, f->kind, f->at, "",
                       "it belongs only in the compliance record, which takes it once every "
                       "node has the new version");
    else
        migration_batch_add(h->batch, f, &message->base);
}

/* Asks first what the cluster has, so that those rows are not read again. */
static void history_send(const struct migration_history *h, struct history_row *row,
                         struct row_sort *by_time)
{
    struct row_sort_entry *entries = mem_zeroed(HISTORY_PROBES, sizeof(*entries));
    uint64_t *pairs = mem_zeroed(HISTORY_PROBES, 2 * sizeof(*pairs));
    uint32_t *places = mem_zeroed(HISTORY_PROBES, sizeof(*places));
    const uint64_t total = row_sort_count(by_time);

    for (uint64_t done = 0; done < total && h->m->exit_code == CLI_EXIT_OK;
         done += HISTORY_PROBES) {
        size_t count = 0;
        for (; count < HISTORY_PROBES && row_sort_next(by_time, &entries[count]); count++) {
            pairs[2 * count] = entries[count].time_us;
            pairs[2 * count + 1] = entries[count].fingerprint;
        }
        migration_progress(h->m, "messages", done, total);
        const Admin__MigrationResults *known = migration_batch_probe(h->batch, pairs, count);
        const size_t place_count = known ? MIN(known->n_places, count) : 0;
        if (place_count > 0)
            memcpy(places, known->places, place_count * sizeof(*places));
        for (size_t i = 0; i < count && h->m->exit_code == CLI_EXIT_OK; i++) {
            const struct row_sort_entry *e = &entries[i];
            if (e->places && i < place_count && (places[i] & e->places) == e->places)
                migration_count(h->m, h->files[e->file].kind, 0, 1);
            else
                history_send_row(h, row, e, place_count > 0);
        }
    }
    migration_batch_send(h->batch);
    free(places);
    free(pairs);
    free(entries);
}

void migration_history_run(const struct migration_history *h)
{
    struct history_row row = {.parser = xml_document_parser_new()};
    struct row_sort *by_content = row_sort_new(h->m, history_by_content);
    struct row_sort *by_time = row_sort_new(h->m, history_by_time);

    for (size_t i = 0; i < h->file_count; i++)
        if (h->files[i].table != DUMP_ROOMS && h->files[i].table != DUMP_MEMBERS)
            history_scan(h, (uint16_t)i, &row, by_content);
    history_drop_copies(h, by_content, by_time);
    row_sort_free(by_content);
    history_send(h, &row, by_time);
    row_sort_free(by_time);
    xml_document_parser_free(row.parser);
    arena_done(&row.arena);
}
