/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/presence/sip_presentity.h"

#include "cluster/services/telephony/phone/phone_users.h"
#include "node/im/hub/watcher.h"
#include "node/sip/core/sip_home.h"
#include "node/sip/core/sip_target.h"
#include "proto/auth/address.h"
#include "proto/sip/sip_address.h"
#include "replication/replica.h"

static bool sip_presentity_find_number(struct sip_incoming *request,
                                       const struct sip_msg_uri *uri,
                                       struct sip_presentity *found)
{
    struct arena *arena = &request->arena;
    struct directory_home home;
    struct span number;
    if (!sip_target_is_own_host(request, address_domain_of(found->address)) ||
        sip_address_unescape(uri->user, arena, &number) < 0)
        return false;
    const struct phone_users_number line =
        phone_users_of_number(request->context->users,
                              request->is_gateway ? request->trunk.ptr : NULL, number, arena);
    if (line.count > 0) {
        *found = (struct sip_presentity){.address = span_text(line.addresses[0]),
                                         .line = span_text(line.number),
                                         .is_local = true};
    } else if ((!found->home.peer || request->is_gateway) &&
               directory_home_of_number(replica_view(request->context->replica), number, arena,
                                        &home) == DIRECTORY_HOME_PEER) {
        found->home = home;
        found->address = span_text(found->home.address);
        found->line = directory_home_digits(number, arena);
    }
    return found->line.size > 0;
}

struct sip_presentity sip_presentity_find(struct sip_incoming *request,
                                          const struct sip_msg_uri *uri)
{
    const struct sip_presentity nobody = {.address = SPAN(""), .line = SPAN("")};
    const bool is_lamp = span_is(request->message->event, "dialog");
    struct sip_presentity found = nobody;
    struct span number;
    const enum sip_target_kind kind =
        sip_target_find_line(request, uri, false, &found.address, &number);
    if (kind == SIP_TARGET_INVALID)
        return nobody;
    found.is_local = kind == SIP_TARGET_USER;
    if (!found.is_local)
        (void)sip_home_find(request, uri, &found.home);
    if (is_lamp && (!found.is_local || number.size) &&
        sip_presentity_find_number(request, uri, &found))
        return found;
    if (found.home.peer)
        found.address = span_text(found.home.address);
    return found.is_local || found.home.peer ||
                   (!is_lamp && watcher_is_remote(request->context->hub, found.address))
               ? found
               : nobody;
}
