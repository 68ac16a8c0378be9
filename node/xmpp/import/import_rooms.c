/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/import/import_rooms.h"

#include "base/sys/entropy.h"
#include "base/util/cleanup.h"
#include "node/xmpp/import/import_messages.h"
#include "node/xmpp/import/import_room_config.h"
#include "proto/archive/message_text.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "replication/apply/chat/apply_room.h"
#include "replication/read/read_history.h"
#include "replication/read/read_room.h"

enum { ROOM_RANDOM_SIZE = APPLY_ROOM_SECRET_SIZE - READ_HISTORY_DIGEST_SIZE };

/* ---- Addresses -------------------------------------------------------------------------- */

/* Takes the address if the room is there, or if it is the first free one. */
static int room_try_address(struct import_migration *m, struct import_room *room,
                            const uint8_t *digest, struct span address)
{
    Store__RoomRow *row = NULL;

    int rc = read_room(m->in.view, address, &row);
    if (rc == 0)
        rc = read_room_tombstone(m->in.view, address, &row);
    if (read_history_room_has_digest(row, digest)) {
        room->address = arena_text(m->in.arena, address);
        room->is_removed = row->tombstone != NULL;
        room->exists = !room->is_removed;
        room->is_changed = !row->is_as_imported;
    } else if (rc == 0 && !room->address && !*import_output_slot(&m->in, "taken", address)) {
        room->address = arena_text(m->in.arena, address);
    }
    store__room_row__free_unpacked(row, NULL);
    return rc;
}

/* Returns NULL after skipping or refusing the item. */
static struct import_room *room_look_up(struct import_migration *m, const char *text)
{
    char *former = import_migration_bare(m, text);
    if (!former || !strchr(former, '@')) {
        import_migration_refuse(m, "the room's address is invalid");
        return NULL;
    }
    void **slot = import_output_slot(&m->in, "room", span_text(former));
    struct import_room *room = *slot ? *slot : arena_zeroed(m->in.arena, sizeof(*room));
    uint8_t digest[READ_HISTORY_DIGEST_SIZE];
    int rc = 0;

    room->former = former;
    for (int i = 0; i < 2 && !*slot && !room->exists && !room->is_removed && rc >= 0; i++) {
        CLEANUP(strbuf_done) struct strbuf address = {0};
        read_history_digest(span_text(former), digest);
        read_history_room_address(span_text(former), span_text(m->call->domain), i == 1,
                                  &address);
        rc = room_try_address(m, room, digest, strbuf_span(&address));
    }
    if (!*slot && !room->exists) { /* this row outlasts the tombstone */
        const Store__SourceRow *known =
            import_migration_source(m, KEYSPACE_SOURCE_OPTIONS, former, "", 0);
        if (!known)
            return NULL;
        room->is_removed |= known->as_of_us > 0;
    }
    if (rc < 0 || (!room->address && !room->is_removed)) {
        import_migration_refuse(m, rc < 0 ? "the store cannot be read"
                                          : "another room has this name");
        return NULL;
    }
    *slot = room;
    if (!room->is_removed)
        return room;
    import_migration_skip(m, "the room was migrated, and then removed here");
    return NULL;
}

const struct import_room *import_rooms_find(struct import_migration *m, const char *former,
                                            bool is_planned)
{
    const struct import_room *room = room_look_up(m, former);
    if (!room || room->exists || (is_planned && m->call->is_dry_run))
        return room;
    import_migration_skip(m,
                          "its room is not migrated: it is ad hoc or this cluster's own, was "
                          "refused, or is missing from tc_rooms");
    return NULL;
}

/* ---- Rooms ------------------------------------------------------------------------------ */

Store__RoomChange *import_rooms_change(struct import_migration *m,
                                       const struct import_room *room)
{
    Store__RoomChange *change = RPC_MESSAGE_NEW(m->in.arena, store__room_change);
    change->room = room->address;
    change->is_imported = true;
    change->steps = arena_zeroed(m->in.arena, IMPORT_ROOMS_STEPS_MAX * sizeof(void *));
    import_output_add(&m->in, STORE__COMMAND__BODY_ROOM_CHANGE)->room_change = change;
    return change;
}

