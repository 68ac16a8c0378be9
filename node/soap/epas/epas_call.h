/* SPDX-License-Identifier: Apache-2.0 */
/* One EPASSoap request, from its envelope to its reply. Threads: the web services' loop. */
#pragma once

#include "cluster/services/config/cluster_settings.h"
#include "node/auth/auth_token.h"
#include "node/web/web_context.h"
#include "presenced/store/v1/store.pb-c.h"
#include "proto/soap/soap_envelope.h"

#define EPAS_CALL_NS "urn:cisco:epas:soap"

/* The values of ret-code. */
enum epas_code { EPAS_OK, EPAS_INVALID, EPAS_NOT_FOUND, EPAS_REFUSED, EPAS_UNAVAILABLE };

struct epas_status {
    enum epas_code code;
    const char *text; /* a constant */
};

/* Allocated in the request's arena, so the reply frees it. */
struct epas_call {
    struct httpd_request *http;
    struct web_context *web;
    const struct statedb_view *view;
    struct arena *arena;
    struct cluster_settings settings;
    struct soap_envelope envelope;
    struct auth_token session; /* verified, if the operation needs one */
    const char *user;          /* session.account.name */
    bool is_application;       /* the session is an application user's own */
    struct xml_builder out;    /* the operation's response element is open */
    void (*committed)(struct epas_call *call, struct epas_status status);
    void *state; /* private to the operation */
};

struct epas_call *epas_call_new(struct httpd_request *http);

/* Both end the call: with the content of call->out, or with a fault in its place. */
void epas_call_reply(struct epas_call *call);
void epas_call_fault(struct epas_call *call, enum soap_envelope_fault fault,
                     const char *reason);

/* Proposes a command, and calls committed later with its status. */
void epas_call_propose(struct epas_call *call, const Store__Command *command,
                       void (*committed)(struct epas_call *call, struct epas_status status));

/* The text of an element, which may be NULL, without surrounding white space. Never NULL. */
const char *epas_call_text(struct epas_call *call, const struct xml_node *element);

/* An attribute's value; "" if the element or the attribute is absent. */
const char *epas_call_attribute(struct epas_call *call, const struct xml_node *element,
                                const char *name);

/* The prepared bare address for a name: an address, or a local part in domain. With neither a
 * domain nor an '@' it is the user with that user ID, or else a local part in the caller's
 * domain. NULL if it is not valid. */
const char *epas_call_address(struct epas_call *call, const char *name, const char *domain);

/* Adds ret-code and the text to the open element, and closes it. */
void epas_call_close_status(struct epas_call *call, struct epas_status status);
