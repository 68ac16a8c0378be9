/* SPDX-License-Identifier: Apache-2.0 */
/* Internal state of an XMPP session, shared by the modules that operate on it: lifecycle,
 * stream management, CPU limit, input, capabilities, IQ handlers and rendering.
 *
 * Threads: the user's worker only. */
#pragma once

#include <stdint.h>
#include <sys/socket.h>

#include "base/event/wheel.h"
#include "base/sys/token_bucket.h"
#include "base/util/hashmap.h"
#include "base/util/list.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "node/im/schedule/scheduler.h"
#include "node/im/session/session.h"
#include "node/xmpp/core/xmpp_login.h"
#include "proto/xmpp/stream/stream_error.h"

struct auth_penalty;
struct xmpp_cpu_limit_item;
struct xmpp_session;

struct xmpp_share {
    struct token_bucket bucket;                /* µs */
    struct wheel_timer timer;                  /* armed while the client is throttled */
    struct xmpp_cpu_limit_item *first, **rest; /* queued elements */
    size_t count, size;                        /* of those; the size is that of their arenas */
    struct scheduler_task task;
    uint64_t turn_ms;      /* the loop time of its last turn in the scheduler */
    unsigned turn_count;   /* bulk elements in that turn */
    bool is_window_closed; /* the session's window is closed (frontend.h) */
    bool is_paused;        /* the connection was asked to pause */
    /* A handler sets the flag when another thread works on its stanza. Later stanzas then wait
     * until it calls worked() with that thread's time. */
    bool is_working;
    void (*worked)(struct xmpp_session *f, uint64_t took_us);
};

struct xmpp_order_wakeup;

/* See xmpp_order.h. Stanzas wait while the two numbers differ. */
struct xmpp_order {
    uint64_t newest_n;   /* the newest stanza that requested a change */
    uint64_t released_n; /* changes up to this stanza no longer delay others */
    struct wheel_timer deadline;
    struct xmpp_order_wakeup *wakeup;
    void (*released)(struct xmpp_session *f);
};

struct admin_server;
struct im;
struct im_worker;
struct iq_account_change;
struct iq_command_run;
struct iq_device_password_change;
struct stream_channel;
struct pool;
struct session;
struct session_request;
struct upload_config;
struct xmpp_metrics;

/* Acknowledgements of one stream: by XEP-0198, or else by TCP and pings (xmpp_sm.h). */
struct xmpp_flow {
    bool is_on;
    bool is_resumable;
    uint64_t counted;     /* inbound stanzas of the session */
    bool is_ack_owed;     /* the last reply to the client's <r/> did not cover everything */
    bool is_asked;        /* our <r/> or ping is unanswered */
    bool is_ask_soon;     /* `ask` was set for a stanza that needs its acknowledgement */
    uint32_t unpinged;    /* messages that no ping has followed yet */
    struct strbuf pings;  /* of uint64_t: the last stanza before each unanswered ping */
    uint64_t drained_seq; /* the last stanza that TCP has acknowledged */
    struct wheel_timer answer; /* deadline for answering the client's <r/> */
    struct wheel_timer ask;    /* our <r/> is due, or its answer is overdue */
};

struct xmpp_session {
    struct im *im;
    struct im_worker *worker;
    struct stream_channel *channel;
    char *user;           /* bare JID */
    char *lang;           /* of the stream; "" if not given */
    uint64_t login_index; /* for read_is_login_outdated() */
    uint64_t archive_tag; /* read_archive_id_tag() */
    bool is_sso;          /* logged in by single sign-on */
    bool is_guest;
    struct xmpp_login login;
    struct sockaddr_storage peer;
    struct auth_penalty *penalty;
    char *address, *tls;
    const char *transport;
    char *failover_target; /* failover target as host:port; kept until sent to the client */
    const struct xmpp_metrics *metrics;
    struct pool *pool;
    struct admin_server *admin;
    const struct upload_config *uploads; /* NULL: uploads are disabled */
    struct session *session;             /* NULL before bind and after the end */
    struct session_request *request;     /* bind or resume in progress */
    unsigned options;                    /* the Bind 2 options of that bind */
    uint32_t resume_h;                   /* the client's count, for that resume */
    char resume_id[SESSION_ID_SIZE];
    bool is_resume_refused;                   /* and the store has not taken its count */
    bool is_resume_failed;                    /* its session has ended, or resumed elsewhere */
    struct iq_account_change *account_change; /* password change in progress, or NULL */
    struct iq_command_run *command;           /* admin command in progress, or NULL */
    struct iq_device_password_change *device_change; /* in progress, or NULL */
    struct wheel_timer device_expiry;                /* of login.device_password */
    char *caps;              /* the client's last capabilities, or NULL (xmpp_caps.h) */
    struct hashmap directed; /* bare JID to the unresolved capabilities sent to it */
    char roster_suffix[16];  /* of roster versions (iq_roster.c); empty before a roster get */
    char *avatar_hash;       /* a cache; "" if it was removed, NULL if there never was one */
    uint64_t avatar_version;
    bool has_empty_hash; /* the server, not the client, has announced that there is no avatar */
    bool is_shut;        /* the stream is closing: no input or output */
    bool is_gone, is_orderly; /* the connection has ended, but stanzas are still queued */
    struct xmpp_flow flow;
    struct xmpp_order order;
    struct xmpp_share share;
    struct scheduler_task logout;
    LIST_ENTRY(xmpp_session) token_link; /* xmpp_logout.h */
    struct wheel_timer bookmarks;        /* pending notification: legacy_bookmarks.h */
    struct wheel_timer silence;          /* liveness check of an idle client */
};

/* Processes a client element that has passed the CPU limit. Takes ownership of *arena, which
 * holds it. */
void xmpp_session_take(struct xmpp_session *f, struct arena *arena, struct xml_node *node);

/* Ends the stream with an error. Detaches a resumable session unless it has already ended. */
void xmpp_session_fail(struct xmpp_session *f, enum stream_error_condition condition,
                       const char *text);
/* The same for a client whose h (XEP-0198, 4) cannot be true after `sent` stanzas. */
void xmpp_session_fail_count(struct xmpp_session *f, uint32_t h, uint64_t sent);
