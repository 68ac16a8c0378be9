/* SPDX-License-Identifier: Apache-2.0 */
/* Per-worker state of the IM core: its users and sessions, its position in the change feed, and
 * the proposals that it batches across sessions. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/atomic_cell.h"
#include "base/event/wheel.h"
#include "base/util/hashmap.h"
#include "base/util/list.h"
#include "node/im/core/actor_msg.h"
#include "node/im/core/im.h"
#include "node/im/core/recent_changes.h"
#include "node/im/message/degraded_mode.h"
#include "node/im/message/position_batch.h"
#include "node/im/message/push_trigger.h"
#include "node/im/message/trace.h"
#include "node/im/message/wall_audit.h"
#include "node/im/presence/presentity.h"
#include "node/im/presence/publication.h"
#include "node/im/presence/temporary_presence.h"
#include "node/im/presence/wall_presence.h"
#include "node/im/remote/remote_call.h"
#include "node/im/room/room_catchup.h"
#include "node/im/room/room_table.h"
#include "node/im/schedule/load_probe.h"
#include "node/im/schedule/output_batch.h"
#include "node/im/schedule/scheduler.h"
#include "node/im/session/drain.h"
#include "node/im/session/orphans.h"
#include "node/im/spool/spool_backlog.h"
#include "node/im/stream/final_count.h"
#include "node/im/stream/progress.h"
#include "node/im/stream/send_marks.h"
#include "node/im/sync/feed.h"
#include "node/im/sync/group_backlog.h"
#include "node/im/sync/live_receive.h"
#include "node/im/sync/live_send.h"

struct content_rules;
struct hub_link;
struct metric;
struct pep_cache;
struct xmpp_logout;

struct im {
    struct im_config config;
    char *domain;
    uint64_t started_ms; /* monoclock_ms() */
    struct loop **loops;
    struct im_worker **workers;
    struct atomic_cell is_peered;
    struct pep_cache *pep_cache;
};

struct im_worker {
    struct im *im;
    unsigned index;
    struct loop *loop;
    struct cluster_settings settings;
    struct hashmap users;    /* bare JID to struct user */
    struct hashmap sessions; /* id to struct session, while it can be resumed */
    struct hashmap
        mirrors; /* id to struct live_session: the mirrors of other nodes' sessions */
    struct hashmap remote_places;  /* domain to struct remote_domain_place (remote_domain.h) */
    struct hashmap remote_domains; /* reachable remote domains (remote_presence.h) */
    struct hashmap peers;          /* peer cluster id to its presence (remote_peer.h) */
    bool has_lost_remote_contact;  /* some of that presence may have to be withdrawn */
    struct scheduler scheduler;
    struct load_probe probe;
    struct output_batch output;
    struct strbuf wire; /* for rendering; kept between stanzas */
    struct feed feed;
    struct send_marks marks;
    struct progress progress;
    struct position_batch positions;
    struct final_count final_counts;
    struct config_watch *config_watch; /* while it is open */
    struct orphans orphans;
    struct degraded_mode degraded;
    struct spool_backlog backlog;
    struct drain drain;
    struct live_send live_send;
    struct live_receive live_receive;
    LIST_HEAD(, session) leaving; /* ended sessions whose input is not all in the log yet */
    size_t peer_count;            /* nodes that receive this worker's notes */
    size_t other_node_count;      /* other full nodes, up or down */
    struct user *evicting;        /* users with caches to evict, linked by evict_next */
    struct message evict;
    struct actor_msg_outbox *outboxes; /* indexed by worker */
    struct wheel_timer outbox_timer;
    struct pool *searches; /* scans archives; NULL until the first search */
    struct pool *lists;    /* the same for conversation lists */
    struct remote_call_route peer_calls;
    size_t pending;           /* proposals in flight, and objects that wait for them */
    size_t uncommitted_count; /* its clients' messages on their way to the log */
    struct metric *gauges[IM_GAUGE_COUNT];
    struct recent_changes recent;
    struct recent_changes recent_remote; /* only departures: remote_presence_note_left() */
    struct push_trigger unreached;
    struct hashmap rooms; /* JID to struct occupancy_room, for rooms with local occupants */
    struct room_catchup_log absences;
    struct room_table statuses;
    struct wheel_timer status_retry; /* a status for remote occupants was not stored */
    struct trace trace;
    struct publication_store publications;
    struct presentity_queue presentities;
    struct presentity_leases leases;
    struct temporary_presence temporary;
    struct group_backlog groups;
    struct wall_presence walls;
    struct wall_audit refusals;
    struct content_rules *rules; /* NULL until it is needed (rule_check.h) */
    SLIST_HEAD(, hub_link) hubs;
    struct xmpp_logout *logouts; /* owned by the XMPP front ends; NULL while none needs it */
    bool will_close;             /* im_lifecycle_prepare_close() */
    bool is_open, is_closing, is_closed, is_evict_asked;
    bool has_expiring_mirrors; /* session_mirror_sweep() may find one */
    bool has_spool; /* false only in tests, where messages then wait in their session */
    bool is_alone;  /* no other node of the cluster serves users */
    void (*closed)(void *arg);
    void *closed_arg;
    struct message closing;
};

/* Call when a pending operation finishes; this may complete the shutdown. */
void im_worker_settled(struct im_worker *w);
/* Whether to repeat a proposal that was answered with rc. A stopping worker waits neither for a
 * leader nor for disk space. */
bool im_worker_retries(const struct im_worker *w, int rc);
uint64_t im_worker_now_ms(const struct im_worker *w);

/* Changes this worker's share of a gauge. */
void im_worker_count(struct im_worker *w, enum im_gauge which, int change);

/* Whether the JID is local, or belongs to a peer cluster or a reachable domain. */
bool im_worker_reaches(const struct im_worker *w, struct span address);

/* Whether the node has just started and fewer than `wanted` of the other running nodes have a
 * live stream; `open` is the number of streams. A node accepts clients before its live streams
 * are open. For that short time, operations that need another node wait instead of assuming
 * that there is none. Any thread. */
enum { IM_WORKER_START_MS = 3000 };
bool im_worker_awaits_streams(const struct im *im, size_t open, size_t wanted);

/* Whether that node incarnation is reachable or is this node. */
bool im_worker_has_peer(const struct im_worker *w, uint64_t node, uint64_t epoch);

/* The loop time at which that node incarnation was lost; 0 if it is connected or unknown. */
uint64_t im_worker_peer_lost_ms(const struct im_worker *w, uint64_t node, uint64_t epoch);
