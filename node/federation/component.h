/* SPDX-License-Identifier: Apache-2.0 */
/* External component connections (XEP-0114, jabber:component:accept) of one worker. A component
 * authenticates with its domain's secret. Its stanzas then go over a stream channel
 * (stream_channel.h) to the worker of that domain (component_session.h).
 *
 * There is no TLS, so the listener is local unless node.yaml sets another address.
 *
 * Threads: the worker's loop. */
#pragma once

#include <stdint.h>

#include "node/xmpp/c2s/c2s.h"

struct component_service;
struct sockaddr_storage;

enum {
    COMPONENT_BURST_S = 16, /* burst size, in seconds of its rate */
    /* Multiple of a client's limit: a component receives all users' presence at once. */
    COMPONENT_UNREAD_FACTOR = 16,
};

struct component_config { /* borrowed for the lifetime of the service */
    struct loop *loop;
    struct im *im;
    const struct upload_config *uploads; /* may be NULL */
};

struct component_service *component_service_open(const struct component_config *config,
                                                 const struct c2s_limits *limits);

/* Applies changed settings: sets new limits and disconnects components whose secret has changed
 * or is gone. */
void component_service_refresh(struct component_service *s, const struct c2s_limits *limits);

/* Closes all connections. closed() is called when the last is gone and the service is freed. */
void component_service_close(struct component_service *s, void (*closed)(void *arg), void *arg);

/* Ends every connection with system-shutdown. */
void component_service_end_all(struct component_service *s);

/* Takes ownership of an accepted socket. ended() is called once when the connection is gone. */
void component_open(struct component_service *s, int fd, const struct sockaddr_storage *peer,
                    void (*ended)(void *arg), void *arg);
