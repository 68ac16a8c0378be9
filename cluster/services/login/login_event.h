/* SPDX-License-Identifier: Apache-2.0 */
/* Every login and every failed login of every protocol is reported here. A report writes one
 * log line and goes into the node's record (login_record.h). Nothing is replicated.
 *
 * The line's first fields are protocol, address and reason, and no client chooses their text.
 * deploy/fail2ban depends on that order.
 *
 * Threads: any. Like the log, the record belongs to the process. */
#pragma once

#include <sys/socket.h>

#include "cluster/services/login/login_record.h"

enum login_event_protocol {
    LOGIN_EVENT_NONE, /* not reported */
    LOGIN_EVENT_XMPP,
    LOGIN_EVENT_WEBSOCKET,
    LOGIN_EVENT_BOSH,
    LOGIN_EVENT_COMPONENT,
    LOGIN_EVENT_EPASSOAP,
    LOGIN_EVENT_PWS,
    LOGIN_EVENT_SSO,
    LOGIN_EVENT_CONSOLE,
    /* These authenticate each request, so a repeated success is logged once an hour. */
    LOGIN_EVENT_SIP,
    LOGIN_EVENT_UDS,
    LOGIN_EVENT_AXL,
    LOGIN_EVENT_OAUTH,
    LOGIN_EVENT_REMOTE_ACCESS,
    LOGIN_EVENT_API,
};

/* Texts are borrowed for the call, and may be NULL. */
struct login_event {
    enum login_event_protocol protocol;
    enum login_reason reason;
    const struct sockaddr_storage *peer; /* the client, as the throttle sees it */
    struct span name;                    /* as the client sent it */
    /* Whom the name means, as the throttle's key: an IM address, "application:NAME",
     * "client:NAME" or "component:DOMAIN". NULL: nobody. */
    const char *account;
    const char *mechanism; /* static */
    /* For the log only. */
    const char *why; /* NULL: the reason's text */
    const char *condition, *tls;
};

/* Gives the record the store in which it looks up the users' IDs, so that a later holder of an
 * address does not inherit its logins. NULL: none. Call it while nothing is reported. */
struct statedb_view;
void login_event_use_store(const struct statedb_view *view);

void login_event_report(const struct login_event *event);

/* Reports a copy of the event with another reason. */
void login_event_report_as(const struct login_event *event, enum login_reason reason);

/* login_record_find() in the node's record. */
size_t login_event_find(const struct login_record_query *query, struct arena *arena,
                        struct login_record_entry **ret_entries);

/* An address of cidr_address() as text, which it returns; "" for none. */
enum { LOGIN_EVENT_ADDRESS_SIZE = 46 };
char *login_event_address_text(const uint8_t address[CIDR_ADDRESS_SIZE],
                               char ret_text[LOGIN_EVENT_ADDRESS_SIZE]);
