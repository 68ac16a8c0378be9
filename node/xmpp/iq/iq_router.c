/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/iq_router.h"

#include "node/im/presence/detached_status.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/iq/iq_account.h"
#include "node/xmpp/iq/iq_blocking.h"
#include "node/xmpp/iq/iq_command.h"
#include "node/xmpp/iq/iq_device_password.h"
#include "node/xmpp/iq/iq_entity.h"
#include "node/xmpp/iq/iq_extdisco.h"
#include "node/xmpp/iq/iq_guest.h"
#include "node/xmpp/iq/iq_inbox.h"
#include "node/xmpp/iq/iq_last.h"
#include "node/xmpp/iq/iq_mam.h"
#include "node/xmpp/iq/iq_mam_prefs.h"
#include "node/xmpp/iq/iq_people.h"
#include "node/xmpp/iq/iq_privacy.h"
#include "node/xmpp/iq/iq_push.h"
#include "node/xmpp/iq/iq_report.h"
#include "node/xmpp/iq/iq_roster.h"
#include "node/xmpp/iq/iq_search.h"
#include "node/xmpp/pep/iq_pubsub.h"
#include "node/xmpp/pep/iq_storage.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "replication/read/read_conversation.h"
#include "replication/read/read_privacy.h"
#include "replication/read/read_wall.h"

/* The addressee of a request, and whether a guest may send it, or at least a get. */
enum iq_target { IQ_SERVER = 1, IQ_OWN = 2, IQ_OTHER = 4, IQ_GUEST = 8, IQ_GUEST_GET = 16 };

static const struct iq_handler {
    const char *name, *ns;
    unsigned targets; /* bit mask of enum iq_target */
    void (*handle)(struct xmpp_iq *iq, const struct xml_node *payload);
} iq_handlers[] = {
    {"query", XMPP_NS_ROSTER, IQ_OWN | IQ_OTHER | IQ_GUEST_GET, iq_roster_handle},
    {"query", XMPP_NS_DISCO_INFO, IQ_SERVER | IQ_OWN | IQ_OTHER | IQ_GUEST, iq_entity_disco},
    {"query", XMPP_NS_DISCO_ITEMS, IQ_SERVER | IQ_OWN | IQ_OTHER | IQ_GUEST, iq_entity_disco},
    {"ping", XMPP_NS_PING, IQ_SERVER | IQ_OWN | IQ_OTHER | IQ_GUEST, iq_entity_small},
    {"query", XMPP_NS_LAST, IQ_SERVER | IQ_OWN | IQ_OTHER, iq_last_handle},
    {"services", XMPP_NS_EXTDISCO, IQ_SERVER, iq_extdisco_handle},
    {"credentials", XMPP_NS_EXTDISCO, IQ_SERVER, iq_extdisco_handle},
    {"query", XMPP_NS_VERSION, IQ_SERVER | IQ_GUEST, iq_entity_small},
    {"time", XMPP_NS_TIME, IQ_SERVER | IQ_GUEST, iq_entity_small},
    {"session", XMPP_NS_SESSION, IQ_SERVER | IQ_OWN | IQ_GUEST, iq_entity_small},
    {"query", XMPP_NS_REGISTER, IQ_SERVER | IQ_OWN | IQ_GUEST, iq_account_handle},
    {"query", XMPP_NS_SEARCH, IQ_SERVER, iq_search_handle},
    {"command", XMPP_NS_COMMANDS, IQ_SERVER, iq_command_handle},
    {"enable", XMPP_NS_CARBONS, IQ_SERVER | IQ_OWN | IQ_GUEST, iq_entity_carbons},
    {"disable", XMPP_NS_CARBONS, IQ_SERVER | IQ_OWN | IQ_GUEST, iq_entity_carbons},
    {"enable", IQ_PUSH_NS, IQ_OWN | IQ_GUEST, iq_push_handle},
    {"disable", IQ_PUSH_NS, IQ_OWN | IQ_GUEST, iq_push_handle},
    {"blocklist", XMPP_NS_BLOCKING, IQ_SERVER | IQ_OWN | IQ_GUEST, iq_blocking_handle},
    {"block", XMPP_NS_BLOCKING, IQ_SERVER | IQ_OWN | IQ_GUEST, iq_blocking_handle},
    {"unblock", XMPP_NS_BLOCKING, IQ_SERVER | IQ_OWN | IQ_GUEST, iq_blocking_handle},
    {"report", XMPP_NS_REPORTING, IQ_OWN | IQ_GUEST, iq_report_handle},
    {"query", XMPP_NS_PRIVACY, IQ_SERVER | IQ_OWN, iq_privacy_handle},
    {"query", XMPP_NS_MAM, IQ_OWN | IQ_GUEST, iq_mam_query},
    {"metadata", XMPP_NS_MAM, IQ_OWN | IQ_GUEST, iq_mam_metadata},
    {"inbox", IQ_INBOX_NS, IQ_OWN | IQ_GUEST, iq_inbox_handle},
    {"announcements", READ_CONVERSATION_OPTIONS, IQ_OWN, iq_inbox_announcements},
    {"closing", DETACHED_STATUS_NS, IQ_OWN | IQ_GUEST, iq_entity_closing},
    {"people", IQ_PEOPLE_NS, IQ_OWN | IQ_GUEST, iq_people_handle},
    {"list", IQ_DEVICE_PASSWORD_NS, IQ_OWN, iq_device_password_handle},
    {"create", IQ_DEVICE_PASSWORD_NS, IQ_OWN, iq_device_password_handle},
    {"revoke", IQ_DEVICE_PASSWORD_NS, IQ_OWN, iq_device_password_handle},
    {NULL, XMPP_NS_GUEST, IQ_OWN | IQ_GUEST, iq_guest_handle},
    {"prefs", XMPP_NS_MAM, IQ_OWN | IQ_GUEST, iq_mam_prefs_handle},
    {"pubsub", XMPP_NS_PUBSUB, IQ_OWN | IQ_OTHER | IQ_GUEST, iq_pubsub_handle},
    {"pubsub", XMPP_NS_PUBSUB_OWNER, IQ_OWN | IQ_OTHER | IQ_GUEST, iq_pubsub_handle},
    {"vCard", XMPP_NS_VCARD, IQ_OWN | IQ_OTHER | IQ_GUEST_GET, iq_storage_vcard},
    {"query", XMPP_NS_PRIVATE, IQ_OWN | IQ_GUEST, iq_storage_private},
};

