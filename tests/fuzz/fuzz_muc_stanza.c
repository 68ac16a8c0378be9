/* SPDX-License-Identifier: Apache-2.0 */
/* Any stanza as one to a room: bounds hold, nothing that only rooms say is left after
 * stripping, and an invitation is a message that the invited could send on. */
#include <assert.h>

#include "proto/xml/xml_reader.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/muc/muc_message.h"
#include "proto/xmpp/muc/muc_presence.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

enum { NOW_US = 1000000000 };

static void check_presence(struct arena *arena, const struct stanza *s)
{
    const struct muc_presence_join join = muc_presence_parse(s, arena, NOW_US);

    if (!join.is_joining)
        assert(span_is_none(join.password) && join.history.since_us == 0);
    (void)muc_presence_strip(s->node);
    assert(muc_presence_strip(s->node) == 0);
}

static void check_invite(struct arena *arena, const struct muc_message_user *person)
{
    struct stanza s;
    enum stanza_error_condition condition;
    struct muc_message again;
    struct xml_node *n =
        stanza_new(arena, STANZA_MESSAGE, STANZA_NORMAL, SPAN_NONE, SPAN_NONE, SPAN_NONE);

    muc_message_add_invite(arena, n, SPAN("r@c"), SPAN("i@d"), person, SPAN_NONE);
    xml_node_set(arena, n->first_child->first_child, "to", address_full(&person->address));
    assert(stanza_parse(n, &s, &condition) == 0 &&
           muc_message_parse(&s, arena, &again, &condition) == 0);
    assert(again.person_count == 1 &&
           span_equal(address_full(&again.users[0].address), address_full(&person->address)) &&
           span_equal(again.users[0].thread, person->thread));
}

static void check_message(struct arena *arena, const struct stanza *s)
{
    enum stanza_error_condition condition = STANZA_ERROR_CONDITIONS;
    struct muc_message m;

    if (muc_message_parse(s, arena, &m, &condition) < 0) {
        assert(condition < STANZA_ERROR_CONDITIONS);
        return;
    }
    const bool has_nick =
        m.kind == MUC_MESSAGE_GRANT_VOICE || m.kind == MUC_MESSAGE_REFUSE_VOICE;
    assert(m.person_count <= MUC_MESSAGE_USERS_MAX && has_nick == (m.nick.size > 0));
    for (size_t i = 0; m.kind == MUC_MESSAGE_INVITE && i < m.person_count; i++)
        check_invite(arena, &m.users[i]);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct arena arena = {0};
    struct xml_node *parent = NULL;
    if (size <= 8192 &&
        xml_reader_fragment(span_of(bytes, size), SPAN(XMPP_NS_CLIENT),
                            &xml_reader_limits_standard, &arena, &parent) == 0) {
        struct xml_node *n = xml_node_child(parent, NULL, NULL);
        for (; n; n = xml_node_next(n, NULL, NULL)) {
            struct stanza s;
            enum stanza_error_condition condition;
            if (stanza_parse(n, &s, &condition) != 0)
                continue;
            if (s.kind == STANZA_MESSAGE)
                check_message(&arena, &s);
            check_presence(&arena, &s);
        }
    }
    arena_done(&arena);
    return 0;
}
