/* SPDX-License-Identifier: Apache-2.0 */
/* The live message streams between this node and all others (see cluster.h), and relaying for
 * nodes that have no direct link.
 *
 *   no route -> greeting -> open         a lost or changed route starts over
 *
 * A run (one lifetime of a stream) starts with an empty frame, the greeting. An answer shows
 * that the other node accepts messages (an older version would not answer), and the upper
 * layers are notified. Every frame acknowledges what was received from its target; a node with
 * nothing to send answers with an empty frame. A periodic beat repeats greetings and asks open
 * streams whether they are complete.
 *
 * A node without a route is lost after a delay, or at once if its host refuses the connection.
 * Further frames of a lost node's run are ignored, and it is asked to restart the stream.
 *
 * A state machine without sockets, clocks or threads; plain data of the cluster thread. Event
 * callbacks must not call back into it. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/live/liveroute.h"
#include "cluster/live/livestream.h"

enum {
    LIVEMESH_BEAT_MS = 500,
    LIVEMESH_SILENT_BEATS = 12, /* without an answer: the route has failed */
    /* The same for a greeting through a relay, and for any relayed route while a direct link
     * exists. */
    LIVEMESH_GREET_BEATS = 2,
    LIVEMESH_SEEK_MS = 1000,     /* to find another route before a node is lost */
    LIVEMESH_PAUSE_MIN_MS = 200, /* after a second failed run */
    LIVEMESH_PAUSE_MAX_MS = 30000,
    LIVEMESH_FULL_PAUSE_MS = 1000, /* for a node that fell behind */
    LIVEMESH_STEADY_MS = 10000,    /* a run of this length counts as successful */
};

struct livemesh_events {
    /* Sends a frame over the direct link to `node`. Returns 0, or a negative error if it was
     * not sent. */
    int (*send)(uint64_t node, bool is_urgent, struct span frame, void *arg);
    void (*returned)(struct cluster_post *post, bool is_taken, void *arg);
};

struct livemesh_peer {
    uint64_t id, epoch;
    bool is_known;   /* the upper layers consider it present */
    bool is_refused; /* its host refuses connections */

    /* Outgoing stream. */
    struct livestream out;
    bool is_open;
    uint64_t via;        /* next hop of this run; 0: no route */
    uint64_t failed_via; /* a relay that did not work */
    uint32_t unanswered; /* beats without acknowledgement progress */
    uint64_t opened_ms, begin_ms, pause_ms, lost_ms; /* lost_ms: deadline; 0: none */

    /* Incoming stream. */
    struct livestream_receiver heard;
    uint64_t heard_via;
    bool owes_answer;
};

struct livemesh {
    uint64_t self, epoch; /* epoch 0: none yet, nothing is sent */
    const struct livemesh_events *events;
    void *arg; /* for the events */
    struct cluster_live live;
    struct liveroute route;
    struct livemesh_peer peers[CLUSTER_NODES_MAX];
    size_t peer_count;
    uint64_t run; /* number of the latest run; only increases */
    struct livepost_tray tray;
    struct strbuf messages, frame; /* scratch buffers */
};

void livemesh_init(struct livemesh *m, uint64_t self, const struct livemesh_events *events,
                   void *arg);
/* Drops all state and returns all posts. The mesh stays usable, empty. */
void livemesh_done(struct livemesh *m);

/* The upper layers are ready. Until then, and on a witness, this node only relays. */
void livemesh_set_live(struct livemesh *m, const struct cluster_live *live, uint64_t now_ms);

struct livemesh_node {
    uint64_t id;
    bool is_witness; /* relays, but has no live state */
    bool is_up;      /* our link to it */
};

/* Sets this node's epoch and the list of all other nodes. Unlisted nodes are forgotten. */
void livemesh_set_nodes(struct livemesh *m, uint64_t epoch, const struct livemesh_node *nodes,
                        size_t count, uint64_t now_ms);
/* A link came up, went down or failed to connect; is_refused: connection refused. */
void livemesh_link_changed(struct livemesh *m, uint64_t node, bool is_up, bool is_refused,
                           uint64_t now_ms);
/* Records which nodes a node has links to. */
void livemesh_heard_reached(struct livemesh *m, uint64_t node, const uint64_t *reached,
                            size_t count, uint64_t now_ms);

/* Handles a frame received from a link. */
void livemesh_received(struct livemesh *m, uint64_t from, struct span bytes, uint64_t now_ms);
void livemesh_post(struct livemesh *m, struct cluster_post *post, uint64_t now_ms);

/* Sends pending output. Call at the end of a loop iteration that used the functions above. */
void livemesh_flush(struct livemesh *m);
/* Every LIVEMESH_BEAT_MS; flushes too. */
void livemesh_beat(struct livemesh *m, uint64_t now_ms);
