/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_roster.h"

#include <limits.h>

#include "replication/apply/applier.h"
#include "replication/apply/apply.h"
#include "replication/apply/peer/apply_homes.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/apply/user/apply_waiting.h"
#include "replication/apply/user/rostertable.h"

enum {
    ROSTER_NAME_MAX = 1023,         /* bytes of a name or a group */
    ROSTER_GROUPS_MAX = 64,         /* groups per item */
    ROSTER_BODY_MAX = 16 * 1024,    /* payload kept with a pending request */
    ROSTER_ITEMS_MAX = 1000 * 1000, /* default if the command sets no limit */
};

/* One user's roster row for a contact, while a command changes it. */
struct roster_side {
    struct span user, contact;
    Store__RosterRow before, row;
    bool is_outside; /* not a local user: no row, and every stanza is forwarded */
    bool is_there;   /* the row exists in the store */
    bool is_touched; /* counts as changed even when nothing differs */
};

static struct roster_side roster_side_load(struct apply *a, struct span user,
                                           struct span contact)
{
    struct roster_side s = {
        .user = user, .contact = contact, .is_outside = !apply_is_local(a, user)};
    const Store__RosterRow *row = NULL;

    keyspace_pair(&a->key, a->group, user, contact);
    if (!s.is_outside)
        row = apply_get(a, KEYSPACE_ROSTER, &store__roster_row__descriptor);
    store__roster_row__init(&s.row);
    if (row)
        s.row = *row;
    s.before = s.row;
    s.is_there = row != NULL;
    return s;
}

static bool roster_has_changed(const struct roster_side *s)
{
    const Store__RosterRow *b = &s->before, *r = &s->row;

    return s->is_touched || b->is_listed != r->is_listed || b->is_to != r->is_to ||
           b->is_from != r->is_from || b->is_pending_out != r->is_pending_out ||
           b->is_approved != r->is_approved;
}

static bool roster_is_only_pending(const Store__RosterRow *row)
{
    return row->is_pending_in && !row->is_listed;
}

static void roster_mention(struct apply *a, const struct roster_side *s, bool is_kept)
{
    keyspace_mention(&a->key, a->group, s->contact, KEYSPACE_MENTION_ROSTER, s->user);
    if (is_kept)
        apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
    else
        apply_delete(a, KEYSPACE_MENTIONS);
}

static void roster_count(struct apply *a, const struct roster_side *s)
{
    const int listed = s->row.is_listed - s->before.is_listed;
    const int pending = roster_is_only_pending(&s->row) - roster_is_only_pending(&s->before);
    if (listed == 0 && pending == 0)
        return;

    Store__CountersRow *c = apply_counters(a, s->user);
    c->roster_count += (uint32_t)listed;
    c->pending_count += (uint32_t)pending;
    apply_counters_put(a, s->user, c);
}

static void roster_feed(struct apply *a, const struct roster_side *s, Store__FeedRow__Kind kind)
{
    Store__FeedRow row = STORE__FEED_ROW__INIT;

    row.kind = kind;
    row.user = apply_text(a, s->user);
    row.contact = apply_text(a, s->contact);
    apply_feed(a, &row);
}

/* Writes the changed row, and updates counters, roster version and feed. */
static void roster_side_save(struct apply *a, struct roster_side *s)
{
    const bool is_kept = s->row.is_listed || s->row.is_pending_in;
    const bool is_shown = roster_has_changed(s) && (s->before.is_listed || s->row.is_listed);

    if (s->is_outside || (!is_shown && s->before.is_pending_in == s->row.is_pending_in))
        return;
    if (is_shown)
        s->row.index = a->index;
    if (!s->row.is_pending_in)
        s->row.pending_body = (ProtobufCBinaryData){0};

    keyspace_pair(&a->key, a->group, s->user, s->contact);
    if (is_kept)
        apply_put(a, KEYSPACE_ROSTER, &s->row.base);
    else
        apply_delete(a, KEYSPACE_ROSTER);
    if (is_kept != s->is_there)
        roster_mention(a, s, is_kept);
    roster_count(a, s);
    if (!is_shown)
        return;

    Store__UserRow *user = apply_user(a, s->user);
    if (user) {
        user->roster_index = a->index;
        apply_user_put(a, s->user, user);
    }
    roster_feed(a, s, STORE__FEED_ROW__KIND__ROSTER);
    if (s->row.is_from && !s->before.is_from)
        roster_feed(a, s, STORE__FEED_ROW__KIND__PRESENCE_GRANTED);
    if (!s->row.is_from && s->before.is_from)
        roster_feed(a, s, STORE__FEED_ROW__KIND__PRESENCE_REVOKED);
}

