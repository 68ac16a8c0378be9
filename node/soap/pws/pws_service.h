/* SPDX-License-Identifier: Apache-2.0 */
/* The Presence Web Service on one node: applications log users in, set and poll presence, and
 * subscribe to it with HTTP callbacks. Its state is replicated (pws_store.h), so any node
 * answers any request.
 *
 * Threads: the service's loop. */
#pragma once

#include "base/util/hashmap.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/im/hub/im_hub.h"
#include "node/web/web_context.h"
#include "proto/pws/pws_request.h"

struct metric;
struct http_client;

/* Set `web` and zero the rest before opening. */
enum { PWS_SERVICE_TICK_MS = 1000 }; /* only while there are records */

struct pws_service {
    struct web_context web;
    struct cluster_settings settings;
    struct im_hub *hub; /* NULL unless open */
    struct http_client *client;

    struct record_table *table;
    struct hashmap children; /* a session's uid to the first entry that ends with it */
    size_t session_count, endpoint_count, subscription_count, contact_count;
    uint32_t subscriptions_below; /* all subscription IDs up to it are in use */

    struct hashmap rates; /* application to struct token_bucket */
    struct wheel_timer tick;
    size_t sweep_position;
    size_t proposal_count;
    void (*closed)(void *arg); /* set while closing */
    void *closed_arg;

    struct {
        struct metric *requests[PWS_OPERATIONS + 1][2]; /* by whether they failed */
        struct metric *callbacks[2], *callback_seconds;
        struct metric *sessions, *endpoints, *subscriptions, *contacts;
    } metrics;
};

void pws_service_open(struct pws_service *service, struct im *im);

/* Loads the cluster's settings again. */
void pws_service_refresh(struct pws_service *service);

/* Call when proposal_count has dropped. */
void pws_service_settle(struct pws_service *service);

/* After the last request was replied to. The records stay on the other nodes. */
void pws_service_close(struct pws_service *service, void (*closed)(void *arg), void *arg);
