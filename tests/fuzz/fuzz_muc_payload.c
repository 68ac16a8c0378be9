/* SPDX-License-Identifier: Apache-2.0 */
/* Any element as a request to a room: bounds hold, and what was read is read the same from the
 * answer that we make of it. */
#include <assert.h>

#include "proto/xml/xml_reader.h"
#include "proto/xmpp/muc/channel_search.h"
#include "proto/xmpp/muc/muc_admin.h"
#include "proto/xmpp/muc/muc_moderate.h"
#include "proto/xmpp/muc/muc_owner.h"
#include "proto/xmpp/muc/muc_register.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

/* A list of these items is read again as them. */
static void check_items(struct arena *arena, const struct muc_admin *admin, bool is_set)
{
    enum stanza_error_condition condition;
    struct muc_admin again;
    struct xml_node *query = muc_admin_list(arena);

    for (size_t i = 0; i < admin->item_count; i++)
        muc_admin_add(arena, query, &admin->items[i]);
    const int rc = muc_admin_parse(query, is_set, arena, &again, &condition);
    assert(rc == 0 && again.item_count == admin->item_count);
    for (size_t i = 0; i < admin->item_count; i++)
        assert(span_equal(again.items[i].address, admin->items[i].address) &&
               span_equal(again.items[i].nick, admin->items[i].nick));
}

static void check_admin(struct arena *arena, const struct xml_node *n, bool is_set)
{
    enum stanza_error_condition condition = STANZA_ERROR_CONDITIONS;
    struct muc_admin admin = {0};
    const int rc = muc_admin_parse(n, is_set, arena, &admin, &condition);

    assert((rc == 0) == (condition == STANZA_ERROR_CONDITIONS));
    assert(admin.item_count <= MUC_ADMIN_ITEMS_MAX);
    if (rc == 0)
        check_items(arena, &admin, is_set);
}

static void check_room_config(struct arena *arena, const struct muc_config *c)
{
    const unsigned offered = c->fields & ~(unsigned)MUC_CONFIG_HAS_IS_LOGGED;
    struct muc_config whole = *c, again;
    whole.fields = 0; /* the form leaves nothing out */
    const int rc = muc_config_parse(muc_config_form(arena, &whole), arena, &again);

    /* Only a form that left out the password may ask for one and have none. */
    if (c->is_protected && c->password.size == 0) {
        assert(rc < 0);
        return;
    }
    assert(rc == 0 && (again.fields & offered) == offered);
    assert(span_equal(again.name, c->name) && again.privacy == c->privacy &&
           again.occupants_max == c->occupants_max && again.owners.count == c->owners.count);
}

static void check_owner(struct arena *arena, const struct xml_node *n, bool is_set)
{
    enum stanza_error_condition condition = STANZA_ERROR_CONDITIONS;
    struct muc_owner owner;

    if (muc_owner_parse(n, is_set, arena, &owner, &condition) < 0)
        assert(condition < STANZA_ERROR_CONDITIONS);
    else if (owner.kind == MUC_OWNER_CONFIGURE)
        check_room_config(arena, &owner.config);
}

static void check_register(struct arena *arena, const struct xml_node *n, bool is_set)
{
    enum stanza_error_condition condition = STANZA_ERROR_CONDITIONS;
    struct muc_register r;

    if (muc_register_parse(n, is_set, arena, &r, &condition) < 0)
        assert(condition < STANZA_ERROR_CONDITIONS);
    else
        assert((r.kind == MUC_REGISTER_NICK) == (r.nick.size > 0));
}

static void check_moderate(struct arena *arena, struct xml_node *n)
{
    struct muc_moderate m;

    if (muc_moderate_parse(n, arena, &m) == 0) {
        const struct muc_moderate_by by = {SPAN("r@c/n"), SPAN("id")};
        muc_moderate_add_tombstone(arena, n, &m, &by, 0);
        assert(m.id.size > 0);
    }
}

static void check_search(struct arena *arena, const struct xml_node *n)
{
    struct channel_search search;

    if (channel_search_parse(n, arena, &search) || search.is_form_request)
        return;
    const struct channel_search_item item = {.address = n->name, .name = n->ns};
    if (channel_search_matches(&search, &item))
        assert(search.wants_rooms && search.users_min == 0);
}

static void check_words(struct span name)
{
    enum muc_affiliation affiliation;
    enum muc_role role;

    if (muc_affiliation_parse(name, &affiliation))
        assert(span_is(name, muc_affiliation_name(affiliation)));
    if (muc_role_parse(name, &role))
        assert(span_is(name, muc_role_name(role)));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct arena arena = {0};
    struct xml_node *parent = NULL;
    if (size <= 8192 &&
        xml_reader_fragment(span_of(bytes, size), SPAN("http://jabber.org/protocol/muc#owner"),
                            &xml_reader_limits_standard, &arena, &parent) == 0) {
        struct xml_node *n = xml_node_child(parent, NULL, NULL);
        for (; n; n = xml_node_next(n, NULL, NULL)) {
            for (int is_set = 0; is_set <= 1; is_set++) {
                check_admin(&arena, n, is_set);
                check_owner(&arena, n, is_set);
                check_register(&arena, n, is_set);
            }
            check_moderate(&arena, n);
            check_search(&arena, n);
            check_words(n->name);
        }
    }
    arena_done(&arena);
    return 0;
}
