/* SPDX-License-Identifier: Apache-2.0 */
/* What the files service_*.c of a life share; nobody else includes it.
 *
 *     device --stream--> node/im of a node --> replica --> sim_node     each node the same
 *                            └── service_cluster --> service_links */
#pragma once

#include <stdio.h>

#include "node/im/core/im.h"
#include "replication/state/statedb.h"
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
    SERVICE_DEVICES = 5, /* of all users */
    SERVICE_PATH_SIZE = 256,
    SERVICE_ADDRESS_SIZE = 40,
    SERVICE_WINDOW_MS = 12000, /* for a resume */
};

/* ---- Nodes ------------------------------------------------------------------------------ */

struct service_node {
    struct service *service;
    size_t number;
    char dir[SERVICE_PATH_SIZE];
    struct sim_node *node;
    /* Of the process that runs: */
    struct replica *replica;
    struct loop *loops[SERVICE_WORKERS + 1]; /* the last is the cluster's */
    struct service_cluster cluster;
    struct sim_clock_event look;
    struct im *im;      /* NULL: it serves nobody yet */
    uint64_t life;      /* counts its processes */
    uint64_t served_us; /* since when there is its IM core */
    uint64_t paused_until_us;
    uint64_t hung_until_us; /* its cluster thread, last */
    bool is_running, has_told;
    unsigned closed_count;
    bool is_closed;
};

/* ---- What clients have sent ------------------------------------------------------------- */

enum service_stanza_kind {
    SERVICE_MESSAGE,
    SERVICE_HINT,
    SERVICE_PRESENCE,
    SERVICE_GONE,
    SERVICE_BLOCK,
};

struct service_message {
    enum service_stanza_kind kind; /* MESSAGE or HINT */
    uint8_t from, to_user;         /* device, user */
    int to_device;                 /* -1: to all of them */
    bool is_acknowledged, is_refused;
    bool may_repeat; /* its sender could not know whether it had arrived */
    uint64_t sent_us;
    uint64_t sent_session;                 /* of its sender, so is the next */
    uint64_t sent_moves;                   /* of its sender, at that time */
    uint64_t early_moves[SERVICE_DEVICES]; /* of who got an early copy; 0: nobody did */
    uint8_t got[SERVICE_DEVICES], copies[SERVICE_DEVICES];
    bool had_carbon[SERVICE_DEVICES];
    bool may_return[SERVICE_DEVICES]; /* nobody knows whether the log heard that it has it */
};

/* ---- Devices ---------------------------------------------------------------------------- */

enum service_state {
    SERVICE_AWAY,   /* without a stream */
    SERVICE_ASKING, /* to be let in, or to go on */
    SERVICE_ONLINE,
    SERVICE_LEFT, /* for good */
};

struct service_stanza {
    enum service_stanza_kind kind;
    size_t number; /* of the message or presence; of a block: service_block.c */
    uint64_t said_us;
};

/* What a device sees of another one. */
struct service_sight {
    bool is_available;
    uint64_t session, presence;
};

struct service_device {
    struct service *service;
    size_t number, user;
    char resource[8], address[SERVICE_ADDRESS_SIZE];
    enum service_state state;
    struct service_stream *stream;
    struct sim_clock_event act, answer, patience;

    /* Its session, as the client knows it. */
    char id[SESSION_ID_SIZE];
    bool has_id;
    uint64_t session;         /* counts sign-ins */
    uint64_t moves;           /* counts streams, in vain or not */
    uint64_t moved_us;        /* when it was last let in */
    uint64_t told, sent, has; /* the counts of XEP-0198 */
    uint64_t answered;
    struct service_stanza *open; /* sent + 1 - told .. sent: not acknowledged */
    size_t open_count, open_capacity;
    uint64_t told_stored;    /* its last acknowledged stanza that is in the log */
    uint64_t told_us;        /* when it sent its last acknowledged stanza */
    uint64_t shown_n;        /* its last presence that is acknowledged */
    uint64_t shown_us;       /* when that was said */
    bool is_shown_alone;     /* nodes were parted, so perhaps to one alone */
    bool is_doubted;         /* its node does not know that one; it is to say again how it is */
    uint64_t presence;       /* counts what it said of itself */
    bool is_available;       /* it has said so */
    uint64_t there_since;    /* everybody knows; UINT64_MAX: not so */
    uint64_t there_n;        /* when this stanza is acknowledged */
    uint64_t gone_session;   /* in which it has said that it goes, last */
    uint64_t missed_session; /* in which somebody was shown that it is gone, though it is not */
    struct service_sight sights[SERVICE_DEVICES];
    size_t last_message[SERVICE_DEVICES]; /* that came from each device; 0: none */
};

/* Whether one user blocks another. */
struct service_block {
    enum { SERVICE_BLOCK_OPEN, SERVICE_BLOCK_ASKED, SERVICE_BLOCK_CLOSED } state;
    uint64_t asked; /* the last change that was asked for */
    uint64_t asked_us, changed_us;
    uint64_t
        seen[SERVICE_DEVICES]; /* presences that each device had said before it was closed */
};

/* ---- The life --------------------------------------------------------------------------- */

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
    bool are_parted;    /* some nodes cannot hear each other */
    uint64_t parted_us; /* until when it was so, last; 0: never */
    bool is_healing, is_quiet;

    size_t node_count;
    uint64_t ids[SERVICE_NODES_MAX];
    struct service_node nodes[SERVICE_NODES_MAX];
    struct sim_clock_event plan, nemesis, watchdog;
    size_t hanging;                        /* the last node of which a thread did */
    uint64_t hung_since_us, hung_until_us; /* some thread, without a pause */
    size_t setup_count, setup_done;
    uint64_t setup_index;

    struct service_device devices[SERVICE_DEVICES];
    struct service_block blocks[SERVICE_USERS][SERVICE_USERS];
    struct service_stream *streams;
    struct service_message *messages; /* from 1 on */
    size_t message_count, message_capacity;
};

