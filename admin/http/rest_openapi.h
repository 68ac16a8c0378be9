/* SPDX-License-Identifier: Apache-2.0 */
/* Serves /openapi.json: the generated document (rpc_api.h), completed from the server's tables.
 *
 * Each operation gets `x-role`, and its description names that role. No role ranks above
 * `sender`, so `x-other-role` then gives the lowest of the others. The standard methods of a
 * configuration object get a summary, and Create its required fields. The schema of a
 * configuration object gets `x-kind` (its noun, title and path), and each of its fields the
 * rules of its kind: default, readOnly, writeOnly, `x-required`, `x-secret`, `x-create-only`,
 * `x-choices`, `x-min`, `x-max`, `x-column`, `x-multiline`, `x-time` and `x-refers` (a path).
 *
 * Threads: the admin loop. */
#pragma once

#include "base/util/strbuf.h"
#include "proto/http/http_msg.h"
#include "proto/rpc/rpc_table.h"

/* Appends the document. It needs no running node. */
void rest_openapi_write(const struct rpc_table *table, struct strbuf *out);

/* cache: empty at first; the caller frees it. */
void rest_openapi_answer(struct http_exchange *x, const struct rpc_table *table,
                         struct strbuf *cache);
