/* SPDX-License-Identifier: Apache-2.0 */
/* Cache of the other nodes' addresses, in DATA_DIR/cluster/peers.
 *
 * The node table has them too, but a start may have to rebuild the state from the log, which
 * needs a quorum and thus those addresses. After all nodes lose power at once, none could find
 * the others. So each node writes the addresses as soon as it sees them in the table, before it
 * lets a new node vote.
 *
 * A node that loses its log joins one of these nodes again, and deletes its own data. So the
 * survivor of a takeover omits its partner, which lacks the newer data.
 *
 * One line per node: "ID PORT ADDRESS... [HOST]". Plain data of the cluster thread. */
#pragma once

#include "base/util/arena.h"
#include "base/util/strbuf.h"
#include "cluster/ha/node_view.h"
#include "cluster/link/links.h"

struct member_cache {
    const char *data_dir; /* borrowed */
    uint64_t until;       /* log index at which the table has caught up with the file */
    struct strbuf text;   /* the contents last written */
    struct arena arena;
    struct links_peer peers[LINKS_PEERS_MAX];
    size_t count;
};

/* Reads the file, skipping invalid lines. last_index: of the log. */
void member_cache_open(struct member_cache *b, const char *data_dir, uint64_t last_index);
void member_cache_done(struct member_cache *b);

/* peers comes from the node table at applied_index. While the table is behind the file, nodes
 * known only to the file are added; afterwards the file is rewritten if they differ. Returns
 * the new count; entries are borrowed from both. */
size_t member_cache_look(struct member_cache *b, uint64_t applied_index,
                         struct links_peer peers[LINKS_PEERS_MAX], size_t count);

/* The same for a node view; passes the result to the links. */
void member_cache_apply_view(struct member_cache *b, const struct node_view *table,
                             uint64_t applied_index, struct links *links);

/* Format and parse the file; parsed addresses live in the arena. */
void member_cache_format(const struct links_peer *peers, size_t count, struct strbuf *text);
size_t member_cache_parse(struct span text, struct arena *arena,
                          struct links_peer ret_peers[LINKS_PEERS_MAX]);