/* Whether the user may have one more listed item. */
static bool roster_has_room(struct apply *a, const struct roster_side *s, uint32_t items_max)
{
    return s->before.is_listed || !s->row.is_listed ||
           apply_counters(a, s->user)->roster_count <
               (items_max ? items_max : (uint32_t)ROSTER_ITEMS_MAX);
}

/* ---- Items ------------------------------------------------------------------------------ */

static bool roster_is_good_item(const char *contact, const char *name, char *const *groups,
                                size_t group_count)
{
    if (!apply_is_bare(span_text(contact)) || strlen(name) > ROSTER_NAME_MAX ||
        group_count > ROSTER_GROUPS_MAX)
        return false;
    for (size_t i = 0; i < group_count; i++) {
        const size_t size = strlen(groups[i]);
        if (size == 0 || size > ROSTER_NAME_MAX)
            return false;
    }
    return true;
}

void apply_roster_set(struct apply *a, const Store__RosterSet *c)
{
    const struct span user = span_text(c->user);

    if (!apply_is_asker(a, user))
        return;
    if (!roster_is_good_item(c->contact, c->name, c->groups, c->n_groups)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    if (!apply_has_user(a, user)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    struct roster_side s = roster_side_load(a, user, span_text(c->contact));
    s.row.name = c->name;
    s.row.groups = c->groups;
    s.row.n_groups = c->n_groups;
    s.row.is_listed = true;
    s.is_touched = true; /* RFC 6121, 2.1.6: every set is pushed */
    if (!roster_has_room(a, &s, c->items_max)) {
        apply_refuse(a, "over-quota");
        return;
    }
    roster_side_save(a, &s);
}

void apply_roster_put(struct apply *a, const Store__RosterPut *c)
{
    const struct span user = span_text(c->user), contact = span_text(c->contact);
    const Store__RosterRow *row = c->row;

    if (!apply_is_bare(user) || span_equal(user, contact) || !row ||
        !roster_is_good_item(c->contact, row->name, row->groups, row->n_groups)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    if (!apply_has_user(a, user)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    struct roster_side s = roster_side_load(a, user, contact);
    s.row = *row;
    s.is_touched = true;
    if (!roster_has_room(a, &s, c->items_max)) {
        apply_refuse(a, "over-quota");
        return;
    }
    roster_side_save(a, &s);
}

/* ---- Subscriptions ---------------------------------------------------------------------- */

/* Whether the contact exists. One at a component or a peer is assumed to. */
static bool roster_contact_may_exist(struct apply *a, struct span contact)
{
    switch (apply_realm(a, contact)) {
    case ROUTING_OURS:
        return apply_has_user(a, contact);
    case ROUTING_COMPONENT:
    case ROUTING_PEER:
        return true;
    case ROUTING_ELSEWHERE:
        break;
    }
    return false;
}

/* Delivers the contact's subscription stanza to the user: by a SUBSCRIPTION feed row, or
 * through the queue of the user's peer cluster. */
static void roster_show(struct apply *a, struct span user, struct span contact,
                        Store__SubscribeKind kind, ProtobufCBinaryData body)
{
    Store__FeedRow row = STORE__FEED_ROW__INIT;
    Peering__Subscription sent = PEERING__SUBSCRIPTION__INIT;
    const uint64_t peer = apply_peer_of(a, user);

    row.kind = STORE__FEED_ROW__KIND__SUBSCRIPTION;
    row.user = sent.to = apply_text(a, user);
    row.contact = sent.from = apply_text(a, contact);
    row.subscription = sent.kind = kind;
    row.body = sent.body = body;
    if (!peer) {
        apply_feed(a, &row);
        return;
    }
    apply_homes_introduce(a, peer, contact);
    (void)apply_outbox_add(a, peer, &sent);
}

/* Applies an outbound stanza to the sender's side. Returns true if it is routed to the
 * contact. */
static bool roster_send(struct roster_side *s, Store__SubscribeKind kind)
{
    const enum rostertable_state state = rostertable_of_row(&s->row);
    const struct rostertable_move move = rostertable_out(state, kind);

    if (s->is_outside)
        return true;
    rostertable_to_row(move.state, &s->row);
    if (move.state != state && (s->row.is_pending_out || s->row.is_from))
        s->row.is_listed = true;
    if (kind == STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK)
        s->row.is_listed = true;
    /* RFC 6121, 3.4.2: `subscribed` without a pending request is a pre-approval, and
     * `unsubscribed` cancels it. */
    if (kind == STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT && !s->row.is_from)
        s->row.is_approved = s->row.is_listed = true;
    if (kind == STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY || s->row.is_from)
        s->row.is_approved = false;
    return move.is_passed;
}

/* Applies an inbound stanza to side s. Returns true if it must be delivered. Sets *ret_grant if
 * the server answers it with `subscribed` itself. */
static bool roster_receive(struct roster_side *s, Store__SubscribeKind kind, bool *ret_grant)
{
    const enum rostertable_state state = rostertable_of_row(&s->row);
    const struct rostertable_move move = rostertable_in(state, kind);

    *ret_grant = move.is_answered && !s->is_outside;
    if (s->is_outside)
        return true;
    if (kind == STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK && s->row.is_approved) {
        /* RFC 6121, 3.4.2 and 3.1.3: a pre-approved request is not delivered. */
        s->row.is_from = true;
        s->row.is_pending_in = s->row.is_approved = false;
        *ret_grant = true;
        return false;
    }
    rostertable_to_row(move.state, &s->row);
    return move.is_passed;
}

/* Answers the requester on behalf of the contact. */
static void roster_answer(struct apply *a, struct roster_side *asker, Store__SubscribeKind kind)
{
    bool is_granted = false;

    if (!roster_receive(asker, kind, &is_granted))
        return;
    asker->is_touched = true; /* push the item even if its state is unchanged */
    roster_show(a, asker->user, asker->contact, kind, (ProtobufCBinaryData){0});
}

/* Applies a routed stanza to the contact's side. Returns false if it is refused; nothing may be
 * written then. */
static bool roster_deliver(struct apply *a, struct roster_side *from, struct roster_side *to,
                           Store__SubscribeKind kind, ProtobufCBinaryData body)
{
    bool is_granted = false;
    const bool is_shown = roster_receive(to, kind, &is_granted);

    if (roster_is_only_pending(&to->row) && !roster_is_only_pending(&to->before) &&
        apply_counters(a, to->user)->pending_count >= APPLIER_PENDING_MAX)
        return false;
    if (is_shown && kind == STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK && body.len <= ROSTER_BODY_MAX)
        to->row.pending_body = body;
    if (is_granted)
        roster_answer(a, from, STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT);
    if (is_shown && !apply_is_blocked(a, to->user, from->user))
        roster_show(a, to->user, from->user, kind, body);
    return true;
}

/* Pre-approves the request for the contact. If the contact's roster is full, the request is
 * delivered as usual. */
static void roster_approve(struct apply *a, struct roster_side *theirs, uint32_t items_max)
{
    struct roster_side approved = *theirs;

    approved.row.is_approved = approved.row.is_listed = true;
    if (!theirs->row.is_from && roster_has_room(a, &approved, items_max))
        *theirs = approved;
}

static bool roster_is_good_subscribe(const Store__Subscribe *c)
{
    return apply_is_bare(span_text(c->to)) && c->kind >= STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK &&
           c->kind <= STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY;
}

/* The reason code why the stanza may not be sent, or NULL. */
static const char *roster_refusal(struct apply *a, const Store__Subscribe *c)
{
    const struct span from = span_text(c->from), to = span_text(c->to);

    if (span_equal(from, to))
        return "self";
    if (apply_is_local(a, from) && !apply_has_user(a, from))
        return "no-such-user";
    if (apply_realm(a, from) == ROUTING_ELSEWHERE || apply_realm(a, to) == ROUTING_ELSEWHERE ||
        (!apply_is_local(a, from) && !apply_is_local(a, to)))
        return "remote-server-not-found";
    if ((c->kind == STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK ||
         c->kind == STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT) &&
        apply_is_blocked(a, from, to))
        return "blocked-by-sender"; /* XEP-0191, 3.3: the sender's own block comes first */
    return NULL;
}

void apply_roster_subscribe(struct apply *a, const Store__Subscribe *c)
{
    const struct span from = span_text(c->from), to = span_text(c->to);
    const bool is_ask = c->kind == STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK;

    if (!apply_is_asker(a, from))
        return;
    if (!roster_is_good_subscribe(c)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    const char *refusal = roster_refusal(a, c);
    if (refusal) {
        apply_refuse(a, refusal);
        return;
    }
    struct roster_side mine = roster_side_load(a, from, to);
    const bool is_routed = roster_send(&mine, c->kind);
    if (!roster_has_room(a, &mine, c->items_max)) {
        apply_refuse(a, "over-quota");
        return;
    }
    struct roster_side theirs = roster_side_load(a, to, from);
    const bool is_there = roster_contact_may_exist(a, to);
    const bool is_unreachable =
        is_routed && is_ask &&
        (!is_there || (!theirs.row.is_from && apply_is_blocked(a, to, from)));
    if (is_unreachable && !c->is_denial_omitted) {
        /* Also cancel a request from before the block. Approving it later would subscribe only
         * one side. */
        bool is_granted = false;
        (void)roster_receive(&theirs, STORE__SUBSCRIBE_KIND__SUBSCRIBE_CANCEL, &is_granted);
        roster_answer(a, &mine, STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY);
    } else if (!is_unreachable && is_routed && is_there) {
        if (is_ask && c->is_approved)
            roster_approve(a, &theirs, c->items_max);
        if (!roster_deliver(a, &mine, &theirs, c->kind, c->body)) {
            apply_refuse(a, "over-quota");
            return;
        }
    }
    roster_side_save(a, &mine);
    roster_side_save(a, &theirs);
    if (is_ask && !is_there && mine.row.is_pending_out && c->is_approved && !a->session &&
        apply_has_level(a, 2))
        apply_waiting_set(a, from, to, c->items_max ? c->items_max : ROSTER_ITEMS_MAX);
}

void apply_roster_user_created(struct apply *a, struct span user)
{
    struct apply_waiting *list = NULL;
    const size_t count = apply_waiting_take(a, user, &list);

    for (size_t i = 0; i < count; i++) {
        const struct span other = list[i].user;
        /* NOLINTNEXTLINE(readability-suspicious-call-argument): the other side's rows */
        struct roster_side asker = roster_side_load(a, other, user);
        struct roster_side created = roster_side_load(a, user, other);
        /* NOLINTNEXTLINE(readability-suspicious-call-argument): the other side's block list */
        if (!asker.row.is_pending_out || apply_is_blocked(a, other, user))
            continue;
        roster_approve(a, &created, list[i].items_max);
        if (!roster_deliver(a, &asker, &created, STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK,
                            (ProtobufCBinaryData){0}))
            continue;
        roster_side_save(a, &asker);
        roster_side_save(a, &created);
    }
}

/* ---- Removal ---------------------------------------------------------------------------- */

/* RFC 6121, 2.5.2: sends `unsubscribe` and `unsubscribed` to the contact of a removed item. */
static void roster_part(struct apply *a, const struct roster_side *mine,
                        struct roster_side *theirs)
{
    const ProtobufCBinaryData nothing = {0};
    struct roster_side asker = *mine; /* a scratch copy: neither stanza is answered */

    if (mine->before.is_to || mine->before.is_pending_out)
        (void)roster_deliver(a, &asker, theirs, STORE__SUBSCRIBE_KIND__SUBSCRIBE_CANCEL,
                             nothing);
    if (mine->before.is_from || mine->before.is_pending_in)
        (void)roster_deliver(a, &asker, theirs, STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY, nothing);
}

static void roster_clear(struct roster_side *s)
{
    store__roster_row__init(&s->row);
}

void apply_roster_remove(struct apply *a, const Store__RosterRemove *c)
{
    const struct span user = span_text(c->user), contact = span_text(c->contact);

    if (!apply_is_asker(a, user))
        return;
    if (!apply_is_address(contact)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    struct roster_side mine = roster_side_load(a, user, contact);
    if (!mine.is_there || !mine.row.is_listed) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    roster_clear(&mine);
    if (!span_equal(user, contact) && roster_contact_may_exist(a, contact)) {
        /* NOLINTNEXTLINE(readability-suspicious-call-argument): the other side's rows */
        struct roster_side theirs = roster_side_load(a, contact, user);
        roster_part(a, &mine, &theirs);
        roster_side_save(a, &theirs);
    }
    roster_side_save(a, &mine);
}

/* is_told: also cancel the subscriptions of contacts at components and peer clusters. */
static void roster_delete_rows(struct apply *a, struct span user, bool is_told)
{
    keyspace_text(&a->key, a->group, user);
    const struct apply_list list = apply_list_prefix(a, KEYSPACE_ROSTER, SIZE_MAX);

    for (size_t i = 0; i < list.count; i++) {
        const struct span contact = keyspace_text_at(list.rows[i].key, 1);
        const enum routing realm = apply_realm(a, contact);
        struct roster_side mine = roster_side_load(a, user, contact);
        if (is_told && (realm == ROUTING_COMPONENT || realm == ROUTING_PEER)) {
            /* NOLINTNEXTLINE(readability-suspicious-call-argument): the other side's rows */
            struct roster_side theirs = roster_side_load(a, contact, user);
            roster_part(a, &mine, &theirs);
        }
        roster_mention(a, &mine, false);
        apply_delete_key(a, KEYSPACE_ROSTER, list.rows[i].key);
    }
}

void apply_roster_forget(struct apply *a, struct span user)
{
    /* Remove the user from other users' rosters. */
    keyspace_text(&a->key, a->group, user);
    strbuf_add_byte(&a->key, KEYSPACE_MENTION_ROSTER);
    const struct apply_list list = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);
    for (size_t i = 0; i < list.count; i++) {
        const struct span other = span_from(keyspace_text_at(list.rows[i].key, 1), 1);
        /* NOLINTNEXTLINE(readability-suspicious-call-argument): the other side's rows */
        struct roster_side theirs = roster_side_load(a, other, user);
        roster_clear(&theirs);
        roster_side_save(a, &theirs);
    }

    roster_delete_rows(a, user, true);
}

void apply_roster_forget_own(struct apply *a, struct span user)
{
    roster_delete_rows(a, user, false);
}

/* ---- Renaming --------------------------------------------------------------------------- */

void apply_roster_rename_contact(struct apply *a, struct span from, struct span to)
{
    keyspace_text(&a->key, a->group, from);
    strbuf_add_byte(&a->key, KEYSPACE_MENTION_ROSTER);
    const struct apply_list list = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);

    for (size_t i = 0; i < list.count; i++) {
        const struct span other = span_from(keyspace_text_at(list.rows[i].key, 1), 1);
        /* NOLINTNEXTLINE(readability-suspicious-call-argument): the other side's rows */
        struct roster_side former = roster_side_load(a, other, from);
        struct roster_side renamed = roster_side_load(a, other, to);
        renamed.row = former.row;
        renamed.is_touched = true;
        roster_clear(&former);
        roster_side_save(a, &former);
        roster_side_save(a, &renamed);
    }
}

void apply_roster_name_changed(struct apply *a, struct span contact)
{
    if (!apply_has_level(a, 2))
        return;
    keyspace_text(&a->key, a->group, contact);
    strbuf_add_byte(&a->key, KEYSPACE_MENTION_ROSTER);
    const struct apply_list list = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);

    for (size_t i = 0; i < list.count; i++) {
        const struct span user = span_from(keyspace_text_at(list.rows[i].key, 1), 1);
        struct roster_side side = roster_side_load(a, user, contact);
        side.is_touched = !side.row.name[0];
        roster_side_save(a, &side);
    }
}

/* Another server cannot follow a rename. Ends the former address's subscriptions, asks again
 * from the new one, and pre-approves the contact's request. */
static void roster_ask_again(struct apply *a, struct span from, struct roster_side *renamed)
{
    struct roster_side former = *renamed;
    struct roster_side theirs = roster_side_load(a, renamed->contact, from);
    Store__RosterRow *row = &renamed->row;

    former.user = from;
    former.before = *row;
    roster_part(a, &former, &theirs);
    row->is_pending_out = row->is_pending_out || row->is_to;
    row->is_approved = row->is_approved || row->is_from;
    row->is_to = row->is_from = row->is_pending_in = false;
    row->pending_body = (ProtobufCBinaryData){0};
    if (row->is_pending_out)
        roster_show(a, renamed->contact, renamed->user, STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK,
                    (ProtobufCBinaryData){0});
}

void apply_roster_rename_own(struct apply *a, struct span from, struct span to)
{
    keyspace_text(&a->key, a->group, from);
    const struct apply_list list = apply_list_prefix(a, KEYSPACE_ROSTER, SIZE_MAX);

    for (size_t i = 0; i < list.count; i++) {
        const Store__RosterRow *row =
            apply_unpack(a, &store__roster_row__descriptor, list.rows[i].value);
        if (!row)
            return;
        struct roster_side s = {.user = from,
                                .contact = keyspace_text_at(list.rows[i].key, 1),
                                .before = *row,
                                .row = *row};
        const uint32_t mark = row->is_pending_out ? apply_waiting_get(a, from, s.contact) : 0;
        roster_mention(a, &s, false);
        apply_delete_key(a, KEYSPACE_ROSTER, list.rows[i].key);
        s.user = to;
        if (span_equal(s.contact, to))
            roster_clear(&s);
        else if (apply_realm(a, s.contact) == ROUTING_COMPONENT ||
                 apply_peer_of(a, s.contact) == ROUTING_FEDERATION)
            roster_ask_again(a, from, &s);
        roster_count(a, &s);
        if (!s.row.is_listed && !s.row.is_pending_in)
            continue;
        keyspace_pair(&a->key, a->group, to, s.contact);
        apply_put(a, KEYSPACE_ROSTER, &s.row.base);
        apply_waiting_set(a, to, s.contact, mark);
    }
}
