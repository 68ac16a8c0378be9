/* SPDX-License-Identifier: Apache-2.0 */
/* The kinds of objects of the Intercluster Lookup Service (ids 170 to 179). */
#pragma once

#include "presenced/admin/v1/ils_admin.pb-c.h"
#include "proto/rpc/object/object_kind.h"

enum {
    KINDS_ILS_CONFIG = 170,
    KINDS_ILS_CLUSTER = 171,
    KINDS_ILS_PAGE = 172,
    KINDS_ILS_NODE = 173,
    KINDS_ILS_REMOTE = 174,
};

extern const struct object_kind kinds_ils_config, kinds_ils_cluster, kinds_ils_page,
    kinds_ils_node, kinds_ils_remote;
extern const struct object_kind_table kinds_ils_table;
