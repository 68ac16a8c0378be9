/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_roster.h"

#include <limits.h>

#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "replication/apply/applier.h"
#include "replication/apply/apply.h"
#include "replication/apply/compliance/apply_wall.h"
#include "replication/apply/peer/apply_component.h"
#include "replication/apply/peer/apply_homes.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/apply/removal/removal_table.h"
#include "replication/apply/user/apply_contact_group.h"
#include "replication/apply/user/apply_waiting.h"
#include "replication/apply/user/roster_side.h"
#include "replication/apply/user/roster_table.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_roster.h"

enum {
    ROSTER_NAME_MAX = 1023,      /* bytes of a name or a group */
    ROSTER_BODY_MAX = 16 * 1024, /* payload kept with a pending request */
};

/* ---- Items ------------------------------------------------------------------------------ */

static bool roster_is_good_item(const char *contact, const char *name, char *const *groups,
                                size_t group_count)
{
    if (!apply_is_bare(span_text(contact)) || strlen(name) > ROSTER_NAME_MAX ||
        group_count > READ_ROSTER_GROUPS_MAX)
        return false;
    for (size_t i = 0; i < group_count; i++) {
        const size_t size = strlen(groups[i]);
        if (size == 0 || size > ROSTER_NAME_MAX)
            return false;
    }
    return true;
}

/* A member of a directory group becomes the user's own contact only in a personal group. Their
 * mutual subscription then outlasts the directory group. */
static void roster_edit_member(struct apply *a, struct roster_side *s)
{
    (void)roster_side_strip(a, s);
    s->row.is_listed = s->before.is_listed || s->row.n_groups > 0;
    if (s->row.n_groups == 0 || !s->supplied.is_to || !s->supplied.is_from)
        return;
    struct roster_side theirs = roster_side_load(a, s->contact, s->user);
    roster_side_set_mutual(s);
    roster_side_set_mutual(&theirs);
    theirs.is_silent = theirs.supplied.is_listed;
    roster_side_save(a, &theirs);
}

void apply_roster_set(struct apply *a, const Store__RosterSet *c)
{
    const struct span user = span_text(c->user);

    if (!apply_is_requester(a, user))
        return;
    if (read_guest_is(a->view, user)) {
        apply_refuse(a, REFUSAL_GUEST);
        return;
    }
    if (c->contact_group) {
        apply_contact_group_add(a, user, c->contact_group, c->items_max);
        return;
    }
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
    if (s.supplied.is_listed)
        roster_edit_member(a, &s);
    if (!roster_side_has_space(a, &s, c->items_max)) {
        apply_refuse(a, REFUSAL_OVER_QUOTA);
        return;
    }
    roster_side_save(a, &s);
}

bool apply_roster_is_good_put(const char *user, const Store__RosterPut *c)
{
    const Store__RosterRow *row = c->row;
    return apply_is_bare(span_text(user)) && strcmp(user, c->contact) != 0 && row &&
           roster_is_good_item(c->contact, row->name, row->groups, row->n_groups);
}

static struct roster_side roster_imported(struct apply *a, struct roster_side s,
                                          const Store__RosterPut *c)
{
    s.row = *c->row;
    s.is_touched = true;
    /* An export also has the subscriptions that a directory group supplies. */
    if (roster_side_strip(a, &s) && s.row.n_groups == 0 && s.supplied.is_to) {
        char *name = s.row.name;
        s.row = s.before;
        s.row.name = name;
    }
    return s;
}

/* A new account is in no group, and has rows only if requests have waited for it. */
static bool roster_is_empty(struct apply *a, struct span user)
{
    const Store__CountersRow *counters = apply_counters(a, user);

    return counters->roster_count + counters->pending_count == 0;
}

void apply_roster_fill(struct apply *a, const Store__UserPut *c)
{
    CLEANUP(hashmap_done) struct hashmap filled = {0};
    const struct span name = span_text(c->user);
    const bool was_empty =
        c->n_contacts && apply_has_level(a, LEVEL_IMPORTED_LISTS) && roster_is_empty(a, name);

    for (size_t i = 0; i < c->n_contacts; i++) {
        const struct span contact = span_text(c->contacts[i]->contact);
        const bool is_blank = was_empty && !hashmap_set(&filled, contact, c->contacts[i]);
        struct roster_side s = roster_imported(
            a, is_blank ? roster_side_blank(name, contact) : roster_side_load(a, name, contact),
            c->contacts[i]);
        s.is_silent = true;
        if (s.row.is_listed)
            s.row.index = a->index;
        roster_side_save(a, &s);
    }
    Store__UserRow *user = c->n_contacts ? apply_user(a, name) : NULL;
    if (user) {
        user->roster_index = a->index;
        apply_user_put(a, name, user);
    }
}

