/* SPDX-License-Identifier: Apache-2.0 */
/* Private header of the files service_*.c.
 *
 *     device --stream--> node/im of a node --> replica --> sim_node     (on every node)
 *                            ├── spool --> service_disk
 *                            └── service_cluster --> service_links */
#pragma once

#include <stdio.h>

#include "node/im/core/im.h"
#include "replication/state/statedb.h"
#include "tests/sim/service/service_disk.h"
#include "tests/sim/service/service_life.h"
#include "tests/sim/service/service_links.h"
#include "tests/sim/service/service_loop.h"
#include "tests/sim/service/service_replica.h"
#include "tests/sim/sim_history.h"
#include "tests/sim/sim_node.h"

#define SERVICE_DOMAIN    "sim.example"
#define SERVICE_SECOND_US (1000ULL * SIM_CLOCK_MS)

enum {
    SERVICE_NODES_MAX = 5,
    SERVICE_WORKERS = 2,
    SERVICE_USERS = 3,
    SERVICE_DEVICES = 5, /* in total, over all users */
    SERVICE_PATH_SIZE = 256,
    SERVICE_ADDRESS_SIZE = 40,
    SERVICE_WINDOW_MS = 12000, /* resumption window */
};

/* ---- Nodes ------------------------------------------------------------------------------ */

struct service_node {
    struct service *service;
    size_t number;
    char dir[SERVICE_PATH_SIZE];
    struct sim_node *node;
    struct service_disk disk;
    bool is_excluded; /* its partner has taken over, so it must join again before it starts */
    /* The running process: */
    struct replica *replica;
    struct loop *loops[SERVICE_WORKERS + 1]; /* the last is the cluster's */
    struct service_cluster cluster;
    struct sim_clock_event look;
    struct im *im;       /* NULL until the node serves clients */
    struct spool *spool; /* likewise */
    uint64_t life;       /* incarnation: counts process starts */
    uint64_t started_us;
    uint64_t age_ms;    /* see service_loop_set_age() */
    uint64_t served_us; /* when its IM core started */
    uint64_t paused_until_us;
    uint64_t hung_until_us; /* end of the cluster thread's last hang */
    uint64_t stop_us;       /* when its clean stop began; 0: it is not stopping */
    bool is_running, has_reported;
    unsigned closed_count;
    bool is_closed;
};

/* ---- What clients have sent ------------------------------------------------------------- */

enum service_stanza_kind {
    SERVICE_MESSAGE,
    SERVICE_CHAT_STATE,
    SERVICE_RECEIPT,
    SERVICE_PRESENCE,
    SERVICE_GONE,
    SERVICE_BLOCK,
};

/* When a device first got a message. */
struct service_arrival {
    uint64_t process; /* see service_stream_process() */
    char session_id[SESSION_ID_SIZE];
    uint64_t h_process;   /* where the device abandoned that session; 0: it did not */
    uint64_t h_stored_us; /* when the log got the h with which it did so; 0: not yet */
    bool is_degraded;     /* the node had no quorum, or the session no claim */
    bool has_moved;       /* the device has given an h to another process since */
};

struct service_message {
    enum service_stanza_kind kind; /* MESSAGE, CHAT_STATE or RECEIPT */
    uint8_t from, to_user;         /* device, user */
    int to_device;                 /* -1: the bare JID */
    uint64_t id;                   /* the stanza's ID; its text is the message's number */
    bool is_acknowledged, is_refused;
    uint64_t returned[4]; /* the log entries that returned it to its sender */
    size_t returned_count;
    bool is_given_up; /* not resent after a resumption, so it need not arrive */
    size_t about;     /* of a receipt: the message that it confirms */
    bool may_repeat;  /* resent without knowing whether it had arrived */
    uint64_t sent_us;
    uint64_t sent_session; /* the sender's session counter then */
    uint64_t sent_moves;   /* the sender's stream counter then */
    struct service_arrival arrivals[SERVICE_DEVICES];
    bool had_early[SERVICE_DEVICES];
    unsigned try_count; /* by its client, and by a node that proposed and spooled it */
    uint32_t nodes;     /* a bit for each node that got it from its sender */
    uint64_t provisional_process; /* that got it in a provisional session, or 0 */
    bool was_log_refused;         /* in one try */
    bool was_degraded;            /* a node spooled or refused it without a quorum */
    uint8_t got[SERVICE_DEVICES], copies[SERVICE_DEVICES];
    bool had_carbon[SERVICE_DEVICES];
    uint64_t receipt_session[SERVICE_DEVICES]; /* in which it got a receipt for this; 0: none */
    bool may_return[SERVICE_DEVICES];          /* the device may legitimately get it again */
};

