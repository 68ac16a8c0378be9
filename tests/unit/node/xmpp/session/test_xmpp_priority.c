/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/arena.h"
#include "base/util/macros.h"
#include "node/xmpp/session/xmpp_priority.h"
#include "proto/xml/xml_node.h"
#include "proto/xml/xml_reader.h"

static void only_bulk_elements_wait(void **state)
{
    static const struct {
        const char *xml;
        size_t unfinished_count;
        struct xmpp_priority priority;
    } rows[] = {
        {"<message to='b@x' type='chat'/>", 0, {false, SCHEDULER_CHAT}},
        {"<message to='r@x' type='groupchat'/>", 0, {true, SCHEDULER_ROOM}},
        {"<message to='b@x'/>", XMPP_PRIORITY_FLOOD_COUNT, {true, SCHEDULER_FLOOD}},
        {"<presence/>", XMPP_PRIORITY_FLOOD_COUNT, {true, SCHEDULER_PRESENCE}},
        {"<iq type='get'><ping xmlns='urn:xmpp:ping'/></iq>", 0, {false, SCHEDULER_CHAT}},
        {"<iq type='set' to='b@x/phone'/>", 0, {false, SCHEDULER_CHAT}},
        {"<iq type='get'><query xmlns='jabber:iq:roster'/></iq>", 0, {true, SCHEDULER_REQUEST}},
        {"<r xmlns='urn:xmpp:sm:3'/>", 0, {false, SCHEDULER_BACKGROUND}},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct arena arena = {0};
        struct xml_node *parent = NULL;
        assert_int_equal(xml_reader_fragment(span_text(rows[i].xml), SPAN("jabber:client"),
                                             &xml_reader_limits_standard, &arena, &parent),
                         0);
        const struct xmpp_priority found =
            xmpp_priority_of(xml_node_child(parent, NULL, NULL), rows[i].unfinished_count);
        arena_done(&arena);
        if (found.is_bulk != rows[i].priority.is_bulk || found.class != rows[i].priority.class)
            fail_msg("%s", rows[i].xml);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_bulk_elements_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
