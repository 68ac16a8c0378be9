/* SPDX-License-Identifier: Apache-2.0 */
/* The kinds of objects of the Intercluster Lookup Service (ids 170 to 179). */
#pragma once

#include "presenced/admin/v1/ils_admin.pb-c.h"
#include "presenced/peering/v1/ils.pb-c.h"
#include "proto/rpc/object/object_kind.h"

enum {
    KINDS_ILS_CONFIG = 170,
    KINDS_ILS_CLUSTER = 171,
    KINDS_ILS_PAGE = 172,
    KINDS_ILS_NODE = 173,
    KINDS_ILS_REMOTE = 174,
};

OBJECT_KIND_DECLARE(kinds_ils_config, Admin__IlsConfig);
OBJECT_KIND_DECLARE(kinds_ils_cluster, Peering__IlsCluster);
OBJECT_KIND_DECLARE(kinds_ils_page, Peering__IlsPage);
OBJECT_KIND_DECLARE(kinds_ils_node, Peering__IlsNode);
OBJECT_KIND_DECLARE(kinds_ils_remote, Admin__RemoteCluster);
extern const struct object_kind_table kinds_ils_table;
