/* SPDX-License-Identifier: Apache-2.0 */
/* XEP-0227 export: writes all data of a user as the content of a `<user/>` element. Output
 * comes in chunks, so an archive may have any size; concatenate them in order.
 *
 * Threads: any. */
#pragma once

#include "base/util/strbuf.h"

struct statedb_view;

/* Approximate chunk size in bytes. A single item may exceed it. */
enum { XEP0227_EXPORT_SIZE = 256 * 1024 };

/* Appends the chunk at cursor (empty for the first) and sets the next cursor (empty after the
 * last). Returns 0, ERR_NOT_FOUND or a store error. */
int xep0227_export_write(const struct statedb_view *view, struct span user, struct span cursor,
                         bool is_archive_only, struct strbuf *out, struct strbuf *ret_next);
