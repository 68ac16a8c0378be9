/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "replication/read/read_archive.h"
#include "tests/support/two_clusters.h"

/* It arrives 100 s after the previous one. */
static void update_mirror(Peering__Stanza *stanza, Peering__RoomWithdrawal *withdrawal)
{
    Peering__RoomUpdate update = PEERING__ROOM_UPDATE__INIT;
    Peering__Item item = PEERING__ITEM__INIT;

    west.stamp_us = MAX(west.stamp_us, east.stamp_us) + UINT64_C(100) * STORE_SECOND_US;
    update.kind = PEERING__ROOM_UPDATE__KIND__MESSAGE;
    update.room = store_text(&west, ROOM);
    update.stanza = stanza;
    update.withdrawal = withdrawal;
    item.body_case = PEERING__ITEM__BODY_ROOM_UPDATE;
    item.room_update = &update;
    item.position = west.stamp_us;
    assert_int_equal(store_peer_receive(&west, PEER, &item, 0).outcome, DONE);
}

static bool add_body(const struct read_archive_row *row, void *arg)
{
    strbuf_add(arg, span_of(row->message->body.data, row->message->body.len));
    return true;
}

static void a_mirror_withdraws_only_what_its_host_did(void **state)
{
    static const struct {
        const char *name;
        uint64_t message, age_s;
        const char *left;
    } rows[] = {
        {"a moderation", 3, 0, "ab-d"},
        {"of an unknown message", 9, 0, "ab-d"},
        {"a purge of older messages", 0, 5000, "ab-d"},
        {"a purge of the first two", 0, 550, "-d"},
        {"a purge of all", 0, 0, ""},
    };
    const struct read_archive_query query = {.with = SPAN_NONE, .max = 10};
    (void)state;

    open_mirror();
    for (uint64_t n = 1; n <= 4; n++) {
        Peering__Stanza stanza = PEERING__STANZA__INIT;
        Store__RoomMessage about = STORE__ROOM_MESSAGE__INIT;
        about.nick = store_text(&west, "alice");
        about.host_index = n;
        stanza.from = store_text(&west, STORE_ALICE "/desk");
        stanza.to = store_text(&west, ROOM);
        stanza.body = (ProtobufCBinaryData){1, UNCONST(&"abcd"[n - 1])};
        stanza.is_archived = true;
        stanza.occupant = &about;
        update_mirror(&stanza, NULL);
    }
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        Peering__RoomWithdrawal withdrawal = PEERING__ROOM_WITHDRAWAL__INIT;
        struct strbuf left = {0};
        bool is_complete = false;
        withdrawal.message = rows[i].message;
        withdrawal.tombstone = store_bytes("-");
        withdrawal.age_us = rows[i].age_s * STORE_SECOND_US;
        update_mirror(NULL, &withdrawal);
        assert_true(read_archive(store_view(&west), SPAN(ROOM), &query, add_body, &left,
                                 &is_complete) >= 0);
        if (!span_is(strbuf_span(&left), rows[i].left))
            fail_msg("%s: %s", rows[i].name, left.data);
        strbuf_done(&left);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test_setup_teardown(
        a_mirror_withdraws_only_what_its_host_did, set_up, tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
