/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/migrate/dump_file.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/migrate/row_sort.h"
#include "base/table/charset.h"
#include "base/util/cleanup.h"
#include "base/util/utf8.h"

enum {
    DUMP_READ_SIZE = 256 * 1024,
    DUMP_RECORD_MAX = 16 << 20,   /* bytes; beyond it, the next row cannot be found */
    DUMP_VALUES_MAX = 400 * 1000, /* bytes of a row's values; a request is limited to 1 MiB */
};

/* ---- Tables ----------------------------------------------------------------------------- */

struct dump_column {
    const char *name;
    enum dump_value value;
    bool is_required;
};

static const struct dump_column dump_rooms[] = {
    {"room_jid", DUMP_TO, true},          {"creator_jid", DUMP_FROM, false},
    {"subject", DUMP_SUBJECT, false},     {"type", DUMP_TYPE, true},
    {"config", DUMP_CONFIG, true},        {"spacket", DUMP_STANZA, false},
    {"start_msg_id", DUMP_UNUSED, false}, {"next_msg_id", DUMP_UNUSED, false},
};
static const struct dump_column dump_members[] = {
    {"room_jid", DUMP_TO, true},
    {"real_jid", DUMP_FROM, true},
    {"role", DUMP_ROLE, false},
    {"affiliation", DUMP_AFFILIATION, true},
    {"nick_jid", DUMP_NICK, false},
    {"reason", DUMP_REASON, false},
    {"initiator_jid", DUMP_UNUSED, false},
};
static const struct dump_column dump_room_archive[] = {
    {"msg_id", DUMP_NUMBER, false},   {"to_jid", DUMP_TO, true},
    {"from_jid", DUMP_FROM, true},    {"nick_jid", DUMP_NICK, true},
    {"sent_date", DUMP_TIME, true},   {"msg_type", DUMP_TYPE, true},
    {"body_len", DUMP_UNUSED, false}, {"message_len", DUMP_UNUSED, false},
    {"body_string", DUMP_BODY, true}, {"message_string", DUMP_STANZA, false},
    {"body_text", DUMP_BODY, true},   {"message_text", DUMP_STANZA, false},
    {"subject", DUMP_UNUSED, false}, /* a dump without a header may lack it */
};
static const struct dump_column dump_room_history[] = {
    {"msg_id", DUMP_NUMBER, false}, /* a dump without a header may lack it */
    {"room_jid", DUMP_TO, true},
    {"stamp", DUMP_TIME, true},
    {"msg", DUMP_STANZA, true},
};
static const struct dump_column dump_archive[] = {
    {"to_jid", DUMP_TO, true},
    {"from_jid", DUMP_FROM, true},
    {"sent_date", DUMP_TIME, true},
    {"subject", DUMP_UNUSED, false},
    {"thread_id", DUMP_UNUSED, false},
    {"msg_type", DUMP_TYPE, true},
    {"direction", DUMP_DIRECTION, true},
    {"body_len", DUMP_UNUSED, false},
    {"message_len", DUMP_UNUSED, false},
    {"body_string", DUMP_BODY, true},
    {"message_string", DUMP_STANZA, false},
    {"body_text", DUMP_BODY, true},
    {"message_text", DUMP_STANZA, false},
    {"history_flag", DUMP_HISTORY_FLAG, false},
};

#define DUMP_COLUMNS(array) (array), COUNT_OF(array)

static const struct dump_layout {
    const char *name, *kind;
    const struct dump_column *columns;
    size_t count;
} dump_layouts[] = {
    [DUMP_ROOMS] = {"tc_rooms", "rooms", DUMP_COLUMNS(dump_rooms)},
    [DUMP_MEMBERS] = {"tc_users", "room members", DUMP_COLUMNS(dump_members)},
    [DUMP_ROOM_ARCHIVE] = {"tc_msgarchive", "room messages", DUMP_COLUMNS(dump_room_archive)},
    [DUMP_ROOM_HISTORY] = {"tc_messages", "room messages", DUMP_COLUMNS(dump_room_history)},
    [DUMP_ARCHIVE] = {"jm", "messages", DUMP_COLUMNS(dump_archive)},
};

static bool dump_is_named(const char *name, const char *table)
{
    const size_t size = strlen(table);
    return strncasecmp(name, table, size) == 0 && !isalpha((unsigned char)name[size]);
}

enum dump_table dump_file_table(const char *path)
{
    const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
    if (strncasecmp(name, "public.", strlen("public.")) == 0)
        name += strlen("public.");
    for (enum dump_table table = DUMP_ROOMS; table < DUMP_UNUSED_TABLE; table++)
        if (dump_is_named(name, dump_layouts[table].name))
            return table;
    return dump_is_named(name, "tc_timelog") || dump_is_named(name, "aft_log")
               ? DUMP_UNUSED_TABLE
               : DUMP_NO_TABLE;
}

