/* SPDX-License-Identifier: Apache-2.0 */
/* One AXL or UDS request to a telephony cluster, with its failures classified into the statuses
 * that an administrator sees. Threads: the web client's loop. */
#pragma once

#include "cluster/services/http/http_client.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "proto/xml/xml_node.h"

enum telephony_remote_status {
    TELEPHONY_REMOTE_OK,
    TELEPHONY_REMOTE_UNREACHABLE, /* no trusted connection, no answer in time, or busy */
    TELEPHONY_REMOTE_REFUSED,     /* wrong credentials, or no AXL role */
    TELEPHONY_REMOTE_UNSUPPORTED, /* it responds, but not as expected */
};

/* Borrowed for the callback. */
struct telephony_remote_reply {
    enum telephony_remote_status status;
    const char *reason;            /* unless OK; printable, at most 240 bytes */
    const struct xml_node *result; /* if OK: the `return` element */
    bool is_not_found; /* UNSUPPORTED, with AXL's fault for an object that does not exist */
};

typedef void (*telephony_remote_fn)(const struct telephony_remote_reply *reply, void *arg);

/* operation is static; arguments is the XML inside its element. done is called exactly once,
 * never from inside this call. */
void telephony_remote_ask(struct http_client *client, const Admin__TelephonyCluster *cluster,
                          const char *operation, const char *arguments, uint32_t timeout_ms,
                          telephony_remote_fn done, void *arg);

/* Requests the UDS resource of a user with a bearer token, likewise. */
void telephony_remote_present(struct http_client *client,
                              const Admin__TelephonyCluster *cluster, const char *user_id,
                              const char *token, http_client_done_fn done, void *arg);

/* A token that nobody has issued. It is like the model, which may be "", except for its end,
 * so that a server which checks only the form or the payload accepts it. */
char *telephony_remote_false_token(struct span model, struct arena *arena);

/* Whether UDS has refused a token. */
static inline bool telephony_remote_is_refusal(const struct http_client_response *response)
{
    return response->outcome == HTTP_CLIENT_ANSWERED &&
           (response->status == 401 || response->status == 403);
}

/* Asks for getUser, or for the first users of listUser, within TELEPHONY_REMOTE_LOOKUP_MS. */
enum { TELEPHONY_REMOTE_LOOKUP_MS = 4000 };
void telephony_remote_get_user(struct http_client *client,
                               const Admin__TelephonyCluster *cluster, const char *user_id,
                               telephony_remote_fn done, void *arg);
void telephony_remote_list_users(struct http_client *client,
                                 const Admin__TelephonyCluster *cluster,
                                 telephony_remote_fn done, void *arg);

/* The user of such a list whose resource UDS is most likely to serve, other than the one with
 * this ID; or NULL. */
const char *telephony_remote_pick_user(const struct xml_node *list, const char *except);

/* Whether a user of getUser or listUser is active and at home there. */
bool telephony_remote_is_at_home(const struct xml_node *user);

/* Whether the cluster has refused the AXL user. Only syncs and tests may then try again, so
 * that the user is not locked out. */
bool telephony_remote_has_refused(const Admin__TelephonyCluster *cluster);

/* The operation of a sync. For a cluster with uds_tokens it only tests the connection. */
static inline const char *
telephony_remote_sync_operation(const Admin__TelephonyCluster *cluster)
{
    return cluster->uds_tokens ? "getCCMVersion" : "getTokenKeys";
}

/* Classifies an HTTP response. Texts are in the arena. */
struct telephony_remote_reply telephony_remote_read(const struct http_client_response *response,
                                                    const char *operation, struct arena *arena);

/* The text of a child element; "" if there is none. */
const char *telephony_remote_text(const struct xml_node *parent, const char *name);

/* "Synchronized", "Unreachable", "Refused" or "Not synchronized". */
const char *telephony_remote_status_name(enum telephony_remote_status status);
