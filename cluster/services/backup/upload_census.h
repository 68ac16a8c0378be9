/* SPDX-License-Identifier: Apache-2.0 */
/* Which node has which uploaded file, for one of the 256 folders (file_store.h) at a time.
 *
 * Threads: one that runs no loop. Listing blocks. */
#pragma once

#include "cluster/ha/cluster_status.h"
#include "cluster/transfer/file_store.h"

struct services_context;

struct upload_census_node {
    uint64_t id;
    char name[CLUSTER_NAME_SIZE];
    char site[CLUSTER_SITE_SIZE];
    bool is_missing; /* it is unreachable, or could not list the folder */
    bool is_down;    /* the cluster has failed it over */
};

struct upload_census_copy {
    char id[FILE_STORE_ID_SIZE + 1];
    uint8_t node; /* position in nodes */
    uint64_t size;
};

struct upload_census {
    const struct services_context *services;
    struct upload_census_node nodes[CLUSTER_NODES_MAX + 1]; /* the full ones; this one first */
    size_t node_count;
    struct upload_census_copy *copies; /* by id, then by node */
    size_t count;
};

/* Finds the nodes. Does not block. Any thread. */
void upload_census_init(struct upload_census *c, const struct services_context *services);
void upload_census_done(struct upload_census *c);

/* Replaces the copies with those of the nodes that are not missing. */
void upload_census_list(struct upload_census *c, unsigned folder);

/* The number of copies of the file whose first copy is at this position. */
size_t upload_census_group(const struct upload_census *c, size_t first);
