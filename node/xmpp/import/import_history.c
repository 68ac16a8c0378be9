/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/import/import_history.h"

#include "base/util/cleanup.h"
#include "cluster/services/directory/directory_domain.h"
#include "node/xmpp/import/import_messages.h"
#include "node/xmpp/import/import_rooms.h"
#include "proto/archive/message_content.h"
#include "proto/auth/address.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/muc/muc_presence.h"
#include "replication/apply/chat/apply_message.h"
#include "replication/read/read.h"
#include "replication/read/read_account.h"
#include "replication/read/read_address.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_archive_ends.h"
#include "replication/read/read_room.h"

#define HISTORY_DAY_US UINT64_C(86400000000)

enum {
    HISTORY_CLOCKS_US = 60 * 1000 * 1000, /* how far apart two servers may date one message */
    HISTORY_NEAR_MAX = 500,               /* messages compared within that time */
};

/* An archive as it was before the call wrote to it. */
struct history_archive {
    bool exists, is_off, had_other_holder;
    uint64_t end_us;     /* of its last message */
    uint64_t expired_us; /* retention deletes older messages */
};

/* What a message means for one archive. For the two of a conversation, the later value wins. */
enum history_verdict {
    HISTORY_NO_OWNER,
    HISTORY_OTHER_HOLDER,
    HISTORY_OFF,
    HISTORY_EXPIRED,
    HISTORY_PRESENT,
    HISTORY_WANTED,
    HISTORY_TOO_OLD,
    HISTORY_UNREADABLE,
};

struct history_message {
    struct import_migration *m;
    Store__MessagePut *put;
    const char *nick; /* empty unless it is a room's */
    uint64_t until_us;
    struct span sender_now; /* during a count: the sender's present address */
    size_t count;           /* of equal messages that a search found */
};

/* ---- Archives --------------------------------------------------------------------------- */

static int history_read_policy(const struct import_migration *m, struct span owner,
                               bool is_room, Store__ArchivePolicy *ret_policy)
{
    Store__UserRow *user = NULL;
    Store__RoomRow *room = NULL;
    const int rc =
        is_room ? read_room(m->in.view, owner, &room) : read_user(m->in.view, owner, &user);

    if (room && room->archive) {
        ret_policy->kind = room->archive->kind;
        ret_policy->days = room->archive->days;
    }
    const int policy_rc = user ? read_account_policy(m->in.view, owner, ret_policy) : 0;
    store__user_row__free_unpacked(user, NULL);
    store__room_row__free_unpacked(room, NULL);
    return policy_rc < 0 ? policy_rc : rc;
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
    const uint64_t us = m->call->last_us; /* of this message; the later ones are not older */
    const uint64_t from_us = us > HISTORY_CLOCKS_US ? us - HISTORY_CLOCKS_US : 0;
    const int other =
        is_room ? 0 : read_address_had_other_holder(m->in.view, owner, m->in.arena);
    if (rc < 0 || other < 0 ||
        (rc == 1 && read_archive_ends_get(m->call->ends, m->in.view, owner, from_us,
                                          &archive->end_us) < 0))
        return NULL;
    archive->had_other_holder = other == 1;
    const bool is_standard = policy.kind == STORE__ARCHIVE_POLICY__KIND__STANDARD;
    const uint64_t days = is_standard ? m->call->archive_days
                          : policy.kind == STORE__ARCHIVE_POLICY__KIND__DAYS ? policy.days
                                                                             : 0;
    archive->exists = rc == 1;
    archive->is_off =
        is_standard ? !m->call->has_archive : policy.kind == STORE__ARCHIVE_POLICY__KIND__OFF;
    if (days > 0 && days < m->call->now_us / HISTORY_DAY_US)
        archive->expired_us = m->call->now_us - days * HISTORY_DAY_US;
    *slot = archive;
    return archive;
}

/* ---- Duplicate detection ---------------------------------------------------------------- */

