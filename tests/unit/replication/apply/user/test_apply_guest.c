/* SPDX-License-Identifier: Apache-2.0 */
/* Guests in the state: links, memberships, the end of the access, its return, and the limits.
 */
#include "tests/support/unit.h"

#include "base/util/utc_time.h"
#include "replication/apply/user/apply_guest.h"
#include "replication/apply/user/apply_guest_row.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_invitation.h"
#include "replication/read/read_item.h"
#include "replication/read/read_room.h"
#include "tests/support/roomcase.h"

#define KIM        "guest-kim@demo.example"
#define LEE        "guest-lee@demo.example"
#define TEA        ROOMCASE_TEA
#define WORK       "work@conference.demo.example"
#define KIND(name) STORE__GUEST_CHANGE__KIND__##name

static struct store store, *const s = &store;

static const char *answer(Store__Result result)
{
    return roomcase_answer(s, &result);
}

#define assert_done(result) assert_string_equal(answer(result), "")

static const char *act(char session, enum roomcase_verb verb, const char *what,
                       const char *value)
{
    return answer(roomcase_do(
        s, &(struct roomcase){.session = session, .verb = verb, .what = what, .value = value}));
}

static void create_room(const char *name)
{
    Store__RoomChange c = STORE__ROOM_CHANGE__INIT;

    c.room = store_text(s, name);
    c.is_created = true;
    c.config = roomcase_config(s, "pm");
    assert_done(store_apply(s, STORE_COMMAND(ROOM_CHANGE, room_change, &c)));
}

static int begin(void **state)
{
    (void)state;
    roomcase_populate(s);
    (void)store_upgrade(s);
    store_set(s, "deletion.grace_days", "7");
    create_room(TEA);
    create_room(WORK);
    assert_string_equal(act(0, ROOMCASE_AFFILIATE, STORE_ALICE, "o"), "");
    return 0;
}

static int end(void **state)
{
    (void)state;
    store_close(s);
    return 0;
}

static const char *change(Store__GuestChange *c)
{
    return answer(store_apply(s, STORE_COMMAND(GUEST_CHANGE, guest_change, c)));
}

static uint64_t in_days(unsigned days)
{
    return s->stamp_us + (days * UTC_TIME_DAY_US);
}

static char *key_of(unsigned number)
{
    return arena_printf(&s->arena, "%064u", number);
}

static const char *invite(unsigned number, const char *name, const char *sponsor, unsigned days)
{
    Store__GuestInvitation invitation = STORE__GUEST_INVITATION__INIT;
    Store__GuestChange c = STORE__GUEST_CHANGE__INIT;
    Store__GuestRoom room = STORE__GUEST_ROOM__INIT;
    READ_OWNED Store__RoomRow *row = NULL;

    assert_int_equal(read_room(store_view(s), span_text(name), &row), 1);
    room.room = store_text(s, name);
    room.created_index = row->created_index;
    invitation.room = &room;
    invitation.sponsor = store_text(s, sponsor);
    invitation.is_by_owner = strcmp(name, TEA) == 0 && strcmp(sponsor, STORE_ALICE) == 0;
    invitation.until_us = in_days(days);
    invitation.expires_us = in_days(MIN(days, READ_INVITATION_DAYS));
    c.kind = KIND(INVITE);
    c.key = key_of(number);
    c.invitation = &invitation;
    return change(&c);
}

/* name "": the guest exists. */
static const char *accept_as(unsigned number, const char *guest, const char *name)
{
    Store__Verifier v = STORE__VERIFIER__INIT, *verifiers = &v;
    Store__GuestChange c = STORE__GUEST_CHANGE__INIT;

    v.kind = STORE__VERIFIER__KIND__SCRAM_SHA_256;
    v.salt = v.stored_key = v.server_key = store_bytes("0123456789");
    v.iterations = 10000;
    c.kind = KIND(ACCEPT);
    c.key = key_of(number);
    c.guest = store_text(s, guest);
    c.name = c.nick = store_text(s, name);
    c.verifiers = &verifiers;
    c.n_verifiers = 1;
    return change(&c);
}

