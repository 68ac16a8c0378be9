/* SPDX-License-Identifier: Apache-2.0 */
/* Where web clients connect: host-meta (XEP-0156) and the URIs of redirects.
 *
 * Threads: the connection's loop. */
#pragma once

#include <sys/socket.h>

#include "proto/http/http_msg.h"

struct c2s;
struct redirect_node;

/* Serves host-meta, which any origin may read (XEP-0156, 4). peer: the request's client. */
void web_discovery_answer(const struct c2s *c, const struct sockaddr_storage *peer,
                          struct http_exchange *x, bool is_json);
