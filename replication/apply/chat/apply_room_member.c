/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_room_member.h"

#include "replication/apply/apply.h"
#include "replication/apply/chat/apply_occupant.h"
#include "replication/apply/chat/apply_room.h"
#include "replication/apply/chat/apply_room_notice.h"
#include "replication/raft/level.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_room.h"
#include "replication/read/read_wall_room.h"

Store__RoomEvent apply_room_member_event(const struct apply_room_member_change *ch,
                                         Store__RoomEvent__Cause cause, char *reason)
{
    Store__RoomEvent event = STORE__ROOM_EVENT__INIT;

    event.cause = cause;
    event.actor = ch->actor;
    event.reason = reason;
    return event;
}

/* ---- Checks ----------------------------------------------------------------------------- */

static bool room_has_removed(struct apply *a, const struct apply_room_member_change *ch,
                             struct span user)
{
    const Store__RoomMemberRow *row = apply_room_row_standing(a, ch->room.name, user);

    return row && row->is_removed;
}

/* Whether one of the room's admins acts. An administrator changes the team instead. */
static bool room_overrides_teams(struct apply *a, const struct apply_room_member_change *ch)
{
    return !span_is_none(ch->user) && apply_has_level(a, LEVEL_ROOM_DECISIONS);
}

/* Whether the user cannot get a further row without an affiliation. */
static bool room_has_too_many_rows(struct apply *a, const struct apply_room_member_change *ch,
                                   struct span user)
{
    return ch->room.row->unaffiliated_count >= APPLY_ROOM_MEMBERS_MAX &&
           !apply_room_row_standing(a, ch->room.name, user);
}

/* The privileges of a user, who need not be an occupant. */
static struct room_privilege room_privilege_of_user(struct apply *a,
                                                    const struct apply_room_member_change *ch,
                                                    struct span user)
{
    const Store__RoomAffiliation affiliation =
        apply_room_row_affiliation(a, ch->room.name, user);

    return (struct room_privilege){
        affiliation,
        apply_room_row_role(a, ch->room.name, user,
                            room_privilege_role(affiliation, ch->room.row->config))};
}

/* As in XEP-0045, 7.8.2, anybody who may invite to a members-only room makes a member. */
static bool room_invitation_adds(struct apply *a, const struct apply_room_member_change *ch,
                                 struct span user)
{
    return (ch->room.row->config->is_members_only ||
            ch->by.affiliation >= ROOM_PRIVILEGE_ADMIN) &&
           apply_room_row_affiliation(a, ch->room.name, user) == ROOM_PRIVILEGE_NONE;
}

static enum refusal room_check_invitation(struct apply *a, struct apply_room_member_change *ch,
                                          struct span user)
{
    if (!room_privilege_may_invite(ch->by, ch->room.row->config) ||
        apply_room_row_is_domain(a, user))
        return REFUSAL_NOT_ALLOWED;
    if (apply_is_local(a, user) && !apply_has_user(a, user))
        return REFUSAL_NO_SUCH_USER;
    if (read_wall_room_excludes(a->view, ch->room.name, user))
        return REFUSAL_WALLED;
    const Store__RoomAffiliation affiliation =
        apply_room_row_affiliation(a, ch->room.name, user);
    if (affiliation == ROOM_PRIVILEGE_OUTCAST)
        return REFUSAL_BANNED;
    if (affiliation == ROOM_PRIVILEGE_NONE && room_has_removed(a, ch, user))
        return REFUSAL_MEMBER_REMOVED;
    ch->member_count += room_invitation_adds(a, ch, user);
    return REFUSAL_NONE;
}

static bool room_is_member_by_team(struct apply *a, const struct apply_room_member_change *ch,
                                   struct span user)
{
    return ch->room.row->n_teams > 0 && !apply_room_row_member(a, ch->room.name, user) &&
           apply_room_row_has_team_of(a, ch->room.name, user);
}

