/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/iq_extdisco.h"

#include <openssl/crypto.h>

#include "base/net/cidr.h"
#include "base/sys/monoclock.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/extdisco.h"

static struct xml_node *services_answer(const struct xmpp_iq *iq,
                                        const struct cluster_settings *settings,
                                        const struct turn_server *wanted, const char *name)
{
    struct xml_node *answer = xml_node_new(iq->arena, name, XMPP_NS_EXTDISCO);
    struct span list = arena_copy(iq->arena, span_text(settings->calls_services));
    struct turn_server_credentials credentials;

    turn_server_make_credentials(span_text(settings->calls_secret), iq->requester,
                                 wallclock_us() + settings->turn_credential_lifetime_ms * 1000,
                                 &credentials);
    for (struct span next = cidr_next(&list); next.size; next = cidr_next(&list)) {
        struct turn_server s;
        if (turn_server_parse(next, &s) < 0 || !extdisco_is_wanted(&s, wanted))
            continue;
        const bool has_credentials = turn_server_is_restricted(&s) && *settings->calls_secret;
        extdisco_add(iq->arena, answer, &s, has_credentials ? &credentials : NULL);
    }
    OPENSSL_cleanse(&credentials, sizeof(credentials));
    return answer;
}

void iq_extdisco_handle(struct xmpp_iq *iq, const struct xml_node *payload)
{
    struct cluster_settings settings;
    struct turn_server wanted;
    const enum extdisco_request request = extdisco_parse(payload, &wanted);

    if (iq->stanza->type != STANZA_GET || request == EXTDISCO_NONE) {
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
        return;
    }
    cluster_settings_get(&settings, xmpp_iq_view(iq));
    const bool is_all = request == EXTDISCO_SERVICES;
    struct xml_node *answer =
        services_answer(iq, &settings, &wanted, is_all ? "services" : "credentials");
    OPENSSL_cleanse(settings.calls_secret, sizeof(settings.calls_secret));
    if (is_all)
        xml_node_set(iq->arena, answer, "type", wanted.type);
    if (is_all || answer->first_child)
        xmpp_iq_result(iq, answer);
    else
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
}
