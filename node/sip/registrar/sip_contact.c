/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/registrar/sip_contact.h"

#include "node/sip/registrar/sip_bindings.h"
#include "proto/auth/sip_digest.h"
#include "proto/sip/sip_address.h"
#include "proto/sip/sip_text.h"

static bool contact_is_private(struct span host)
{
    struct span networks =
        SPAN("10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 100.64.0.0/10 192.0.0.0/29 fc00::/7");
    struct sip_hop hop;
    struct cidr network;
    if (!sip_hop_set_address(&hop, host))
        return false;
    for (struct span text; (text = cidr_next(&networks)).ptr;)
        if (cidr_parse(text, &network) == 0 && cidr_has(&network, hop.address))
            return true;
    return false;
}

static bool contact_names(struct sip_incoming *request, const struct sip_msg_contact *contact,
                          const struct sip_bindings_value *binding)
{
    struct sip_msg_uri uri;
    if (sip_text_param(binding->params, "+sip.instance").size ||
        sip_msg_uri_parse(binding->contact, &request->arena, &uri) < 0 ||
        !sip_address_is_equivalent(&uri, &contact->uri))
        return false;
    return binding->is_from_trunk || span_equal(binding->call_id, request->message->call_id) ||
           memcmp(binding->flow.address, request->source.address, CIDR_ADDRESS_SIZE) == 0 ||
           !contact_is_private(uri.host);
}

void sip_contact_id(struct sip_incoming *request, struct span user,
                    const struct sip_msg_contact *contact, char ret_id[SIP_CONTACT_ID_SIZE])
{
    char hex[SIP_DIGEST_HEX_MAX];
    const struct sip_registrar *registrar = request->context->registrar;
    const struct span instance = sip_text_param(contact->params, "+sip.instance");
    for (const struct sip_bindings_entry *e = sip_bindings_of(registrar, user);
         e && !instance.size; e = e->next) {
        const struct sip_bindings_value binding = sip_bindings_read(e->record);
        if (e->record->key.size == SIP_CONTACT_ID_SIZE &&
            contact_names(request, contact, &binding)) {
            memcpy(ret_id, e->record->key.ptr, SIP_CONTACT_ID_SIZE);
            return;
        }
    }
    sip_digest_ha1(SIP_DIGEST_SHA256, user, SPAN(""),
                   instance.size ? instance : contact->uri.text, hex);
    if (!instance.size &&
        record_table_find(registrar->table, span_of(hex, SIP_CONTACT_ID_SIZE)))
        sip_digest_ha1(SIP_DIGEST_SHA256, user, request->message->call_id, contact->uri.text,
                       hex);
    memcpy(ret_id, hex, SIP_CONTACT_ID_SIZE);
}
