/* SPDX-License-Identifier: Apache-2.0 */
/* The live message streams between this node and all others (see cluster.h), and relaying for
 * nodes that have no direct link.
 *
 *   no route -> handshake -> open        a lost or changed route starts over
 *
 * A run (one lifetime of a stream) starts with an empty frame, the handshake. An answer shows
 * that the other node accepts messages, and the upper
 * layers are notified. Every frame acknowledges what was received from its target; a node with
 * nothing to send answers with an empty frame. A periodic beat repeats handshakes and asks open
 * streams whether they are complete.
 *
 * A node without a route is lost after a delay, or at once if its host refuses the connection.
 * Further frames of a lost node's run are ignored, and it is asked to restart the stream.
 *
 * A state machine without sockets, clocks or threads; plain data of the cluster thread. Event
 * callbacks must not call back into it. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "cluster/live/live_route.h"
#include "cluster/live/live_stream.h"

enum {
    LIVE_MESH_BEAT_MS = 500,
    LIVE_MESH_SILENT_BEATS = 12, /* without an answer: the route has failed */
    /* The same for a handshake through a relay, and for any relayed route while a direct link
     * exists. */
    LIVE_MESH_HANDSHAKE_BEATS = 2,
    LIVE_MESH_SEEK_MS = 1000,     /* to find another route before a node is lost */
    LIVE_MESH_PAUSE_MIN_MS = 200, /* after a second failed run */
    LIVE_MESH_PAUSE_MAX_MS = 30000,
    LIVE_MESH_FULL_PAUSE_MS = 1000, /* for a node that fell behind */
    LIVE_MESH_STEADY_MS = 10000,    /* a run of this length counts as successful */
};

struct live_mesh_events {
    /* Sends a frame over the direct link to `node`. Returns 0, or a negative error if it was
     * not sent. */
    int (*send)(uint64_t node, bool is_urgent, struct span frame, void *arg);
    void (*returned)(struct cluster_post *post, bool is_taken, void *arg);
};

struct live_mesh_peer {
    uint64_t id, epoch;
    bool is_known;   /* the upper layers consider it present */
    bool is_refused; /* its host refuses connections */

    /* Outgoing stream. */
    struct live_stream out;
    bool is_open;
    uint64_t via;        /* next hop of this run; 0: no route */
    uint64_t failed_via; /* a relay that did not work */
    uint32_t unanswered; /* beats without acknowledgement progress */
    uint64_t opened_ms, begin_ms, pause_ms, lost_ms; /* lost_ms: deadline; 0: none */

    /* Incoming stream. */
    struct live_stream_receiver heard;
    uint64_t heard_via;
    bool owes_answer;
};

struct live_mesh {
    uint64_t self, epoch; /* epoch 0: none yet, nothing is sent */
    const struct live_mesh_events *events;
    void *arg; /* for the events */
    struct cluster_live live;
    struct live_route route;
    struct live_mesh_peer peers[CLUSTER_NODES_MAX];
    size_t peer_count;
    uint64_t run; /* number of the latest run; only increases */
    struct live_post_done_queue done_queue;
    struct strbuf messages, frame; /* scratch buffers */
};

void live_mesh_init(struct live_mesh *m, uint64_t self, const struct live_mesh_events *events,
                    void *arg);
/* Drops all state and returns all posts. The mesh stays usable, empty. */
void live_mesh_done(struct live_mesh *m);

/* The upper layers are ready. Until then, and on a witness, this node only relays. */
void live_mesh_set_live(struct live_mesh *m, const struct cluster_live *live, uint64_t now_ms);

struct live_mesh_node {
    uint64_t id;
    bool is_witness; /* relays, but has no live state */
    bool is_up;      /* our link to it */
};

/* Sets this node's epoch and the list of all other nodes. Unlisted nodes are forgotten. */
void live_mesh_set_nodes(struct live_mesh *m, uint64_t epoch,
                         const struct live_mesh_node *nodes, size_t count, uint64_t now_ms);
/* A link came up, went down or failed to connect; is_refused: connection refused. */
void live_mesh_link_changed(struct live_mesh *m, uint64_t node, bool is_up, bool is_refused,
                            uint64_t now_ms);
/* Records which nodes a node has links to. */
void live_mesh_heard_reached(struct live_mesh *m, uint64_t node, const uint64_t *reached,
                             size_t count, uint64_t now_ms);

/* Handles a frame received from a link. */
void live_mesh_received(struct live_mesh *m, uint64_t from, struct span bytes, uint64_t now_ms);
void live_mesh_post(struct live_mesh *m, struct cluster_post *post, uint64_t now_ms);

/* Sends pending output. Call at the end of a loop iteration that used the functions above. */
void live_mesh_flush(struct live_mesh *m);
/* Every LIVE_MESH_BEAT_MS; flushes too. */
void live_mesh_beat(struct live_mesh *m, uint64_t now_ms);
