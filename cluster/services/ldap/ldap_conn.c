/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_conn.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openldap.h>
#include <poll.h>
#include <stdio.h>
#include <strings.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/net/blocking_client.h"
#include "base/net/egress.h"
#include "base/sys/monoclock.h"
#include "base/util/err.h"

enum {
    LDAP_CONN_POLL_MS = 50,           /* between checks of the cancel cell */
    LDAP_CONN_MESSAGE_MAX = 32 << 20, /* bytes of one response */
};

static int ldap_conn_fail(struct ldap_conn *c, int rc, const char *step, const char *cause)
{
    c->code = LDAP_SUCCESS;
    c->step = step;
    strbuf_clear(&c->error);
    strbuf_printf(&c->error, "%s: %s: %s", c->server, step, cause);
    return rc;
}

static int ldap_conn_error_of(int code)
{
    switch (code) {
    case LDAP_INVALID_CREDENTIALS:
    case LDAP_INAPPROPRIATE_AUTH:
    case LDAP_CONSTRAINT_VIOLATION: /* a locked account on 389 Directory Server */
    case LDAP_UNWILLING_TO_PERFORM:
        return ERR_DENIED;
    case LDAP_SIZELIMIT_EXCEEDED:
    case LDAP_TIMELIMIT_EXCEEDED:
    case LDAP_ADMINLIMIT_EXCEEDED:
        return ERR_TOO_BIG;
    case LDAP_NO_SUCH_OBJECT:
        return ERR_NOT_FOUND;
    default:
        return ERR_PROTOCOL;
    }
}

/* Fails with an LDAP result code and the diagnostic message, reduced to printable ASCII. */
static int ldap_conn_fail_code(struct ldap_conn *c, const char *step, int code)
{
    const char *cause = code == LDAP_SERVER_DOWN ? "connection lost" : ldap_err2string(code);
    (void)ldap_conn_fail(c, 0, step, cause);
    c->code = code;
    char *detail = NULL;
    (void)ldap_get_option(c->ld, LDAP_OPT_DIAGNOSTIC_MESSAGE, &detail);
    if (detail && detail[0] && !strstr(detail, "unknown error code")) {
        strbuf_add_text(&c->error, " (");
        for (size_t i = 0; detail[i] && i < 200; i++)
            strbuf_add_byte(&c->error,
                            (char)(detail[i] >= ' ' && detail[i] <= '~' ? detail[i] : ' '));
        strbuf_add_byte(&c->error, ')');
    }
    ldap_memfree(detail);
    return ldap_conn_error_of(code);
}

static int ldap_conn_check_time(struct ldap_conn *c, const char *step, uint64_t deadline_ms)
{
    if (c->cancel && atomic_cell_get(c->cancel))
        return ldap_conn_fail(c, ERR_CLOSED, step, "interrupted");
    if (monoclock_ms() >= deadline_ms)
        return ldap_conn_fail(c, ERR_TIMEOUT, step, "no response in time");
    return 0;
}

/* Returns the type of the next response to a request, or a negative error. */
static int ldap_conn_receive(struct ldap_conn *c, const char *step, int id, uint32_t timeout_ms,
                             LDAPMessage **ret_message)
{
    const uint64_t deadline_ms = monoclock_ms() + timeout_ms;
    for (;;) {
        const int rc = ldap_conn_check_time(c, step, deadline_ms);
        if (rc < 0)
            return rc;
        struct timeval slice = {.tv_usec = LDAP_CONN_POLL_MS * 1000L};
        const int type = ldap_result(c->ld, id, LDAP_MSG_ONE, &slice, ret_message);
        if (type > 0)
            return type;
        if (type < 0)
            return ldap_conn_fail_code(c, step, LDAP_SERVER_DOWN);
    }
}

/* Consumes a final response. */
static int ldap_conn_take_result(struct ldap_conn *c, const char *step, LDAPMessage *message,
                                 LDAPControl ***ret_controls)
{
    int code = LDAP_OTHER;
    const int rc = ldap_parse_result(c->ld, message, &code, NULL, NULL, NULL, ret_controls, 1);
    if (rc == LDAP_SUCCESS && code == LDAP_SUCCESS)
        return 0;
    return ldap_conn_fail_code(c, step, rc == LDAP_SUCCESS ? code : rc);
}

/* Waits for the result of a request that was sent with status `code`. */
static int ldap_conn_await(struct ldap_conn *c, const char *step, int code, int id,
                           uint32_t timeout_ms)
{
    if (code != LDAP_SUCCESS)
        return ldap_conn_fail_code(c, step, code);
    LDAPMessage *message = NULL;
    const int rc = ldap_conn_receive(c, step, id, timeout_ms, &message);
    return rc < 0 ? rc : ldap_conn_take_result(c, step, message, NULL);
}

