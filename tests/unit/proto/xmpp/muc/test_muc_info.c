/* SPDX-License-Identifier: Apache-2.0 */
/* muc_info: what a room says it is. */
#include "tests/support/xml_text.h"

#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/muc/muc_info.h"

static bool has_feature(const struct xml_node *query, const char *feature)
{
    const struct xml_node *n = xml_node_child(query, "feature", NULL);
    while (n && !span_is(xml_node_attr(n, "var"), feature))
        n = xml_node_next(n, "feature", NULL);
    return n != NULL;
}

static void describes_a_room(void **state)
{
    (void)state;
    struct arena a = {0};
    const struct muc_config closed = {
        .is_members_only = true, .is_protected = true, .is_archived = true};
    const struct muc_config open = {.is_public = true, .is_persistent = true};
    const struct muc_info one = {
        .config = &closed, .name = SPAN("Heath"), .occupant_count = 3, .history_max = 20};
    const struct muc_info other = {.config = &open, .name = SPAN("r"), .subject = SPAN("fire")};

    const struct xml_node *query = muc_info_room(&a, &one);
    const struct xml_node *form = dataform_find(query);
    assert_true(span_is(xml_node_attr(query->first_child, "name"), "Heath"));
    assert_true(has_feature(query, "muc_membersonly") && has_feature(query, "muc_hidden") &&
                has_feature(query, "muc_passwordprotected") &&
                has_feature(query, "urn:xmpp:mam:2"));
    assert_true(
        span_is(dataform_value(dataform_field(form, "muc#roominfo_occupants"), &a), "3"));
    assert_null(dataform_field(form, "muc#roominfo_subject"));

    query = muc_info_room(&a, &other);
    form = dataform_find(query);
    assert_true(has_feature(query, "muc_open") && has_feature(query, "muc_public") &&
                has_feature(query, "muc_persistent") && !has_feature(query, "urn:xmpp:mam:2"));
    assert_true(
        span_is(dataform_value(dataform_field(form, "muc#roominfo_subject"), &a), "fire"));
    arena_done(&a);
}

static void tells_reserved_nicks(void **state)
{
    (void)state;
    struct arena a = {0};
    xml_text_assert(muc_info_nick(&a, SPAN("n")),
                    "<query xmlns='http://jabber.org/protocol/disco#info' "
                    "node='x-roomuser-item'><identity category='conference' type='text' "
                    "name='n'/></query>");
    assert_null(muc_info_nick(&a, SPAN_NONE)->first_child);
    arena_done(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(describes_a_room),
        cmocka_unit_test(tells_reserved_nicks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
