/* SPDX-License-Identifier: Apache-2.0 */
/* A blocking LDAP connection (RFC 4511) with verified TLS and a time limit on every step.
 * Referrals are never followed.
 *
 * Threads: never on an event loop. A connection belongs to one thread; another thread can
 * interrupt it through the `cancel` cell. */
#pragma once

#include <ldap.h>

#include "base/event/atomic_cell.h"
#include "base/util/strbuf.h"

enum {
    LDAP_CONN_CONNECT_MS = 3000
}; /* for each of TCP connect, StartTLS, handshake and bind */

/* The servers of a directory and the manager account. All borrowed. */
struct ldap_conn_config {
    char *const *servers; /* ldap:// or ldaps:// URIs */
    size_t server_count;
    bool is_plaintext;          /* ldap:// without StartTLS */
    const char *ca_certificate; /* PEM; empty: the system's trust store */
    const char *bind_dn;        /* empty: anonymous */
    const char *bind_password;
};

/* Initialize to zero and set the first two fields. */
struct ldap_conn {
    const struct atomic_cell *cancel; /* nonzero interrupts; may be NULL */
    uint32_t timeout_ms;              /* for each response to a search */

    LDAP *ld;
    const char *server;  /* URI; borrowed from the config */
    struct strbuf error; /* why the last call failed */
    int code;            /* and the LDAP result code of that failure, if it has one */
    const char *step;    /* static: what failed, such as "connect" */
};

/* libldap's first call is not thread-safe: make it before an LDAP thread starts. */
void ldap_conn_initialize(void);

/* Connects to one server and binds as the manager. Returns 0; ERR_TIMEOUT, ERR_TLS, ERR_DENIED,
 * ERR_CLOSED (interrupted) or another negative error. */
int ldap_conn_open(struct ldap_conn *c, const struct ldap_conn_config *config, size_t server);

/* Whether a connection without outstanding requests is open at both ends. Does not block. */
bool ldap_conn_is_alive(const struct ldap_conn *c);

/* Whether the server responds in time to "Who am I?" (RFC 4532), even with an error. */
bool ldap_conn_responds(struct ldap_conn *c, uint32_t timeout_ms);

/* Disconnects; the connection can be opened again. */
void ldap_conn_close(struct ldap_conn *c);

/* Disconnects and releases `error`. */
void ldap_conn_done(struct ldap_conn *c);

/* A simple bind. Returns 0, ERR_DENIED if the server rejects the credentials or the password is
 * empty (RFC 4513, 5.1.2), or another negative error. */
int ldap_conn_bind(struct ldap_conn *c, const char *dn, struct span password,
                   uint32_t timeout_ms);

/* Why the last bind was rejected, for the log: Active Directory's sub-code in words, or else
 * the server's message. Valid until the next call on the connection. */
const char *ldap_conn_rejection(const struct ldap_conn *c);

struct ldap_conn_search {
    const char *base;
    int scope;
    const char *filter;
    const char *const *attributes; /* NULL-terminated */
    uint32_t page_size;            /* RFC 2696; 0: no paging */
    int size_limit;                /* entries; 0: none */
    /* Called for each entry. It may start another search. A negative result ends the search. */
    int (*entry)(struct ldap_conn *c, LDAPMessage *entry, void *arg);
    void *arg;
    /* Out: the first continuation reference into a subtree that may hold users, or "". */
    char referral[256];
};

/* Returns 0 if the server reported success for the whole result; ERR_TOO_BIG for a size, time
 * or administrative limit; ERR_NOT_FOUND for a missing base; or another negative error. */
int ldap_conn_search(struct ldap_conn *c, struct ldap_conn_search *search);

/* Appends the first value of an attribute; false if there is none. */
bool ldap_conn_value(struct ldap_conn *c, LDAPMessage *entry, const char *attribute,
                     struct strbuf *out);

/* Appends a value for use in a filter (RFC 4515, 3). */
void ldap_conn_escape(struct strbuf *filter, struct span value);

/* Checks without network access; any thread. Each returns NULL or an error text. */
const char *ldap_conn_uri_fault(const char *uri);
const char *ldap_conn_dn_fault(const char *dn);
const char *ldap_conn_filter_fault(const char *filter);
