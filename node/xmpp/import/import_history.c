/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/import/import_history.h"

#include "base/util/utc_time.h"
#include "cluster/services/directory/directory_domain.h"
#include "node/xmpp/import/import_archived.h"
#include "node/xmpp/import/import_earlier.h"
#include "node/xmpp/import/import_messages.h"
#include "node/xmpp/import/import_rooms.h"
#include "proto/auth/address.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/muc/muc_presence.h"
#include "replication/read/read.h"
#include "replication/read/read_account.h"
#include "replication/read/read_address.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_room.h"

/* An archive as it was before the call wrote to it. */
struct history_archive {
    bool exists, is_off, is_standard, had_other_holder;
    uint64_t start_us;   /* no live message is older */
    uint64_t expired_us; /* retention deletes older messages */
};

/* What a message means for one archive. For the two of a conversation, the later value wins. */
enum history_verdict {
    HISTORY_NO_OWNER,
    HISTORY_OTHER_HOLDER,
    HISTORY_OFF,
    HISTORY_EXPIRED,
    HISTORY_DELETED,
    HISTORY_PRESENT,
    HISTORY_WANTED,
    HISTORY_UNREADABLE,
};

struct history_message {
    struct import_migration *m;
    Store__MessagePut *put;
    uint64_t fingerprint;
    bool is_recorded;
};

/* ---- Archives --------------------------------------------------------------------------- */

static int history_read_policy(const struct import_migration *m, struct span owner,
                               bool is_room, Store__ArchivePolicy *ret_policy)
{
    READ_OWNED Store__UserRow *user = NULL;
    READ_OWNED Store__RoomRow *room = NULL;
    const int rc =
        is_room ? read_room(m->in.view, owner, &room) : read_user(m->in.view, owner, &user);

    if (room && room->archive) {
        ret_policy->kind = room->archive->kind;
        ret_policy->days = room->archive->days;
    }
    const int policy_rc = user ? read_account_policy(m->in.view, owner, ret_policy) : 0;
    return policy_rc < 0 ? policy_rc : rc;
}

static bool history_note_start(const struct read_archive_row *row, void *arg)
{
    *(uint64_t *)arg = row->stamp_us;
    return false;
}

/* New live messages do not move the start, so later calls need no seek. */
static int history_read_start(struct admin_migration *call, struct span owner, uint64_t *ret_us)
{
    const struct read_archive_query first = {
        .with = SPAN_NONE, .max = 1, .is_live_only = true, .shows_hidden = true};
    uint64_t *known = hashmap_find(&call->starts->times, owner);
    bool is_complete = false;

    *ret_us = known ? *known : call->now_us;
    const int rc = known ? 1
                         : read_archive(call->view, owner, &first, history_note_start, ret_us,
                                        &is_complete);
    if (rc == 0) {
        known = arena_zeroed(&call->starts->arena, sizeof(*known));
        *known = *ret_us;
        (void)hashmap_set(&call->starts->times, owner, known);
    }
    return rc;
}

/* NULL if the store cannot be read. */
static const struct history_archive *history_archive_of(struct import_migration *m,
                                                        struct span owner, bool is_room)
{
    void **slot = import_output_slot(&m->in, is_room ? "room archive" : "archive", owner);
    if (*slot)
        return *slot;
    struct history_archive *archive = arena_zeroed(m->in.arena, sizeof(*archive));
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;
    const int rc = history_read_policy(m, owner, is_room, &policy);
    const int other =
        is_room ? 0 : read_address_had_other_holder(m->in.view, owner, m->in.arena);
    archive->start_us = m->call->now_us;
    if (rc < 0 || other < 0 ||
        (rc == 1 && history_read_start(m->call, owner, &archive->start_us) < 0))
        return NULL;
    archive->had_other_holder = other == 1;
    const bool is_standard = policy.kind == STORE__ARCHIVE_POLICY__KIND__STANDARD;
    const uint64_t days = is_standard ? m->call->archive_days
                          : policy.kind == STORE__ARCHIVE_POLICY__KIND__DAYS ? policy.days
                                                                             : 0;
    archive->exists = rc == 1;
    archive->is_standard = is_standard;
    archive->is_off =
        is_standard ? !m->call->has_archive : policy.kind == STORE__ARCHIVE_POLICY__KIND__OFF;
    if (days > 0 && days < m->call->now_us / UTC_TIME_DAY_US)
        archive->expired_us = m->call->now_us - days * UTC_TIME_DAY_US;
    *slot = archive;
    return archive;
}

/* ---- Verdicts --------------------------------------------------------------------------- */

