/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/core/sip_grant.h"

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "node/im/record/record_table.h"
#include "node/sip/core/sip_context.h"
#include "node/sip/core/sip_incoming.h"
#include "replication/replica.h"

struct grant_stamp sip_grant_stamp(const struct sip_incoming *request, struct span user)
{
    struct replica *replica = request->context->replica;
    struct grant_stamp stamp = grant_stamp_now(replica_view(replica), user);
    stamp.device_password = request->device_password;
    stamp.device_index = stamp.device_password ? replica_applied(replica) : 0;
    return stamp;
}

bool sip_grant_has_ended(const struct sip_context *context, struct span user,
                         struct grant_stamp stamp, struct span binding_id)
{
    CLEANUP(strbuf_done) struct strbuf resource = {0};
    const struct statedb_view *view = replica_view(context->replica);
    struct grant grant = {.kind = GRANT_SIP, .user = user, .stamp = stamp};
    if (binding_id.size)
        strbuf_printf(&resource, GRANT_SIP_RESOURCE_PREFIX "%.*s", SPAN_ARG(binding_id));
    grant.client = resource.data;
    /* A dialog's subscriber need not be a local user. */
    if (!binding_id.size && !stamp.credentials_index &&
        !grant_stamp_now(view, user).credentials_index)
        return false;
    return grant_has_ended(view, replica_applied(context->replica), &grant);
}