#define SERVICE_TELL(s, ...)                                                                   \
    do {                                                                                       \
        if ((s)->config->is_told) {                                                            \
            (void)printf("%9.3f ms  ", (double)(s)->clock.now_us / SIM_CLOCK_MS);              \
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
void service_node_pause(struct service_node *n, uint64_t until_us);
/* Its cluster thread alone stands still. */
void service_node_hang(struct service_node *n, uint64_t until_us);
void service_node_done(struct service_node *n);
/* Who leads in the highest term; node_count: nobody. */
size_t service_node_leader(const struct service *s);
void service_node_arrived(size_t from, size_t to, enum sim_net_connection connection,
                          struct span message, void *arg);
struct service_cluster *service_node_cluster(size_t node, void *arg);

/* ---- service_setup.c -------------------------------------------------------------------- */

/* Makes the nodes a cluster, with a domain and users who see each other. */
void service_setup_begin(struct service *s);
bool service_setup_is_done(const struct service *s);
void service_setup_answered(struct service *s, struct proposal *p);

/* ---- service_stream.c ------------------------------------------------------------------- */

/* What goes up from a device, and what comes down to it. */
enum service_word {
    SERVICE_UP_BIND,
    SERVICE_UP_RESUME,   /* number: h */
    SERVICE_UP_MESSAGE,  /* number: of the message; so for a hint */
    SERVICE_UP_PRESENCE, /* number: of the presence */
    SERVICE_UP_GONE,     /* unavailable; the same */
    SERVICE_UP_BLOCK,    /* number: what is to change */
    SERVICE_UP_ANSWER,   /* number: h */
    SERVICE_UP_CLOSE,
    SERVICE_UP_LOST,      /* the node notices that the client has gone */
    SERVICE_DOWN_STANZA,  /* number: its place, text: what it is */
    SERVICE_DOWN_TOLD,    /* number: h */
    SERVICE_DOWN_BOUND,   /* number: -rc, text: session id */
    SERVICE_DOWN_RESUMED, /* number: h; other: which stanza it was last shown by */
    SERVICE_DOWN_REFUSED, /* number: enum session_resumed; other: h */
    SERVICE_DOWN_ENDED,   /* number: enum session_end */
    SERVICE_DOWN_LOST,    /* the device notices that the node has gone */
};

/* A connection of a device to a node; NULL: nobody listens there. */
struct service_stream *service_stream_open(struct service_device *d, size_t node);
void service_stream_say(struct service_stream *stream, enum service_word word, uint64_t number);
/* The device has no use for it any more; the node notices after a while. */
void service_stream_leave(struct service_stream *stream);
size_t service_stream_node(const struct service_stream *stream);
/* The process of a node dies, and its connections with it. */
void service_stream_crash(struct service_node *n);
void service_stream_done(struct service *life);

/* ---- service_device.c ------------------------------------------------------------------- */

void service_device_begin(struct service *s);
/* From its present stream. */
void service_device_hear(struct service_device *d, enum service_word word, uint64_t number,
                         uint64_t other, struct span text);
void service_device_done(struct service_device *d);
void service_device_send(struct service_device *d, enum service_stanza_kind kind,
                         size_t number);

/* ---- service_block.c -------------------------------------------------------------------- */

/* The device changes its mind about somebody. */
void service_block_change(struct service_device *d);
/* Its user is to block nobody any more; false: it is so. */
bool service_block_open(struct service_device *d);
/* At the node. */
void service_block_serve(struct session *session, uint64_t number);
/* The device hears that it is done. */
void service_block_done(struct service_device *d, uint64_t number);
/* Whether two users may or may not see each other, for one blocks the other, or did. */
bool service_block_is_between(const struct service *s, size_t user, size_t other);
/* The device was shown the presence of another. */
void service_block_judge(const struct service_device *d, const struct service_device *of,
                         uint64_t presence);

/* ---- service_judge.c -------------------------------------------------------------------- */

size_t service_judge_sent(struct service *s, const struct service_message *m);
void service_judge_acknowledged(struct service_device *d, const struct service_stanza *stanza);
/* It will never know what it has sent in vain, and sends it again. */
void service_judge_lost_count(struct service_device *d);
/* It ends its session of itself, and does not wait for the log to hear of it. */
void service_judge_signed_out(struct service_device *d);
/* Its initial presence fetches the inbox, which may hold what it has seen as a carbon. */
void service_judge_available(struct service_device *d);
/* A stanza has come to the device. */
void service_judge_got(struct service_device *d, struct span text);
/* The session of the device goes on over another stream, with the presence of that stanza. */
void service_judge_resumed(struct service_device *d, uint64_t presence_n);
/* Whether all is as it should be in the end; or a sentence of what is not. */
bool service_judge_is_content(struct service *s, struct strbuf *why);

/* ---- service_doubt.c -------------------------------------------------------------------- */

/* The device goes on at a node that shows it by this stanza, and not by its last presence. */
void service_doubt(struct service_device *d, uint64_t presence_n);
/* Whether a failed resumption may report this h although more was acknowledged: it omits only
 * transient stanzas, and two nodes have lost their memory since. */
bool service_doubt_allows_h(const struct service_device *d, uint64_t h);
/* Whether nodes could not hear each other at some time since, or have just found each other. */
bool service_doubt_were_parted(const struct service *s, uint64_t since_us);

/* ---- service_fault.c -------------------------------------------------------------------- */

void service_fault_begin(struct service *s);
void service_fault_end(struct service *s);