static enum refusal room_check_affiliate(struct apply *a, struct apply_room_member_change *ch,
                                         const Store__RoomStep *s)
{
    const struct span address = span_text(s->address);
    const Store__RoomMemberRow *row = apply_room_row_member(a, ch->room.name, address);
    const Store__RoomAffiliation former = row ? row->affiliation : ROOM_PRIVILEGE_NONE;

    if (apply_room_row_is_domain(a, address) &&
        (!read_room_is_for_domains(s->affiliation) || s->nick[0]))
        return REFUSAL_IS_DOMAIN;
    if (!room_privilege_may_affiliate(ch->by, former, s->affiliation))
        return REFUSAL_NOT_ALLOWED;
    if (s->affiliation == ROOM_PRIVILEGE_NONE && !room_overrides_teams(a, ch) &&
        room_is_member_by_team(a, ch, address))
        return REFUSAL_MEMBER_BY_TEAM;
    if (s->affiliation == ROOM_PRIVILEGE_NONE && room_has_too_many_rows(a, ch, address))
        return REFUSAL_TOO_MANY_MEMBERS;
    if (s->affiliation == ROOM_PRIVILEGE_OUTCAST && span_equal(address, ch->user))
        return REFUSAL_SELF;
    if (s->nick[0] && apply_room_row_is_reserved(a, ch->room.name, s->nick, address))
        return REFUSAL_NICK_CONFLICT;
    ch->owner_count += (uint32_t)(s->affiliation == ROOM_PRIVILEGE_OWNER) -
                       (uint32_t)(former == ROOM_PRIVILEGE_OWNER);
    ch->member_count += (uint32_t)(s->affiliation != ROOM_PRIVILEGE_NONE) -
                        (uint32_t)(former != ROOM_PRIVILEGE_NONE);
    return REFUSAL_NONE;
}

static enum refusal room_check_role(struct apply *a, const struct apply_room_member_change *ch,
                                    const Store__RoomStep *s)
{
    const struct apply_room_row_list of = apply_room_row_by_nick(a, ch->room.name, s->nick);

    if (of.count == 0)
        return REFUSAL_NO_SUCH_OCCUPANT;
    if (s->role &&
        room_has_too_many_rows(a, ch, address_bare_of(span_text(of.rows[0]->address))))
        return REFUSAL_TOO_MANY_MEMBERS;
    return room_privilege_may_set_role(ch->by, room_privilege_of(of.rows[0]), s->role)
               ? REFUSAL_NONE
               : REFUSAL_NOT_ALLOWED;
}

/* The same for a step that names an address. */
static enum refusal room_check_user_role(struct apply *a,
                                         const struct apply_room_member_change *ch,
                                         const Store__RoomStep *s)
{
    const struct span user = span_text(s->address);
    const struct room_privilege of = room_privilege_of_user(a, ch, user);

    if (apply_room_row_is_domain(a, user))
        return REFUSAL_IS_DOMAIN;
    if (!room_privilege_may_set_role(ch->by, of, s->role))
        return REFUSAL_NOT_ALLOWED;
    if (of.role == ROOM_PRIVILEGE_OUTSIDE)
        return REFUSAL_NO_SUCH_OCCUPANT;
    if (apply_is_local(a, user) && !apply_has_user(a, user))
        return REFUSAL_NO_SUCH_USER;
    return room_has_too_many_rows(a, ch, user) ? REFUSAL_TOO_MANY_MEMBERS : REFUSAL_NONE;
}