/* ---- Devices ---------------------------------------------------------------------------- */

enum service_state {
    SERVICE_AWAY,   /* disconnected */
    SERVICE_ASKING, /* binding or resuming */
    SERVICE_ONLINE,
    SERVICE_LEFT, /* permanently */
};

struct service_stanza {
    enum service_stanza_kind kind;
    size_t number; /* of the message or presence; for a block see service_block.c */
    uint64_t last_sent_us;
};

/* One device's view of another device's presence. */
struct service_view {
    bool is_available;
    uint64_t session, presence;
};

/* How long the presence that a node had at a bind or resume may take to reach the device. The
 * node's pauses do not count. */
enum { SERVICE_STALE_US = 3000 * SIM_CLOCK_MS };

struct service_device {
    struct service *service;
    size_t number, user;
    char resource[8], address[SERVICE_ADDRESS_SIZE];
    enum service_state state;
    struct service_stream *stream;
    struct sim_clock_event act, answer, deadline;

    /* How its client differs from others. */
    bool counts_ids;          /* from 1 in each session */
    bool binds_after_refusal; /* on the same stream, instead of trying to resume again */
    bool gives_up_messages;   /* after a resumption, it may not resend the last ones */
    uint64_t last_id;
    uint64_t handed_move; /* the connection on which it must resume after a handover, or 0 */
    bool is_abandoning;   /* its bind names a session that it could not resume */

    /* Its session, as the client knows it. */
    char id[SESSION_ID_SIZE];
    bool has_id;
    uint64_t session;          /* counts logins */
    uint64_t moves;            /* counts connections, successful or not */
    uint64_t stale_until_us;   /* SERVICE_STALE_US after the last bind or resume */
    uint64_t acked, sent, has; /* XEP-0198 counts: acked, sent, received */
    uint64_t answered;
    struct service_stanza *open; /* the unacknowledged stanzas: sent - acked of them */
    size_t open_count, open_capacity;
    uint64_t acked_stored; /* count at the last acknowledged persistent message */
    uint64_t acked_us;     /* when it sent its last acknowledged stanza */
    /* The stream, and acked_stored, when its node began to acknowledge without a quorum. */
    const struct service_stream *local_stream; /* NULL: the other nodes have the count */
    uint64_t local_since;
    uint64_t shown_n;           /* count at the last acknowledged presence */
    uint64_t shown_us;          /* when that presence was sent */
    bool is_shown_alone;        /* sent in a partition, so maybe only one node has it */
    bool is_doubted;            /* its node lacks that presence, so it must resend */
    uint64_t presence;          /* counts the presence updates it sent */
    bool is_available;          /* according to its last presence */
    uint64_t available_since;   /* since when availability is acked; or UINT64_MAX */
    uint64_t available_sent_us; /* when it last became available */
    uint64_t available_n;       /* the stanza whose ack sets available_since */
    uint64_t gone_session;      /* last session in which it went unavailable */
    uint64_t missed_session;    /* session in which it was wrongly shown as offline */
    struct service_view views[SERVICE_DEVICES];
    size_t last_message[SERVICE_DEVICES]; /* highest number from each device; 0: none */
};

/* Whether one user blocks another. */
struct service_block {
    enum { SERVICE_BLOCK_OPEN, SERVICE_BLOCK_ASKED, SERVICE_BLOCK_CLOSED } state;
    uint64_t asked; /* the last requested change */
    uint64_t asked_us, changed_us;
    uint64_t seen[SERVICE_DEVICES]; /* each device's presence counter at the last change */
};

/* ---- The run ----------------------------------------------------------------------------- */

struct service {
    const struct sim_config *config;
    struct service_report *report;
    struct prng prng;
    struct sim_clock clock;
    struct sim_net net;
    struct service_links *links;
    struct sim_history history;
    uint32_t faults;
    uint64_t crashes_max;
    bool is_partitioned;     /* the network is partitioned */
    uint64_t partitioned_us; /* end of the last partition or pause; 0: none */
    bool had_quorum;         /* at the last look of SERVICE_FAULT_MOVES */
    bool is_healing, is_quiet;

    size_t node_count;
    uint64_t ids[SERVICE_NODES_MAX];
    struct service_node nodes[SERVICE_NODES_MAX];
    struct sim_clock_event plan, pair, nemesis, watchdog, moves;
    size_t hanging;                        /* the last node with a hung thread */
    uint64_t hung_since_us, hung_until_us; /* last unbroken period of hangs */
    size_t setup_count, setup_done;
    uint64_t setup_index;
    uint64_t applied_index; /* the highest of any node */