/* Kim becomes a guest of alice in TEA, for ten days. */
static void admit_kim(void)
{
    assert_string_equal(invite(0, TEA, STORE_ALICE, 10), "");
    assert_string_equal(accept_as(0, KIM, "Kim"), "");
}

static const char *update(const char *sponsor, unsigned days)
{
    Store__GuestChange c = STORE__GUEST_CHANGE__INIT;

    c.kind = KIND(UPDATE);
    c.guest = UNCONST(KIM);
    c.sponsor = store_text(s, sponsor);
    c.until_us = days ? in_days(days) : 0;
    return change(&c);
}

static void pass_days(unsigned days)
{
    Store__GuestChange c = STORE__GUEST_CHANGE__INIT;

    s->stamp_us = in_days(days);
    assert_string_equal(change(&c), "");
}

static const char *set_disabled(const char *user, bool is_disabled)
{
    Store__UserPut c = STORE__USER_PUT__INIT;

    c.mode = STORE__USER_PUT__MODE__REPLACE;
    c.user = store_text(s, user);
    c.is_disabled = is_disabled;
    return answer(store_apply(s, STORE_COMMAND(USER_PUT, user_put, &c)));
}

/* Returns the removal's ID. */
static uint64_t remove_user(const char *user)
{
    Store__UserRemove c = STORE__USER_REMOVE__INIT;

    c.user = store_text(s, user);
    c.keeps_history = true;
    assert_done(store_apply(s, STORE_COMMAND(USER_REMOVE, user_remove, &c)));
    return s->index;
}

static void restore(uint64_t id)
{
    Store__RemovalChange c = STORE__REMOVAL_CHANGE__INIT;

    c.id = id;
    assert_done(store_apply(s, STORE_COMMAND(REMOVAL_CHANGE, removal_change, &c)));
}

static void assert_room_counts_its_guests(const char *name)
{
    READ_OWNED Store__RoomRow *room = NULL;
    size_t count = 0, listed = 0;

    if (read_room(store_view(s), span_text(name), &room) != 1)
        return;
    READ_EACH (read_room_members, it, store_view(s), span_text(name), NULL)
        count += it.row->guest_since_us != 0;
    READ_EACH (read_guests, it, store_view(s), SPAN_NONE, NULL)
        for (size_t i = 0; i < it.row->guest->n_rooms; i++)
            listed += strcmp(it.row->guest->rooms[i], name) == 0;
    assert_int_equal(room->guest_count, count);
    assert_int_equal(listed, count);
    assert_int_equal(room->guest_index != 0, count > 0);
}

/* "STATE SPONSOR ROOM...", after a check of all rows that repeat one another. */
static const char *kim(void)
{
    static const char *const states[] = {"active",   "date",     "sponsor",
                                         "roomless", "restored", "final"};
    READ_OWNED Store__UserRow *row = NULL;
    struct strbuf out = {0};

    assert_room_counts_its_guests(TEA);
    assert_room_counts_its_guests(WORK);
    const bool exists = read_guest(store_view(s), SPAN(KIM), &row) == 1;
    READ_EACH (read_users, it, store_view(s), SPAN_NONE, SIZE_MAX, NULL) {
        size_t listed = 0;
        for (size_t i = 0; i < it.row->n_guests; i++)
            listed += strcmp(it.row->guests[i], KIM) == 0;
        assert_int_equal(listed, exists && span_is(it.user, row->guest->sponsor));
    }
    if (!exists)
        return "none";
    const Store__Guest *guest = row->guest;
    assert_true(read_guest_next_due(store_view(s)) <= guest->due_us);
    assert_true(guest->ended_us ? row->is_disabled : guest->due_us == guest->until_us);
    strbuf_printf(&out, "%s%s %.*s", states[guest->end],
                  row->is_disabled && !guest->end ? "-disabled" : "",
                  (int)strcspn(guest->sponsor, "@"), guest->sponsor);
    for (size_t i = 0; i < guest->n_rooms; i++)
        strbuf_printf(&out, " %.*s", (int)strcspn(guest->rooms[i], "@"), guest->rooms[i]);
    return roomcase_take_text(s, &out);
}

