/* SPDX-License-Identifier: Apache-2.0 */
/* Converts between bookmarks in private XML storage (XEP-0048) and PEP bookmarks (XEP-0402).
 * Rooms are stored only as PEP items; other bookmarks stay in private storage.
 *
 * Threads: the user's worker. */
#pragma once

#include "base/util/span.h"

struct arena;
struct pep_batch;
struct statedb_view;
struct xml_node;
struct xmpp_iq;

/* Adds the user's rooms to a `<storage/>` that is being read. */
void iq_bookmarks_show(const struct statedb_view *view, struct span user, struct arena *arena,
                       struct xml_node *storage);

/* Removes the rooms from a `<storage/>` that is being written, and adds the steps that make the
 * PEP items match them. */
void iq_bookmarks_take(const struct xmpp_iq *iq, struct xml_node *storage,
                       struct pep_batch *steps);