/* with: SPAN_NONE for a room. */
static enum history_verdict history_judge(struct history_message *h, struct span owner,
                                          struct span with, enum import_earlier_place place,
                                          bool is_planned)
{
    struct xep0227_import *in = &h->m->in;
    const uint64_t us = h->put->original_us;

    int rc = import_earlier_take(in, h->put, h->fingerprint, place);
    if (rc != 0)
        return rc < 0 ? HISTORY_UNREADABLE : HISTORY_PRESENT;
    const struct history_archive *archive = history_archive_of(h->m, owner, span_is_none(with));
    if (!archive)
        return HISTORY_UNREADABLE;
    if (archive->had_other_holder)
        return HISTORY_OTHER_HOLDER;
    if (!archive->exists && !is_planned)
        return HISTORY_NO_OWNER;
    if (archive->is_off || us < archive->expired_us)
        return archive->is_off ? HISTORY_OFF : HISTORY_EXPIRED;
    if (us + IMPORT_EARLIER_CLOCKS_US >= archive->start_us)
        rc = import_archived_take(in, h->put, owner, with, true);
    if (rc == 1)
        return HISTORY_PRESENT;
    if (rc == 0)
        rc = import_earlier_is_deleted(in, owner, with, us, archive->is_standard);
    return rc < 0 ? HISTORY_UNREADABLE : rc == 1 ? HISTORY_DELETED : HISTORY_WANTED;
}

/* ---- Messages --------------------------------------------------------------------------- */

static const char *const history_reasons[HISTORY_UNREADABLE + 1] = {
    [HISTORY_NO_OWNER] = "neither party is a user here",
    [HISTORY_OTHER_HOLDER] = READ_ADDRESS_OTHER_HOLDER,
    [HISTORY_OFF] = "the archive is turned off",
    [HISTORY_EXPIRED] = "older than the retention period",
    [HISTORY_DELETED] = "the messages of that time were deleted here, or a party was erased",
};

static void history_report(const struct history_message *h, enum history_verdict verdict)
{
    struct import_migration *m = h->m;

    if (history_reasons[verdict] && h->is_recorded)
        import_migration_warn(m, "only in the compliance record: %s", history_reasons[verdict]);
    else if (history_reasons[verdict])
        import_migration_skip(m, history_reasons[verdict]);
    else if (verdict == HISTORY_UNREADABLE)
        import_migration_refuse(m, "the store cannot be read");
}

static void history_store(const struct history_message *h, bool for_sender, bool for_recipient)
{
    Store__MessagePut *put = h->put;
    const int rc = h->is_recorded ? import_earlier_take(&h->m->in, put, h->fingerprint,
                                                        IMPORT_EARLIER_RECORD)
                                  : 1;

    if (rc < 0)
        history_report(h, HISTORY_UNREADABLE);
    if (!for_sender && !for_recipient && rc != 0)
        return;
    put->imported->for_sender = for_sender;
    put->imported->for_recipient = for_recipient;
    put->imported->for_record = rc == 0;
    import_output_add(&h->m->in, STORE__COMMAND__BODY_MESSAGE_PUT)->message_put = put;
}

static void history_begin(struct history_message *h, const Admin__MigratedMessage *item)
{
    h->fingerprint = import_earlier_begin(&h->m->in, h->put);
    h->put->imported->is_outbound = item->is_outbound;
    h->is_recorded = item->is_recorded && !item->nick[0];
    char *former = item->room[0] ? import_migration_bare(h->m, item->room) : NULL;
    if (former)
        h->put->imported->former_room = former;
}

static void history_add_chat(struct history_message *h, const Admin__MigratedMessage *item)
{
    const struct span parties[2] = {address_bare_of(span_text(h->put->from)),
                                    address_bare_of(span_text(h->put->to))};
    const bool is_planned[2] = {item->is_sender_planned, item->is_recipient_planned};
    const size_t count = span_equal(parties[0], parties[1]) ? 1 : 2;
    enum history_verdict verdicts[2] = {HISTORY_NO_OWNER, HISTORY_NO_OWNER};

    for (size_t i = 0; i < count; i++)
        verdicts[i] = history_judge(h, parties[i], parties[1 - i],
                                    i ? IMPORT_EARLIER_RECIPIENT : IMPORT_EARLIER_SENDER,
                                    is_planned[i] && h->m->call->is_dry_run);
    const size_t decisive = verdicts[1] > verdicts[0];
    const enum history_verdict other = verdicts[1 - decisive];
    history_report(h, verdicts[decisive]);
    history_store(h, verdicts[0] == HISTORY_WANTED, verdicts[1] == HISTORY_WANTED);
    if (verdicts[decisive] == HISTORY_WANTED &&
        (other == HISTORY_OTHER_HOLDER || other == HISTORY_DELETED))
        import_migration_warn(h->m, "left out for one party: %s", history_reasons[other]);
    if (count == 2 && verdicts[decisive] >= HISTORY_PRESENT && other == HISTORY_NO_OWNER &&
        directory_domain_is_served(h->m->in.view, address_domain_of(parties[1 - decisive])))
        import_migration_warn(h->m, "one party is not a user here; a later run adds that side "
                                    "once the user exists");
}