/* ---- Records ---------------------------------------------------------------------------- */

/* Appends to the buffer. Returns false at the end of the file, or after an error. */
static bool dump_fill(struct dump_file *f, size_t size)
{
    char *buffer = strbuf_reserve(&f->buffer, size);
    const ssize_t got = pread(f->fd, buffer, size, (off_t)(f->buffer_offset + f->buffer.size));
    if (got < 0)
        migration_fail(f->m, f->at, strerror(errno));
    if (got <= 0)
        return false;
    f->buffer.size += (size_t)got;
    f->buffer.data[f->buffer.size] = '\0';
    return true;
}

/* Empty at the end, or after an error. */
static struct span dump_next_record(struct dump_file *f)
{
    size_t start = (size_t)(f->next_offset - f->buffer_offset);
    size_t size = pgcopy_record_size(f->format, span_from(strbuf_span(&f->buffer), start));

    f->at.line = f->next_line;
    while (size == 0) {
        strbuf_consume(&f->buffer, start);
        f->buffer_offset = f->next_offset;
        start = 0;
        if (f->buffer.size > DUMP_RECORD_MAX) {
            migration_fail(f->m, f->at, "a quote is not closed, or the row exceeds 16 MiB");
            return SPAN_NONE;
        }
        if (!dump_fill(f, DUMP_READ_SIZE)) {
            size = f->buffer.size; /* the last line may lack its end */
            break;
        }
        size = pgcopy_record_size(f->format, strbuf_span(&f->buffer));
    }
    const struct span record = span_first(span_from(strbuf_span(&f->buffer), start), size);
    f->position = (struct dump_position){f->next_offset, (uint32_t)size, (uint32_t)f->at.line};
    f->next_offset += size;
    for (struct span rest = record; rest.size > 0; f->next_line++)
        rest = span_from(rest, span_index(rest, '\n') + 1);
    return f->m->exit_code == CLI_EXIT_OK ? record : SPAN_NONE;
}

/* Each of these returns the reason for refusing the row, or NULL. */
static const char *dump_split(struct dump_file *f, struct span record)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};

    /* The option covers all files of the command, and PostgreSQL's are usually UTF-8. */
    if (f->encoding && !utf8_is_valid(record)) {
        strbuf_clear(&f->decoded);
        if (charset_to_utf8(record, f->encoding, &f->decoded, &why) < 0)
            return "the row is not in the encoding that --encoding names";
        record = strbuf_span(&f->decoded);
    }
    if (pgcopy_split(f->format, record, &f->record) < 0)
        return f->format.is_csv ? "a quote is not closed, or there are more than 64 columns"
                                : "the row ends with a backslash, or has more than 64 columns";
    return NULL;
}

static const char *dump_take_values(struct dump_file *f)
{
    size_t size = 0;

    if (f->record.count != f->column_count)
        return "the row has another number of columns than the first";
    for (size_t i = 0; i < DUMP_VALUES; i++)
        f->values[i] = SPAN("");
    for (size_t i = 0; i < f->column_count; i++)
        if (f->columns[i] != DUMP_UNUSED &&
            f->record.fields[i].size > f->values[f->columns[i]].size)
            f->values[f->columns[i]] = f->record.fields[i];
    for (size_t i = 0; i < DUMP_VALUES; i++) {
        if (!utf8_is_valid(f->values[i]))
            return "the row is not UTF-8; name the file's encoding with --encoding";
        if (span_index(f->values[i], '\0') < f->values[i].size)
            return "the row contains a NUL byte";
        size += f->values[i].size;
    }
    return size > DUMP_VALUES_MAX ? "the row exceeds 400 KB" : NULL;
}

static bool dump_is_blank(const struct dump_file *f)
{
    for (size_t i = 0; i < f->record.count; i++)
        if (f->record.fields[i].size > strspn(f->record.fields[i].ptr, " "))
            return false;
    return true;
}

bool dump_file_next(struct dump_file *f)
{
    for (struct span record; (record = dump_next_record(f)).size > 0;) {
        const char *reason = dump_split(f, record);
        if (!reason && dump_is_blank(f))
            continue;
        if (!reason)
            reason = dump_take_values(f);
        if (!reason)
            return true;
        if (f->bad_row)
            *f->bad_row = true;
        else
            migration_refuse(f->m, f->kind, f->at, "", reason);
    }
    return false;
}

void dump_file_rewind(struct dump_file *f)
{
    strbuf_clear(&f->buffer);
    f->buffer_offset = f->next_offset = f->first.offset;
    f->next_line = f->first.line;
}

