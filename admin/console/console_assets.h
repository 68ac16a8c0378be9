/* SPDX-License-Identifier: Apache-2.0 */
/* Serves the files of the web console, which deploy/cmake/web_bundle.py embeds. They hold no
 * data of the cluster, so they need no login.
 *
 * Threads: any. */
#pragma once

#include "proto/http/static_file.h"

/* Generated. Ends with a NULL path; empty in a build without the console. */
extern const struct static_file console_assets_files[];

/* Answers a GET or HEAD request, with 404 if its path names no file of the console. */
void console_assets_answer(struct http_exchange *x);
