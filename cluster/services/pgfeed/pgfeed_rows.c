/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/pgfeed/pgfeed_rows.h"

#include "proto/archive/message_content.h"
#include "proto/archive/message_text.h"
#include "proto/auth/address.h"
#include "proto/http/http_params.h"

#define ROWS_UPLOAD_PATH "/upload/"
#define TEXT(value)      ((struct pgfeed_table_value){.text = (value)})
#define NUMBER(value)    ((struct pgfeed_table_value){.number = (value)})

/* A text in the three columns that Cisco has for it. */
struct rows_long_text {
    struct pgfeed_table_value length, string, text;
};

struct rows_message {
    const Store__ComplianceRow *row;
    struct span from, to, nick_jid, subject, thread, type;
    struct rows_long_text body, stanza;
    struct pgfeed_table_value time;
};

void pgfeed_rows_done(struct pgfeed_rows *rows)
{
    for (size_t i = 0; i < PGFEED_TABLE_COUNT; i++)
        strbuf_done(&rows->data[i]);
    strbuf_done(&rows->rooms);
    strbuf_done(&rows->scratch);
    arena_done(&rows->arena);
}

static struct span rows_text(struct pgfeed_rows *rows, const char *text)
{
    return pgfeed_table_text(span_text(text), &rows->arena);
}

static struct span rows_joined(struct pgfeed_rows *rows, const char *first, const char *between,
                               const char *last)
{
    strbuf_clear(&rows->scratch);
    strbuf_add_text(&rows->scratch, first);
    strbuf_add_text(&rows->scratch, between);
    strbuf_add_text(&rows->scratch, last);
    return rows_text(rows, arena_text(&rows->arena, strbuf_span(&rows->scratch)));
}

static struct span rows_payload(const Store__ComplianceRow *row)
{
    return row->body.len ? span_of(row->body.data, row->body.len) : SPAN("");
}

static void rows_put(struct pgfeed_rows *rows, enum pgfeed_table_id id,
                     const struct pgfeed_table_value *values)
{
    pgfeed_table_row(id, values, &rows->layout, &rows->data[id]);
}

/* ---- Files ------------------------------------------------------------------------------ */

/* A file whose upload was not recorded has its name only in the message's URL. */
static struct span rows_file_name(struct pgfeed_rows *rows, const Store__ComplianceRow *row,
                                  const Store__ComplianceFile *file, struct span path)
{
    const struct span payload = rows_payload(row);
    const char *found = memmem(payload.ptr, payload.size, path.ptr, path.size);

    if (file->name[0] || !found)
        return rows_text(rows, file->name);
    const struct span rest = span_from(payload, (size_t)(found - payload.ptr) + path.size);
    size_t size = 0;
    while (size < rest.size && !strchr(" \t\n<>'\"?#", rest.ptr[size]))
        size++;
    const struct span encoded = span_from(span_first(rest, size), 1);
    const struct span name = http_params_decode(encoded, &rows->arena);
    return pgfeed_table_text(span_is_none(name) ? encoded : name, &rows->arena);
}

static struct span rows_extension(struct span name)
{
    const char *dot = name.size ? memrchr(name.ptr, '.', name.size) : NULL;
    return dot ? span_from(name, (size_t)(dot + 1 - name.ptr)) : SPAN("");
}

/* The guide says POST and GET, but its queries and the service's rows have these. */
static void rows_add_file(struct pgfeed_rows *rows, const Store__ComplianceRow *row,
                          const Store__ComplianceFile *file, const char *node)
{
    const bool is_download = row->kind == STORE__COMPLIANCE_ROW__KIND__DOWNLOAD;
    const struct span path = rows_joined(rows, ROWS_UPLOAD_PATH, "", file->id);
    const struct span name = rows_file_name(rows, row, file, path);
    const char *chat_type = row->kind != STORE__COMPLIANCE_ROW__KIND__MESSAGE     ? ""
                            : row->type != STORE__COMPLIANCE_ROW__TYPE__GROUPCHAT ? "im"
                            : row->is_room_persistent                             ? "persistent"
                                                                                  : "groupchat";
    const uint64_t size = MIN(file->size, INT64_MAX);

    rows_put(rows, PGFEED_TABLE_FILES,
             (struct pgfeed_table_value[]){
                 NUMBER(rows->next_id++),
                 TEXT(rows_text(rows, is_download && !row->from[0] ? row->client_address
                                                                   : row->from)),
                 TEXT(rows_text(rows, row->to)), TEXT(is_download ? SPAN("Get") : SPAN("Post")),
                 TEXT(rows_text(rows, file->id)), TEXT(name), TEXT(rows_extension(name)),
                 TEXT(span_text(chat_type)), TEXT(rows_text(rows, node)), TEXT(path),
                 NUMBER(size), NUMBER(size),
                 NUMBER(row->sent_us ? row->sent_us : row->stamp_us)});
}

/* ---- Messages --------------------------------------------------------------------------- */

static struct rows_long_text rows_long_text(struct pgfeed_rows *rows, struct span bytes)
{
    const struct span text = pgfeed_table_text(bytes, &rows->arena);
    const size_t length = pgfeed_table_length(text);
    const bool fits =
        (rows->layout.counts_bytes ? text.size : length) <= PGFEED_TABLE_STRING_MAX;

    return (struct rows_long_text){NUMBER(length), TEXT(fits ? text : SPAN("")),
                                   TEXT(fits ? SPAN("") : text)};
}