static enum refusal room_check_register(struct apply *a, struct apply_room_member_change *ch,
                                        const Store__RoomStep *s)
{
    const struct apply_room_row_list of = apply_room_row_by_nick(a, ch->room.name, s->nick);

    if (span_is_none(ch->user) || apply_room_row_is_domain(a, ch->user))
        return REFUSAL_NOT_ALLOWED;
    if (ch->by.affiliation == ROOM_PRIVILEGE_OUTCAST)
        return REFUSAL_BANNED;
    if (ch->by.affiliation == ROOM_PRIVILEGE_NONE && ch->room.row->config->is_members_only)
        return REFUSAL_MEMBERS_ONLY;
    if (ch->by.affiliation == ROOM_PRIVILEGE_NONE && room_has_removed(a, ch, ch->user))
        return REFUSAL_MEMBER_REMOVED;
    /* A registration would outlast the user's membership of the team. */
    if (ch->room.row->config->is_members_only && room_is_member_by_team(a, ch, ch->user))
        return REFUSAL_MEMBER_BY_TEAM;
    if (apply_room_row_is_reserved(a, ch->room.name, s->nick, ch->user) ||
        (of.count > 0 &&
         !span_equal(address_bare_of(span_text(of.rows[0]->address)), ch->user)))
        return REFUSAL_NICK_CONFLICT;
    ch->member_count += !apply_room_row_member(a, ch->room.name, ch->user);
    return REFUSAL_NONE;
}

/* Only a link makes a guest a member, and gives it its nick. It gets no privilege. */
static bool room_raises_guest(struct apply *a, const struct apply_room_member_change *ch,
                              const Store__RoomStep *s)
{
    struct span user = span_text(s->address);

    if (s->kind == STORE__ROOM_STEP__KIND__REGISTER)
        return !span_is_none(ch->user) && read_guest_is(a->view, ch->user);
    if (s->kind == STORE__ROOM_STEP__KIND__SET_ROLE) {
        const struct apply_room_row_list of = apply_room_row_by_nick(a, ch->room.name, s->nick);
        user = of.count > 0 ? span_text(of.rows[0]->address) : user;
        return s->role == ROOM_PRIVILEGE_MODERATOR && read_guest_is(a->view, user);
    }
    if (s->kind != STORE__ROOM_STEP__KIND__AFFILIATE || !read_guest_is(a->view, user))
        return false;
    const Store__RoomMemberRow *row = apply_room_row_member(a, ch->room.name, user);
    if (!row || !row->guest_since_us)
        return s->is_invitation || s->affiliation >= ROOM_PRIVILEGE_MEMBER;
    return s->affiliation > ROOM_PRIVILEGE_MEMBER ||
           (s->affiliation == ROOM_PRIVILEGE_MEMBER && s->nick[0] &&
            strcmp(s->nick, row->nick) != 0);
}

enum refusal apply_room_member_check(struct apply *a, struct apply_room_member_change *ch,
                                     const Store__RoomStep *s)
{
    /* Others must not learn who is a guest. */
    if (room_raises_guest(a, ch, s))
        return ch->by.affiliation >= ROOM_PRIVILEGE_ADMIN ? REFUSAL_GUEST : REFUSAL_NOT_ALLOWED;
    if (s->kind == STORE__ROOM_STEP__KIND__AFFILIATE)
        return s->is_invitation ? room_check_invitation(a, ch, span_text(s->address))
                                : room_check_affiliate(a, ch, s);
    if (s->kind == STORE__ROOM_STEP__KIND__SET_ROLE)
        return s->nick[0] ? room_check_role(a, ch, s) : room_check_user_role(a, ch, s);
    if (s->kind == STORE__ROOM_STEP__KIND__REGISTER)
        return room_check_register(a, ch, s);
    if (ch->by.affiliation < ROOM_PRIVILEGE_MEMBER || span_is_none(ch->user))
        return REFUSAL_NOT_MEMBER;
    return room_is_member_by_team(a, ch, ch->user) ? REFUSAL_MEMBER_BY_TEAM : REFUSAL_NONE;
}

/* ---- Affiliations ------------------------------------------------------------------------ */