static uint64_t kim_since(void)
{
    return read_guest_since(store_view(s), SPAN(TEA), SPAN(KIM));
}

static void a_link_works_once(void **state)
{
    READ_OWNED Store__RoomMemberRow *member = NULL;
    size_t bookmarks = 0;

    (void)state;
    admit_kim();
    assert_string_equal(kim(), "active alice tea");
    assert_true(kim_since() > s->stamp_us);
    assert_string_equal(accept_as(0, LEE, "Lee"), "token-unknown");
    assert_string_equal(accept_as(9, LEE, "Lee"), "token-unknown");
    assert_string_equal(invite(1, TEA, STORE_ALICE, 10), "");
    assert_string_equal(accept_as(1, KIM, "Kim"), "name-taken");
    assert_string_equal(accept_as(1, LEE, "Kim"), "");
    assert_int_equal(read_room_member(store_view(s), SPAN(TEA), SPAN(LEE), &member), 1);
    assert_string_equal(member->nick, "Kim 2 (guest)");
    READ_EACH (read_item_list, it, store_view(s), SPAN(LEE), SPAN("urn:xmpp:bookmarks:1"), NULL)
        bookmarks += strcmp(it.row->id, TEA) == 0;
    assert_int_equal(bookmarks, 1);
}

static void a_link_dies_with_its_grounds(void **state)
{
    (void)state;
    assert_string_equal(invite(1, TEA, STORE_BOB, 10), "");
    assert_string_equal(set_disabled(STORE_BOB, true), "");
    assert_string_equal(invite(2, TEA, STORE_BOB, 10), "disabled");
    assert_string_equal(set_disabled(STORE_BOB, false), "");
    assert_string_equal(accept_as(1, KIM, "Kim"), "token-unknown");

    assert_string_equal(invite(2, TEA, STORE_BOB, 10), "");
    (void)remove_user(STORE_BOB);
    assert_done(store_user(s, STORE_BOB));
    assert_string_equal(accept_as(2, KIM, "Kim"), "token-unknown");

    assert_string_equal(invite(3, TEA, STORE_ALICE, 10), "");
    assert_string_equal(act(0, ROOMCASE_AFFILIATE, STORE_ALICE, "m"), "");
    assert_string_equal(accept_as(3, KIM, "Kim"), "token-unknown");

    assert_string_equal(invite(4, TEA, STORE_CAROL, 10), "");
    assert_string_equal(act(0, ROOMCASE_DESTROY, "", ""), "");
    create_room(TEA);
    assert_string_equal(accept_as(4, KIM, "Kim"), "token-unknown");

    assert_string_equal(invite(5, TEA, STORE_CAROL, 10), "");
    pass_days(READ_INVITATION_DAYS);
    assert_string_equal(accept_as(5, KIM, "Kim"), "token-unknown");
    assert_string_equal(act(0, ROOMCASE_CONFIGURE, "p", ""), "");
    assert_string_equal(invite(6, TEA, STORE_CAROL, 10), "members-only");
}

static void the_later_end_date_brings_its_sponsor(void **state)
{
    (void)state;
    admit_kim();
    assert_string_equal(invite(1, WORK, STORE_BOB, 5), "");
    assert_string_equal(accept_as(1, KIM, ""), "");
    assert_string_equal(kim(), "active alice tea work");
    const uint64_t since_us = kim_since();
    pass_days(6);
    assert_string_equal(invite(2, TEA, STORE_CAROL, 20), "");
    assert_string_equal(accept_as(2, KIM, ""), "");
    pass_days(19);
    assert_string_equal(kim(), "active carol tea work");
    assert_int_equal(kim_since(), since_us);
}

