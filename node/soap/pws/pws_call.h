/* SPDX-License-Identifier: Apache-2.0 */
/* One REST or SOAP request of the Presence Web Service, from its session key to its reply.
 * Threads: the service's loop. */
#pragma once

#include "node/auth/auth_token.h"
#include "node/soap/pws/pws_store.h"

/* Allocated in the request's arena, so the reply frees it. */
struct pws_call {
    struct record_table_wait wait;
    struct httpd_request *http;
    struct pws_service *service;
    struct arena *arena;
    struct pws_request request; /* its contacts are prepared addresses */
    /* The caller's session; after a login, the new one. user is "" for an application. */
    Live__PwsRecord session;
    struct jwt_claims claims; /* of the session's key */
    uint64_t session_expires_s;
    struct xml_builder out;
    void (*next)(struct pws_call *call);

    /* Used only by some operations. */
    struct pws_watch *watch;
    struct wheel_timer timer;
    const char *uid;
    unsigned attempt_count;
    bool has_device;
};

struct pws_call *pws_call_new(struct httpd_request *http);
const struct statedb_view *pws_call_view(const struct pws_call *call);

/* Calls next once the reachable nodes have exchanged all changes made so far. */
void pws_call_replicate(struct pws_call *call, void (*next)(struct pws_call *call));

/* This node's URL for PWS_REQUEST_PATH followed by path, as the client addressed it. */
const char *pws_call_url(struct httpd_request *http, const char *path);

/* Starts the reply's content in call->out: for SOAP, inside the response element. */
void pws_call_begin(struct pws_call *call);

/* Each ends the call. status: the HTTP status for REST. message: NULL for the code's
 * default. */
void pws_call_reply(struct pws_call *call, int status);
void pws_call_done(struct pws_call *call); /* 200 without a result */
void pws_call_fail(struct pws_call *call, enum pws_error error, const char *message);

/* Ends the call if the application exceeds pws.request_rate. Returns whether it may
 * continue. */
bool pws_call_admit(struct pws_call *call, const char *application);
