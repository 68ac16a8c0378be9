/* SPDX-License-Identifier: Apache-2.0 */
/* Common headers of upload and download responses. They allow cross-origin access (CORS) and
 * stop browsers from treating a file as a page of this origin or running its content. */
#pragma once

#include <stddef.h>

#include "proto/http/http_msg.h"

enum { UPLOAD_REPLY_FIELDS = 5 };

/* Fills in the common header fields and returns their count, UPLOAD_REPLY_FIELDS. */
size_t upload_reply_begin(struct http_msg_field *fields);

/* Sends a complete response with a status and a short text. */
void upload_reply(struct http_exchange *x, int status, struct span text);

/* Answers a CORS preflight (OPTIONS). */
void upload_reply_options(struct http_exchange *x);

/* "inline" for passive media (images, audio, video), otherwise "attachment". */
struct span upload_reply_disposition(struct span type);

/* The content type to serve. The web client has the same origin, and must not be able to load
 * an upload as a script or a style sheet. */
struct span upload_reply_type(struct span type);