/* ---- Connecting ----------------------------------------------------------------------- */

void ldap_conn_initialize(void)
{
    LDAP *ld = NULL;
    const int is_server = 0;
    if (ldap_initialize(&ld, NULL) != LDAP_SUCCESS)
        return;
    (void)ldap_set_option(ld, LDAP_OPT_X_TLS_NEWCTX, &is_server); /* sets up the TLS library */
    (void)ldap_unbind_ext(ld, NULL, NULL);
}

/* Returns a non-blocking socket. On its own sockets libldap can block without a limit. */
static int ldap_conn_connect(struct ldap_conn *c, const LDAPURLDesc *uri)
{
    const char *refusal = egress_refusal(EGRESS_LOOKUP);
    if (refusal)
        return ldap_conn_fail(c, -EHOSTUNREACH, "connect", refusal);
    struct blocking_client_target target = {.host = uri->lud_host,
                                            .port = (uint16_t)uri->lud_port,
                                            .wait_ms = LDAP_CONN_CONNECT_MS,
                                            .cancel = c->cancel};
    const int fd = blocking_client_connect(&target);
    if (fd == ERR_NOT_FOUND)
        return ldap_conn_fail(c, -EHOSTUNREACH, "name lookup", target.lookup_error);
    if (fd == -ECANCELED)
        return ldap_conn_fail(c, ERR_CLOSED, "connect", "interrupted");
    if (fd == -ETIMEDOUT)
        return ldap_conn_fail(c, ERR_TIMEOUT, "connect", "no response in time");
    if (fd < 0)
        return ldap_conn_fail(c, fd, "connect", strerror(-fd));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    return fd;
}

static void ldap_conn_set_options(struct ldap_conn *c)
{
    const int version = LDAP_VERSION3, deref = LDAP_DEREF_NEVER, none = 0;
    const struct timeval timeout = {.tv_sec = LDAP_CONN_CONNECT_MS / 1000};
    (void)ldap_set_option(c->ld, LDAP_OPT_PROTOCOL_VERSION, &version);
    (void)ldap_set_option(c->ld, LDAP_OPT_REFERRALS, LDAP_OPT_OFF);
    (void)ldap_set_option(c->ld, LDAP_OPT_RESTART, LDAP_OPT_ON);
    (void)ldap_set_option(c->ld, LDAP_OPT_DEREF, &deref);
    (void)ldap_set_option(c->ld, LDAP_OPT_SIZELIMIT, &none); /* overrides ldap.conf */
    (void)ldap_set_option(c->ld, LDAP_OPT_TIMELIMIT, &none);
    /* The TLS handshake observes the timeout only in asynchronous mode. */
    (void)ldap_set_option(c->ld, LDAP_OPT_NETWORK_TIMEOUT, &timeout);
    (void)ldap_set_option(c->ld, LDAP_OPT_CONNECT_ASYNC, LDAP_OPT_ON);
    Sockbuf *buffer = NULL;
    ber_len_t size_max = LDAP_CONN_MESSAGE_MAX;
    if (ldap_get_option(c->ld, LDAP_OPT_SOCKBUF, &buffer) == LDAP_OPT_SUCCESS)
        (void)ber_sockbuf_ctrl(buffer, LBER_SB_OPT_SET_MAX_INCOMING, &size_max);
}

/* libldap reads a PEM bundle only from a path, so a configured CA is passed as a memory
 * file. */
