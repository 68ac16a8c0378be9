/* SPDX-License-Identifier: Apache-2.0 */
/* Replication of uploaded files. The receiving node and one other store each file, so it
 * survives one failure. Any node fetches a requested file from one that has it and keeps that
 * copy too.
 *
 * Locations are not recorded. A hash of file id and node id orders the nodes (rendezvous
 * hashing): the first node other than the receiver gets the copy, and lookups ask in that
 * order. Two files uploaded under one id at different nodes thus meet at the first node, which
 * refuses the second.
 *
 * If that node is in the receiver's site, the first node of another site gets a copy too. A
 * lookup asks the nodes of its own site first.
 *
 * Threads: file_service_ask() from any while the cluster is open; the rest on the cluster
 * thread. */
#pragma once

#include <stdint.h>
#include <string.h>
#include <uv.h>

#include "base/event/mailbox.h"
#include "base/util/span.h"
#include "cluster/transfer/file_pull.h"
#include "cluster/transfer/file_store.h"
#include "presenced/link/v1/link.pb-c.h"

struct links;
struct node_view;
struct rpc_call;

#define FILE_SERVICE_READ "/presenced.link.v1.FileService/Read"
#define FILE_SERVICE_COPY "/presenced.link.v1.FileService/Copy"
#define FILE_SERVICE_LIST "/presenced.link.v1.FileService/List"

enum {
    FILE_SERVICE_COPY_MS = 15000,  /* timeout of a copy, which may still finish */
    FILE_SERVICE_COPY_RATE = 128,  /* plus the time that it takes at so many bytes per ms */
    FILE_SERVICE_COPY_RETRIES = 8, /* timeouts that a node in another site is given */
};

struct file_service {
    struct file_pull_shared pulls; /* its read is file_service_read_node() */
    struct links *const *links;    /* points to NULL once closed */
    const struct node_view *view;
};

enum file_service_op {
    /* Get a local copy. ERR_NOT_FOUND: no node has it. ERR_CLOSED: a silent one may have it. */
    FILE_SERVICE_FETCH,
    /* Copy the file to another node. ERR_EXISTS: that node has a different file with this id.
     * ERR_NOT_FOUND: there is no node to copy it to; upload_repair.h does it later.
     * ERR_TIMEOUT: this site has neither another site nor a leader, so it may be the lost one.
     */
    FILE_SERVICE_SHARE,
};

/* A request. Embed it and fill in the first group of fields. */
struct file_service_ask {
    struct message message; /* in use until answered() */
    struct loop *home;
    enum file_service_op op;
    char id[FILE_STORE_ID_SIZE];
    struct file_store_label label;                               /* of a file to be shared */
    void (*answered)(struct file_service_ask *ask, void *owner); /* on home, once */

    int rc;
    uv_work_t work;
    struct file_service *service;
    uint64_t nodes[FILE_PULL_SOURCES_MAX]; /* left to ask */
    size_t node_count, node_at, retry_count;
    bool is_copied; /* within this site: the file must stay, whatever rc is */
};

void file_service_ask(struct file_service *service, struct file_service_ask *ask);

/* file_pull_start() from the reachable nodes. */
int file_service_fetch(struct file_service *service, struct span id, file_pull_done_fn done,
                       void *arg);

void file_service_read_node(struct file_pull_shared *shared, uint64_t node,
                            const ProtobufCMessage *request, node_call_done_fn done, void *arg);

/* Handlers for other nodes' requests (link_methods.h). */
void file_service_read(struct rpc_call *call, const ProtobufCMessage *request);
void file_service_copy(struct rpc_call *call, const ProtobufCMessage *request);
void file_service_list(struct rpc_call *call, const ProtobufCMessage *request);

/* Builds the FileLabel message, which borrows from both arguments. id: NUL-terminated. */
Link__FileLabel file_service_pack_label(char *id, const struct file_store_label *label);

/* Parses file metadata from another node. ERR_PROTOCOL if it is invalid. */
int file_service_label(const Link__FileLabel *m, struct file_store_label *ret_label);

/* Whether two sites are known to differ. */
static inline bool file_service_is_apart(const char *site, const char *other)
{
    return site[0] && other[0] && strcmp(site, other) != 0;
}

/* Puts nodes into the order in which they are asked for a file. Pure. */
void file_service_order(struct span id, uint64_t *nodes, size_t count);
