/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "proto/presence/peer_state.h"

static void a_watcher_gets_only_what_its_access_allows(void **state)
{
    static const struct row {
        const char *name;
        uint32_t access;
        bool has_presence, has_call, has_details;
    } rows[] = {
        {"no access", PEER_STATE_PICKUP, false, false, false},
        {"presence", PEER_STATE_PRESENCE, true, false, false},
        {"lamp", PEER_STATE_LAMP, false, true, false},
        {"lamp with pickup", PEER_STATE_LAMP | PEER_STATE_PICKUP, false, true, true},
        {"contact", PEER_STATE_CONTACT, true, true, false},
    };
    const struct presence_state_tuple tuple = {.is_open = true};
    const struct presence_dialog call = {.call_id = SPAN("c"), .state = PRESENCE_DIALOG_EARLY};
    const struct presence_state all = {.note = SPAN("n"),
                                       .tuples = &tuple,
                                       .tuple_count = 1,
                                       .dialogs = &call,
                                       .dialog_count = 1};
    (void)state;
    for (const struct row *row = rows; row < rows + COUNT_OF(rows); row++) {
        CLEANUP(strbuf_done) struct strbuf payload = {0};
        uint32_t access = 0;
        peer_state_write(&all, row->access, &payload);
        struct presence_state *s = peer_state_read(strbuf_span(&payload), &access);
        assert_non_null(s);
        if (access != row->access || presence_state_is_open(s) != row->has_presence ||
            s->note.size != row->has_presence || s->dialog_count != row->has_call ||
            (row->has_call && s->dialogs->call_id.size != row->has_details))
            fail_msg("%s", row->name);
        presence_state_unref(s);
    }
}

static void other_payloads_give_no_access(void **state)
{
    static const char *const payloads[] = {
        "", "<state access='1'/>", "<state xmlns='urn:presenced:state:0'/>",
        "<state xmlns='urn:presenced:state:0' access='1'>?</state>",
        "<state xmlns='urn:presenced:state:0' access='1'>////</state>"};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(payloads); i++) {
        uint32_t access = 1;
        assert_null(peer_state_read(span_text(payloads[i]), &access));
        assert_int_equal(access, 0);
    }
}

static void a_peers_rich_presence_is_dropped(void **state)
{
    CLEANUP(strbuf_done) struct strbuf packed = {0}, payload = {0};
    const struct presence_state_tuple tuple = {.rich = SPAN("</tuple>")};
    uint32_t access = 0;
    (void)state;
    presence_state_pack(
        &(struct presence_state){.rich = SPAN("<"), .tuples = &tuple, .tuple_count = 1},
        &packed);
    strbuf_add_text(&payload, "<state xmlns='urn:presenced:state:0' access='1'>");
    base64_encode(&payload, strbuf_span(&packed));
    strbuf_add_text(&payload, "</state>");
    struct presence_state *s = peer_state_read(strbuf_span(&payload), &access);
    assert_int_equal(s->rich.size + s->tuples->rich.size, 0);
    presence_state_unref(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_watcher_gets_only_what_its_access_allows),
        cmocka_unit_test(other_payloads_give_no_access),
        cmocka_unit_test(a_peers_rich_presence_is_dropped)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