static void access_ends_at_the_date_and_can_return(void **state)
{
    (void)state;
    admit_kim();
    assert_done(store_bind(s, 'k', KIM, "phone", true));
    pass_days(10);
    assert_string_equal(kim(), "date alice");
    READ_EACH (read_sessions_of, it, store_view(s), SPAN(KIM), NULL)
        fail();
    assert_string_equal(set_disabled(KIM, false), "guest");
    assert_string_equal(update(STORE_BOB, 0), "too-old");
    pass_days(1);
    assert_string_equal(update("", 1), "");
    assert_string_equal(kim(), "active alice tea");
    assert_true(kim_since() > s->stamp_us);
    pass_days(1);
    pass_days(APPLY_GUEST_ROW_KEPT_DAYS - 1);
    assert_string_equal(kim(), "date alice");
    pass_days(1);
    assert_string_equal(kim(), "none");
    assert_int_equal(read_guest_next_due(store_view(s)), UINT64_MAX);
}

static void an_automatic_end_gets_one_record(void **state)
{
    Store__GuestChange c = STORE__GUEST_CHANGE__INIT;

    (void)state;
    admit_kim();
    c.guest = UNCONST(KIM);
    assert_string_equal(change(&c), "gone");
    assert_string_equal(set_disabled(STORE_ALICE, true), "");
    c.until_us = read_guest_next_due(store_view(s));
    assert_true(c.until_us <= s->stamp_us);
    pass_days(1);
    assert_string_equal(kim(), "sponsor alice");
    assert_string_equal(change(&c), "");
    assert_int_equal(read_guest_next_due(store_view(s)),
                     c.until_us + (APPLY_GUEST_ROW_KEPT_DAYS * UTC_TIME_DAY_US));
    assert_string_equal(change(&c), "gone");
}

static void set_time_back(uint64_t us)
{
    Store__TimeSet c = STORE__TIME_SET__INIT;

    c.previous_us = s->stamp_us;
    s->stamp_us -= us;
    assert_done(store_apply(s, STORE_COMMAND(TIME_SET, time_set, &c)));
}

static void confirm_time(void)
{
    Store__TimeRepair c = STORE__TIME_REPAIR__INIT;

    c.rows_max = 7;
    while (store_apply(s, STORE_COMMAND(TIME_REPAIR, time_repair, &c)).has_more)
        continue;
}

static bool count_row(const struct read_archive_row *row, void *arg)
{
    size_t *counts = arg;

    counts[row->stamp_us >= kim_since()] += !read_room_is_notice(row->message);
    return true;
}

static void assert_kim_reads(size_t hidden, size_t shown)
{
    const struct read_archive_query all = {.with = SPAN_NONE, .max = 100};
    size_t counts[2] = {};
    bool is_complete = false;

    assert_true(read_archive(store_view(s), SPAN(TEA), &all, count_row, counts, &is_complete) >=
                0);
    assert_int_equal(counts[0], hidden);
    assert_int_equal(counts[1], shown);
}

static void say_a_minute_later(void)
{
    s->stamp_us += UTC_TIME_DAY_US / 1440;
    assert_string_equal(act('a', ROOMCASE_SAY, "", ""), "");
    s->stamp_us += UTC_TIME_DAY_US / 1440;
}

static void set_clock_a_year_ahead(void)
{
    s->stamp_us = in_days(58 * 365);
    assert_string_equal(act('a', ROOMCASE_ENTER, "Alice", ""), "");
    say_a_minute_later();
    s->stamp_us = in_days(365);
    say_a_minute_later();
}

