/* SPDX-License-Identifier: Apache-2.0 */
/* push_room: whether a device still belongs to a room that it joined at log index 20. */
#include "tests/support/unit.h"

#include "cluster/services/push/push_room.h"

static const struct access_case {
    const char *name;
    uint64_t bind_index, created_index, config_index, host_peer;
    enum push_room_access want;
    Store__RoomAffiliation affiliation;
    bool is_occupant, is_members_only, has_password, is_guest;
} cases[] = {
    {.name = "occupant", .want = PUSH_ROOM_PRESENT, .is_occupant = true, .host_peer = 1},
    {.name = "asleep", .want = PUSH_ROOM_ASLEEP, .bind_index = 10, .config_index = 30},
    {.name = "creator", .want = PUSH_ROOM_ASLEEP, .created_index = 20},
    {.name = "registered again", .want = PUSH_ROOM_STALE, .bind_index = 30},
    {.name = "new room of that name", .want = PUSH_ROOM_STALE, .created_index = 30},
    {.name = "room of a peer", .want = PUSH_ROOM_STALE, .host_peer = 1},
    {.name = "banned",
     .want = PUSH_ROOM_STALE,
     .affiliation = STORE__ROOM_AFFILIATION__AFFILIATION_OUTCAST},
    {.name = "not a member", .want = PUSH_ROOM_STALE, .is_members_only = true},
    {.name = "member",
     .want = PUSH_ROOM_ASLEEP,
     .is_members_only = true,
     .affiliation = STORE__ROOM_AFFILIATION__AFFILIATION_MEMBER},
    {.name = "same password", .want = PUSH_ROOM_ASLEEP, .has_password = true},
    {.name = "new password", .want = PUSH_ROOM_STALE, .has_password = true, .config_index = 30},
    {.name = "guest",
     .want = PUSH_ROOM_ASLEEP,
     .has_password = true,
     .config_index = 30,
     .is_guest = true},
};

static void access_case_holds(void **state)
{
    static char password[] = "secret";
    const struct access_case *t = *state;
    Admin__PushRoom joined = ADMIN__PUSH_ROOM__INIT;
    Admin__PushDevice device = ADMIN__PUSH_DEVICE__INIT;
    Store__RoomConfig config = STORE__ROOM_CONFIG__INIT;
    Store__RoomRow room = STORE__ROOM_ROW__INIT;

    joined.entered_index = 20;
    device.bind_index = t->bind_index;
    config.is_members_only = t->is_members_only;
    if (t->has_password)
        config.password = password;
    room.config = &config;
    room.created_index = t->created_index;
    room.config_index = t->config_index;
    room.host_peer = t->host_peer;
    assert_int_equal(
        push_room_access(&joined, &device, &room, t->is_occupant, t->affiliation, t->is_guest),
        t->want);
}

int main(void)
{
    enum { COUNT = COUNT_OF(cases) };
    struct CMUnitTest tests[COUNT];

    for (size_t i = 0; i < COUNT; i++)
        tests[i] = (struct CMUnitTest){.name = cases[i].name,
                                       .test_func = access_case_holds,
                                       .initial_state = UNCONST(&cases[i])};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
