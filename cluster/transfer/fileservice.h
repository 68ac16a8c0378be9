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
 * Threads: fileservice_ask() from any while the cluster is open; the rest on the cluster
 * thread. */
#pragma once

#include <stdint.h>

#include "base/event/mailbox.h"
#include "base/util/span.h"
#include "cluster/transfer/filepull.h"
#include "cluster/transfer/filestore.h"
#include "presenced/link/v1/link.pb-c.h"

struct links;
struct nodeview;
struct rpc_call;

#define FILESERVICE_READ "/presenced.link.v1.FileService/Read"
#define FILESERVICE_COPY "/presenced.link.v1.FileService/Copy"
#define FILESERVICE_LIST "/presenced.link.v1.FileService/List"

enum { FILESERVICE_COPY_MS = 15000 }; /* timeout of a copy, which may still finish */

struct fileservice {
    struct filepull_shared pulls; /* its read is fileservice_read_node() */
    struct links *const *links;   /* points to NULL once closed */
    const struct nodeview *view;
};

enum fileservice_op {
    FILESERVICE_FETCH, /* get a local copy; ERR_NOT_FOUND: no reachable node has it */
    /* Copy the file to another node. ERR_EXISTS: that node has a different file with this id.
     * ERR_NOT_FOUND: there is no node to copy it to. */
    FILESERVICE_SHARE,
};

/* A request. Embed it and fill in the first group of fields. */
struct fileservice_ask {
    struct message message; /* in use until answered() */
    struct loop *home;
    enum fileservice_op op;
    char id[FILESTORE_ID_SIZE];
    struct filestore_label label;                               /* of a file to be shared */
    void (*answered)(struct fileservice_ask *ask, void *owner); /* on home, once */

    int rc;
    struct fileservice *service;
    uint64_t nodes[FILEPULL_SOURCES_MAX]; /* left to ask */
    size_t node_count, node_at;
};

void fileservice_ask(struct fileservice *service, struct fileservice_ask *ask);

void fileservice_read_node(struct filepull_shared *shared, uint64_t node,
                           const ProtobufCMessage *request, nodecall_done_fn done, void *arg);

/* Handlers for other nodes' requests (link_methods.h). */
void fileservice_read(struct rpc_call *call, const ProtobufCMessage *request);
void fileservice_copy(struct rpc_call *call, const ProtobufCMessage *request);
void fileservice_list(struct rpc_call *call, const ProtobufCMessage *request);

/* Builds the FileLabel message, which borrows from both arguments. id: NUL-terminated. */
Link__FileLabel fileservice_pack_label(char *id, const struct filestore_label *label);

/* Parses file metadata from another node. ERR_PROTOCOL if it is invalid. */
int fileservice_label(const Link__FileLabel *m, struct filestore_label *ret_label);

/* Puts nodes into the order in which they are asked for a file. Pure. */
void fileservice_order(struct span id, uint64_t *nodes, size_t count);