static void dates_of_a_wrong_clock_are_corrected(void **state)
{
    Store__GuestInvitation *link = NULL;

    (void)state;
    set_clock_a_year_ahead();
    admit_kim();
    say_a_minute_later();
    assert_string_equal(invite(1, WORK, STORE_BOB, 5), "");
    set_time_back(365 * UTC_TIME_DAY_US);
    say_a_minute_later();
    confirm_time();
    assert_kim_reads(2, 2);
    assert_in_range(read_guest_next_due(store_view(s)), in_days(9), in_days(10));
    assert_int_equal(read_invitation(store_view(s), span_text(key_of(1)), &s->arena, &link), 1);
    assert_in_range(link->expires_us, in_days(4), in_days(5));
    assert_string_equal(kim(), "active alice tea");
}

static void a_new_guest_reads_no_message_with_a_future_date(void **state)
{
    (void)state;
    set_clock_a_year_ahead();
    set_time_back(365 * UTC_TIME_DAY_US);
    admit_kim();
    const uint64_t until_us = read_guest_next_due(store_view(s));
    assert_kim_reads(2, 0);
    say_a_minute_later();
    confirm_time();
    assert_kim_reads(2, 1);
    assert_int_equal(read_guest_next_due(store_view(s)), until_us);
}

static void a_hold_delays_the_removal(void **state)
{
    Store__ArchivePolicySet c = STORE__ARCHIVE_POLICY_SET__INIT;
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;

    (void)state;
    admit_kim();
    policy.kind = STORE__ARCHIVE_POLICY__KIND__HOLD;
    c.policy = &policy;
    c.users = (char *[]){UNCONST(KIM)};
    c.n_users = 1;
    assert_done(store_apply(s, STORE_COMMAND(ARCHIVE_POLICY_SET, archive_policy_set, &c)));
    pass_days(10);
    pass_days(APPLY_GUEST_ROW_KEPT_DAYS);
    assert_string_equal(kim(), "date alice");
    assert_int_equal(read_guest_next_due(store_view(s)), in_days(1));
}

static void a_sponsor_cannot_undo_a_disabling_or_a_final_end(void **state)
{
    Store__GuestChange c = STORE__GUEST_CHANGE__INIT;

    (void)state;
    admit_kim();
    assert_string_equal(set_disabled(KIM, true), "");
    pass_days(10);
    assert_string_equal(update("", 5), "");
    assert_string_equal(kim(), "active-disabled alice tea");
    assert_string_equal(set_disabled(KIM, false), "");
    c.kind = KIND(END);
    c.guest = UNCONST(KIM);
    c.expected_sponsor = UNCONST(STORE_BOB);
    assert_string_equal(change(&c), "forbidden");
    c.expected_sponsor = UNCONST(STORE_ALICE);
    assert_string_equal(change(&c), "");
    assert_string_equal(update("", 5), "gone");
    assert_string_equal(kim(), "final alice");
}

static void a_guest_follows_its_sponsor(void **state)
{
    (void)state;
    admit_kim();
    assert_string_equal(invite(1, WORK, STORE_ALICE, 5), "");
    assert_done(store_rename(s, STORE_ALICE, "ann@demo.example"));
    assert_string_equal(accept_as(1, KIM, ""), "");
    assert_string_equal(kim(), "active ann tea work");
    assert_string_equal(set_disabled("ann@demo.example", true), "");
    assert_string_equal(kim(), "sponsor ann");
    assert_string_equal(update("", 5), "disabled");
    assert_string_equal(act(0, ROOMCASE_AFFILIATE, KIM, "O"), "");
    assert_string_equal(update(STORE_BOB, 0), "");
    assert_string_equal(kim(), "active bob work");
    restore(remove_user(STORE_BOB));
    assert_string_equal(kim(), "sponsor ");
    assert_string_equal(update("", 5), "no-such-user");
    assert_string_equal(update(STORE_CAROL, 0), "");
    assert_done(store_rename_as(s, STORE_CAROL, "cy@demo.example", true));
    assert_string_equal(kim(), "sponsor cy");
}

