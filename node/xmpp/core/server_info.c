/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/core/server_info.h"

#include <assert.h>

#include "base/net/cidr.h"
#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/disco.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/caps.h"

static const char *const server_info_fields[CLUSTER_SETTINGS_CONTACTS] = {
    [CLUSTER_SETTINGS_CONTACT_ABUSE] = "abuse-addresses",
    [CLUSTER_SETTINGS_CONTACT_ADMIN] = "admin-addresses",
    [CLUSTER_SETTINGS_CONTACT_FEEDBACK] = "feedback-addresses",
    [CLUSTER_SETTINGS_CONTACT_SALES] = "sales-addresses",
    [CLUSTER_SETTINGS_CONTACT_SECURITY] = "security-addresses",
    [CLUSTER_SETTINGS_CONTACT_STATUS] = "status-addresses",
    [CLUSTER_SETTINGS_CONTACT_SUPPORT] = "support-addresses",
};

/* Adds a field with the addresses, or nothing if there are none. */
static void server_info_add(struct arena *arena, struct xml_node *form, const char *var,
                            struct span addresses)
{
    struct xml_node *field = NULL;

    for (struct span next = cidr_next(&addresses); next.size; next = cidr_next(&addresses)) {
        if (span_index(next, '<') < next.size)
            continue; /* invalid in a URI, and would make the caps hash ambiguous */
        if (field)
            xml_node_add_leaf(arena, field, "value", next);
        else
            field = dataform_add_field(arena, form, var, "list-multi", next);
    }
}

struct xml_node *server_info(const struct statedb_view *view, struct arena *arena,
                             struct span node)
{
    struct cluster_settings settings;
    struct xml_node *query = disco_info(arena, &disco_server, node);
    struct xml_node *form =
        dataform_new(arena, "result", "http://jabber.org/network/serverinfo");

    cluster_settings_get(&settings, view);
    if (settings.has_temporary_presence)
        xml_node_set(arena, xml_node_add_new(arena, query, "feature", XMPP_NS_DISCO_INFO),
                     "var", SPAN(XMPP_NS_TEMP_PRESENCE));
    for (int i = 0; i < CLUSTER_SETTINGS_CONTACTS; i++)
        server_info_add(arena, form, server_info_fields[i],
                        arena_copy(arena, span_text(settings.contacts[i])));
    if (xml_node_child_count(form) > 1) /* more than FORM_TYPE */
        xml_node_add(query, form);
    return query;
}

void server_info_ver(const struct statedb_view *view, struct strbuf *ver)
{
    CLEANUP(arena_done) struct arena arena = {0};

    strbuf_clear(ver);
    const bool is_made =
        caps_ver(server_info(view, &arena, SPAN_NONE), SPAN("sha-1"), &arena, ver);
    assert(is_made); /* our lists have no duplicates */
    (void)is_made;
}
