/* SPDX-License-Identifier: Apache-2.0 */
/* Which node has which uploaded file, for one of the 256 folders (file_store.h) at a time.
 *
 * Threads: one that runs no loop. Listing and reading block. */
#pragma once

#include "cluster/ha/cluster_status.h"
#include "cluster/transfer/file_store.h"

struct services_context;

struct upload_census_node {
    uint64_t id;
    char name[CLUSTER_NAME_SIZE];
    char site[CLUSTER_SITE_SIZE];
    bool is_missing;                 /* it is unreachable, or could not list the folder */
    bool is_down;                    /* the cluster has failed it over */
    enum file_store_listing listing; /* all, unless the caller changes it */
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

/* Appends the next verified bytes of one node's copy of a file. Errors: see file_remote.h. */
int upload_census_read(const struct upload_census *c, size_t node, const char *id,
                       uint64_t offset, struct file_store_label *ret_label,
                       struct strbuf *ret_bytes);

/* The same for the file as it is stored: its label, then its content. offset: 0, or the end of
 * the previous bytes. ret_bytes must be empty. */
int upload_census_read_stored(const struct upload_census *c, size_t node, const char *id,
                              uint64_t offset, struct file_store_label *ret_label,
                              struct strbuf *ret_bytes);

/* Whether the cluster may have files that only a missing node could list. */
bool upload_census_has_slots(const struct upload_census *c);

/* The position of the node with this name, or node_count. */
size_t upload_census_find(const struct upload_census *c, const char *name);

/* The number of copies of the file whose first copy is at this position. */
size_t upload_census_group(const struct upload_census *c, size_t first);