static void a_guest_gets_no_privilege(void **state)
{
    Store__UserUpdate c = STORE__USER_UPDATE__INIT;
    Store__UserRole role = STORE__USER_ROLE__INIT;

    (void)state;
    admit_kim();
    c.user = UNCONST(KIM);
    role.role = UNCONST("viewer");
    c.role = &role;
    assert_string_equal(answer(store_apply(s, STORE_COMMAND(USER_UPDATE, user_update, &c))),
                        "guest");
    assert_string_equal(answer(store_team(s, "red", KIM, false)), "guest");
    assert_int_equal(store_rename(s, KIM, "kim@demo.example").refusals[0]->reason,
                     STORE__OBJECT_REFUSAL__REASON__GUEST);
    assert_string_equal(invite(1, TEA, KIM, 5), "disabled");
    assert_string_equal(act('a', ROOMCASE_AFFILIATE, KIM, "a"), "guest");
    assert_string_equal(act('a', ROOMCASE_AFFILIATE, KIM, "mAlice"), "guest");
    assert_string_equal(act('b', ROOMCASE_AFFILIATE, KIM, "o"), "not-allowed");
    assert_string_equal(act('a', ROOMCASE_AFFILIATE, KIM, "m"), "");
    assert_string_equal(act('a', ROOMCASE_UNREGISTER, "", ""), "");
    assert_int_equal(read_room_affiliation(store_view(s), SPAN(TEA), SPAN(KIM)),
                     STORE__ROOM_AFFILIATION__AFFILIATION_MEMBER);
    assert_string_equal(kim(), "active alice tea");
}

static void only_a_link_makes_a_member(void **state)
{
    (void)state;
    admit_kim();
    assert_string_equal(act(0, ROOMCASE_AFFILIATE, "demo.example", "m"), "");
    assert_string_equal(act(0, ROOMCASE_AFFILIATE, KIM, "n"), "");
    assert_string_equal(kim(), "roomless alice");
    assert_int_equal(read_room_affiliation(store_view(s), SPAN(TEA), SPAN(KIM)), 0);
    assert_string_equal(act(0, ROOMCASE_AFFILIATE, KIM, "m"), "guest");
    assert_string_equal(update("", 5), "not-member");
}

static void a_restored_room_has_its_guests_again(void **state)
{
    (void)state;
    admit_kim();
    const uint64_t since_us = kim_since();
    assert_string_equal(act('a', ROOMCASE_DESTROY, "", ""), "");
    const uint64_t removal = s->index;
    assert_string_equal(kim(), "roomless alice");
    pass_days(1);
    restore(removal);
    assert_string_equal(kim(), "active alice tea");
    assert_int_equal(kim_since(), since_us);
    assert_string_equal(act(0, ROOMCASE_DESTROY, "", ""), "");
    create_room(TEA);
    assert_string_equal(update("", 5), "not-member");
}

static void a_restored_guest_needs_a_sponsor(void **state)
{
    (void)state;
    admit_kim();
    const uint64_t removal = remove_user(KIM);
    assert_string_equal(kim(), "none");
    assert_int_equal(read_guest_next_due(store_view(s)), UINT64_MAX);
    restore(removal);
    assert_string_equal(kim(), "restored ");
    assert_string_equal(update(STORE_BOB, 0), "");
    assert_string_equal(kim(), "active bob tea");
}

static void add_wall(const char *team, const char *other)
{
    Store__WallChange c = STORE__WALL_CHANGE__INIT;
    Store__Wall wall = STORE__WALL__INIT;

    wall.name = wall.team = store_text(s, team);
    wall.domains = (char *[]){UNCONST("*")};
    wall.n_domains = !other[0];
    wall.other_team = store_text(s, other);
    c.added = &wall;
    assert_done(store_apply(s, STORE_COMMAND(WALL_CHANGE, wall_change, &c)));
}

