/* SPDX-License-Identifier: Apache-2.0 */
/* A store with two rooms, the commands of guests, and checks of their rows. */
#pragma once

#include "base/util/utc_time.h"
#include "replication/apply/user/apply_guest.h"
#include "replication/apply/user/apply_guest_row.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_invitation.h"
#include "replication/read/read_item.h"
#include "replication/read/read_room.h"
#include "tests/support/roomcase.h"
#include "tests/support/unit.h"

#define KIM        "guest-kim@demo.example"
#define LEE        "guest-lee@demo.example"
#define TEA        ROOMCASE_TEA
#define WORK       "work@conference.demo.example"
#define KIND(name) STORE__GUEST_CHANGE__KIND__##name

static struct store store, *const s = &store;

static inline const char *answer(Store__Result result)
{
    return roomcase_answer(s, &result);
}

#define assert_done(result) assert_string_equal(answer(result), "")

static inline const char *act(char session, enum roomcase_verb verb, const char *what,
                              const char *value)
{
    return answer(roomcase_do(
        s, &(struct roomcase){.session = session, .verb = verb, .what = what, .value = value}));
}

static inline void create_room(const char *name)
{
    Store__RoomChange c = STORE__ROOM_CHANGE__INIT;

    c.room = store_text(s, name);
    c.is_created = true;
    c.config = roomcase_config(s, "pm");
    assert_done(store_apply(s, STORE_COMMAND(ROOM_CHANGE, room_change, &c)));
}

static inline int begin(void **state)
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

static inline int end(void **state)
{
    (void)state;
    store_close(s);
    return 0;
}

static inline const char *change(Store__GuestChange *c)
{
    return answer(store_apply(s, STORE_COMMAND(GUEST_CHANGE, guest_change, c)));
}

static inline uint64_t in_days(unsigned days)
{
    return s->stamp_us + (days * UTC_TIME_DAY_US);
}

static inline char *key_of(unsigned number)
{
    return arena_printf(&s->arena, "%064u", number);
}

static inline const char *invite(unsigned number, const char *name, const char *sponsor,
                                 unsigned days)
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
static inline const char *accept_as(unsigned number, const char *guest, const char *name)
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
static inline void admit_kim(void)
{
    assert_string_equal(invite(0, TEA, STORE_ALICE, 10), "");
    assert_string_equal(accept_as(0, KIM, "Kim"), "");
}

static inline const char *update(const char *sponsor, unsigned days)
{
    Store__GuestChange c = STORE__GUEST_CHANGE__INIT;

    c.kind = KIND(UPDATE);
    c.guest = UNCONST(KIM);
    c.sponsor = store_text(s, sponsor);
    c.until_us = days ? in_days(days) : 0;
    return change(&c);
}

static inline void pass_days(unsigned days)
{
    Store__GuestChange c = STORE__GUEST_CHANGE__INIT;

    s->stamp_us = in_days(days);
    assert_string_equal(change(&c), "");
}

static inline const char *set_disabled(const char *user, bool is_disabled)
{
    Store__UserPut c = STORE__USER_PUT__INIT;

    c.mode = STORE__USER_PUT__MODE__REPLACE;
    c.user = store_text(s, user);
    c.is_disabled = is_disabled;
    return answer(store_apply(s, STORE_COMMAND(USER_PUT, user_put, &c)));
}

/* Returns the removal's ID. */
static inline uint64_t remove_user(const char *user)
{
    Store__UserRemove c = STORE__USER_REMOVE__INIT;

    c.user = store_text(s, user);
    c.keeps_history = true;
    assert_done(store_apply(s, STORE_COMMAND(USER_REMOVE, user_remove, &c)));
    return s->index;
}

static inline void restore(uint64_t id)
{
    Store__RemovalChange c = STORE__REMOVAL_CHANGE__INIT;

    c.id = id;
    assert_done(store_apply(s, STORE_COMMAND(REMOVAL_CHANGE, removal_change, &c)));
}

static inline void assert_room_counts_its_guests(const char *name)
{
    READ_OWNED Store__RoomRow *room = NULL;
    size_t count = 0, listed = 0;

    if (read_room(store_view(s), span_text(name), &room) != 1)
        return;
    READ_EACH (read_room_members, it, store_view(s), span_text(name), NULL)
        count += it.row->guest_since_us != 0;
    READ_EACH (read_guest_all, it, store_view(s), SPAN_NONE, NULL)
        for (size_t i = 0; i < it.row->guest->n_rooms; i++)
            listed += strcmp(it.row->guest->rooms[i], name) == 0;
    assert_int_equal(room->guest_count, count);
    assert_int_equal(listed, count);
    assert_int_equal(room->guest_index != 0, count > 0);
}

/* "STATE SPONSOR ROOM...", after a check of all rows that repeat one another. */
static inline const char *kim(void)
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

static inline uint64_t kim_since(void)
{
    return read_guest_since(store_view(s), SPAN(TEA), SPAN(KIM));
}