Store__RoomStep *import_rooms_step(struct import_migration *m, Store__RoomChange *change,
                                   char *address, Store__RoomAffiliation affiliation)
{
    Store__RoomStep *step = RPC_MESSAGE_NEW(m->in.arena, store__room_step);
    step->address = address;
    step->affiliation = affiliation;
    change->steps[change->n_steps++] = step;
    return step;
}

static void room_create(struct import_migration *m, struct import_room *room,
                        const Admin__MigratedRoom *item, Store__RoomConfig *config)
{
    Store__RoomChange *change = import_rooms_change(m, room);
    uint8_t *secret = arena_zeroed(m->in.arena, APPLY_ROOM_SECRET_SIZE);
    char *owner = import_migration_bare(m, item->owner);

    entropy_fill(secret, ROOM_RANDOM_SIZE);
    read_history_digest(span_text(room->former), secret + ROOM_RANDOM_SIZE);
    change->is_created = true;
    change->config = config;
    change->secret = (ProtobufCBinaryData){APPLY_ROOM_SECRET_SIZE, secret};
    Store__SourceRow *list =
        import_migration_source(m, KEYSPACE_SOURCE_MEMBERS, room->former, "", 1);
    Store__SourceRow *member =
        owner ? import_migration_source(m, KEYSPACE_SOURCE_MEMBER, room->former, owner, 1)
              : NULL;
    if (list) {
        list->values[0] = IMPORT_ROOMS_ALL_KNOWN;
        list->n_values = 1;
        import_migration_remember(m, list, true);
    }
    if (member) {
        member->values[0] = STORE__ROOM_AFFILIATION__AFFILIATION_OWNER;
        member->n_values = 1;
        (void)import_rooms_step(m, change, owner, STORE__ROOM_AFFILIATION__AFFILIATION_OWNER);
        import_migration_remember(m, member, true);
    }
    if (strcspn(room->address, "@") != strcspn(room->former, "@"))
        import_migration_warn(m, "another room has this name; the new address is %s",
                              room->address);
    *import_output_slot(&m->in, "taken", span_text(room->address)) = room;
    room->exists = true;
}

/* here: NULL if the room is new. */
static void room_import_options(struct import_migration *m, struct import_room *room,
                                const Admin__MigratedRoom *item, const Store__RoomRow *here)
{
    Store__SourceRow *known = import_migration_source(m, KEYSPACE_SOURCE_OPTIONS, room->former,
                                                      "", IMPORT_ROOM_CONFIG_OPTIONS);
    bool is_guess = false;
    Store__RoomConfig *config =
        known ? import_room_config_read(m, item->config, &is_guess) : NULL;

    if (!config)
        return;
    if (known->as_of_us > m->call->as_of_us) {
        import_migration_skip(m, READ_SOURCE_OLDER);
        return;
    }
    if (here && known->n_values == 0 && here->is_as_imported) /* by an earlier release */
        import_room_config_note(here->config, known, m->in.arena);
    Store__RoomConfig *merged =
        here ? import_room_config_merge(m, known, config, here->config, is_guess) : NULL;
    if (merged) {
        Store__RoomChange *change = import_rooms_change(m, room);
        change->config = merged;
        change->config_index = here->config_index;
    } else if (!here) {
        room_create(m, room, item, config);
        import_room_config_note(config, known, m->in.arena);
    }
    known->as_of_us = m->call->as_of_us;
    import_migration_remember(m, known, merged || !here);
}

