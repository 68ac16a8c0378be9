/* SPDX-License-Identifier: Apache-2.0 */
/* The server's disco#info (XEP-0030), with contact addresses (XEP-0157, settings contact.*).
 *
 * Threads: any. */
#pragma once

#include "base/util/strbuf.h"
#include "proto/xml/xml_node.h"

struct statedb_view;

/* Builds the `<query/>`. node may be SPAN_NONE. */
struct xml_node *server_info(const struct statedb_view *view, struct arena *arena,
                             struct span node);

/* Sets ver to its capabilities hash (XEP-0115, SHA-1). The size is constant, so a borrowed span
 * of the old value shows the new one. */
void server_info_ver(const struct statedb_view *view, struct strbuf *ver);
