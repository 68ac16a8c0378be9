/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/backup/upload_census.h"

#include <stdio.h>

#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/cluster.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/transfer/file_label.h"
#include "cluster/transfer/file_remote.h"
#include "replication/read/read_node.h"
#include "replication/read/read_upload.h"
#include "replication/replica.h"

/* links is NULL just after the start. */
static bool census_add_node(struct upload_census *c, const struct cluster_nodes *links,
                            uint64_t self, const Store__NodeRow *row)
{
    if (row->node_id == self)
        (void)snprintf(c->nodes[0].site, CLUSTER_SITE_SIZE, "%s", row->site);
    if (row->node_id == self || row->is_removed || row->role == STORE__NODE_ROLE__NODE_WITNESS)
        return true;
    struct upload_census_node *node = &c->nodes[c->node_count++];
    *node = (struct upload_census_node){
        .id = row->node_id, .is_missing = true, .is_down = row->is_down};
    (void)snprintf(node->name, sizeof(node->name), "%s", row->name);
    (void)snprintf(node->site, sizeof(node->site), "%s", row->site);
    for (size_t i = 0; links && i < links->count; i++)
        if (links->nodes[i].id == node->id)
            node->is_missing = !links->nodes[i].is_up;
    return c->node_count <= CLUSTER_NODES_MAX;
}

void upload_census_init(struct upload_census *c, const struct services_context *services)
{
    CLEANUP(cluster_nodes_release)
    struct cluster_nodes *links = cluster_nodes(services->cluster);
    struct replica_status status;
    replica_status(services->replica, &status);
    *c = (struct upload_census){.services = services, .node_count = 1};
    (void)snprintf(c->nodes[0].name, sizeof(c->nodes[0].name), "%s", services->node->name);
    READ_EACH (read_node_table, it, replica_view(services->replica), NULL)
        if (!census_add_node(c, links, status.node_id, it.row))
            break;
}

void upload_census_done(struct upload_census *c)
{
    free(STEAL(c->copies));
    c->count = 0;
}

static void census_add(struct upload_census *c, size_t node, const struct strbuf *entries)
{
    const size_t count = entries->size / FILE_STORE_ENTRY_SIZE;
    c->copies = mem_resized(c->copies, c->count + count, sizeof(*c->copies));
    for (size_t i = 0; i < count; i++) {
        const char *entry = entries->data + i * FILE_STORE_ENTRY_SIZE;
        struct cursor size = cursor_of(entry + FILE_STORE_ID_SIZE, sizeof(uint64_t));
        struct upload_census_copy copy = {.node = (uint8_t)node};
        memcpy(copy.id, entry, FILE_STORE_ID_SIZE);
        copy.size = (uint64_t)cursor_u32be(&size) << 32U;
        copy.size |= cursor_u32be(&size);
        c->copies[c->count++] = copy;
    }
}

static int census_compare(const void *a, const void *b)
{
    const struct upload_census_copy *x = a, *y = b;
    const int order = strcmp(x->id, y->id);
    return order ? order : x->node - y->node;
}

void upload_census_list(struct upload_census *c, unsigned folder)
{
    c->count = 0;
    for (size_t i = 0; i < c->node_count; i++) {
        CLEANUP(strbuf_done) struct strbuf entries = {0};
        if (c->nodes[i].is_missing)
            continue;
        const int rc =
            i == 0 ? file_store_list(c->services->node->data_dir, folder, c->nodes[i].listing,
                                     &entries)
                   : file_remote_list(cluster_files(c->services->cluster), c->nodes[i].id,
                                      folder, c->nodes[i].listing, &entries);
        c->nodes[i].is_missing = rc < 0;
        census_add(c, i, &entries);
    }
    if (c->count > 0)
        qsort(c->copies, c->count, sizeof(*c->copies), census_compare);
}

int upload_census_read(const struct upload_census *c, size_t node, const char *id,
                       uint64_t offset, struct file_store_label *ret_label,
                       struct strbuf *ret_bytes)
{
    const char *data_dir = c->services->node->data_dir;
    CLEANUP(cleanup_close) int fd = -1;
    if (node > 0)
        return c->nodes[node].is_missing
                   ? ERR_CLOSED
                   : file_remote_read(cluster_files(c->services->cluster), c->nodes[node].id,
                                      id, offset, ret_label, ret_bytes);
    const int rc = file_store_open(data_dir, span_text(id), ret_label, &fd);
    if (rc < 0)
        return rc;
    const long size = file_store_read(data_dir, span_text(id), fd, offset,
                                      strbuf_reserve(ret_bytes, FILE_STORE_BLOCK_SIZE),
                                      FILE_STORE_BLOCK_SIZE);
    ret_bytes->size += size > 0 ? (size_t)size : 0;
    return size > 0 || (size == 0 && ret_label->size == 0) ? 0 : ERR_CORRUPT;
}

int upload_census_read_stored(const struct upload_census *c, size_t node, const char *id,
                              uint64_t offset, struct file_store_label *ret_label,
                              struct strbuf *ret_bytes)
{
    CLEANUP(strbuf_done) struct strbuf content = {0};
    if (offset > 0)
        return upload_census_read(c, node, id, offset - FILE_STORE_LABEL_SIZE, ret_label,
                                  ret_bytes);
    const int rc = upload_census_read(c, node, id, 0, ret_label, &content);
    if (rc < 0)
        return rc;
    file_label_write(ret_label, ret_bytes);
    strbuf_add(ret_bytes, strbuf_span(&content));
    return 0;
}

bool upload_census_has_slots(const struct upload_census *c)
{
    int rc = 0;
    READ_EACH (read_upload_rows, it, replica_view(c->services->replica), false, &rc)
        return true;
    return rc < 0;
}

size_t upload_census_find(const struct upload_census *c, const char *name)
{
    size_t node = 0;
    while (node < c->node_count && strcmp(c->nodes[node].name, name) != 0)
        node++;
    return node;
}

size_t upload_census_group(const struct upload_census *c, size_t first)
{
    size_t end = first + 1;
    while (end < c->count && strcmp(c->copies[end].id, c->copies[first].id) == 0)
        end++;
    return end - first;
}