/* The occupants that an affiliation of the address holds for. */
static struct apply_room_row_list room_affiliated(struct apply *a,
                                                  const struct apply_room_member_change *ch,
                                                  struct span address,
                                                  Store__RoomAffiliation affiliation)
{
    if (!apply_room_row_is_domain(a, address))
        return apply_occupant_of_user(a, ch->room.name, address);
    struct apply_room_row_list list = apply_room_row_occupants(a, ch->room.name);
    const size_t count = list.count;

    list.count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct span user = address_bare_of(span_text(list.rows[i]->address));
        if (span_equal(routing_domain(user), address) &&
            (span_equal(user, address) ||
             (!apply_room_row_member(a, ch->room.name, user) &&
              !(affiliation == ROOM_PRIVILEGE_MEMBER && room_has_removed(a, ch, user)) &&
              !apply_room_row_has_team_of(a, ch->room.name, user))))
            list.rows[list.count++] = list.rows[i];
    }
    return list;
}

/* nick: the nick to reserve; empty keeps the current reservation. */
static Store__RoomMemberRow room_new_row(Store__RoomAffiliation affiliation, char *nick,
                                         char *reason)
{
    Store__RoomMemberRow member = STORE__ROOM_MEMBER_ROW__INIT;

    member.affiliation = affiliation;
    member.nick = nick;
    member.reason = reason;
    return member;
}

/* Sets a user's affiliation and gives the user's occupants the matching role. */
static void room_affiliate(struct apply *a, struct apply_room_member_change *ch,
                           struct span address, Store__RoomMemberRow member)
{
    const Store__RoomMemberRow *former = apply_room_row_member(a, ch->room.name, address);
    const Store__RoomAffiliation had = apply_room_row_affiliation(a, ch->room.name, address);
    Store__RoomAffiliation affiliation = member.affiliation;
    Store__RoomEvent event =
        apply_room_member_event(ch, STORE__ROOM_EVENT__CAUSE__RIGHTS, member.reason);

    if (!member.nick[0] && former && affiliation != ROOM_PRIVILEGE_OUTCAST)
        member.nick = former->nick;
    const bool stays = former && MIN(former->affiliation, affiliation) >= ROOM_PRIVILEGE_MEMBER;
    member.stamp_us =
        stays && apply_has_level(a, LEVEL_LARGE_ROOMS) ? former->stamp_us : a->stamp_us;
    apply_room_row_put_member(a, &ch->room, address, &member);
    /* A user without an own affiliation has that of a team or the domain. */
    affiliation = apply_room_row_affiliation(a, ch->room.name, address);
    if (member.affiliation == (former ? former->affiliation : ROOM_PRIVILEGE_NONE) &&
        affiliation == had)
        return;
    const struct apply_room_row_list occupants = room_affiliated(a, ch, address, affiliation);
    for (size_t i = 0; i < occupants.count; i++) {
        const Store__RoomRole role =
            former && former->guest_since_us
                ? ROOM_PRIVILEGE_OUTSIDE
                : apply_room_row_role(
                      a, ch->room.name, span_text(occupants.rows[i]->address),
                      room_privilege_role_after(room_privilege_of(occupants.rows[i]),
                                                affiliation, ch->room.row->config));
        if (role == ROOM_PRIVILEGE_OUTSIDE)
            event.cause = affiliation == ROOM_PRIVILEGE_OUTCAST
                              ? STORE__ROOM_EVENT__CAUSE__BANNED
                              : STORE__ROOM_EVENT__CAUSE__UNAFFILIATED;
        apply_occupant_change(a, &ch->room, occupants.rows[i], affiliation, role, &event);
    }
    if (occupants.count > 0)
        return;
    Store__RoomOccupantRow outside = STORE__ROOM_OCCUPANT_ROW__INIT;
    outside.address = apply_text(a, address);
    outside.affiliation = affiliation;
    event.occupant = &outside;
    apply_occupant_notify(a, &ch->room, STORE__FEED_ROW__KIND__ROOM_AFFILIATED, &event);
}