    struct service_device devices[SERVICE_DEVICES];
    struct service_block blocks[SERVICE_USERS][SERVICE_USERS];
    struct service_stream *streams;
    struct service_message *messages; /* indexed from 1 */
    size_t message_count, message_capacity;
};

#define SERVICE_TRACE(s, ...)                                                                  \
    do {                                                                                       \
        if ((s)->config->is_traced) {                                                          \
            (void)printf("%9.3f ms  ", (double)(s)->clock.now_us / (double)SIM_CLOCK_MS);      \
            (void)printf(__VA_ARGS__);                                                         \
            (void)printf("\n");                                                                \
        }                                                                                      \
    } while (0)

static inline uint64_t service_below(struct service *s, uint64_t bound)
{
    return prng_below(&s->prng, bound);
}

/* ---- service_life.c --------------------------------------------------------------------- */

void service_user_name(size_t user, char *ret_name); /* SERVICE_ADDRESS_SIZE */

/* ---- service_node.c --------------------------------------------------------------------- */

void service_node_install(struct service *s, size_t number);
void service_node_start(struct service_node *n);
void service_node_crash(struct service_node *n, bool is_power_cut);
/* Closes the node's IM core. is_closed is set once that is done. A crash ends the process. */
void service_node_stop(struct service_node *n);
/* The node starts under a new ID, with only its spool. */
void service_node_replace(struct service_node *n, uint64_t id);
void service_node_pause(struct service_node *n, uint64_t until_us);
/* Stalls only the node's cluster thread. */
void service_node_hang(struct service_node *n, uint64_t until_us);
void service_node_done(struct service_node *n);
/* Returns the leader of the highest term, or node_count if there is none. */
size_t service_node_leader(const struct service *s);
void service_node_arrived(size_t from, size_t to, enum sim_net_connection connection,
                          struct span message, void *arg);
struct service_cluster *service_node_cluster(size_t node, void *arg);

/* ---- service_setup.c -------------------------------------------------------------------- */

/* Forms a cluster of the nodes, with a domain and mutually subscribed users. */
void service_setup_begin(struct service *s);
/* Lets the leader make every node a voter. */
void service_setup_add_voters(struct service *s);
bool service_setup_is_done(const struct service *s);
void service_setup_answered(struct service *s, struct proposal *p);

/* ---- service_pair.c --------------------------------------------------------------------- */

/* Does nothing unless the cluster is a pair. */
void service_pair_begin(struct service *s);

/* ---- service_stream.c ------------------------------------------------------------------- */

/* The events of a stream: UP goes from the device to the node, DOWN the other way. */
enum service_event {
    SERVICE_UP_BIND,
    SERVICE_UP_RESUME,   /* number: h */
    SERVICE_UP_MESSAGE,  /* number: of the message or chat state */
    SERVICE_UP_PRESENCE, /* number: of the presence */
    SERVICE_UP_GONE,     /* unavailable; number: of the presence */
    SERVICE_UP_BLOCK,    /* number: the encoded change */
    SERVICE_UP_ANSWER,   /* number: h */
    SERVICE_UP_CLOSE,
    SERVICE_UP_LOST,      /* the node detects the disconnect */
    SERVICE_DOWN_STANZA,  /* number: its count; other: is_degraded; text: its content */
    SERVICE_DOWN_ACK,     /* number: h; other: whether only its node has that count */
    SERVICE_DOWN_REQUEST, /* for an acknowledgement */
    SERVICE_DOWN_BOUND,   /* number: -rc, text: session id */
    SERVICE_DOWN_RESUMED, /* number: h; other: the session's presence_n */
    SERVICE_DOWN_REFUSED, /* number: enum session_resumed; other: h */
    SERVICE_DOWN_ENDED,   /* number: enum session_end */
    SERVICE_DOWN_LOST,    /* the device detects the node's crash */
};

/* Connects a device to a node. Returns NULL if the node is not serving. */
struct service_stream *service_stream_open(struct service_device *d, size_t node);
void service_stream_send_up(struct service_stream *stream, enum service_event kind,
                            uint64_t number);
/* The device drops the connection. The node notices after a delay. */
void service_stream_leave(struct service_stream *stream);
/* The connection carries nothing any more. The node notices after this time. */
void service_stream_silence(struct service_stream *stream, uint64_t for_us);
/* A number, not 0, for the process that serves the stream. */
uint64_t service_stream_process(const struct service_stream *stream);
size_t service_stream_node(const struct service_stream *stream);
/* Breaks all connections of a node whose process has crashed. */
void service_stream_crash(struct service_node *n);
/* The same for a node that stops. It cancels their requests. */
void service_stream_stop(struct service_node *n);
void service_stream_done(struct service *life);

