/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/migrate/export_objects.h"

#include <ctype.h>

#include "admin/cli/config/cli_config.h"
#include "admin/cli/migrate/export_tables.h"
#include "base/table/table_stream.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "proto/rpc/rpc_message.h"

/* The import of one row. */
struct objects_item {
    struct export_objects *o;
    const struct object_kind *kind;
    const char *title, *name;
    struct migration_place at;
    struct export_tables_row row;
    struct arena arena;
    struct cli_reply reply;
};

static void objects_key(const struct object_kind *kind, const char *name, struct strbuf *key)
{
    strbuf_printf(key, "%s ", kind->noun);
    for (; *name; name++)
        strbuf_add_byte(key, (char)tolower((uint8_t)*name));
}

bool export_objects_is_planned(const struct export_objects *o, const struct object_kind *kind,
                               const char *name)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    objects_key(kind, name, &key);
    return hashmap_find(&o->planned, strbuf_span(&key)) != NULL;
}

/* Refuses the item after a failed call, or stops the migration if no row could succeed. */
static void objects_fail(struct objects_item *item)
{
    struct migration *m = item->o->m;
    const int status = item->reply.status;
    const char *message = strbuf_span(&item->reply.message).ptr;
    if (status == RPC_STATUS_INVALID_ARGUMENT || status == RPC_STATUS_FAILED_PRECONDITION ||
        status == RPC_STATUS_ALREADY_EXISTS) {
        migration_refuse(m, item->title, item->at, item->name, message);
        return;
    }
    migration_fail(m, item->at, message);
    if (status == RPC_STATUS_UNAVAILABLE || status == RPC_STATUS_DEADLINE_EXCEEDED)
        m->exit_code = CLI_EXIT_UNREACHABLE;
}

/* 1 if the object exists or is planned, 0 if not, or -1 after reporting an error. A singleton
 * exists once it has been changed. */
static int objects_find(struct objects_item *item, const struct object_kind *kind,
                        const char *name)
{
    Admin__ObjectRequest get = ADMIN__OBJECT_REQUEST__INIT;
    if (export_objects_is_planned(item->o, kind, name))
        return 1;
    get.name = UNCONST(name);
    const void *object =
        cli_config_call(item->o->m->command, cli_client_method(kind->service, "Get"), &get.base,
                        &item->arena, &item->reply);
    if (object)
        return *object_value_version(object) != 0;
    if (item->reply.status == RPC_STATUS_NOT_FOUND)
        return 0;
    objects_fail(item);
    return -1;
}

/* Reports the first reference to an object that is missing. */
static bool objects_has_references(struct objects_item *item)
{
    for (size_t i = 0; i < item->kind->field_count; i++) {
        const struct object_field *field = &item->kind->fields[i];
        const size_t count =
            field->refers ? object_value_count(item->row.object, field->name) : 0;
        for (size_t k = 0; k < count; k++) {
            CLEANUP(strbuf_done) struct strbuf text = {0};
            const struct object_kind *kind = object_kind_by_id(field->refers);
            const char *name = object_value_text(item->row.object, field->name, k, NULL);
            const int found = name[0] ? objects_find(item, kind, name) : 1;
            strbuf_printf(&text, "there is no %s %s", kind->title, name);
            if (found == 0)
                migration_refuse(item->o->m, item->title, item->at, item->name, text.data);
            if (found != 1)
                return false;
        }
    }
    return true;
}

/* Whether the cluster has an object of the kind in which the field is set. */
static bool objects_has_any(struct objects_item *item, const struct object_kind *kind,
                            const char *field)
{
    struct migration *m = item->o->m;
    struct config_file_section all = {0};
    m->exit_code = cli_config_read_kind(m->command, kind, &item->arena, &all);
    for (const struct config_file_item *other = all.items; other; other = other->next)
        if (!object_value_is_empty(other->object, field))
            return true;
    return false;
}

/* Keeps the row from changing how the cluster's present users are served. */
static void objects_protect_cluster(struct objects_item *item)
{
    Admin__ServiceProfile *profile = item->row.object;
    if (item->kind == &kinds_ldap_system &&
        objects_has_any(item, &kinds_ldap_directory, "servers"))
        item->row.skip_reason = "the cluster's LDAP directories rely on its present settings";
    if (item->kind == &kinds_telephony_profile && profile->is_default &&
        objects_has_any(item, item->kind, "is_default")) {
        profile->is_default = false;
        item->row.warnings[item->row.warning_count++] =
            "it is the default in the export, but the cluster keeps its own default profile";
    }
}

/* On Cisco, a profile without an IM service inherits none. The default profile does here, or
 * the users of a cluster with centralized IM would have no server. */
