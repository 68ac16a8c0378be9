/* SPDX-License-Identifier: Apache-2.0 */
/* Serves the web client, whose sources are in the folder chat. A browser cannot query SRV
 * records, so site.json lists the servers of the deployment, and the content security policy
 * allows only those. Nothing here needs a login.
 *
 * Threads: the connection's loop. */
#pragma once

#include <sys/socket.h>

#include "proto/http/static_file.h"

struct c2s_config;

#define CHAT_PAGE_PATH "/chat/"

/* Generated. Ends with a NULL path; empty in a build without the web client. */
extern const struct static_file chat_page_files[];
/* Generated: a hash of their sources. A page with another one reloads itself. */
extern const char chat_page_build[];

/* Whether the path is CHAT_PAGE_PATH, is below it or redirects to it. */
bool chat_page_has(struct span path);

/* Answers a request for such a path. Returns SPAN_NONE if the response has ended. Otherwise the
 * caller sends the returned body, which is static, and ends the response. */
struct span chat_page_answer(const struct c2s_config *config,
                             const struct sockaddr_storage *peer, struct http_exchange *x);
