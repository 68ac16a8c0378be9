/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/core/server_info.h"

#include <assert.h>

#include "admin/core/admin_settings.h"
#include "base/net/network.h"
#include "base/util/cleanup.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/disco.h"
#include "proto/xmpp/ext/caps.h"

static const char *const server_info_fields[ADMIN_SETTINGS_CONTACTS] = {
    [ADMIN_SETTINGS_CONTACT_ABUSE] = "abuse-addresses",
    [ADMIN_SETTINGS_CONTACT_ADMIN] = "admin-addresses",
    [ADMIN_SETTINGS_CONTACT_FEEDBACK] = "feedback-addresses",
    [ADMIN_SETTINGS_CONTACT_SALES] = "sales-addresses",
    [ADMIN_SETTINGS_CONTACT_SECURITY] = "security-addresses",
    [ADMIN_SETTINGS_CONTACT_STATUS] = "status-addresses",
    [ADMIN_SETTINGS_CONTACT_SUPPORT] = "support-addresses",
};

/* The first address makes the field. */
static void server_info_add(struct arena *arena, struct xml_node *form, const char *var,
                            struct span addresses)
{
    struct xml_node *field = NULL;

    for (struct span next = network_next(&addresses); next.size;
         next = network_next(&addresses)) {
        if (span_index(next, '<') < next.size)
            continue; /* no URI has one, and the hash would be none */
        if (field)
            xml_node_add_leaf(arena, field, "value", next);
        else
            field = dataform_add_field(arena, form, var, "list-multi", next);
    }
}

struct xml_node *server_info(const struct statedb_view *view, struct arena *arena,
                             struct span node)
{
    struct admin_settings settings;
    struct xml_node *query = disco_info(arena, &disco_server, node);
    struct xml_node *form =
        dataform_new(arena, "result", "http://jabber.org/network/serverinfo");

    (void)admin_settings_load(&settings, view); /* what is unreadable: default */
    for (int i = 0; i < ADMIN_SETTINGS_CONTACTS; i++)
        server_info_add(arena, form, server_info_fields[i],
                        arena_copy(arena, span_text(settings.contacts[i])));
    if (xml_node_child_count(form) > 1) /* beside FORM_TYPE */
        xml_node_add(query, form);
    return query;
}

void server_info_ver(const struct statedb_view *view, struct strbuf *ver)
{
    CLEANUP(arena_done) struct arena arena = {0};

    strbuf_clear(ver);
    const bool is_made =
        caps_ver(server_info(view, &arena, SPAN_NONE), SPAN("sha-1"), &arena, ver);
    assert(is_made); /* no list of ours has anything twice */
    (void)is_made;
}
