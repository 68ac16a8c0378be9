/* SPDX-License-Identifier: Apache-2.0 */
/* The HTTPS listener of c2s (port 5443, and that of the public URL). Serves connection
 * discovery (XEP-0156), BOSH (bosh.h), file transfer (XEP-0363) and the web client
 * (chat_page.h), and upgrades to WebSocket at C2S_WEB_PATH (RFC 7395). After the upgrade it is
 * an ordinary client connection, and this module only does the framing. Requests for the login
 * at the public URL are relayed to the web services' thread (httpd_relay.h).
 *
 * Threads: the connection's loop. */
#pragma once

#include <sys/socket.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "proto/xml/xml_reader.h"

struct c2s;
struct c2s_service;
struct c2s_web; /* opaque */
struct http_exchange;

#define C2S_WEB_PATH      "/xmpp-websocket"
#define C2S_WEB_PATH_BOSH "/http-bind" /* also /httpbinding, for Cisco clients */

enum { C2S_WEB_FILES_MAX = 256 }; /* concurrent uploads and downloads per worker */

struct c2s_web *c2s_web_new(struct c2s *c);
void c2s_web_free(struct c2s *c); /* also if c has no web state */

/* Whether it is waiting for the server rather than the client, or is transferring a file. */
bool c2s_web_is_busy(const struct c2s_web *w);

/* TCP has acknowledged all output. */
void c2s_web_drained(struct c2s *c);

/* ---- For uploads and downloads (upload_put.h, upload_get.h) ---- */
/* The client of a request, with its flags (edge_policy.h). */
struct sockaddr_storage c2s_web_client_address(const struct c2s *c, struct http_exchange *x);
/* Sends their pending output. */
void c2s_web_flush(struct c2s *c);
/* A transfer has finished and is about to get its response. */
void c2s_web_file_done(struct c2s *c);
/* Changes the transfer count by 1 or -1. ERR_FULL: C2S_WEB_FILES_MAX is reached. */
int c2s_web_file_count(struct c2s_service *s, int change);

/* Handles decrypted input. Returns how many of the bytes count against the client's rate: all
 * but the body of an upload or of a webhook's post, which have their own limits. */
size_t c2s_web_received(struct c2s *c, struct span bytes);

/* The next event of the stream, like xml_reader_next(). */
int c2s_web_next(struct c2s *c, struct xml_reader_event *ret_event);

/* Sends complete elements. They are dropped before the WebSocket upgrade. */
void c2s_web_write(struct c2s *c, struct span elements);

/* Sends the WebSocket close. is_stream_over: the stream has already ended; otherwise the client
 * should resume elsewhere. */
void c2s_web_end(struct c2s *c, bool is_stream_over);
