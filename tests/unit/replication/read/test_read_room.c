/* SPDX-License-Identifier: Apache-2.0 */
/* Room reads: paging, members, the occupant of a nick, and the rooms of a session. */
#include "tests/support/roomcase.h"

static const char *roomcase_after(struct store *s, struct span after, size_t max)
{
    struct strbuf out = {0};
    strbuf_add_text(&out, "");
    int rc = 0;
    READ_EACH (read_room_page, it, store_view(s), after, max, &rc)
        strbuf_printf(&out, "%.*s(%u) ", (int)span_index(it.room, '@'), it.room.ptr,
                      it.row->occupant_count);
    assert_int_equal(rc, 0);
    return roomcase_take_text(s, &out);
}

static void rooms_are_listed_in_pages(void **state)
{
    (void)state;
    static const char sessions[] = "ab";
    static const char *const names[] = {"one@conference.demo.example",
                                        "two@conference.demo.example"};
    struct store s;
    roomcase_populate(&s);
    for (size_t i = 0; i < COUNT_OF(names); i++)
        (void)roomcase_enter(
            &s,
            &(struct roomcase){
                .session = sessions[i], .verb = ROOMCASE_SHOW, .what = "Nick", .value = ""},
            names[i]);
    assert_string_equal(roomcase_after(&s, SPAN_NONE, 9), "one(1) two(1) ");
    assert_string_equal(roomcase_after(&s, SPAN_NONE, 1), "one(1) ");
    assert_string_equal(roomcase_after(&s, span_text(names[0]), 9), "two(1) ");
    assert_string_equal(roomcase_after(&s, span_text(names[1]), 9), "");
    store_close(&s);
}

static void members_and_occupants_are_found(void **state)
{
    (void)state;
    static const struct roomcase before[] = {
        ROOMCASE_MADE,
        {"a member", 'a', ROOMCASE_AFFILIATE, STORE_BOB, "mBo", "",
         "affiliated:bob@demo.example:m", "a=Al:oM"},
    };
    struct store s;
    struct strbuf out = {0};
    Store__RoomOccupantRow *row = NULL;
    roomcase_begin(&s, before, COUNT_OF(before));
    const struct statedb_view *view = store_view(&s);
    int rc = 0;
    READ_EACH (read_room_members, it, view, SPAN(ROOMCASE_TEA), &rc)
        strbuf_printf(&out, "%.*s=%c%s ", (int)span_index(it.address, '@'), it.address.ptr,
                      roomcase_affiliations[it.row->affiliation], it.row->nick);
    assert_int_equal(rc, 0);
    assert_string_equal(out.data, "alice=o bob=mBo ");
    strbuf_clear(&out);
    assert_int_equal(read_room_nick(view, SPAN(ROOMCASE_TEA), SPAN("Xy"), &row), 0);
    assert_int_equal(read_room_nick(view, SPAN(ROOMCASE_TEA), SPAN("Al"), &row), 1);
    assert_string_equal(row->address, STORE_ALICE "/desk");
    store__room_occupant_row__free_unpacked(row, NULL);
    READ_EACH (read_room_entered, it, view, span_text(store_id(&s, 'a')), &rc)
        strbuf_add(&out, it.room);
    assert_int_equal(rc, 0);
    assert_string_equal(out.data, ROOMCASE_TEA);
    READ_EACH (read_room_entered, it, view, span_text(store_id(&s, 'b')), &rc)
        strbuf_add(&out, it.room);
    assert_int_equal(rc, 0);
    assert_string_equal(out.data, ROOMCASE_TEA);
    strbuf_done(&out);
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rooms_are_listed_in_pages),
        cmocka_unit_test(members_and_occupants_are_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