/* The type of an affiliation's change in the notice. */
static const char *room_affiliation_news(Store__RoomAffiliation from, Store__RoomAffiliation to)
{
    if (to == ROOM_PRIVILEGE_NONE)
        return from == ROOM_PRIVILEGE_OUTCAST ? "unbanned" : "removed";
    if (to == ROOM_PRIVILEGE_MEMBER)
        return from > to ? "member" : "added";
    if (to == ROOM_PRIVILEGE_OUTCAST)
        return "banned";
    return to == ROOM_PRIVILEGE_ADMIN ? "admin" : "owner";
}

/* The row after an admin or an administrator has set the affiliation. */
static Store__RoomMemberRow room_decided_row(struct apply *a,
                                             const struct apply_room_member_change *ch,
                                             const Store__RoomStep *s)
{
    const struct span user = span_text(s->address);
    const Store__RoomMemberRow *former = apply_room_row_standing(a, ch->room.name, user);
    const Store__RoomAffiliation had = apply_room_row_affiliation(a, ch->room.name, user);
    Store__RoomMemberRow row = room_new_row(s->affiliation, s->nick, s->reason);

    if (!apply_has_level(a, LEVEL_ROOM_DECISIONS) || ch->command->is_imported ||
        apply_room_row_is_domain(a, user))
        return row;
    const bool has_team = apply_room_row_has_team_of(a, ch->room.name, user);
    if (former && former->is_shut_out && has_team && s->affiliation == ROOM_PRIVILEGE_MEMBER) {
        row.affiliation = ROOM_PRIVILEGE_NONE; /* the membership still ends with the team's */
    } else if (s->affiliation == ROOM_PRIVILEGE_NONE && former && former->is_removed &&
               had < ROOM_PRIVILEGE_MEMBER) {
        row = *former;
    } else if (s->affiliation == ROOM_PRIVILEGE_NONE && had >= ROOM_PRIVILEGE_MEMBER &&
               !span_equal(user, ch->user)) {
        /* XEP-0045, 10.7: an admin's "none" may only be a demotion, to the team's membership.
         */
        row.is_shut_out =
            room_overrides_teams(a, ch) && (had == ROOM_PRIVILEGE_MEMBER || !has_team);
        row.is_removed = row.is_shut_out || !has_team;
    }
    return row;
}

/* Sets the affiliation, and notes its change for the notice. */
static void room_decide(struct apply *a, struct apply_room_member_change *ch, struct span user,
                        Store__RoomMemberRow member)
{
    const Store__RoomAffiliation from = apply_room_row_affiliation(a, ch->room.name, user);
    const struct room_changes_party name = apply_room_notice_name(a, &ch->room, user);

    room_affiliate(a, ch, user, member);
    const Store__RoomAffiliation to = apply_room_row_affiliation(a, ch->room.name, user);
    const bool is_founding =
        ch->is_early && from == ROOM_PRIVILEGE_NONE && to >= ROOM_PRIVILEGE_MEMBER;
    const bool has_left = span_equal(user, ch->user) && to == ROOM_PRIVILEGE_NONE;
    if (to != from && !is_founding && (name.address.size || name.nick.size))
        room_changes_add(&ch->changes, has_left ? "left" : room_affiliation_news(from, to),
                         name);
}

static void room_unregister(struct apply *a, struct apply_room_member_change *ch,
                            const Store__RoomStep *s)
{
    const Store__RoomAffiliation mine = ch->by.affiliation;
    const bool may_leave = apply_has_level(a, LEVEL_OWNERS_LEAVE);
    struct span successor;

    if (mine == ROOM_PRIVILEGE_OWNER && may_leave &&
        apply_room_row_successor(a, &ch->room, &successor))
        room_decide(a, ch, successor, room_new_row(mine, UNCONST(""), s->reason));
    room_decide(
        a, ch, ch->user,
        room_new_row(mine == ROOM_PRIVILEGE_MEMBER || may_leave ? ROOM_PRIVILEGE_NONE : mine,
                     s->nick, s->reason));
}

/* ---- Roles ------------------------------------------------------------------------------- */

