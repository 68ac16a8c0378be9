/* SPDX-License-Identifier: Apache-2.0 */
/* One worker's connection to the provider of one app: its bearer token, its back-off and its
 * reported status.
 *
 * Each app has its own HTTP client, because APNs ties a connection to the team, key and topics
 * of its first request. The client is replaced when the app changes or its token is refused.
 *
 * A Web Push app has a channel for each permitted host, so that one delays no other.
 *
 * A failure that may concern one device pauses the app only when several devices fail in a row.
 *
 * Threads: that worker. */
#pragma once

#include "base/event/wheel.h"
#include "base/util/strbuf.h"
#include "cluster/services/push/push_provider.h"

struct im_worker;
struct push_target;

enum {
    PUSH_CHANNEL_REQUESTS_MAX = 100,
    PUSH_CHANNEL_CONNECTIONS_MAX = 4,
    PUSH_CHANNEL_FAILURES_MAX = 3,  /* devices that fail in a row before the app is paused */
    PUSH_CHANNEL_WAIT_MAX_S = 3600, /* of a Retry-After header */
};

/* Initialize worker, name, host and changed; zero the rest. */
struct push_channel {
    struct im_worker *worker;
    struct http_client *client;
    void (*changed)(struct push_channel *channel); /* it may be able to send again */
    struct strbuf name;                            /* of the app */
    struct strbuf host;                            /* Web Push: push_provider_web_host() */
    struct push_target *first, *last;              /* targets waiting to send */
    size_t requests;
    uint64_t version; /* of the app that the bearer token belongs to */
    struct strbuf bearer;
    struct strbuf origin; /* Web Push: for which that token is valid */
    uint64_t bearer_ms, expires_ms;
    uint64_t blocked_ms, backoff_ms;
    unsigned failure_count; /* devices that have failed since the last success */
    uint64_t failed_ms;     /* the last of them */
    unsigned token_credit;  /* doubtful tokens that may still count as invalid */
    struct wheel_timer timer;
    bool is_logging_in, is_reporting;
    bool is_client_stale; /* it is replaced once its requests have ended */
};

/* The bearer token if a request may be sent now. Otherwise NULL, and changed() follows.
 * origin: of a Web Push endpoint, otherwise "". */
const char *push_channel_acquire(struct push_channel *channel, const Admin__PushApp *app,
                                 const char *origin);

/* A doubtful token counts as invalid only if the app, as it is configured now, has delivered a
 * notification, and few tokens were refused since. Otherwise this turns the result into a
 * failure of the app, which keeps the registration. */
void push_channel_judge_token(struct push_channel *channel,
                              struct push_provider_result *result);

/* Updates the channel's state from the response to a request that was sent at sent_ms.
 * was_healthy: the device's own history does not explain a failure. */
void push_channel_note(struct push_channel *channel, const struct push_provider_result *result,
                       uint64_t sent_ms, bool was_healthy);

/* The delay after one more failure: from 1 second, doubling up to 5 minutes. */
uint64_t push_channel_next_backoff(uint64_t backoff_ms);