/* Each server adds elements of its own to a message, so the ID and the text also count. */
static bool history_is_same(const struct history_message *h, const Store__MessageRow *row)
{
    const Store__MessagePut *put = h->put;
    const struct span body = span_of(put->body.data, put->body.len);
    CLEANUP(arena_done) struct arena arena = {0};
    struct message_content ours, theirs;

    const struct span from = address_bare_of(span_text(row->from));
    if (strcmp(row->id, put->id) != 0 ||
        !(row->room ? strcmp(row->room->nick, h->nick) == 0
                    : span_equal(from, address_bare_of(span_text(put->from))) ||
                          span_equal(from, h->sender_now)))
        return false;
    if (span_equal(span_of(row->body.data, row->body.len), body) || row->is_retracted ||
        (row->room && row->room->is_retracted))
        return true;
    message_content_read(body, &arena, &ours);
    message_content_read(span_of(row->body.data, row->body.len), &arena, &theirs);
    return span_equal(ours.text, theirs.text);
}

static bool history_count_row(const struct read_archive_row *row, void *arg)
{
    struct history_message *h = arg;
    if (row->stamp_us > h->until_us)
        return false;
    h->count += history_is_same(h, row->message);
    return true;
}

static bool history_is_first_holder(const Store__AddressRow *row, size_t at,
                                    struct span address)
{
    for (size_t i = 0; i < at; i++)
        if (strcmp(row->renamed[i]->address, row->renamed[at]->address) == 0)
            return false;
    return !span_is(address, row->renamed[at]->address);
}

/* Sets h->count to the copies within a margin around the message's time. A conversation with an
 * earlier holder of `with` is found under that holder's present address. */
static int history_count_copies(struct history_message *h, struct span owner, struct span with,
                                uint64_t margin_us)
{
    const uint64_t us = h->put->original_us;
    const bool is_received = span_equal(with, address_bare_of(span_text(h->put->from)));
    CLEANUP(arena_done) struct arena arena = {0};
    Store__AddressRow *holders = NULL;
    struct read_archive_query query = {.with = with,
                                       .start_us = us > margin_us ? us - margin_us : 0,
                                       .max = margin_us ? HISTORY_NEAR_MAX : UINT32_MAX};
    bool is_complete = false;
    h->count = 0;
    h->until_us = us + margin_us;
    h->sender_now = address_bare_of(span_text(h->put->from));
    int rc = read_archive(h->m->in.view, owner, &query, history_count_row, h, &is_complete);
    if (rc < 0 || span_is_none(with))
        return rc;
    rc = read_address(h->m->in.view, with, &arena, &holders);
    for (size_t i = 0; rc >= 0 && i < holders->n_renamed; i++) {
        if (!history_is_first_holder(holders, i, with))
            continue;
        query.with = span_text(holders->renamed[i]->address);
        h->sender_now = is_received ? query.with : h->sender_now;
        rc = read_archive(h->m->in.view, owner, &query, history_count_row, h, &is_complete);
    }
    return rc;
}

/* Whether the archive has the message: 1, 0 or an error. Somebody may say the same twice at one
 * time, so each stored copy stands for only one message of the call. */
static int history_take_copy(struct history_message *h, struct span owner, struct span with)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    const Store__MessagePut *put = h->put;

    strbuf_printf(&key, "%.*s %s %s %s ", SPAN_ARG(owner), put->from, put->to, put->id);
    strbuf_add_u64be(&key, put->original_us);
    strbuf_add_u64be(&key, hashmap_hash(span_of(put->body.data, put->body.len)));
    void **slot = import_output_slot(&h->m->in, "copies", strbuf_span(&key));
    size_t *copies = *slot;
    if (!copies) {
        int rc = history_count_copies(h, owner, with, 0);
        if (rc >= 0 && h->count == 0 && put->id[0])
            rc = history_count_copies(h, owner, with, HISTORY_CLOCKS_US);
        if (rc < 0)
            return rc;
        *slot = copies = arena_zeroed(h->m->in.arena, sizeof(*copies));
        *copies = h->count;
    }
    if (*copies == 0)
        return 0;
    --*copies;
    return 1;
}

/* with: SPAN_NONE for a room. */
static enum history_verdict history_judge(struct history_message *h, struct span owner,
                                          struct span with, bool is_planned)
{
    const struct history_archive *archive = history_archive_of(h->m, owner, span_is_none(with));
    const uint64_t us = h->put->original_us;