/* The stanza of a private message is addressed as its sender did, so it names the room. */
static struct rows_message rows_message_of(struct pgfeed_rows *rows,
                                           const Store__ComplianceRow *row)
{
    const struct span payload = rows_payload(row);
    const char *type = message_content_type(row->type);
    const struct message_text content = message_text_read(payload, &rows->arena);

    struct rows_message m = {.row = row,
                             .from = rows_text(rows, row->from),
                             .to = rows_text(rows, row->to),
                             .nick_jid = row->nick[0]
                                             ? rows_joined(rows, row->room, "/", row->nick)
                                             : rows_text(rows, row->room),
                             .subject = pgfeed_table_text(content.subject, &rows->arena),
                             .thread = pgfeed_table_text(content.thread, &rows->arena),
                             .type = span_of(type, 1),
                             .body = rows_long_text(rows, content.body),
                             .time = NUMBER(row->sent_us ? row->sent_us : row->stamp_us)};
    const struct message_content_envelope envelope = {
        .from = m.from,
        .to = row->to_nick[0] ? rows_joined(rows, row->room, "/", row->to_nick) : m.to,
        .id = span_text(row->id),
        .lang = span_text(row->lang),
        .type = type};
    strbuf_clear(&rows->scratch);
    message_content_stanza(&envelope, payload, &rows->scratch);
    m.stanza = rows_long_text(rows, strbuf_span(&rows->scratch)); /* the last use of scratch */
    return m;
}

static void rows_add_jm(struct pgfeed_rows *rows, const struct rows_message *m,
                        struct span from, struct span to, bool is_outbound)
{
    rows_put(rows, PGFEED_TABLE_JM,
             (struct pgfeed_table_value[]){
                 TEXT(to), TEXT(from), m->time, TEXT(m->subject), TEXT(m->thread),
                 TEXT(m->type), TEXT(is_outbound ? SPAN("O") : SPAN("I")), m->body.length,
                 m->stanza.length, m->body.string, m->stanza.string, m->body.text,
                 m->stanza.text, TEXT(SPAN("N"))});
    if (rows->added)
        rows->added(rows);
}

static void rows_add_room_message(struct pgfeed_rows *rows, const struct rows_message *m)
{
    const Store__ComplianceRow *row = m->row;
    const struct span room = rows_text(rows, row->room);

    rows_put(rows, PGFEED_TABLE_ROOM_MESSAGES,
             (struct pgfeed_table_value[]){
                 NUMBER(rows->next_id++), TEXT(room), TEXT(m->from), TEXT(m->nick_jid), m->time,
                 TEXT(m->type), m->body.length, m->stanza.length, m->body.string,
                 m->stanza.string, m->body.text, m->stanza.text, TEXT(m->subject)});
    strbuf_add(&rows->rooms, room);
    strbuf_add_text(&rows->rooms, row->is_room_persistent ? "\tpersistent\n" : "\tad-hoc\n");
    for (size_t i = 0; rows->has_recipient_rows && i < row->n_users; i++)
        if (!span_is(address_bare_of(span_text(row->from)), row->users[i]))
            rows_add_jm(rows, m, m->nick_jid, rows_text(rows, row->users[i]), true);
}

static bool rows_is_for_local_user(const Store__ComplianceRow *row)
{
    for (size_t i = 0; i < row->n_users; i++)
        if (span_is(address_bare_of(span_text(row->to)), row->users[i]))
            return true;
    return false;
}

void pgfeed_rows_add(struct pgfeed_rows *rows, const Store__ComplianceRow *row,
                     const char *node)
{
    arena_reset(&rows->arena);
    if (row->kind == STORE__COMPLIANCE_ROW__KIND__MESSAGE) {
        const struct rows_message m = rows_message_of(rows, row);
        const bool is_groupchat =
            row->room[0] && row->type == STORE__COMPLIANCE_ROW__TYPE__GROUPCHAT;
        /* A room on another server sends a copy to each occupant. */
        const bool is_copy =
            is_groupchat && !span_is(address_bare_of(span_text(row->to)), row->room);
        rows_add_jm(rows, &m, m.from, m.to, is_copy);
        if (is_groupchat && !is_copy)
            rows_add_room_message(rows, &m);
        if (!is_groupchat && rows->has_outbound_rows && rows_is_for_local_user(row))
            rows_add_jm(rows, &m, m.from, m.to, true);
    }
    for (size_t i = 0; i < row->n_files && i < PGFEED_ROWS_IDS_MAX - 1; i++)
        rows_add_file(rows, row, row->files[i], node);
}

void pgfeed_rows_add_room(struct pgfeed_rows *rows, struct span line,
                          const Store__RoomRow *room)
{
    const size_t tab = span_index(line, '\t');
    const ProtobufCBinaryData subject =
        room && room->subject ? room->subject->body : (ProtobufCBinaryData){0};

    arena_reset(&rows->arena);
    const struct message_text content =
        message_text_read(span_of(subject.data, subject.len), &rows->arena);
    rows_put(rows, PGFEED_TABLE_ROOMS,
             (struct pgfeed_table_value[]){
                 TEXT(span_first(line, tab)), TEXT(rows_text(rows, room ? room->maker : "")),
                 TEXT(pgfeed_table_text(content.subject, &rows->arena)),
                 TEXT(span_from(line, tab + 1)), TEXT(SPAN("")), TEXT(SPAN("")), NUMBER(0),
                 NUMBER(0)});
}
