/* SPDX-License-Identifier: Apache-2.0 */
/* The state of calendar presence on one node.
 *
 * Every node knows all users with calendar_presence (calendar_directory.h). One node is
 * responsible for each user: it polls the calendar (calendar_poller.h) and publishes meetings
 * and absences (calendar_user.h). The result of each poll is a record that is copied to all
 * nodes, so any node can report it, and the next responsible node continues without a new poll.
 *
 * Times in seconds are wall-clock times. Threads: the calendar thread. */
#pragma once

#include "base/event/loop.h"
#include "base/event/wheel.h"
#include "base/util/hashmap.h"
#include "proto/calendar/freebusy.h"

enum calendar_state {
    CALENDAR_PENDING,
    CALENDAR_FREE,
    CALENDAR_MEETING,
    CALENDAR_AWAY, /* out of office */
    CALENDAR_STALE,
    CALENDAR_STATES,
};

/* Users whose mailboxes may be slow or failing have their own queue, and share no request with
 * the others. */
enum { CALENDAR_HEALTHY, CALENDAR_SUSPECT, CALENDAR_QUEUES };

struct calendar_queue {
    struct calendar_user *first, *last; /* due for a poll */
    size_t poll_count;                  /* in flight */
};

/* An enabled calendar server. A change of its object replaces it. */
struct calendar_source {
    struct calendar_context *context;
    struct calendar_source *next;
    struct arena arena;
    const Admin__CalendarServer *server;
    const struct freebusy_protocol *protocol;
    struct http_client *client;
    struct freebusy_token token;
    struct calendar_queue queues[CALENDAR_QUEUES];
    size_t user_count, own_count; /* own: this node is responsible */
    unsigned failure_count;       /* polls in a row that one mailbox may have caused to fail */
    double credit;                /* requests that the rate limit allows now */
    uint64_t credited_ms, paused_until_ms, throttled_until_ms, back_off_ms;
    char error[256]; /* why it was last paused */
    bool is_up;      /* the last poll got a result */
    bool is_suspects_turn;
};

struct calendar_user {
    struct calendar_context *context;
    struct calendar_source *source; /* NULL: freed once the publication is withdrawn */
    struct calendar_source *other;  /* the second server of a hybrid domain, or NULL */
    char *other_error; /* `other` has failed with this error, so `source` is tried; or NULL */
    struct calendar_user *next; /* in the source's queue */
    struct wheel_timer timer;
    struct metric *gauge; /* the gauge that counts the user, or NULL */
    char *mailbox, *user_id, *upn;
    size_t batch_max; /* 0 unless the mailbox is suspect: the most mailboxes of its next poll */
    bool has_failed_first;     /* a poll that began with this mailbox has failed */
    int64_t published_until_s; /* end of the publication; an upper bound if by another node */
    bool is_published_here;    /* this node has set published_until_s */
    enum calendar_state published_state;
    bool is_own, is_queued, is_polling, is_publishing;
    char address[];
};

struct calendar_context {
    struct loop *loop;
    struct replica *replica;
    struct im_hub *hub; /* NULL before the node serves, and after it has closed */
    struct record_table *records;
    struct presence_state *meeting, *away;
    struct calendar_source *sources;
    struct hashmap users; /* IM address to struct calendar_user */
    size_t unassigned_count, publishing_count;
    uint64_t server_version, user_version, next_scan_ms;
    bool has_nodes_changed;
    struct metric *gauges[CALENDAR_STATES];
    struct metric *requests[FREEBUSY_FAILED + 1]; /* by the poll's state afterwards */
    struct metric *polls_read, *polls_failed;
};
