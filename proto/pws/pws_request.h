/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a REST or SOAP request of the Presence Web Service into one structure, and checks what
 * needs no state. Elements are matched by name in any namespace and order. Pure. */
#pragma once

#include "proto/http/http_msg.h"
#include "proto/pws/pws_pidf.h"
#include "proto/soap/soap_envelope.h"

#define PWS_REQUEST_PATH "/presence-service"

enum {
    PWS_REQUEST_BODY_MAX = 1 << 20,
    PWS_REQUEST_CONTACTS_MAX = 5000,
    PWS_REQUEST_URL_MAX = 1024,
    PWS_REQUEST_EXPIRY_MIN_S = 3600,
    PWS_REQUEST_EXPIRY_MAX_S = 86400,
};

enum pws_operation {
    PWS_LOGIN,
    PWS_LOGOUT,
    PWS_SET_PRESENCE,
    PWS_POLL,
    PWS_FETCH,
    PWS_REGISTER,
    PWS_UNREGISTER,
    PWS_SUBSCRIBE,
    PWS_UNSUBSCRIBE,
    PWS_OPERATIONS, /* also: there is no such REST resource */
};

/* Borrows from the message and its arena. */
struct pws_request {
    enum pws_operation operation;
    bool is_soap;
    enum soap_envelope_version version;
    struct span key;      /* the session key; at an end user's login, the application's */
    struct span user;     /* the user logging in, or the user in a REST path */
    struct span password; /* SPAN_NONE: there is none */
    struct span url;
    uint32_t id;           /* of the endpoint or subscription to change; 0: create one */
    uint32_t endpoint_id;  /* of a subscription; 0: not given */
    uint32_t expiry_s;     /* 0: keep the subscription's expiry */
    struct span *contacts; /* as written */
    size_t contact_count;  /* 0 with PWS_UNSUBSCRIBE: all */
    bool is_forced, is_rich;
    bool is_single; /* a REST poll of one contact, answered without a list */
    struct pws_pidf_change presence;
    const char *message; /* after an error: a constant sentence, or NULL for the code's own */
};

/* path: what follows PWS_REQUEST_PATH and a slash. Both return PWS_OK or an error. */
enum pws_error pws_request_read_rest(struct http_msg *m, struct span path,
                                     struct pws_request *ret_request);
enum pws_error pws_request_read_soap(struct http_msg *m, struct pws_request *ret_request);

/* The SOAP operation, such as "registerEndPoint". */
const char *pws_request_name(enum pws_operation operation);

/* The host of an http or https URL, without brackets. SPAN_NONE for any other text. */
struct span pws_request_url_host(struct span url);