void apply_roster_put(struct apply *a, const Store__RosterPut *c)
{
    if (!apply_roster_is_good_put(c->user, c)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    if (!apply_has_user(a, span_text(c->user))) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    if (read_guest_is(a->view, span_text(c->user))) {
        apply_refuse(a, REFUSAL_GUEST);
        return;
    }
    struct roster_side s =
        roster_imported(a, roster_side_load(a, span_text(c->user), span_text(c->contact)), c);
    if (!roster_side_has_space(a, &s, c->items_max)) {
        apply_refuse(a, REFUSAL_OVER_QUOTA);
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
 * through the queue of the user's peer cluster or component. */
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
    if (peer) {
        apply_homes_introduce(a, peer, contact);
        (void)apply_outbox_add(a, peer, &sent);
    } else if (apply_component_is(a, user)) {
        (void)apply_outbox_add(a, ROUTING_FEDERATION, &sent);
    } else {
        apply_feed(a, &row);
    }
}

/* Applies an outbound stanza to the sender's side. Returns true if it is routed to the
 * contact. */
static bool roster_send(struct roster_side *s, Store__SubscribeKind kind)
{
    const enum roster_table_state state = roster_table_of_row(&s->row);
    const struct roster_table_move move = roster_table_out(state, kind);

    if (s->is_outside)
        return true;
    roster_table_to_row(move.state, &s->row);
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
    const enum roster_table_state state = roster_table_of_row(&s->row);
    const struct roster_table_move move = roster_table_in(state, kind);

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
    roster_table_to_row(move.state, &s->row);
    return move.is_passed;
}

/* Answers the requester on behalf of the contact. */
static void roster_answer(struct apply *a, struct roster_side *requester,
                          Store__SubscribeKind kind)
{
    bool is_granted = false;

    if (!roster_receive(requester, kind, &is_granted))
        return;
    requester->is_touched = true; /* push the item even if its state is unchanged */
    roster_show(a, requester->user, requester->contact, kind, (ProtobufCBinaryData){0});
}

/* Applies a routed stanza to the contact's side. Returns false if it is refused; nothing may be
 * written then. */
static bool roster_deliver(struct apply *a, struct roster_side *from, struct roster_side *to,
                           Store__SubscribeKind kind, ProtobufCBinaryData body)
{
    bool is_granted = false;
    const bool is_shown = roster_receive(to, kind, &is_granted);

    if (roster_side_is_only_pending(&to->row) && !roster_side_is_only_pending(&to->before) &&
        apply_counters(a, to->user)->pending_count >= APPLIER_PENDING_MAX)
        return false;
    if (is_shown && kind == STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK && body.len <= ROSTER_BODY_MAX)
        to->row.pending_body = body;
    if (is_granted)
        roster_answer(a, from, STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT);
    if (is_shown && !apply_is_blocked(a, to->user, READ_PRIVACY_OTHER, from->user) &&
        !read_wall_separates(a->view, from->user, to->user))
        roster_show(a, to->user, from->user, kind, body);
    return true;
}

/* Pre-approves the request for the contact. If the contact's roster is full, the request is
 * delivered as usual. */
static void roster_approve(struct apply *a, struct roster_side *theirs, uint32_t items_max)
{
    struct roster_side approved = *theirs;

    approved.row.is_approved = approved.row.is_listed = true;
    if (!theirs->row.is_from && roster_side_has_space(a, &approved, items_max))
        *theirs = approved;
}

static bool roster_is_good_subscribe(const Store__Subscribe *c)
{
    return apply_is_bare(span_text(c->to)) && c->kind >= STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK &&
           c->kind <= STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY;
}

/* The reason code why the stanza may not be sent, or none. */
static enum refusal roster_refusal(struct apply *a, const Store__Subscribe *c)
{
    const struct span from = span_text(c->from), to = span_text(c->to);

    if (span_equal(from, to))
        return REFUSAL_SELF;
    if (apply_is_local(a, from) && !apply_has_user(a, from))
        return REFUSAL_NO_SUCH_USER;
    if (apply_realm(a, from) == ROUTING_ELSEWHERE || apply_realm(a, to) == ROUTING_ELSEWHERE ||
        (!apply_is_local(a, from) && !apply_is_local(a, to)))
        return REFUSAL_REMOTE_SERVER_NOT_FOUND;
    if (c->kind != STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK &&
        c->kind != STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT)
        return REFUSAL_NONE;
    /* A peer's stanza has already changed that side's item, and the two must agree. It is not
     * shown, and no presence follows it. */
    if (a->peer <= ROUTING_FEDERATION && apply_wall_refusal(a, from, to, "subscription"))
        return REFUSAL_WALLED;
    /* XEP-0191, 3.3: the sender's own block comes first. */
    return apply_is_blocked(a, from, READ_PRIVACY_OTHER, to) ? REFUSAL_BLOCKED_BY_SENDER
                                                             : REFUSAL_NONE;
}

void apply_roster_subscribe(struct apply *a, const Store__Subscribe *c)
{
    const struct span from = span_text(c->from), to = span_text(c->to);
    const bool is_ask = c->kind == STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK;

    if (!apply_is_requester(a, from))
        return;
    if (!roster_is_good_subscribe(c)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    enum refusal refusal = roster_refusal(a, c);
    if (refusal) {
        apply_refuse(a, refusal);
        return;
    }
    struct roster_side mine = roster_side_load(a, from, to);
    if (is_ask ? mine.supplied.is_to
               : c->kind == STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT && mine.supplied.is_from)
        return; /* a directory group supplies the subscription, which must end with it */
    const bool is_routed = roster_send(&mine, c->kind);
    if (!roster_side_has_space(a, &mine, c->items_max)) {
        apply_refuse(a, REFUSAL_OVER_QUOTA);
        return;
    }
    struct roster_side theirs = roster_side_load(a, to, from);
    const bool exists = roster_contact_may_exist(a, to);
    const bool is_unreachable =
        is_routed && is_ask &&
        (!exists || (!theirs.row.is_from && apply_is_blocked(a, to, READ_PRIVACY_OTHER, from)));
    if (is_unreachable && !c->is_denial_omitted) {
        /* Also cancel a request from before the block. Approving it later would subscribe only
         * one side. */
        bool is_granted = false;
        (void)roster_receive(&theirs, STORE__SUBSCRIBE_KIND__SUBSCRIBE_CANCEL, &is_granted);
        roster_answer(a, &mine, STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY);
    } else if (!is_unreachable && is_routed && exists) {
        if (is_ask && (c->is_approved || theirs.supplied.is_approved))
            roster_approve(a, &theirs, c->items_max);
        if (!roster_deliver(a, &mine, &theirs, c->kind, c->body)) {
            apply_refuse(a, REFUSAL_OVER_QUOTA);
            return;
        }
    }
    roster_side_save(a, &mine);
    roster_side_save(a, &theirs);
    if (is_ask && !exists && mine.row.is_pending_out && c->is_approved && !a->session &&
        apply_has_level(a, LEVEL_WAITING_CONTACTS))
        apply_waiting_set(a, from, to, c->items_max ? c->items_max : ROSTER_ITEMS_MAX);
}

void apply_roster_user_created(struct apply *a, struct span user)
{
    struct apply_waiting *list = NULL;
    const size_t count = apply_waiting_take(a, user, &list);

    for (size_t i = 0; i < count; i++) {
        const struct span other = list[i].user;
        /* NOLINTNEXTLINE(readability-suspicious-call-argument): the other side's rows */
        struct roster_side requester = roster_side_load(a, other, user);
        struct roster_side created = roster_side_load(a, user, other);
        if (!requester.row.is_pending_out ||
            /* NOLINTNEXTLINE(readability-suspicious-call-argument): the other side's lists */
            apply_is_blocked(a, other, READ_PRIVACY_OTHER, user))
            continue;
        roster_approve(a, &created, list[i].items_max);
        if (!roster_deliver(a, &requester, &created, STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK,
                            (ProtobufCBinaryData){0}))
            continue;
        roster_side_save(a, &requester);
        roster_side_save(a, &created);
    }
}

/* ---- Removal ---------------------------------------------------------------------------- */

/* RFC 6121, 2.5.2: sends `unsubscribe` and `unsubscribed` to the contact of a removed item. */
static void roster_part(struct apply *a, const struct roster_side *mine,
                        struct roster_side *theirs)
{
    const ProtobufCBinaryData nothing = {0};
    struct roster_side requester = *mine; /* a scratch copy: neither stanza is answered */

    if (mine->before.is_to || mine->before.is_pending_out)
        (void)roster_deliver(a, &requester, theirs, STORE__SUBSCRIBE_KIND__SUBSCRIBE_CANCEL,
                             nothing);
    if (mine->before.is_from || mine->before.is_pending_in)
        (void)roster_deliver(a, &requester, theirs, STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY,
                             nothing);
}

static void roster_clear(struct roster_side *s)
{
    store__roster_row__init(&s->row);
}

void apply_roster_remove(struct apply *a, const Store__RosterRemove *c)
{
    const struct span user = span_text(c->user), contact = span_text(c->contact);

    if (!apply_is_requester(a, user))
        return;
    if (c->contact_group) {
        apply_contact_group_remove(a, user, c->contact_group);
        return;
    }
    if (!apply_is_address(contact)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    struct roster_side mine = roster_side_load(a, user, contact);
    if (mine.supplied.is_listed && !mine.row.is_listed) {
        apply_refuse(a, REFUSAL_NOT_ALLOWED);
        return;
    }
    if (!mine.exists || !mine.row.is_listed) {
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

/* The user's stored rows, without the one that lists the directory groups. */
static struct apply_list roster_list(struct apply *a, struct span user)
{
    keyspace_text(&a->key, a->group, user);
    const struct apply_list list = apply_list_prefix(a, KEYSPACE_ROSTER, SIZE_MAX);

    return list.count > 0 && keyspace_text_at(list.rows[0].key, 1).size == 0
               ? (struct apply_list){list.rows + 1, list.count - 1}
               : list;
}

/* A peer deletes its rows about a removed user anyway. If it can save them, they must still
 * have their subscriptions then. */
static bool roster_is_saved_by_peer(struct apply *a, const struct roster_side *s)
{
    const uint64_t peer = apply_peer_of(a, s->contact);

    return removal_table_at(a, s->user, a->index) && peer != ROUTING_FEDERATION &&
           read_peer_has_features(apply_outbox_peer(a, peer));
}

/* is_remote_notified: also cancel the subscriptions of contacts at components and peer
 * clusters. */
static void roster_delete_rows(struct apply *a, struct span user, bool is_remote_notified)
{
    const struct apply_list list = roster_list(a, user);

    for (size_t i = 0; i < list.count; i++) {
        const struct span contact = keyspace_text_at(list.rows[i].key, 1);
        const enum routing realm = apply_realm(a, contact);
        struct roster_side mine = roster_side_load(a, user, contact);
        if (is_remote_notified &&
            (realm == ROUTING_COMPONENT ||
             (realm == ROUTING_PEER && !roster_is_saved_by_peer(a, &mine)))) {
            /* NOLINTNEXTLINE(readability-suspicious-call-argument): the other side's rows */
            struct roster_side theirs = roster_side_load(a, contact, user);
            roster_part(a, &mine, &theirs);
        }
        roster_side_mention(a, &mine, false);
        apply_delete_key(a, KEYSPACE_ROSTER, list.rows[i].key);
    }
}

void apply_roster_forget(struct apply *a, struct span user)
{
    /* Remove the user from other users' rosters. */
    const struct apply_list list = roster_side_holders(a, user, SIZE_MAX);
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
    const struct apply_list list = roster_side_holders(a, from, SIZE_MAX);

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
    const struct apply_list list = roster_list(a, from);

    for (size_t i = 0; i < list.count; i++) {
        const Store__RosterRow *row = APPLY_UNPACK(a, list.rows[i].value, store__roster_row);
        if (!row)
            return;
        struct roster_side s = {.user = from,
                                .contact = keyspace_text_at(list.rows[i].key, 1),
                                .before = *row,
                                .row = *row};
        const uint32_t mark = row->is_pending_out ? apply_waiting_get(a, from, s.contact) : 0;
        roster_side_mention(a, &s, false);
        apply_delete_key(a, KEYSPACE_ROSTER, list.rows[i].key);
        s.user = to;
        if (span_equal(s.contact, to))
            roster_clear(&s);
        else if (apply_realm(a, s.contact) == ROUTING_COMPONENT ||
                 apply_peer_of(a, s.contact) == ROUTING_FEDERATION)
            roster_ask_again(a, from, &s);
        roster_side_count(a, &s);
        if (!roster_side_is_kept(a, &s.row))
            continue;
        keyspace_pair(&a->key, a->group, to, s.contact);
        apply_put(a, KEYSPACE_ROSTER, &s.row.base);
        apply_waiting_set(a, to, s.contact, mark);
    }
}
