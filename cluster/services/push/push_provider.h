/* SPDX-License-Identifier: Apache-2.0 */
/* The HTTP interfaces of APNs (token-based provider API), FCM (HTTP v1) and Web Push (RFC 8030,
 * RFC 8292): builds requests and interprets responses. No I/O; results are in the arena. */
#pragma once

#include "base/util/arena.h"
#include "cluster/services/http/http_client.h"
#include "proto/rpc/object/kinds_push.h"

/* Apple requires a new provider token every 20 to 60 minutes. */
enum { PUSH_PROVIDER_APNS_TOKEN_S = 40 * 60 };
/* A VAPID token is used for this long, and is valid for twice as long. */
enum { PUSH_PROVIDER_WEB_TOKEN_S = 6 * 3600 };

enum push_provider { PUSH_PROVIDER_APNS, PUSH_PROVIDER_FCM, PUSH_PROVIDER_WEB };

struct push_provider_message {
    const char *token;           /* of the device; for Web Push, its endpoint */
    const char *keys;            /* for Web Push; see web_push.h */
    uint64_t index, archive_tag; /* for read_archive_id_text() */
    const char *type;            /* push_content_name() */
    const char *sender, *text;   /* NULL: not included */
    const char *title;           /* for a browser: the name of the sender; or NULL */
    const char *alert_text;
    uint32_t ttl_s; /* how long the provider keeps it for a device that is offline */
    uint64_t now_s;
};

enum push_provider_verdict {
    PUSH_PROVIDER_SENT,
    PUSH_PROVIDER_DEAD_TOKEN,
    PUSH_PROVIDER_REFUSED,      /* permanent; do not retry */
    PUSH_PROVIDER_RETRY_DEVICE, /* retry later for this device */
    PUSH_PROVIDER_RETRY,        /* the same; the cause may or may not concern other devices */
    PUSH_PROVIDER_RETRY_APP,    /* retry later for all devices, on a new connection */
    PUSH_PROVIDER_RENEW_BEARER,
};

struct push_provider_result {
    enum push_provider_verdict verdict;
    uint32_t wait_s;        /* minimum delay before a retry */
    bool is_over_quota;     /* of the device or of the app */
    bool is_token_doubtful; /* APNs says the same of a token of its other environment */
    const char *error;      /* for the administrator */
    const char *bearer;     /* obtained by a login */
    uint32_t valid_s;
};

/* Why the app cannot be used (static), or NULL. */
const char *push_provider_fault(const Admin__PushApp *app);
bool push_provider_is_token(const Admin__PushApp *app, struct span token);

/* The entry of the app's hosts that permits a Web Push endpoint, or NULL. */
const char *push_provider_web_host(const Admin__PushApp *app, struct span endpoint);
/* The entries one by one; NULL after the last. */
const char *push_provider_web_host_at(const Admin__PushApp *app, size_t position);
/* Of the object that has the app's last error. A Web Push app has one for each such entry. */
struct span push_provider_status_name(const Admin__PushApp *app, const char *host,
                                      struct arena *arena);
/* Whether Apple's Web Push service refuses the app's contact. */
bool push_provider_has_private_contact(const Admin__PushApp *app);
/* The origin of such an endpoint. */
const char *push_provider_web_origin(const char *endpoint, struct arena *arena);

/* Returns the bearer token for APNs, or the VAPID credentials for an origin. For FCM returns
 * NULL and the request that obtains one; its url is NULL if the key is unusable. */
const char *push_provider_log_in(const Admin__PushApp *app, const char *origin, uint64_t now_s,
                                 struct arena *arena, struct http_client_request *ret_request);
struct push_provider_result
push_provider_read_login(const struct http_client_response *response, struct arena *arena);

struct http_client_request push_provider_request(const Admin__PushApp *app, const char *bearer,
                                                 const struct push_provider_message *message,
                                                 struct arena *arena);
struct push_provider_result
push_provider_read_response(enum push_provider provider,
                            const struct http_client_response *response, struct arena *arena);

static inline enum push_provider push_provider_of(const Admin__PushApp *app)
{
    return strcmp(app->type, "apns") == 0      ? PUSH_PROVIDER_APNS
           : strcmp(app->type, "webpush") == 0 ? PUSH_PROVIDER_WEB
                                               : PUSH_PROVIDER_FCM;
}
