/* SPDX-License-Identifier: Apache-2.0 */
/* One UDS request and the parts that its replies share. A handler ends the call exactly once,
 * with uds_call_finish() or uds_call_fail(), which free it. Threads: the services loop. */
#pragma once

#include "admin/admin_local_call.h"
#include "node/web/web_context.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/xml/xml_builder.h"

#define UDS_CALL_ROOT "/cucm-uds/"

struct statedb_view;
struct uds_remote;

struct uds_call {
    struct admin_local_call inquiry;
    struct httpd_request *request;
    struct web_context *context;
    struct uds_remote *remote;
    struct arena *arena; /* freed with the call */
    const struct statedb_view *view;
    const char *base; /* "https://ADDRESS:PORT/cucm-uds/" */
    bool search_needs_login;
    bool needs_role;    /* only administrators may make this request */
    struct span caller; /* the login or the IP address: callers take turns to search */
    const char *login;  /* the IM address of the authenticated user, or NULL */
    void (*run)(struct uds_call *call);
    struct xml_builder out;
};

struct uds_call *uds_call_new(struct httpd_request *request, struct web_context *context);

/* Whether this cluster is the home of an active user. */
static inline bool uds_call_is_home(const Admin__EndUser *user)
{
    return user->home_cluster && !user->disabled;
}

/* The URL of a resource below UDS_CALL_ROOT, and that of a user's subresource ("": the user).
 */
struct span uds_call_url(struct uds_call *call, const char *path);
struct span uds_call_user_url(struct uds_call *call, const Admin__EndUser *user,
                              const char *subresource);

/* Opens the root element, with the attributes uri and version. */
void uds_call_begin(struct uds_call *call, const char *root);

/* Adds the elements that describe a user in the directory. */
void uds_call_write_user(struct xml_builder *out, const Admin__EndUser *user);

void uds_call_finish(struct uds_call *call);
void uds_call_fail(struct uds_call *call, int status, const char *message);
void uds_call_fail_store(struct uds_call *call);
