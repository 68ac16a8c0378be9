/* SPDX-License-Identifier: Apache-2.0 */
/* HTTP upload of one file into a slot (XEP-0363, 7). A file thread writes it to disk as it
 * arrives. A client faster than the disk is paused, and one that is too slow is disconnected.
 * Status 201 means that the scanner, if there is one, has accepted the file, and that a second
 * node, if there is one, also has it.
 *
 * Threads: the connection's loop. */
#pragma once

#include "base/util/span.h"
#include "proto/auth/upload_slot.h"

struct c2s;
struct http_exchange;
struct upload_config;
struct upload_put;

enum {
    UPLOAD_PUT_WAITING_MAX = 256 * 1024, /* bytes queued for the disk */
    UPLOAD_PUT_PACE_MS = 30000,          /* minimum speed: in this time */
    UPLOAD_PUT_PACE_SIZE = 64 * 1024,    /* this many bytes must arrive */
};

/* Starts a PUT after its headers. Returns NULL if it is already answered; its body is not
 * read. */
struct upload_put *upload_put_begin(struct c2s *c, struct http_exchange *x);
/* Handles a chunk of the body; SPAN_NONE marks the end. */
void upload_put_received(struct upload_put *p, struct span bytes);
/* The connection is gone. The upload cleans up after itself and deletes the partial file. */
void upload_put_cancel(struct upload_put *p);

/* Whether the query is valid for this slot, signed with this cluster's current or previous key.
 * Any thread. */
bool upload_put_is_allowed(const struct upload_config *place, struct span query,
                           struct upload_slot *slot);