/* ---- service_device.c ------------------------------------------------------------------- */

void service_device_begin(struct service *s);
/* Handles an event from the device's current stream. */
void service_device_receive(struct service_device *d, enum service_event event, uint64_t number,
                            uint64_t other, struct span text);
/* The device loses its stream, and connects again at once. */
void service_device_move(struct service_device *d);
/* The device's connection fails without a sign, and `contact` changes its status. The device
 * connects again when its node has noticed that, after for_us. */
void service_device_miss_status(struct service_device *d, struct service_device *contact,
                                uint64_t for_us);
void service_device_done(struct service_device *d);
/* The device has got a stored message, and may send a receipt for it. */
void service_device_confirm(struct service_device *d, size_t about);
void service_device_send(struct service_device *d, enum service_stanza_kind kind,
                         size_t number);

/* ---- service_block.c -------------------------------------------------------------------- */

/* The device blocks or unblocks a random user. */
void service_block_change(struct service_device *d);
/* Requests the removal of the user's blocks. Returns false if none is left. */
bool service_block_open(struct service_device *d);
/* Performs the change on the node. */
void service_block_serve(struct session *session, uint64_t number);
/* The device receives the result of a change. */
void service_block_done(struct service_device *d, uint64_t number);
/* Whether either user blocks the other, or recently did, so that their presence is
 * undefined. */
bool service_block_is_between(const struct service *s, size_t user, size_t other);
/* Checks a presence that device d received from device `of`. */
void service_block_judge(const struct service_device *d, const struct service_device *of,
                         uint64_t presence);

/* ---- service_judge.c -------------------------------------------------------------------- */

size_t service_judge_sent(struct service *s, const struct service_message *m);
void service_judge_acknowledged(struct service_device *d, const struct service_stanza *stanza);
/* The device cannot learn which unacknowledged messages arrived, so resending may duplicate
 * them. */
void service_judge_lost_count(struct service_device *d);
/* No node may have learned the device's h, so it may get its messages again. */
void service_judge_lost_h(struct service_device *d);
/* The device gives up its session. Only the node that has refused to resume it has its h. */
void service_judge_abandoned(struct service_device *d);
/* The log has the final h of the session with this ID. */
void service_judge_h_stored(struct service *s, struct span session_id);
/* The process of this stream gets the message from its sender. */
void service_judge_tried(struct service_message *m, const struct service_stream *stream,
                         bool is_provisional);
/* The device logs out, without waiting for that to be committed. */
void service_judge_signed_out(struct service_device *d);
/* Initial presence flushes the inbox, which may hold messages that the device has seen as
 * carbons. */
void service_judge_available(struct service_device *d);
/* Checks a stanza that the device received. */
void service_judge_got(struct service_device *d, struct span text, bool is_degraded);
/* The device resumed its session. presence_n: the count of the last presence that the node
 * knows. */
void service_judge_resumed(struct service_device *d, uint64_t presence_n);
/* A node of a pair is about to stop. Unless other faults interfere, its clients must resume at
 * their next attempt. */
void service_judge_stopping(const struct service_node *n, const struct service_node *partner);
/* The device's request to resume was answered. */
void service_judge_handed_over(const struct service_device *d, enum session_resumed outcome);
/* Whether the final invariants hold. If not, why describes the first violation. */
bool service_judge_is_settled(struct service *s, struct strbuf *why);

/* ---- service_log.c ---------------------------------------------------------------------- */

void service_log_begin(struct service *s);
/* A node has applied the entry. command may be NULL. */
void service_log_applied(uint64_t index, const Store__Command *command,
                         const Store__Result *result);
/* The number of the spooled message that this entry returned to its sender. */
size_t service_log_find_returned(const struct service *s, uint64_t index);

/* ---- service_doubt.c -------------------------------------------------------------------- */

/* The device resumed on a node that knows only an older presence: the stanza with count
 * presence_n. */
void service_doubt(struct service_device *d, uint64_t presence_n);
/* Whether a failed resumption may report this h although more was acknowledged: it omits only
 * transient stanzas, and two nodes have lost their memory since. Or it omits only what another
 * process has acknowledged without a quorum. A pair must report no h in both cases. */
bool service_doubt_allows_h(const struct service_device *d, uint64_t h);
/* Whether the network was partitioned at any time since since_us, or shortly before. */
bool service_doubt_was_partitioned(const struct service *s, uint64_t since_us);

/* ---- service_fault.c -------------------------------------------------------------------- */

void service_fault_begin(struct service *s);
void service_fault_end(struct service *s);
