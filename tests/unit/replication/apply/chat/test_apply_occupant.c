/* SPDX-License-Identifier: Apache-2.0 */
/* Occupants: who gets in, with which nick and rights, and what the others hear. */
#include "tests/support/roomcase.h"

static const struct roomcase nicks[] = {
    {"nobody may make a room", 'c', ROOMCASE_ENTER, "Ca", "", "not-allowed", "", NULL},
    {"the first makes it", 'a', ROOMCASE_ENTER, "Al", "", "", "entered:Al:oM!", "a=Al:oM"},
    {"it is locked", 'b', ROOMCASE_ENTER, "Bo", "", "locked", "", "a=Al:oM"},
    {"not for the owner", 'd', ROOMCASE_ENTER, "Al", "", "", "entered:Al:oM",
     "a=Al:oM d=Al:oM"},
    {"until it is configured", 'a', ROOMCASE_CONFIGURE, "", "", "", "configured",
     "a=Al:oM d=Al:oM"},
    {"the nick has an owner", 'b', ROOMCASE_ENTER, "Al", "", "nick-conflict", "",
     "a=Al:oM d=Al:oM"},
    {"another", 'b', ROOMCASE_ENTER, "Bo", "", "", "entered:Bo:np", "a=Al:oM b=Bo:np d=Al:oM"},
    {"no place for a fourth", 'c', ROOMCASE_ENTER, "Ca", "", "full", "",
     "a=Al:oM b=Bo:np d=Al:oM"},
    {"another presence", 'b', ROOMCASE_SHOW, "Bo", "", "", "shown:Bo:np",
     "a=Al:oM b=Bo:np d=Al:oM"},
    {"a nick changes", 'b', ROOMCASE_SHOW, "Bob", "", "", "renamed:Bob:np<Bo",
     "a=Al:oM b=Bob:np d=Al:oM"},
    {"not to somebody's", 'b', ROOMCASE_SHOW, "Al", "", "nick-conflict", "",
     "a=Al:oM b=Bob:np d=Al:oM"},
    {"one of two", 'd', ROOMCASE_SHOW, "Ali", "", "", "renamed:Ali:oM<Al+",
     "a=Al:oM b=Bob:np d=Ali:oM"},
    {"and back", 'd', ROOMCASE_SHOW, "Al", "", "", "renamed:Al:oM<Ali",
     "a=Al:oM b=Bob:np d=Al:oM"},
    {"one of two leaves", 'd', ROOMCASE_LEAVE, "", "<bye/>", "", "left:Al:o-+",
     "a=Al:oM b=Bob:np"},
    {"and is out", 'd', ROOMCASE_LEAVE, "", "", "not-occupant", "", "a=Al:oM b=Bob:np"},
    {"begun anew", 'b', ROOMCASE_ENTER, "Bob", "", "", "entered:Bob:np", "a=Al:oM b=Bob:np"},
    {"anew with another nick", 'b', ROOMCASE_ENTER, "Bo", "", "", "left:Bob:n-; entered:Bo:np",
     "a=Al:oM b=Bo:np"},
    {"a session ends", 'a', ROOMCASE_END, "", "", "", "8; ended:Al:o-", "b=Bo:np"},
    {"the last goes, and the room", 'b', ROOMCASE_LEAVE, "", "", "", "left:Bo:n-", NULL},
    {"made by an old client", 'b', ROOMCASE_SHOW, "Bo", "", "", "entered:Bo:oM!", "b=Bo:oM"},
    {"open at once", 'c', ROOMCASE_SHOW, "Ca", "", "", "entered:Ca:np", "b=Bo:oM c=Ca:np"},
    {"no nick", 'b', ROOMCASE_SHOW, "", "", "7", "", "b=Bo:oM c=Ca:np"},
    {"no session", 0, ROOMCASE_ENTER, "Al", "", "7", "", "b=Bo:oM c=Ca:np"},
};

