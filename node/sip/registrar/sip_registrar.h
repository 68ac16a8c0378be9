/* SPDX-License-Identifier: Apache-2.0 */
/* The registrar (RFC 3261, 10.3; Path: RFC 3327).
 *
 * A binding is a replicated record. Its owner is the node that got the last REGISTER, or the
 * node that adopted it when that one failed. */
#pragma once

#include "node/sip/core/sip_client.h"

struct sip_registrar_binding { /* borrowed for the callback */
    struct span id;            /* hexadecimal; the same after a refresh and on every node */
    struct span user;          /* prepared bare address */
    struct span contact, path, user_agent;
    struct sip_hop flow;
    bool is_from_trunk;
    bool accepts_cpim; /* by Accept in its REGISTER */
};

/* Bindings that this node owns. */
struct sip_registrar_events {
    /* The binding was registered here, refreshed here after another node had it, or adopted.
     * Called after the 200. Returns a pointer that is passed to the other two callbacks. */
    void *(*added)(const struct sip_registrar_binding *binding, void *arg);
    /* Registered again, perhaps over another flow. May be NULL. */
    void (*refreshed)(void *data, void *arg);
    /* is_moved: another node owns the binding now, or this one stops. Otherwise it has
     * ended. */
    void (*removed)(void *data, bool is_moved, void *arg);
    void *arg;
};

/* Sets the one observer; copied. NULL removes it, after removed() for each binding. Call it
 * from the open and the close function of a module that follows the registrar. */
void sip_registrar_observe(struct sip_registrar *registrar,
                           const struct sip_registrar_events *events);

/* Addresses a request to the binding with this ID: sets uri, route, flow and is_flow_only.
 * They are valid until the next call into the registrar or the end of the current callback.
 * False if there is no such binding. */
bool sip_registrar_address(struct sip_registrar *registrar, struct span id,
                           struct sip_client_request *request);

/* Whether the binding is gone, or its grant has ended (sip_grant.h). */
bool sip_registrar_has_ended(const struct sip_registrar *registrar, struct span id);

/* Removes the user's bindings whose grant has ended, whichever node owns them. */
void sip_registrar_check_user(struct sip_registrar *registrar, struct span user);

extern const struct sip_module sip_registrar_module;
