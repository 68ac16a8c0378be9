/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/migrate/migration_batch.h"

#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "presenced/admin/v1/migration.rpc.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_message.h"

enum {
    BATCH_ITEMS = 2500, /* a batch is full at these two, but ends only when the time changes */
    BATCH_SIZE = 700 * 1000,
    BATCH_ITEMS_MAX = 5000, /* the node's limits */
    BATCH_SIZE_MAX = 1000 * 1000,
    BATCH_FRAMING = 4, /* bytes of an item's tag and size */
};

struct batch_origin {
    const char *kind;
    struct migration_place at;
};

struct migration_batch {
    struct migration *m;
    struct arena arena;
    struct strbuf packed;
    struct hashmap planned_rooms;
    ProtobufCMessage *items[BATCH_ITEMS_MAX];
    struct batch_origin origins[BATCH_ITEMS_MAX];
    size_t count, size;
    uint64_t last_us;
};

struct migration_batch *migration_batch_new(struct migration *m)
{
    struct migration_batch *b = mem_zeroed(1, sizeof(*b));
    b->m = m;
    return b;
}

void migration_batch_free(struct migration_batch *b)
{
    arena_wipe(&b->arena); /* rooms have passwords */
    strbuf_wipe(&b->packed);
    hashmap_done(&b->planned_rooms);
    free(b);
}

bool migration_batch_is_planned(const struct migration_batch *b, struct span address)
{
    struct address_text storage;
    struct address parsed;
    return b->m->is_dry_run && address_parse(address, &storage, &parsed) == 0 &&
           (hashmap_find(&b->m->planned_users, address_bare(&parsed)) ||
            hashmap_find(&b->planned_rooms, address_bare(&parsed)));
}

static void batch_note_room(struct migration_batch *b, const char *room)
{
    struct address_text storage;
    struct address parsed;
    if (b->m->is_dry_run && address_parse(span_text(room), &storage, &parsed) == 0)
        (void)hashmap_set(&b->planned_rooms, address_bare(&parsed), b);
}

static void batch_describe(const ProtobufCMessage *item, struct strbuf *out)
{
    const Admin__MigratedRoom *room = (const void *)item;
    const Admin__MigratedMember *member = (const void *)item;
    const Admin__MigratedMessage *message = (const void *)item;

    if (item->descriptor == &admin__migrated_room__descriptor)
        strbuf_printf(out, "%.200s", room->room);
    else if (item->descriptor == &admin__migrated_member_list__descriptor)
        strbuf_printf(out, "%.200s", ((const Admin__MigratedMemberList *)item)->room);
    else if (item->descriptor == &admin__migrated_member__descriptor)
        strbuf_printf(out, "%.200s in %.200s", member->user, member->room);
    else
        strbuf_printf(out, "%.200s to %.200s", message->sender, message->recipient);
    utf8_repair(out->data);
}

static void batch_report(struct migration_batch *b, size_t i,
                         const Admin__MigrationResult *result)
{
    CLEANUP(strbuf_done) struct strbuf item = {0};
    const struct batch_origin *from = &b->origins[i];
    const bool is_imported = result->outcome == ADMIN__MIGRATION_RESULT__OUTCOME__IMPORTED;
    const bool is_present = result->outcome == ADMIN__MIGRATION_RESULT__OUTCOME__PRESENT;

    if (result->n_warnings > 0 || (!is_imported && !is_present))
        batch_describe(b->items[i], &item);
    if (b->items[i]->descriptor == &admin__migrated_member_list__descriptor &&
        result->outcome != ADMIN__MIGRATION_RESULT__OUTCOME__REFUSED)
        migration_count(b->m, from->kind, result->removed, 0); /* its rows are counted later */
    else if (is_imported || is_present)
        migration_count(b->m, from->kind, is_imported, is_present);
    else if (result->outcome == ADMIN__MIGRATION_RESULT__OUTCOME__SKIPPED)
        migration_skip(b->m, from->kind, from->at, item.data, result->reason);
    else
        migration_refuse(b->m, from->kind, from->at, item.data, result->reason);
    for (size_t k = 0; k < result->n_warnings; k++)
        migration_warn(b->m, from->kind, from->at, item.data, result->warnings[k]);
    if (is_imported && b->items[i]->descriptor == &admin__migrated_room__descriptor)
        batch_note_room(b, ((const Admin__MigratedRoom *)b->items[i])->room);
}