    if (!archive)
        return HISTORY_UNREADABLE;
    if (archive->had_other_holder)
        return HISTORY_OTHER_HOLDER;
    if (!archive->exists && !is_planned)
        return HISTORY_NO_OWNER;
    if (archive->is_off || us < archive->expired_us)
        return archive->is_off ? HISTORY_OFF : HISTORY_EXPIRED;
    if (us > archive->end_us + (h->put->id[0] ? HISTORY_CLOCKS_US : 0))
        return HISTORY_WANTED;
    const int rc = history_take_copy(h, owner, with);
    if (rc != 0)
        return rc < 0 ? HISTORY_UNREADABLE : HISTORY_PRESENT;
    return us >= archive->end_us ? HISTORY_WANTED : HISTORY_TOO_OLD;
}

/* ---- Messages --------------------------------------------------------------------------- */

static void history_report(struct import_migration *m, enum history_verdict verdict,
                           struct span owner)
{
    CLEANUP(strbuf_done) struct strbuf reason = {0};
    if (verdict == HISTORY_NO_OWNER) {
        import_migration_skip(m, "neither party is a user here");
    } else if (verdict == HISTORY_OTHER_HOLDER) {
        import_migration_skip(m, READ_ADDRESS_OTHER_HOLDER);
    } else if (verdict == HISTORY_OFF) {
        import_migration_skip(m, "the archive is turned off");
    } else if (verdict == HISTORY_EXPIRED) {
        import_migration_skip(m, "older than the retention period");
    } else if (verdict == HISTORY_UNREADABLE) {
        import_migration_refuse(m, "the store cannot be read");
    } else if (verdict == HISTORY_TOO_OLD) {
        strbuf_printf(&reason, "the archive of %.*s already has newer messages",
                      SPAN_ARG(owner));
        import_migration_refuse(m, reason.data);
    }
}

static void history_store(const struct history_message *h, struct span past_of)
{
    h->put->past_of = import_output_text(&h->m->in, past_of);
    import_output_add(&h->m->in, STORE__COMMAND__BODY_MESSAGE_PUT)->message_put = h->put;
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
                                    is_planned[i] && h->m->call->is_dry_run);
    const size_t decisive = verdicts[1] > verdicts[0];
    history_report(h->m, verdicts[decisive], parties[decisive]);
    if (verdicts[0] == HISTORY_WANTED && verdicts[1] == HISTORY_WANTED)
        history_store(h, SPAN(APPLY_MESSAGE_PAST_OF_BOTH));
    else if (verdicts[0] == HISTORY_WANTED || verdicts[1] == HISTORY_WANTED)
        history_store(h, parties[verdicts[1] == HISTORY_WANTED]);
    if (verdicts[decisive] == HISTORY_WANTED && verdicts[1 - decisive] == HISTORY_OTHER_HOLDER)
        import_migration_warn(h->m, "left out for one party: " READ_ADDRESS_OTHER_HOLDER);
    if (count == 2 && verdicts[decisive] >= HISTORY_PRESENT &&
        verdicts[1 - decisive] == HISTORY_NO_OWNER &&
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
    (void)muc_presence_strip(n);
    (void)xml_node_remove_all(n, "delay", XMPP_NS_DELAY);
    (void)xml_node_remove_all(n, "x", "jabber:x:delay");
    (void)xml_node_remove_all(n, "stanza-id", XMPP_NS_SID);
    xml_node_set(arena, n, "from", from);
    xml_node_set(arena, n, "to", to);
    if (item->nick[0])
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
    CLEANUP(strbuf_done) struct strbuf occupant = {0};
    const struct import_room *room =
        import_rooms_find(m, item->recipient, item->is_recipient_planned);
    if (!room)
        return;
    const struct span address = span_text(room->address);
    const char *sender = import_migration_bare(m, item->sender);
    const bool is_unknown = sender && strcmp(sender, room->former) == 0;
    strbuf_printf(&occupant, "%s/%s", room->address, item->nick);
    const struct span to = arena_copy(m->in.arena, strbuf_span(&occupant));
    struct history_message h = {
        .m = m, .put = history_convert(m, item, is_unknown ? to : span_text(item->sender), to)};
    if (!h.put)
        return;
    h.put->room = room->address;
    h.nick = h.put->to + address.size + 1;
    const enum history_verdict verdict = history_judge(&h, address, SPAN_NONE, true);
    history_report(m, verdict, address);
    if (verdict == HISTORY_WANTED)
        history_store(&h, address);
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
        .put = history_convert(m, item, span_text(item->sender), span_text(item->recipient)),
        .nick = ""};
    if (h.put)
        history_add_chat(&h, item);
}
