/* SPDX-License-Identifier: Apache-2.0 */
/* Uploaded files of peer clusters that share a domain: both sides of UploadService
 * (files.proto).
 *
 * A cluster that lacks a requested file reads it from a peer, and keeps the copy. It asks that
 * peer before each download whether the file has been removed. It accepts an
 * upload into a peer's slot once that peer has checked the slot, and the peer then reads the
 * file, so that each cluster holds the files of its own users.
 *
 * Threads: the worker that has the peering listener. */
#pragma once

#include "cluster/transfer/file_pull.h"
#include "node/peering/peering_calls.h"
#include "node/xmpp/web/upload_peers.h"

#define PEERING_UPLOADS_READ       "/presenced.peering.v1.UploadService/Read"
#define PEERING_UPLOADS_CHECK_FILE "/presenced.peering.v1.UploadService/CheckFile"
#define PEERING_UPLOADS_CHECK_SLOT "/presenced.peering.v1.UploadService/CheckSlot"
#define PEERING_UPLOADS_COPY       "/presenced.peering.v1.UploadService/Copy"

enum { PEERING_UPLOADS_JOBS_MAX = 256 }; /* calls of peers in progress */

struct rpc_call;

struct peering_uploads {
    struct file_pull_shared pulls;
    struct peering_calls *calls;
    const struct upload_config *place;
    size_t job_count;
};

void peering_uploads_init(struct peering_uploads *uploads, struct peering_calls *calls,
                          const struct upload_config *place);

/* Carries out a request of this node, and answers it. */
void peering_uploads_ask(struct peering_uploads *uploads, struct upload_peers_ask *ask);

/* Answers a peer's call of one of the methods, which the request's type tells apart. */
void peering_uploads_handle(struct peering_uploads *uploads, struct rpc_call *call,
                            const ProtobufCMessage *request);
