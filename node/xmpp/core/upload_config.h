/* SPDX-License-Identifier: Apache-2.0 */
/* Upload configuration: where this node stores files and how clients reach them. Shared by slot
 * requests (iq_upload.h) and the HTTPS handlers (upload_put.h, upload_get.h). Immutable; each
 * worker has a copy. Threads: any. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct file_service;
struct loop;
struct message;
struct replica;

struct upload_config {
    const char *data_dir;
    const char *domain;
    const char *host;                  /* by which clients reach this node; may be empty */
    uint16_t web_port;                 /* the same on all nodes; 0 disables uploads */
    uint64_t node_id;                  /* this node */
    struct replica *replica;           /* settings, and the secret that signs slots */
    struct file_service *file_service; /* access to other nodes; NULL on a standalone node */
    /* Where requests for peer clusters are delivered (upload_peers.h); NULL: nowhere. */
    struct loop *peers_loop;
    void (*ask_peers)(struct message *ask, void *owner);
};

/* Prefixed to the domain, this gives the service's JID and its HTTPS host. */
#define UPLOAD_CONFIG_HOST "upload."

/* The digits of a file's ID that the log shows. The whole ID would let its readers download. */
enum { UPLOAD_CONFIG_LOGGED_ID = 12 };

/* Takes SPAN_ARG(extension). */
#define UPLOAD_CONFIG_EXTENSION_TEXT "Files with the extension .%.*s are not allowed."
