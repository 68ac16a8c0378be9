/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/core/sip_context.h"

#include "base/util/hashmap.h"
#include "cluster/services/config/cluster_settings.h"
#include "replication/read/read.h"
#include "replication/replica.h"

static bool context_hash_setting(struct span name, const Store__SettingRow *row, void *arg)
{
    uint64_t *hash = arg;
    *hash = (*hash * 31 + hashmap_hash(name)) * 31 + hashmap_hash(span_text(row->value));
    return true;
}

void sip_context_refresh(struct sip_context *context)
{
    const uint64_t index = replica_applied(context->replica);
    uint64_t hash = 0;
    if (index == context->settings_index ||
        read_settings(replica_view(context->replica), context_hash_setting, &hash) < 0)
        return;
    context->settings_index = index;
    if (hash != context->settings_hash &&
        cluster_settings_load(context->settings, replica_view(context->replica)) == 0)
        context->settings_hash = hash;
}