bool dump_file_has(const struct dump_file *f, enum dump_value value)
{
    for (size_t i = 0; i < f->column_count; i++)
        if (f->columns[i] == value)
            return true;
    return false;
}

bool dump_file_read_at(struct dump_file *f, struct dump_position position)
{
    f->at.line = position.line;
    f->position = position;
    f->buffer_offset = position.offset;
    strbuf_clear(&f->buffer);
    if (dump_fill(f, position.size) && f->buffer.size == position.size &&
        !dump_split(f, strbuf_span(&f->buffer)) && !dump_take_values(f))
        return true;
    migration_fail(f->m, f->at, "the file changed during the migration");
    return false;
}

/* ---- Opening ---------------------------------------------------------------------------- */

/* The field of the first row that has this name, or their count. */
static size_t dump_find_name(const struct dump_file *f, const char *name)
{
    for (size_t i = 0; i < f->record.count; i++) {
        const char *field = f->record.fields[i].ptr + strspn(f->record.fields[i].ptr, " ");
        const size_t size = strlen(name);
        if (strncasecmp(field, name, size) == 0 && !field[size + strspn(field + size, " ")])
            return i;
    }
    return f->record.count;
}

static bool dump_is_header(const struct dump_file *f, const struct dump_layout *layout)
{
    bool has_name = false;
    for (size_t i = 0; i < f->record.count; i++)
        if (strchr(f->record.fields[i].ptr, '@'))
            return false;
    for (size_t i = 0; i < layout->count; i++)
        has_name = has_name || dump_find_name(f, layout->columns[i].name) < f->record.count;
    return has_name;
}

static void dump_map_header(struct dump_file *f, const struct dump_layout *layout)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    for (size_t i = 0; i < layout->count && why.size == 0; i++) {
        const struct dump_column *column = &layout->columns[i];
        const size_t field = dump_find_name(f, column->name);
        if (field < f->record.count)
            f->columns[field] = column->value;
        else if (column->is_required)
            strbuf_printf(&why, "the header lacks the column %s of %s", column->name,
                          layout->name);
    }
    if (why.size > 0)
        migration_fail(f->m, f->at, why.data);
}

static void dump_map_positions(struct dump_file *f, const struct dump_layout *layout)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const bool lacks_one = f->record.count == layout->count - 1;
    const size_t first = f->table == DUMP_ROOM_HISTORY && lacks_one;

    if (f->record.count + first != layout->count &&
        !(f->table == DUMP_ROOM_ARCHIVE && lacks_one)) {
        strbuf_printf(&why,
                      "%s has %zu columns, but the first row has %zu; dump the table WITH "
                      "(FORMAT csv, HEADER)",
                      layout->name, layout->count, f->record.count);
        migration_fail(f->m, f->at, why.data);
        return;
    }
    for (size_t i = 0; i < f->record.count; i++)
        f->columns[i] = layout->columns[first + i].value;
    f->next_offset = f->position.offset; /* it is data */
    f->next_line = f->position.line;
}

/* Appends the buffer to the copy, but for an incomplete character at its end. */
static const char *dump_copy_part(struct dump_file *f, int fd, const char *bom)
{
    CLEANUP(strbuf_done) struct strbuf wide = {0}, text = {0}, why = {0};
    size_t size = bom ? f->buffer.size & ~(size_t)1 : f->buffer.size;

    if (bom && size > 0 && (f->buffer.data[size - (bom[0] == '\xfe' ? 2 : 1)] & 0xfc) == 0xd8)
        size -= 2; /* the first of two surrogates */
    strbuf_add_text(&wide, bom ? bom : "");
    strbuf_add(bom ? &wide : &text, span_of(f->buffer.data, size));
    if (bom && charset_to_utf8(strbuf_span(&wide), NULL, &text, &why) < 0)
        return "the file is binary, or damaged UTF-16";
    for (size_t i = 0; !bom && i < text.size; i++)
        if (text.data[i] == '\r')
            text.data[i] = '\n';
    strbuf_consume(&f->buffer, size);
    f->buffer_offset += size;
    f->size += text.size;
    return write(fd, text.data, text.size) == (ssize_t)text.size
               ? NULL
               : "a converted copy cannot be written; TMPDIR selects another folder";
}

/* The byte order mark that a file in UTF-16 has or lacks; otherwise NULL. */
static const char *dump_wide_mark(struct span start, const char *encoding)
{
    if (span_has_prefix(start, SPAN("\xff\xfe")))
        return "\xff\xfe";
    if (span_has_prefix(start, SPAN("\xfe\xff")))
        return "\xfe\xff";
    if (encoding && strcasecmp(encoding, "UTF-16LE") == 0)
        return "\xff\xfe";
    return encoding && strcasecmp(encoding, "UTF-16BE") == 0 ? "\xfe\xff" : NULL;
}