static Store__MessagePut *room_convert_subject(struct import_migration *m,
                                               const struct import_room *room,
                                               const Admin__MigratedRoom *item)
{
    struct arena *arena = m->in.arena;
    const struct xml_node *stanza = import_migration_stanza(m, item->subject_stanza);
    const struct xml_node *element = stanza ? xml_node_child(stanza, "subject", NULL) : NULL;
    const struct span text = element ? xml_node_text(element, arena) : span_text(item->subject);
    struct xml_node *message = xml_node_new(arena, "message", XMPP_NS_CLIENT);
    CLEANUP(strbuf_done) struct strbuf occupant = {0};
    struct address from;

    strbuf_add_text(&occupant, room->address);
    if (stanza && address_parse_in(xml_node_attr(stanza, "from"), arena, &from) == 0 &&
        span_is(address_bare(&from), room->former) && !address_is_bare(&from))
        strbuf_printf(&occupant, "/%.*s", SPAN_ARG(from.resource));
    (void)xml_node_add_leaf(arena, message, "subject", text);
    xml_node_set(arena, message, "type", SPAN("groupchat"));
    xml_node_set(arena, message, "from", span_text(room->address));
    xml_node_set_copy(arena, message, "to", strbuf_span(&occupant));
    return import_messages_convert(&m->in, message);
}

static uint64_t room_subject_digest(ProtobufCBinaryData body, struct arena *arena)
{
    return read_source_digest(
        body.len ? message_text_read(span_of(body.data, body.len), arena).subject : SPAN(""));
}

static void room_import_subject(struct import_migration *m, const struct import_room *room,
                                const Admin__MigratedRoom *item, const Store__RoomSubject *here)
{
    Store__SourceRow *known =
        import_migration_source(m, KEYSPACE_SOURCE_SUBJECT, room->former, "", 1);
    Store__MessagePut *put = room_convert_subject(m, room, item);
    const uint64_t none = read_source_digest(SPAN(""));

    if (!put)
        import_migration_warn(m, "the subject cannot be stored");
    if (!put || !known || known->as_of_us > m->call->as_of_us)
        return;
    const uint64_t source = room_subject_digest(put->body, m->in.arena);
    const enum read_source_verdict verdict =
        read_source_compare(known->n_values ? known->values[0] : none, source,
                            here ? room_subject_digest(here->body, m->in.arena) : none);
    const bool is_taken = verdict == READ_SOURCE_TAKE;
    if (verdict == READ_SOURCE_KEEP)
        import_migration_warn(m, "the subject differs, and stays as it is here");
    if (is_taken) {
        put->class_ = STORE__MESSAGE_CLASS__KEEP;
        put->room = put->past_of = room->address;
        put->is_subject = true;
        import_output_add(&m->in, STORE__COMMAND__BODY_MESSAGE_PUT)->message_put = put;
    }
    known->values[0] = source;
    known->n_values = 1;
    known->as_of_us = m->call->as_of_us;
    import_migration_remember(m, known, is_taken);
}

/* Cisco's room service may have had our name, but a feed writes no configuration. */
static bool room_is_from_feed(const struct import_migration *m, const Admin__MigratedRoom *item)
{
    CLEANUP(strbuf_done) struct strbuf own = {0};
    const char *former = import_migration_bare(m, item->room);

    if (!former || !strchr(former, '@') || item->config[0])
        return false;
    read_history_room_address(span_text(former), span_text(m->call->domain), false, &own);
    return strcmp(former, own.data) == 0;
}

void import_rooms_add(struct import_migration *m, const Admin__MigratedRoom *item)
{
    READ_OWNED Store__RoomRow *here = NULL;

    if (room_is_from_feed(m, item)) {
        import_migration_skip(m, "the room belongs to this cluster's own room service");
        return;
    }
    struct import_room *room = room_look_up(m, item->room);
    if (!room || room->is_done)
        return;
    if (room->exists && read_room(m->in.view, span_text(room->address), &here) != 1) {
        import_migration_refuse(m, "the store cannot be read");
        return;
    }
    room_import_options(m, room, item, here);
    room->is_done = room->exists;
    if (room->exists && !item->keeps_subject)
        room_import_subject(m, room, item, here ? here->subject : NULL);
}
