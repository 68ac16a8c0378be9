/* SPDX-License-Identifier: Apache-2.0 */
/* HTTP download of an uploaded file or a range of it (XEP-0363). A file thread reads one chunk
 * each time the client has received the previous one. A file that is missing on this node is
 * first fetched from another (cluster/transfer/file_service.h).
 *
 * Threads: the connection's loop. */
#pragma once

struct c2s;
struct http_exchange;
struct upload_get;

enum {
    UPLOAD_GET_PIECE_SIZE = 256 * 1024,
    UPLOAD_GET_PIECE_MS = 60000, /* time for a client to receive one chunk */
};

/* Starts a GET or HEAD. Returns NULL if the response is already complete. */
struct upload_get *upload_get_begin(struct c2s *c, struct http_exchange *x);
/* TCP has acknowledged all output. */
void upload_get_drained(struct upload_get *g);
/* The connection is gone. The download cleans up after itself. */
void upload_get_cancel(struct upload_get *g);
