/* SPDX-License-Identifier: Apache-2.0 */
/* The interface for the host of a record table: a worker for its publications, or a hub.
 *
 * Threads: the table's loop. */
#pragma once

#include <stdint.h>

#include "node/im/record/record_peers.h"
#include "node/im/record/record_table.h"
#include "presenced/live/v1/live.pb-c.h"

struct im;
struct loop;

/* is_sharded: see record_channel.h. A table that is not sharded may open while streams are up,
 * so it asks each node for its records. */
struct record_table *record_table_new(struct im *im, struct loop *loop,
                                      const struct record_table_config *config,
                                      bool is_sharded);

/* Ends the callbacks, completes the waits, and then calls closed() asynchronously. The table
 * stays usable on this node until record_table_free(), which closed() may call. */
void record_table_close(struct record_table *t, void (*closed)(void *arg), void *arg);
void record_table_free(struct record_table *t);

/* A stream to the node opened, or the node was lost. */
void record_table_set_peer(struct record_table *t, struct record_peers_node node);
const struct record_peers *record_table_peers(const struct record_table *t);

/* Handles another node's note for this table. */
void record_table_receive(struct record_table *t, uint64_t from, const Live__Record *m);