/* Whether the first row ends with CR alone. */
static bool dump_has_cr_ends(struct span start)
{
    const bool is_csv =
        pgcopy_detect(span_from(start, span_has_prefix(start, SPAN("\xef\xbb\xbf")) ? 3 : 0))
            .is_csv;
    bool is_quoted = false;

    for (size_t i = 0; i < start.size; i++) {
        is_quoted ^= is_csv && start.ptr[i] == '"';
        if (!is_quoted && (start.ptr[i] == '\r' || start.ptr[i] == '\n'))
            return start.ptr[i] == '\r' &&
                   !span_has_prefix(span_from(start, i + 1), SPAN("\n"));
    }
    return false;
}

/* Replaces the file by a temporary copy: in UTF-8, or without `bom`, with LF for each CR. */
static void dump_convert(struct dump_file *f, const char *bom)
{
    const int fd = row_sort_temporary_file(f->m);
    const char *error = NULL;

    if (fd < 0)
        return;
    f->size = 0;
    do
        error = dump_copy_part(f, fd, bom);
    while (!error && dump_fill(f, DUMP_READ_SIZE));
    if (error || f->buffer.size > 0)
        migration_fail(f->m, f->at, error ? error : "the file ends within a UTF-16 character");
    (void)close(f->fd);
    f->fd = fd;
    dump_file_rewind(f);
    (void)dump_fill(f, DUMP_READ_SIZE);
}

/* Finds the format and the columns, and stops before the first row of data. */
static void dump_read_head(struct dump_file *f, const struct dump_layout *layout)
{
    struct migration *m = f->m;

    if (!dump_fill(f, DUMP_READ_SIZE))
        return;
    const bool has_utf8_mark = span_has_prefix(strbuf_span(&f->buffer), SPAN("\xef\xbb\xbf"));
    const char *named = has_utf8_mark ? NULL : cli_command_flag(m->command, "encoding");
    const char *wide_mark = dump_wide_mark(strbuf_span(&f->buffer), named);
    f->encoding = wide_mark ? NULL : named;
    if (wide_mark)
        dump_convert(f, wide_mark);
    if (dump_has_cr_ends(strbuf_span(&f->buffer)))
        dump_convert(f, NULL);
    const struct span start = strbuf_span(&f->buffer), head = span_first(start, 64);
    if (span_index(head, '\0') < head.size || span_has_prefix(head, SPAN("\x1f\x8b"))) {
        migration_fail(m, f->at,
                       "the file is compressed or binary; give the output of \\copy in "
                       "the text format or as CSV. UTF-16 without a byte order mark needs "
                       "--encoding UTF-16LE");
        return;
    }
    f->next_offset = span_has_prefix(start, SPAN("\xef\xbb\xbf")) ? 3 : 0;
    f->format = pgcopy_detect(span_from(start, (size_t)f->next_offset));
    for (struct span record; (record = dump_next_record(f)).size > 0;) {
        const char *reason = dump_split(f, record);
        f->column_count = f->record.count;
        if (reason)
            migration_fail(m, f->at, reason);
        else if (dump_is_blank(f))
            continue;
        else if (dump_is_header(f, layout))
            dump_map_header(f, layout);
        else
            dump_map_positions(f, layout);
        return;
    }
}

void dump_file_open(struct dump_file *f, struct migration *m, const char *path)
{
    const enum dump_table table = dump_file_table(path);
    const struct dump_layout *layout = &dump_layouts[table];
    struct stat status;

    *f = (struct dump_file){.table = table, .kind = layout->kind, .at = {path, 0}, .m = m};
    f->fd = open(path, O_RDONLY | O_CLOEXEC);
    if (f->fd < 0 || fstat(f->fd, &status) != 0) {
        migration_fail(m, f->at, strerror(errno));
        return;
    }
    f->size = (uint64_t)status.st_size;
    f->next_line = f->first.line = 1;
    migration_count(m, f->kind, 0, 0);
    dump_read_head(f, layout);
    f->first = (struct dump_position){f->next_offset, 0, (uint32_t)f->next_line};
    f->is_empty = f->next_offset >= f->size;
    if (f->is_empty && m->exit_code == CLI_EXIT_OK)
        migration_warn(m, f->kind, (struct migration_place){path, 0}, "",
                       "the dump has no rows");
}

void dump_file_close(struct dump_file *f)
{
    if (f->fd >= 0)
        (void)close(f->fd);
    strbuf_done(&f->buffer);
    strbuf_done(&f->decoded);
    strbuf_done(&f->record.text);
}
