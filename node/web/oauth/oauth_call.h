/* SPDX-License-Identifier: Apache-2.0 */
/* One request to an OAuth endpoint, and the endpoints' shared code: parameters, client
 * authentication, JSON replies and store writes.
 *
 * Threads: the web services' loop. */
#pragma once

#include <jansson.h>

#include "cluster/services/login/login_reason.h"
#include "cluster/services/object/object_batch.h"
#include "node/auth/auth_token.h"
#include "node/web/web_context.h"
#include "presenced/admin/v1/oauth.pb-c.h"

#define OAUTH_CALL_AUTHORIZE_PATH "/ssosp/oauth/authorize"
#define OAUTH_CALL_TOKEN_PATH     "/ssosp/oauth/token"
#define OAUTH_CALL_REVOKE_PATH    "/ssosp/oauth/revoke"

/* Allocated in the request's arena, so the reply frees it. */
struct oauth_call {
    struct httpd_request *http;
    struct web_context *web;
    const struct statedb_view *view;
    struct arena *arena;
    struct span form;          /* the query of a GET, the body of a POST */
    const char *bad_parameter; /* the first one that was repeated or badly encoded */
    const Admin__OauthClient *client;
    struct auth_token token;
    void (*next)(struct oauth_call *call);
    void (*refused)(struct oauth_call *call); /* see oauth_call_commit() */
    void *state;                              /* private to the endpoint */
};

struct oauth_call *oauth_call_new(struct httpd_request *http);

/* Replies with an error and returns false while oauth.enabled is false, or remote access
 * forbids OAuth to this client. */
bool oauth_call_is_enabled(struct oauth_call *call);

/* The value of a parameter; "" if it is absent, empty or bad. */
const char *oauth_call_parameter(struct oauth_call *call, const char *name);

/* Looks up a client and sets call->client. */
bool oauth_call_find_client(struct oauth_call *call, const char *client_id);

/* Reports a refused client ID or redirect URI as a failed login, so that the operator can see
 * what to register. */
void oauth_call_report_client(struct oauth_call *call, const char *client_id,
                              enum login_reason reason);

/* Identifies the client of a POST and checks its secret (RFC 6749, 2.3.1). Calls next with
 * call->client set, or replies with an error. */
void oauth_call_authenticate(struct oauth_call *call, void (*next)(struct oauth_call *call));

/* Commits the batch. Calls next; or call->refused, if that is set and the store refuses the
 * first operation; or replies 503. */
void oauth_call_commit(struct oauth_call *call, struct object_batch *batch,
                       void (*next)(struct oauth_call *call));

/* This node's URL for a path, with the host name and the path prefix that the client used. */
const char *oauth_call_url(struct httpd_request *http, const char *path);

/* Whether a browser's headers mark the request as cross-site. Other clients send no such
 * headers, and no site can make them send a request. */
bool oauth_call_is_cross_site(struct oauth_call *call);

/* Both end the call. They take over the reference to json. */
void oauth_call_reply(struct oauth_call *call, int status, json_t *json);
void oauth_call_fail(struct oauth_call *call, int status, const char *error,
                     const char *description);

/* Ends the call for a verdict that refuses HTTP Basic credentials. */
void oauth_call_refuse(struct oauth_call *call, const struct auth_result *result,
                       const char *error);
