/* SPDX-License-Identifier: Apache-2.0 */
#include "node/node_store.h"

#include <unistd.h>

#include "base/sys/log.h"
#include "base/util/err.h"
#include "base/util/strbuf.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/presence_node.h"
#include "replication/replica.h"

void node_store_failed(int rc, const char *why, void *arg)
{
    (void)arg;
    log_error("store: failed, stopping the node immediately", LOG_STR("why", why), LOG_RC(rc));
    _exit(rc == ERR_CORRUPT || rc == ERR_FOREIGN ? PRESENCE_NODE_EXIT_STORE_DAMAGED
                                                 : PRESENCE_NODE_EXIT_STORE_FAILED);
}

int node_store_load_settings(struct replica *replica, struct strbuf *why)
{
    struct cluster_settings settings;
    const int rc = cluster_settings_load(&settings, replica_view(replica));
    if (rc < 0)
        strbuf_add_text(why, "the cluster settings cannot be read from the store");
    return rc;
}