static const struct roomcase doors[] = {
    ROOMCASE_MADE,
    {"a password", 'a', ROOMCASE_CONFIGURE, "kp", "", "", "configured", "a=Al:oM"},
    {"is asked for", 'b', ROOMCASE_ENTER, "Bo", "", "password", "", "a=Al:oM"},
    {"is wrong", 'b', ROOMCASE_ENTER, "Bo", "kex", "password", "", "a=Al:oM"},
    {"is right", 'b', ROOMCASE_ENTER, "Bo", "key", "", "entered:Bo:np", "a=Al:oM b=Bo:np"},
    {"left", 'b', ROOMCASE_LEAVE, "", "", "", "left:Bo:n-", "a=Al:oM"},
    {"for members", 'a', ROOMCASE_CONFIGURE, "mp", "", "", "configured", "a=Al:oM"},
    {"no member", 'b', ROOMCASE_ENTER, "Bo", "", "members-only", "", "a=Al:oM"},
    {"a member", 'a', ROOMCASE_AFFILIATE, STORE_BOB, "mBobby", "",
     "affiliated:bob@demo.example:m", "a=Al:oM"},
    {"comes in", 'b', ROOMCASE_ENTER, "Bo", "", "", "entered:Bo:mp", "a=Al:oM b=Bo:mp"},
    {"a nick is reserved", 'a', ROOMCASE_SHOW, "Bobby", "", "nick-conflict", "",
     "a=Al:oM b=Bo:mp"},
    {"for him", 'b', ROOMCASE_SHOW, "Bobby", "", "", "renamed:Bobby:mp<Bo",
     "a=Al:oM b=Bobby:mp"},
    {"for two", 'a', ROOMCASE_CONFIGURE, "2p", "", "", "configured", "a=Al:oM b=Bobby:mp"},
    {"a third", 'c', ROOMCASE_ENTER, "Ca", "", "full", "", "a=Al:oM b=Bobby:mp"},
    {"who owns it finds a place", 'd', ROOMCASE_ENTER, "Al2", "", "", "entered:Al2:oM",
     "a=Al:oM b=Bobby:mp d=Al2:oM"},
    {"moderated", 'a', ROOMCASE_CONFIGURE, "vp", "", "", "configured",
     "a=Al:oM b=Bobby:mp d=Al2:oM"},
    {"one leaves", 'd', ROOMCASE_LEAVE, "", "", "", "left:Al2:o-", "a=Al:oM b=Bobby:mp"},
    {"without a voice", 'c', ROOMCASE_ENTER, "Ca", "", "", "entered:Ca:nv",
     "a=Al:oM b=Bobby:mp c=Ca:nv"},
    {"banned", 'a', ROOMCASE_AFFILIATE, STORE_CAROL, "O", "", "banned:Ca:O- by Al",
     "a=Al:oM b=Bobby:mp"},
    {"not again", 'c', ROOMCASE_ENTER, "Ca", "", "banned", "", "a=Al:oM b=Bobby:mp"},
    {"all leave", 'a', ROOMCASE_LEAVE, "", "", "", "left:Al:o-", "b=Bobby:mp"},
    {"and the room stays", 'b', ROOMCASE_LEAVE, "", "", "", "left:Bobby:m-", ""},
};

static void a_nick_is_one_users(void **state)
{
    (void)state;
    roomcase_run_alone(nicks, COUNT_OF(nicks));
}

static void a_door_has_conditions(void **state)
{
    (void)state;
    roomcase_run_alone(doors, COUNT_OF(doors));
}

static void rooms_are_limited(void **state)
{
    (void)state;
    static const struct {
        char session;
        const char *room, *answer;
    } cases[] = {
        {'a', "one@conference.demo.example", ""},
        {'a', "two@conference.demo.example", "too-many-rooms"}, /* of a session */
        {'b', "two@conference.demo.example", ""},
        {'d', "three@conference.demo.example", "too-many-rooms"}, /* of the cluster */
        {'d', "three@demo.example", "7"},                         /* a user's name */
        {'d', "conference.demo.example", "7"},
    };
    const struct roomcase how = {.verb = ROOMCASE_SHOW, .what = "Nick", .value = ""};
    struct store s;
    roomcase_populate(&s);
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct roomcase c = how;
        c.session = cases[i].session;
        const Store__Result result = roomcase_enter(&s, &c, cases[i].room);
        roomcase_check(cases[i].room, "the answer", roomcase_answer(&s, &result),
                       cases[i].answer);
    }
    assert_int_equal(store_count_keys(&s, "three"), 0);
    store_close(&s);
}

static const char *make_room(struct store *s, char session, const char *room)
{
    Store__RoomEnter enter = STORE__ROOM_ENTER__INIT;
    enter.origin = roomcase_origin(s, session);
    enter.room = store_text(s, room);
    enter.nick = store_text(s, (const char[]){session, '\0'});
    enter.may_create = true;
    enter.made_max = 1;
    const Store__Result result = store_apply(s, STORE_COMMAND(ROOM_ENTER, room_enter, &enter));
    return roomcase_answer(s, &result);
}

/* By any of his sessions; a room that goes makes room for another. */
static void a_user_makes_so_many(void **state)
{
    (void)state;
    const struct roomcase out = {.session = 'a', .verb = ROOMCASE_LEAVE, .value = ""};
    struct store s;
    roomcase_populate(&s);
    assert_string_equal(make_room(&s, 'a', ROOMCASE_TEA), "");
    assert_string_equal(make_room(&s, 'd', "two@conference.demo.example"), "too-many-rooms");
    assert_string_equal(make_room(&s, 'b', "two@conference.demo.example"), "");
    assert_string_equal(make_room(&s, 'd', "two@conference.demo.example"), ""); /* as a guest */
    const Store__Result left = roomcase_do(&s, &out);
    assert_string_equal(roomcase_answer(&s, &left), "");
    assert_string_equal(make_room(&s, 'd', "three@conference.demo.example"), "");
    assert_string_equal(make_room(&s, 'a', "four@conference.demo.example"), "too-many-rooms");
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_nick_is_one_users),
        cmocka_unit_test(a_door_has_conditions),
        cmocka_unit_test(rooms_are_limited),
        cmocka_unit_test(a_user_makes_so_many),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