static const char *room_role_news(Store__RoomRole from, Store__RoomRole to)
{
    static const char *const types[] = {
        [ROOM_PRIVILEGE_OUTSIDE] = "kicked",
        [ROOM_PRIVILEGE_VISITOR] = "silenced",
        [ROOM_PRIVILEGE_PARTICIPANT] = "voiced",
        [ROOM_PRIVILEGE_MODERATOR] = "moderator",
    };

    return from == ROOM_PRIVILEGE_MODERATOR && to == ROOM_PRIVILEGE_PARTICIPANT ? "participant"
                                                                                : types[to];
}

/* Stores the role for later visits (XEP-0045, 5.1). A silence is stored also where it is the
 * default, so that it outlasts a registration and a change of the configuration. */
static void room_keep_role(struct apply *a, struct apply_room_member_change *ch,
                           struct span user, Store__RoomRole role)
{
    const Store__RoomMemberRow *former = apply_room_row_standing(a, ch->room.name, user);
    Store__RoomMemberRow row =
        former ? *former : (Store__RoomMemberRow)STORE__ROOM_MEMBER_ROW__INIT;
    const Store__RoomRole usual = room_privilege_role(
        apply_room_row_affiliation(a, ch->room.name, user), ch->room.row->config);

    row.role = role == usual && role != ROOM_PRIVILEGE_VISITOR ? ROOM_PRIVILEGE_OUTSIDE : role;
    apply_room_row_put_standing(a, &ch->room, user, &row);
}

static void room_set_role(struct apply *a, struct apply_room_member_change *ch,
                          const Store__RoomStep *s)
{
    const bool is_kick = s->role == ROOM_PRIVILEGE_OUTSIDE;
    const Store__RoomEvent event = apply_room_member_event(
        ch, is_kick ? STORE__ROOM_EVENT__CAUSE__KICKED : STORE__ROOM_EVENT__CAUSE__RIGHTS,
        s->reason);
    struct apply_room_row_list of = {0};
    struct span user = span_text(s->address);

    if (s->nick[0]) {
        of = apply_room_row_by_nick(a, ch->room.name, s->nick);
        if (of.count == 0) /* an earlier step has removed it */
            return;
        user = address_bare_of(span_text(of.rows[0]->address));
    }
    const Store__RoomRole former =
        of.count > 0 ? of.rows[0]->role : room_privilege_of_user(a, ch, user).role;
    if (former != s->role)
        apply_room_notice_add(a, &ch->room, &ch->changes, room_role_news(former, s->role),
                              user);
    if (!is_kick && apply_has_level(a, LEVEL_ROOM_DECISIONS)) {
        room_keep_role(a, ch, user, s->role);
        of = apply_occupant_of_user(a, ch->room.name, user); /* under any nick */
        apply_occupant_notify_absent(a, &ch->room, user);
    }
    for (size_t i = 0; i < of.count; i++)
        apply_occupant_change(a, &ch->room, of.rows[i], of.rows[i]->affiliation, s->role,
                              &event);
}

void apply_room_member_step(struct apply *a, struct apply_room_member_change *ch,
                            const Store__RoomStep *s)
{
    const struct span user = span_text(s->address);

    if (s->kind == STORE__ROOM_STEP__KIND__SET_ROLE)
        room_set_role(a, ch, s);
    else if (s->kind == STORE__ROOM_STEP__KIND__UNREGISTER)
        room_unregister(a, ch, s);
    else if (s->kind == STORE__ROOM_STEP__KIND__REGISTER)
        room_affiliate(
            a, ch, ch->user,
            room_new_row(MAX(ch->by.affiliation, ROOM_PRIVILEGE_MEMBER), s->nick, s->reason));
    else if (!s->is_invitation)
        room_decide(a, ch, user, room_decided_row(a, ch, s));
    else if (room_invitation_adds(a, ch, user))
        room_decide(a, ch, user, room_new_row(ROOM_PRIVILEGE_MEMBER, UNCONST(""), s->reason));
}
