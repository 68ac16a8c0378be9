/* SPDX-License-Identifier: Apache-2.0 */
/* Guests in the state: links, memberships, the end of the access, its return, and the limits.
 */
#include "tests/support/unit.h"

#include "replication/read/read_archive.h"
#include "replication/read/read_wall.h"
#include "tests/support/guestcase.h"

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

static bool kim_has_side(void)
{
    const struct read_wall_sides sides = read_wall_sides(store_view(s), SPAN(KIM));

    return read_wall_has_side(&sides);
}

static void a_guests_sides_change_without_a_new_version_of_the_walls(void **state)
{
    (void)state;
    assert_done(store_team(s, "red", STORE_ALICE, false));
    assert_done(store_team(s, "blue", STORE_BOB, false));
    add_wall("red", "blue");
    const uint64_t version = read_wall_version(store_view(s));
    assert_false(kim_has_side());
    admit_kim();
    assert_true(kim_has_side());
    assert_string_equal(update(STORE_CAROL, 0), "");
    assert_false(kim_has_side());
    assert_string_equal(update(STORE_ALICE, 0), "");
    assert_true(kim_has_side());
    assert_int_equal(read_wall_version(store_view(s)), version);
}

static void only_a_guest_has_the_mark_in_its_nick(void **state)
{
    static const char *const marked[] = {"Al (guest)", "Al(Guest)", "Al (gu\u0435st) "};
    (void)state;

    admit_kim();
    for (size_t i = 0; i < COUNT_OF(marked); i++) {
        assert_string_equal(act('a', ROOMCASE_SHOW, marked[i], ""), "nick-conflict");
        assert_string_equal(act('a', ROOMCASE_REGISTER, marked[i], ""), "nick-conflict");
    }
    assert_string_equal(act('a', ROOMCASE_AFFILIATE, STORE_BOB, "mBo (guest)"),
                        "nick-conflict");
    assert_string_equal(act('a', ROOMCASE_SHOW, "Guest desk", ""), "");
    assert_done(store_bind(s, 'k', KIM, "phone", true));
    assert_string_equal(act('k', ROOMCASE_SHOW, "Kim (guest)", ""), "");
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
        TEST(a_guests_sides_change_without_a_new_version_of_the_walls),
        TEST(only_a_guest_has_the_mark_in_its_nick),
        TEST(links_rooms_and_guests_have_limits),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
