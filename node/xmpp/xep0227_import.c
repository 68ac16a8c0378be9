/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/xep0227_import.h"

#include "node/xmpp/import/import_account.h"
#include "node/xmpp/import/import_items.h"
#include "node/xmpp/import/import_messages.h"
#include "node/xmpp/import/import_roster.h"
#include "proto/xml/xml_reader.h"
#include "proto/xmpp/core/xmpp_ns.h"

enum { IN_NODES_MAX = 1 << 20 }; /* XML nodes per piece */

static const struct in_element {
    const char *name, *ns; /* ns NULL: any */
    void (*take)(struct xep0227_import *in, const struct xml_node *n);
} in_elements[] = {
    {"query", XMPP_NS_ROSTER, import_roster_items},
    {"presence", NULL, import_roster_request},
    {"blocklist", XMPP_NS_BLOCKING, import_roster_blocks},
    {"query", XMPP_NS_PRIVACY, import_roster_privacy},
    {"vCard", XMPP_NS_VCARD, import_items_vcard},
    {"query", XMPP_NS_PRIVATE, import_items_private},
    {"pubsub", XMPP_NS_PUBSUB_OWNER, import_items_nodes},
    {"pubsub", XMPP_NS_PUBSUB, import_items_published},
    {"offline-messages", NULL, import_messages_offline},
    {"archive", XMPP_NS_PORTABLE_MAM, import_messages_archive},
    {"scram-credentials", XMPP_NS_PORTABLE_SCRAM, NULL}, /* see import_account_read() */
    {"account", IMPORT_ACCOUNT_NS, NULL},
};

int xep0227_import_read(struct xep0227_import *in, struct span xml)
{
    struct xml_reader_limits limits = xml_reader_limits_rewritten(xml.size);
    struct xml_node *parent = NULL;

    limits.node_count = IN_NODES_MAX;
    const int rc =
        xml_reader_fragment(xml, SPAN(XMPP_NS_PORTABLE), &limits, in->arena, &parent);
    if (rc < 0)
        return rc;
    import_account_read(in, parent);
    for (const struct xml_node *n = xml_node_child(parent, NULL, NULL); n;
         n = xml_node_next(n, NULL, NULL)) {
        size_t i = 0;
        const size_t count = COUNT_OF(in_elements);
        while (i < count && !xml_node_is(n, in_elements[i].name, in_elements[i].ns))
            i++;
        if (i == count)
            import_output_refuse(in, n, "unknown element");
        else if (in_elements[i].take)
            in_elements[i].take(in, n);
    }
    hashmap_done(&in->seen);
    return 0;
}