static void objects_mark_phone_only(struct objects_item *item)
{
    Admin__ServiceProfile *profile = item->row.object;
    if (item->kind != &kinds_telephony_profile || profile->im_primary[0] || profile->is_default)
        return;
    char **fields = arena_zeroed(&item->arena, (item->row.field_count + 1) * sizeof(*fields));
    for (size_t i = 0; i < item->row.field_count; i++)
        fields[i] = item->row.fields[i];
    fields[item->row.field_count++] = UNCONST("phone_only");
    item->row.fields = fields;
    profile->phone_only = true;
}

static bool objects_store(struct objects_item *item)
{
    const struct object_kind *kind = item->kind;
    if (item->o->m->is_dry_run) {
        CLEANUP(strbuf_done) struct strbuf key = {0};
        objects_key(kind, *object_value_name(item->row.object), &key);
        (void)hashmap_set(&item->o->planned, strbuf_span(&key), item->o);
        return true;
    }
    void *request = rpc_message_new(&item->arena, kind->request);
    *object_value_name(request) = *object_value_name(item->row.object);
    *(void **)object_value_at(request, "object") = item->row.object;
    *(char ***)object_value_at(request, "fields") = item->row.fields;
    *object_value_count_at(request, "fields") = item->row.field_count;
    if (cli_config_call(item->o->m->command,
                        cli_client_method(kind->service,
                                          object_kind_is_singleton(kind) ? "Update" : "Create"),
                        request, &item->arena, &item->reply))
        return true;
    objects_fail(item);
    return false;
}

static void objects_import_row(struct objects_item *item, enum export_files_table table,
                               const struct table_reader *reader)
{
    struct migration *m = item->o->m;
    struct export_tables_row *row = &item->row;
    const bool is_valid = export_tables_convert(table, reader, &item->arena, row);
    const char *name = *object_value_name(row->object);
    item->name = object_kind_is_singleton(item->kind) ? item->kind->title : name;
    if (!is_valid) {
        migration_refuse(m, item->title, item->at, item->name, row->error.text);
        return;
    }
    const int found = row->skip_reason ? 0 : objects_find(item, item->kind, name);
    if (found == 1)
        migration_count(m, item->title, 0, 1);
    if (found != 0)
        return;
    objects_protect_cluster(item);
    objects_mark_phone_only(item);
    if (row->skip_reason)
        migration_skip(m, item->title, item->at, item->name, row->skip_reason);
    if (row->skip_reason || m->exit_code != CLI_EXIT_OK || !objects_has_references(item) ||
        !objects_store(item))
        return;
    migration_count(m, item->title, 1, 0);
    for (size_t i = 0; i < row->warning_count; i++)
        migration_warn(m, item->title, item->at, item->name, row->warnings[i]);
}

static bool objects_open(struct migration *m, const struct export_files_entry *entry,
                         const struct table_layout *layout, struct table_stream *stream)
{
    if (fseek(entry->file, 0, SEEK_SET) == 0 &&
        table_stream_open(stream, entry->file, layout,
                          cli_command_flag(m->command, "encoding")))
        return true;
    migration_fail(m, (struct migration_place){entry->name, 0},
                   stream->reader.error.size ? stream->reader.error.data : "it cannot be read");
    return false;
}

void export_objects_check(struct migration *m, const struct export_files_entry *entry)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(table_stream_done) struct table_stream stream = {0};
    const struct table_layout layout = export_tables_layout(entry->table, &arena);
    (void)objects_open(m, entry, &layout, &stream);
}

void export_objects_import(struct export_objects *o, const struct export_files_entry *entry)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(table_stream_done) struct table_stream stream = {0};
    const struct table_layout layout = export_tables_layout(entry->table, &arena);
    const struct table_reader *reader = &stream.reader;
    const char *title = export_tables_title(entry->table);
    if (!objects_open(o->m, entry, &layout, &stream))
        return;
    for (int rc; o->m->exit_code == CLI_EXIT_OK && (rc = table_stream_next(&stream)) != 0;) {
        struct objects_item item = {.o = o,
                                    .kind = export_tables_kind(entry->table),
                                    .title = title,
                                    .at = {entry->name, reader->line}};
        if (rc == ERR_STORAGE)
            migration_fail(o->m, (struct migration_place){entry->name, 0}, reader->error.data);
        else if (rc < 0)
            migration_refuse(o->m, title, item.at, "", reader->error.data);
        else
            objects_import_row(&item, entry->table, reader);
        cli_client_reply_done(&item.reply);
        arena_done(&item.arena);
    }
}

void export_objects_done(struct export_objects *o)
{
    hashmap_done(&o->planned);
}
