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

enum { LDAPCONN_CONNECT_MS = 3000 }; /* for each of TCP connect, StartTLS, handshake and bind */

/* The servers of a directory and the manager account. All borrowed. */
struct ldapconn_config {
    char *const *servers; /* ldap:// or ldaps:// URIs */
    size_t server_count;
    bool is_plaintext;          /* ldap:// without StartTLS */
    const char *ca_certificate; /* PEM; empty: the system's trust store */
    const char *bind_dn;        /* empty: anonymous */
    const char *bind_password;
};

/* Initialize to zero and set the first two fields. */
struct ldapconn {
    const struct atomic_cell *cancel; /* nonzero interrupts; may be NULL */
    uint32_t timeout_ms;              /* for each response to a search */

    LDAP *ld;
    const char *server;  /* URI; borrowed from the config */
    struct strbuf error; /* why the last call failed */
    int code;            /* and the LDAP result code of that failure, if it has one */
    const char *step;    /* static: what failed, such as "connect" */
};

/* libldap's first call is not thread-safe: make it before an LDAP thread starts. */
void ldapconn_initialize(void);

/* Connects to one server and binds as the manager. Returns 0; ERR_TIMEOUT, ERR_TLS, ERR_DENIED,
 * ERR_CLOSED (interrupted) or another negative error. */
int ldapconn_open(struct ldapconn *c, const struct ldapconn_config *config, size_t server);

/* Whether a connection without outstanding requests is open at both ends. Does not block. */
bool ldapconn_is_alive(const struct ldapconn *c);

/* Disconnects; the connection can be opened again. */
void ldapconn_close(struct ldapconn *c);

/* Disconnects and releases `error`. */
void ldapconn_done(struct ldapconn *c);

/* A simple bind. Returns 0, ERR_DENIED if the server rejects the credentials or the password is
 * empty (RFC 4513, 5.1.2), or another negative error. */
int ldapconn_bind(struct ldapconn *c, const char *dn, struct span password,
                  uint32_t timeout_ms);

/* Why the last bind was rejected, for the log: Active Directory's sub-code in words, or else
 * the server's message. Valid until the next call on the connection. */
const char *ldapconn_rejection(const struct ldapconn *c);

struct ldapconn_search {
    const char *base;
    int scope;
    const char *filter;
    const char *const *attributes; /* NULL-terminated */
    uint32_t page_size;            /* RFC 2696; 0: no paging */
    /* Called for each entry. It may start another search. A negative result ends the search. */
    int (*entry)(struct ldapconn *c, LDAPMessage *entry, void *arg);
    void *arg;
    /* Out: the first continuation reference into a subtree that may hold users, or "". */
    char referral[256];
};

/* Returns 0 if the server reported success for the whole result; ERR_TOO_BIG for a size, time
 * or administrative limit; ERR_NOT_FOUND for a missing base; or another negative error. */
int ldapconn_search(struct ldapconn *c, struct ldapconn_search *search);

/* Appends the first value of an attribute; false if there is none. */
bool ldapconn_value(struct ldapconn *c, LDAPMessage *entry, const char *attribute,
                    struct strbuf *out);

/* Appends a value for use in a filter (RFC 4515, 3). */
void ldapconn_escape(struct strbuf *filter, struct span value);

/* Checks without network access; any thread. Each returns NULL or an error text. */
const char *ldapconn_uri_fault(const char *uri);
const char *ldapconn_dn_fault(const char *dn);
const char *ldapconn_filter_fault(const char *filter);