static Admin__MigrationResults *batch_import(struct migration *m,
                                             const Admin__MigrationBatch *request)
{
    Admin__MigrationResults *answer = CLI_CALL(m->command, MigrationService_Import, request);
    if (!answer)
        m->exit_code = m->command->exit_code;
    return answer;
}

Admin__MigrationResults *migration_batch_probe(struct migration_batch *b, uint64_t *pairs,
                                               size_t count)
{
    Admin__MigrationBatch request = ADMIN__MIGRATION_BATCH__INIT;

    request.is_dry_run = true;
    request.probes = pairs;
    request.n_probes = 2 * count;
    Admin__MigrationResults *answer = batch_import(b->m, &request);
    if (!answer)
        cli_output_error("run the same command again to continue", "the migration has stopped");
    return answer;
}

static void batch_call(struct migration_batch *b)
{
    Admin__MigrationBatch request = ADMIN__MIGRATION_BATCH__INIT;
    const ProtobufCMessageDescriptor *type = b->items[0]->descriptor;

    request.is_dry_run = b->m->is_dry_run;
    request.as_of_us = b->m->as_of_us;
    if (type == &admin__migrated_member_list__descriptor) {
        request.member_lists = (Admin__MigratedMemberList **)b->items;
        request.n_member_lists = b->count;
    } else if (type == &admin__migrated_room__descriptor) {
        request.rooms = (Admin__MigratedRoom **)b->items;
        request.n_rooms = b->count;
    } else if (type == &admin__migrated_member__descriptor) {
        request.members = (Admin__MigratedMember **)b->items;
        request.n_members = b->count;
    } else {
        request.messages = (Admin__MigratedMessage **)b->items;
        request.n_messages = b->count;
    }
    Admin__MigrationResults *answer = batch_import(b->m, &request);
    if (!answer)
        cli_output_error("run the same command again to continue", "%s:%zu: stopped here",
                         b->origins[0].at.file, b->origins[0].at.line);
    else if (answer->n_results != b->count)
        migration_fail(b->m, b->origins[0].at, "the node's response is incomplete");
    for (size_t i = 0; answer && i < answer->n_results && i < b->count; i++)
        batch_report(b, i, answer->results[i]);
}

void migration_batch_send(struct migration_batch *b)
{
    if (b->count > 0 && b->m->exit_code == CLI_EXIT_OK)
        batch_call(b);
    b->count = b->size = 0;
    arena_reset(&b->arena);
}

void migration_batch_add(struct migration_batch *b, const struct dump_file *f,
                         const ProtobufCMessage *item)
{
    /* The node tells equal messages of one time from repetitions only within a batch. */
    const uint64_t time_us = item->descriptor == &admin__migrated_message__descriptor
                                 ? ((const Admin__MigratedMessage *)item)->time_us
                                 : 0;
    const bool may_end = time_us == 0 || time_us != b->last_us;

    strbuf_clear(&b->packed);
    rpc_message_pack(item, &b->packed);
    const size_t size = b->packed.size + BATCH_FRAMING;
    if (b->count == BATCH_ITEMS_MAX || b->size + size > BATCH_SIZE_MAX ||
        (may_end && (b->count >= BATCH_ITEMS || b->size >= BATCH_SIZE)))
        migration_batch_send(b);
    if (rpc_message_unpack(item->descriptor, strbuf_span(&b->packed), &b->arena,
                           &b->items[b->count]) < 0) {
        migration_refuse(b->m, f->kind, f->at, "", "the row cannot be sent to the node");
        return;
    }
    b->origins[b->count++] = (struct batch_origin){f->kind, f->at};
    b->size += size;
    b->last_us = time_us;
}