/* The stanza with the given addresses, and without what only its former server could add. */
static Store__MessagePut *history_convert(struct import_migration *m,
                                          const Admin__MigratedMessage *item, struct span from,
                                          struct span to)
{
    struct arena *arena = m->in.arena;
    struct xml_node *n = import_migration_stanza(m, item->stanza);

    if (!n && !item->text[0]) {
        import_migration_refuse(m,
                                "the stanza is not a well-formed message of at most 1.5 MiB");
        return NULL;
    }
    if (!n) {
        if (item->stanza[0])
            import_migration_warn(
                m, "the stanza is malformed or too large, so only its text is kept");
        n = xml_node_new(arena, "message", XMPP_NS_CLIENT);
        xml_node_set(arena, n, "type", SPAN("chat"));
        (void)xml_node_add_leaf(arena, n, "body", span_text(item->text));
    }
    if (xml_node_child(n, "aft-html", NULL))
        import_migration_warn(m, "the message has a transferred file, which is not migrated");
    if (!item->is_unarchived) /* the record keeps invitations */
        (void)muc_presence_strip(n);
    (void)xml_node_remove_all(n, "delay", XMPP_NS_DELAY);
    (void)xml_node_remove_all(n, "x", "jabber:x:delay");
    (void)xml_node_remove_all(n, "stanza-id", XMPP_NS_SID);
    xml_node_set(arena, n, "from", from);
    xml_node_set(arena, n, "to", to);
    if (item->nick[0] || item->is_groupchat)
        xml_node_set(arena, n, "type", SPAN("groupchat"));
    Store__MessagePut *put = to.size ? import_messages_convert(&m->in, n) : NULL;
    if (!put) {
        import_migration_refuse(m, "the sender, recipient or nickname is invalid");
        return NULL;
    }
    put->class_ = STORE__MESSAGE_CLASS__KEEP;
    put->original_us = item->time_us;
    return put;
}

static void history_add_groupchat(struct import_migration *m,
                                  const Admin__MigratedMessage *item)
{
    const struct import_room *room =
        import_rooms_find(m, item->recipient, item->is_recipient_planned);
    if (!room)
        return;
    const struct span address = span_text(room->address);
    const char *sender = import_migration_bare(m, item->sender);
    const bool is_unknown = sender && strcmp(sender, room->former) == 0;
    const struct span to =
        span_text(arena_printf(m->in.arena, "%s/%s", room->address, item->nick));
    struct history_message h = {
        .m = m, .put = history_convert(m, item, is_unknown ? to : span_text(item->sender), to)};
    if (!h.put)
        return;
    h.put->room = room->address;
    history_begin(&h, item);
    const enum history_verdict verdict =
        history_judge(&h, address, SPAN_NONE, IMPORT_EARLIER_RECIPIENT, true);
    history_report(&h, verdict);
    history_store(&h, false, verdict == HISTORY_WANTED);
}

void import_history_add(struct import_migration *m, const Admin__MigratedMessage *item)
{
    if (item->time_us == 0 || item->time_us >= m->call->now_us) {
        import_migration_refuse(m, item->time_us
                                       ? "its time is in the future; times without an "
                                         "offset must be in UTC"
                                       : "it has no time");
        return;
    }
    if (item->time_us < m->call->last_us) {
        import_migration_refuse(m, "the messages are not in the order of their times");
        return;
    }
    m->call->last_us = item->time_us;
    if (item->nick[0]) {
        history_add_groupchat(m, item);
        return;
    }
    struct history_message h = {
        .m = m,
        .put = history_convert(m, item, span_text(item->sender), span_text(item->recipient))};
    if (!h.put)
        return;
    const int live = item->is_recorded ? import_earlier_is_live(&m->in, h.put) : 0;
    if (live < 0)
        history_report(&h, HISTORY_UNREADABLE);
    if (live > 0)
        import_migration_skip(m, "the message was sent here, and a feed has written this row");
    if (live != 0)
        return;
    history_begin(&h, item);
    if (!item->is_unarchived)
        history_add_chat(&h, item);
    else if (h.is_recorded)
        history_store(&h, false, false);
    else
        import_migration_skip(m,
                              "it belongs neither in an archive nor in the compliance record");
}