static void walls_follow_the_sponsor(void **state)
{
    (void)state;
    assert_done(store_team(s, "red", STORE_ALICE, false));
    assert_done(store_team(s, "blue", STORE_BOB, false));
    add_wall("red", "blue");
    assert_string_equal(invite(1, TEA, STORE_BOB, 5), "walled");
    admit_kim();
    assert_string_equal(invite(2, WORK, STORE_BOB, 5), "");
    assert_string_equal(accept_as(2, KIM, ""), "walled");
    assert_string_equal(update(STORE_BOB, 0), "walled");
    assert_string_equal(update(STORE_CAROL, 0), "");

    assert_done(store_bind(s, 'k', KIM, "phone", true));
    assert_string_equal(act('k', ROOMCASE_SHOW, "Kim (guest)", ""), "");
    assert_string_equal(roomcase_inside(s), "k=Kim (guest):mp");
    assert_done(store_team(s, "blue", STORE_CAROL, false));
    assert_string_equal(roomcase_inside(s), "");
    add_wall("blue", "");
    assert_string_equal(invite(3, WORK, STORE_BOB, 5), "walled");
}

static void links_rooms_and_guests_have_limits(void **state)
{
    unsigned number = 1;

    (void)state;
    admit_kim();
    for (unsigned i = 1; i <= APPLY_GUEST_ROW_ROOMS_MAX; i++, number++) {
        const char *room = arena_printf(&s->arena, "r%u@conference.demo.example", i);
        create_room(room);
        assert_string_equal(invite(number, room, STORE_CAROL, 5), "");
        assert_string_equal(accept_as(number, KIM, ""),
                            i < APPLY_GUEST_ROW_ROOMS_MAX ? "" : "too-many-rooms");
    }
    for (unsigned i = 0; i < APPLY_GUEST_SPONSOR_INVITATIONS_MAX; i++)
        assert_string_equal(invite(number++, WORK, STORE_BOB, 1), "");
    assert_string_equal(invite(number, WORK, STORE_BOB, 1), "too-many-invitations");
    pass_days(1);
    for (unsigned i = 0; i < APPLY_GUEST_ROW_SPONSOR_MAX; i++, number++) {
        assert_string_equal(invite(number, WORK, STORE_BOB, 1), "");
        assert_string_equal(
            accept_as(number, arena_printf(&s->arena, "guest-%u@demo.example", i), "Jo"), "");
    }
    assert_string_equal(invite(number, WORK, STORE_BOB, 1), "too-many-guests");
    assert_string_equal(update(STORE_BOB, 0), "too-many-guests");
    assert_string_equal(set_disabled(STORE_BOB, true), "");
    assert_int_equal(read_guest_since(store_view(s), SPAN(WORK), SPAN("guest-0@demo.example")),
                     0);
    assert_room_counts_its_guests(WORK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
        TEST(a_link_works_once),
        TEST(a_link_dies_with_its_grounds),
        TEST(the_later_end_date_brings_its_sponsor),
        TEST(access_ends_at_the_date_and_can_return),
        TEST(an_automatic_end_gets_one_record),
        TEST(dates_of_a_wrong_clock_are_corrected),
        TEST(a_new_guest_reads_no_message_with_a_future_date),
        TEST(a_hold_delays_the_removal),
        TEST(a_sponsor_cannot_undo_a_disabling_or_a_final_end),
        TEST(a_guest_follows_its_sponsor),
        TEST(a_guest_gets_no_privilege),
        TEST(only_a_link_makes_a_member),
        TEST(a_restored_room_has_its_guests_again),
        TEST(a_restored_guest_needs_a_sponsor),
        TEST(walls_follow_the_sponsor),
        TEST(links_rooms_and_guests_have_limits),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
