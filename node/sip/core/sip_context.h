/* SPDX-License-Identifier: Apache-2.0 */
/* The context of a node's SIP modules, and the routes by which a module declares its requests.
 *
 * A module is a row in node/sip/sip_modules.c. Modules are opened in that order when the node
 * starts to serve, and closed in the reverse order. Allow, Allow-Events and the 405 and 489
 * responses are derived from their routes.
 *
 * Threads: the SIP thread, for everything in node/sip unless stated. */
#pragma once

#include "base/event/loop.h"
#include "base/util/list.h"
#include "proto/sip/sip_msg.h"

struct admin_server;
struct cluster;
struct cluster_settings;
struct credentials;
struct im;
struct im_hub;
struct node_config;
struct phone_users;
struct replica;
struct sip_incoming;

/* All borrowed for the lifetime of a module. */
struct sip_context {
    struct loop *loop;
    const struct node_config *node;
    struct replica *replica;
    struct cluster *cluster; /* NULL: a node without links */
    struct admin_server *admin;
    struct credentials *credentials;
    struct im *im;
    struct im_hub *hub;
    struct cluster_settings *settings; /* kept current */
    const char *domain;                /* the cluster's default domain */

    struct xml_document_parser *xml; /* for the parsers of bodies */
    struct phone_users *users;

    uint64_t settings_version;
    struct sip_random *random;
    struct sip_locator *locator;
    struct sip_transport *transport;
    struct sip_dispatch *dispatch;
    struct sip_requests *requests;
    struct sip_client *client;
    struct sip_subscribers *subscribers;
    struct sip_sources *sources;
    struct sip_registrar *registrar; /* NULL on a telephony node */
    struct sip_notifier *notifier;   /* likewise */
};

/* Reads the settings again if they have changed. */
void sip_context_refresh(struct sip_context *context);

/* The senders that a route admits. */
enum sip_context_admit {
    SIP_ADMIT_USER = 1,  /* an end user, by digest or TLS certificate */
    SIP_ADMIT_TRUNK = 2, /* a trusted peer, by ACL or TLS subject */
    SIP_ADMIT_ANYONE = 4,
};

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): only in small constant tables */
struct sip_context_route {
    enum sip_msg_method method;
    const char *event;  /* the event package; NULL: any or none */
    const char *accept; /* media types of a body, "a/b, c/d"; others get 415. NULL: any */
    unsigned admit;     /* flags of enum sip_context_admit */
    /* Must call sip_incoming_reply() exactly once, now or later. */
    void (*handle)(struct sip_incoming *request, void *state);
};

struct sip_module {
    const struct sip_context_route *routes; /* ends with a NULL handle; may be NULL */
    bool is_central_only, is_telephony_only;
    /* Returns the state that the other functions get. NULL: the state is the context. */
    void *(*open)(struct sip_context *context);
    /* About once a second, after the settings were read again. May be NULL. */
    void (*tick)(void *state);
    /* Cancels the module's work in progress, and frees the state. Requests that it has not
     * replied to get 503 afterwards. May be NULL. */
    void (*close)(void *state);
    /* Called later, when the hub has completed its calls and waits and is freed. A module that
     * uses those frees its state here instead. It may still reply. May be NULL. */
    void (*release)(void *state);
};
