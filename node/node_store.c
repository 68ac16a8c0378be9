/* SPDX-License-Identifier: Apache-2.0 */
#include "node/node_store.h"

#include <unistd.h>

#include "base/sys/log.h"
#include "base/util/err.h"
#include "base/util/strbuf.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/im/spool/spool_file.h"
#include "node/presence_node.h"
#include "replication/replica.h"

void node_store_report_spool(int rc, const char *data_dir)
{
    const size_t count = rc == ERR_REMOVED ? spool_file_count(data_dir) : 0;
    if (count > 0)
        log_error("node: its spool has messages that the cluster may lack",
                  LOG_U64("messages", count), LOG_STR("data_dir", data_dir),
                  LOG_STR("hint", "keep the file `spool` when you empty data_dir; the node "
                                  "delivers them after it has joined again"));
}

bool node_store_is_unusable(int rc)
{
    return rc == ERR_CORRUPT || rc == ERR_FOREIGN || rc == ERR_REMOVED;
}

void node_store_failed(int rc, const char *why, const char *data_dir)
{
    log_error("store: failed, stopping the node immediately", LOG_STR("why", why), LOG_RC(rc));
    node_store_report_spool(rc, data_dir);
    _exit(node_store_is_unusable(rc) ? PRESENCE_NODE_EXIT_STORE_DAMAGED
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