static int ldap_conn_set_trust(struct ldap_conn *c, const char *ca_certificate)
{
    char path[64] = "/etc/ssl/certs/ca-certificates.crt";
    const size_t size = strlen(ca_certificate);
    const int fd = size ? memfd_create("ldap-ca", MFD_CLOEXEC) : -1;
    bool is_loaded = !size || (fd >= 0 && write(fd, ca_certificate, size) == (ssize_t)size);
    if (size)
        (void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    else if (access(path, R_OK) != 0)
        (void)snprintf(path, sizeof(path), "/etc/pki/tls/certs/ca-bundle.crt");
    const int demand = LDAP_OPT_X_TLS_DEMAND, allow = LDAP_OPT_X_TLS_TRY, is_server = 0;
    is_loaded = is_loaded && !ldap_set_option(c->ld, LDAP_OPT_X_TLS_REQUIRE_CERT, &demand) &&
                !ldap_set_option(c->ld, LDAP_OPT_X_TLS_REQUIRE_SAN, &allow) &&
                !ldap_set_option(c->ld, LDAP_OPT_X_TLS_CACERTFILE, path) &&
                !ldap_set_option(c->ld, LDAP_OPT_X_TLS_NEWCTX, &is_server);
    if (fd >= 0)
        (void)close(fd);
    return is_loaded ? 0 : ldap_conn_fail(c, ERR_TLS, "TLS", "cannot load the CA certificates");
}

/* With GnuTLS, libldap ignores LDAP_OPT_X_TLS_PROTOCOL_MIN and leaks a priority string. */
static int ldap_conn_check_version(struct ldap_conn *c)
{
    char *version = NULL; /* "TLS1.3" or "TLSv1.3" */
    (void)ldap_get_option(c->ld, LDAP_OPT_X_TLS_VERSION, &version);
    const char *number = version && version[0] == 'T' ? strstr(version, "1.") : NULL;
    const bool is_current = number && number[2] >= '2';
    ldap_memfree(version);
    return is_current
               ? 0
               : ldap_conn_fail(c, ERR_TLS, "TLS handshake", "TLS 1.2 or later is required");
}

static int ldap_conn_secure(struct ldap_conn *c, const struct ldap_conn_config *config,
                            bool is_start_tls)
{
    int rc = ldap_conn_set_trust(c, config->ca_certificate);
    if (rc == 0 && is_start_tls) {
        int id = 0;
        const int code = ldap_start_tls(c->ld, NULL, NULL, &id);
        rc = ldap_conn_await(c, "StartTLS", code, id, LDAP_CONN_CONNECT_MS);
    }
    if (rc < 0)
        return rc;
    const uint64_t begun_ms = monoclock_ms();
    int code = ldap_install_tls(c->ld);
    while (code == LDAP_X_CONNECTING) { /* since 2.6.9, libldap leaves the waiting to us */
        rc = ldap_conn_check_time(c, "TLS handshake", begun_ms + LDAP_CONN_CONNECT_MS);
        if (rc < 0)
            return rc;
        struct pollfd wanted = {.fd = -1, .events = POLLIN};
        (void)ldap_get_option(c->ld, LDAP_OPT_DESC, &wanted.fd);
        (void)poll(&wanted, 1, LDAP_CONN_POLL_MS);
        code = ldap_install_tls(c->ld);
    }
    if (code == LDAP_SUCCESS)
        return ldap_conn_check_version(c);
    if (monoclock_ms() - begun_ms >= LDAP_CONN_CONNECT_MS - LDAP_CONN_POLL_MS)
        return ldap_conn_fail(c, ERR_TIMEOUT, "TLS handshake", "no response in time");
    (void)ldap_conn_fail_code(c, "TLS handshake", LDAP_CONNECT_ERROR);
    strbuf_add_text(&c->error, "; the server's certificate must be valid, name the host in the "
                               "URI, and chain to the CA certificate");
    return ERR_TLS;
}

int ldap_conn_open(struct ldap_conn *c, const struct ldap_conn_config *config, size_t server)
{
    ldap_conn_close(c);
    c->server = config->servers[server];
    LDAPURLDesc *uri = NULL;
    if (ldap_conn_uri_fault(c->server) || ldap_url_parse(c->server, &uri) != LDAP_URL_SUCCESS)
        return ldap_conn_fail(c, ERR_INVALID, "connect", "invalid URI");
    const bool is_ldaps = strcmp(uri->lud_scheme, "ldaps") == 0;
    const int fd = ldap_conn_connect(c, uri);
    ldap_free_urldesc(uri);
    if (fd < 0)
        return fd;
    if (ldap_init_fd(fd, LDAP_PROTO_TCP, c->server, &c->ld) != LDAP_SUCCESS) {
        (void)close(fd);
        return ldap_conn_fail(c, ERR_INVALID, "connect", "libldap cannot be initialized");
    }
    ldap_conn_set_options(c);
    int rc = is_ldaps || !config->is_plaintext ? ldap_conn_secure(c, config, !is_ldaps) : 0;
    if (rc == 0 && config->bind_dn[0])
        rc = ldap_conn_bind(c, config->bind_dn, span_text(config->bind_password),
                            LDAP_CONN_CONNECT_MS);
    if (rc < 0)
        ldap_conn_close(c);
    return rc;
}

bool ldap_conn_is_alive(const struct ldap_conn *c)
{
    /* Anything to read is the end of the stream or a Notice of Disconnection (RFC 4511, 4.4.1).
     */
    struct pollfd wanted = {.fd = -1, .events = POLLIN};
    return c->ld && ldap_get_option(c->ld, LDAP_OPT_DESC, &wanted.fd) == LDAP_OPT_SUCCESS &&
           wanted.fd >= 0 && poll(&wanted, 1, 0) == 0;
}

bool ldap_conn_responds(struct ldap_conn *c, uint32_t timeout_ms)
{
    LDAPMessage *message = NULL;
    int id = 0;
    const bool has_response = ldap_whoami(c->ld, NULL, NULL, &id) == LDAP_SUCCESS &&
                              ldap_conn_receive(c, "probe", id, timeout_ms, &message) > 0;
    (void)ldap_msgfree(message);
    return has_response;
}

void ldap_conn_close(struct ldap_conn *c)
{
    if (c->ld)
        (void)ldap_unbind_ext(c->ld, NULL, NULL);
    c->ld = NULL;
}

void ldap_conn_done(struct ldap_conn *c)
{
    ldap_conn_close(c);
    strbuf_done(&c->error);
}

int ldap_conn_bind(struct ldap_conn *c, const char *dn, struct span password,
                   uint32_t timeout_ms)
{
    if (password.size == 0 || !dn[0])
        return ldap_conn_fail(c, ERR_DENIED, "bind", "the DN or the password is empty");
    struct berval credentials = {password.size, UNCONST(password.ptr)};
    int id = 0;
    const int code = ldap_sasl_bind(c->ld, dn, LDAP_SASL_SIMPLE, &credentials, NULL, NULL, &id);
    return ldap_conn_await(c, "bind", code, id, timeout_ms);
}

const char *ldap_conn_rejection(const struct ldap_conn *c)
{
    static const struct {
        const char *sub_code, *reason;
    } reasons[] = {
        {"data 525,", "no such user"},
        {"data 52e,", "wrong password"},
        {"data 52f,", "an account restriction applies"},
        {"data 530,", "logon is not allowed at this time"},
        {"data 531,", "logon is not allowed from this workstation"},
        {"data 532,", "the password has expired"},
        {"data 533,", "the account is disabled"},
        {"data 701,", "the account has expired"},
        {"data 773,", "the password must be changed"},
        {"data 775,", "the account is locked"},
    };
    const char *error = c->error.size ? c->error.data : "";
    for (size_t i = 0; i < COUNT_OF(reasons); i++)
        if (strstr(error, reasons[i].sub_code))
            return reasons[i].reason;
    return error;
}

/* ---- Searching ------------------------------------------------------------------------ */

/* Active Directory refers every search of a domain root to these partitions, which hold no
 * users. */
static bool ldap_conn_is_system_partition(const char *uri)
{
    return strcasestr(uri, "/CN=Configuration,") || strcasestr(uri, "/DC=DomainDnsZones,") ||
           strcasestr(uri, "/DC=ForestDnsZones,") || strcasestr(uri, "/CN=Schema,");
}

static void ldap_conn_note_referral(struct ldap_conn *c, LDAPMessage *message,
                                    struct ldap_conn_search *search)
{
    char **uris = NULL;
    (void)ldap_parse_reference(c->ld, message, &uris, NULL, 0);
    const char *uri = uris && uris[0] && uris[0][0] ? uris[0] : "another server";
    if (!search->referral[0] && !ldap_conn_is_system_partition(uri))
        for (size_t i = 0; uri[i] && i + 1 < sizeof(search->referral); i++)
            search->referral[i] = (char)(uri[i] >= ' ' && uri[i] <= '~' ? uri[i] : '?');
    ldap_memvfree((void **)uris);
}

/* Consumes the final response of a page and stores the cookie of the next, if any. */
static int ldap_conn_end_page(struct ldap_conn *c, LDAPMessage *message, struct berval *cookie)
{
    LDAPControl **controls = NULL;
    int rc = ldap_conn_take_result(c, "search", message, &controls);
    LDAPControl *paging = ldap_control_find(LDAP_CONTROL_PAGEDRESULTS, controls, NULL);
    ber_int_t estimate;
    if (rc == 0 && paging &&
        ldap_parse_pageresponse_control(c->ld, paging, &estimate, cookie) != LDAP_SUCCESS)
        rc = ldap_conn_fail(c, ERR_PROTOCOL, "search", "malformed paging control");
    ldap_controls_free(controls);
    return rc;
}

static int ldap_conn_search_page(struct ldap_conn *c, struct ldap_conn_search *search,
                                 struct berval *cookie)
{
    LDAPControl *controls[2] = {NULL};
    int code = LDAP_SUCCESS, id = 0;
    if (search->page_size)
        code =
            ldap_create_page_control(c->ld, (ber_int_t)search->page_size, cookie, 0, controls);
    ber_memfree(cookie->bv_val);
    *cookie = (struct berval){0};
    if (code == LDAP_SUCCESS)
        code = ldap_search_ext(c->ld, search->base, search->scope, search->filter,
                               UNCONST(search->attributes), 0, controls, NULL, NULL,
                               search->size_limit, &id);
    ldap_control_free(controls[0]);
    int rc = code == LDAP_SUCCESS ? 0 : ldap_conn_fail_code(c, "search", code);
    while (rc >= 0) {
        LDAPMessage *message = NULL;
        rc = ldap_conn_receive(c, "search", id, c->timeout_ms, &message);
        if (rc == (int)LDAP_RES_SEARCH_RESULT)
            return ldap_conn_end_page(c, message, cookie);
        if (rc == (int)LDAP_RES_SEARCH_REFERENCE)
            ldap_conn_note_referral(c, message, search);
        else if (rc == (int)LDAP_RES_SEARCH_ENTRY)
            rc = search->entry(c, message, search->arg);
        (void)ldap_msgfree(message);
    }
    return rc;
}

int ldap_conn_search(struct ldap_conn *c, struct ldap_conn_search *search)
{
    struct berval cookie = {0};
    int rc;
    do
        rc = ldap_conn_search_page(c, search, &cookie);
    while (rc == 0 && cookie.bv_len > 0);
    ber_memfree(cookie.bv_val);
    return rc;
}

bool ldap_conn_value(struct ldap_conn *c, LDAPMessage *entry, const char *attribute,
                     struct strbuf *out)
{
    struct berval **values = ldap_get_values_len(c->ld, entry, attribute);
    const bool exists = values && values[0];
    if (exists)
        strbuf_add(out, span_of(values[0]->bv_val, values[0]->bv_len));
    ldap_value_free_len(values);
    return exists;
}

/* ---- Syntax --------------------------------------------------------------------------- */

void ldap_conn_escape(struct strbuf *filter, struct span value)
{
    for (size_t i = 0; i < value.size; i++) {
        const uint8_t byte = (uint8_t)value.ptr[i];
        if (byte <= ' ' || byte > '~' || strchr("*()\\", byte))
            strbuf_printf(filter, "\\%02x", byte);
        else
            strbuf_add_byte(filter, (char)byte);
    }
}

const char *ldap_conn_uri_fault(const char *uri)
{
    LDAPURLDesc *parts = NULL;
    const bool is_good =
        (strncasecmp(uri, "ldap://", 7) == 0 || strncasecmp(uri, "ldaps://", 8) == 0) &&
        !strpbrk(uri, " ,?@") && ldap_url_parse(uri, &parts) == LDAP_URL_SUCCESS &&
        parts->lud_host && parts->lud_host[0] && parts->lud_port > 0 &&
        parts->lud_port <= UINT16_MAX && (!parts->lud_dn || !parts->lud_dn[0]);
    ldap_free_urldesc(parts);
    return is_good ? NULL : "must be ldap://HOST[:PORT] or ldaps://HOST[:PORT]";
}

const char *ldap_conn_dn_fault(const char *dn)
{
    LDAPDN parts = NULL;
    const int code = ldap_str2dn(dn, &parts, LDAP_DN_FORMAT_LDAP);
    ldap_dnfree(parts);
    return code == LDAP_SUCCESS ? NULL : "must be a DN such as ou=people,dc=example,dc=com";
}

const char *ldap_conn_filter_fault(const char *filter)
{
    /* Encoding an assertion control is the public way to parse a filter. Counting parentheses
     * rejects text that would end the filter that this one is embedded in. */
    LDAP *ld = NULL;
    struct berval encoded = {0};
    struct strbuf copy = {0};
    int depth = 0;
    size_t end = 0;
    while (filter[end] && (end == 0 || depth > 0) && depth <= 32) {
        depth += (filter[end] == '(') - (filter[end] == ')');
        end++;
    }
    strbuf_add_text(&copy, filter);
    const bool is_good = filter[0] == '(' && depth == 0 && !filter[end] &&
                         ldap_initialize(&ld, NULL) == LDAP_SUCCESS &&
                         ldap_create_assertion_control_value(ld, copy.data, &encoded) == 0;
    ber_memfree(encoded.bv_val);
    strbuf_done(&copy);
    if (ld)
        (void)ldap_unbind_ext(ld, NULL, NULL);
    return is_good ? NULL
                   : "must be an LDAP filter in parentheses, such as (objectClass=person)";
}
