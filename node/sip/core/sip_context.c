/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/core/sip_context.h"

#include "cluster/services/config/cluster_settings.h"
#include "replication/replica.h"
#include "replication/state/statedb_memo.h"

void sip_context_refresh(struct sip_context *context)
{
    const struct statedb_view *view = replica_view(context->replica);
    const uint64_t version = statedb_memo_version(view);
    if (version == context->settings_version)
        return;
    if (cluster_settings_load(context->settings, view) == 0)
        context->settings_version = version;
    else
        cluster_settings_get(context->settings, view);
}