void iq_router_handle(struct xmpp_iq *iq)
{
    const struct xml_node *payload = stanza_payload(iq->stanza);
    const unsigned target = span_is_none(iq->to.local)                         ? IQ_SERVER
                            : span_equal(address_full(&iq->to), iq->requester) ? IQ_OWN
                                                                               : IQ_OTHER;
    if (target == IQ_OTHER &&
        read_wall_separates(xmpp_iq_view(iq), iq->requester, address_bare(&iq->to))) {
        xmpp_iq_fail_walled(iq);
        return;
    }
    /* The handlers apply a mere block list themselves. */
    const bool is_denied =
        target == IQ_OTHER &&
        read_privacy_stored_blocks(xmpp_iq_view(iq), address_bare(&iq->to), READ_PRIVACY_IQ,
                                   iq->xmpp ? session_info_address(iq->xmpp->session)
                                            : iq->stanza->from) != 0;

    const unsigned senders = !xmpp_iq_is_of_guest(iq)         ? target
                             : iq->stanza->type == STANZA_GET ? IQ_GUEST | IQ_GUEST_GET
                                                              : IQ_GUEST;

    for (size_t i = 0; payload && !is_denied && i < COUNT_OF(iq_handlers); i++) {
        const struct iq_handler *h = &iq_handlers[i];
        if ((h->targets & target) && (h->targets & senders) &&
            xml_node_is(payload, h->name, h->ns)) {
            h->handle(iq, payload);
            return;
        }
    }
    xmpp_iq_fail(iq, STANZA_ERROR_SERVICE_UNAVAILABLE);
}
