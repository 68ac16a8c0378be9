/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/repository/ssh_conn.h"

#include <libssh/libssh.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"

enum {
    SSH_CONN_CONNECT_MS = 20000, /* for the key exchange, and as much for the login */
    SSH_CONN_POLL_MS = 20,
    SSH_CONN_PROMPTS_MAX = 8, /* rounds of keyboard-interactive authentication */
    SSH_CONN_FINGERPRINT_SIZE = 64,
};

/* The host key algorithms of each key type. */
#define SSH_CONN_RSA "rsa-sha2-512,rsa-sha2-256,ssh-rsa"
#define SSH_CONN_KEY_TYPES                                                                     \
    "ecdsa-sha2-nistp256,ecdsa-sha2-nistp384,ecdsa-sha2-nistp521,ssh-ed25519," SSH_CONN_RSA

/* libssh's defaults, and then the algorithms that only older servers need. */
#define SSH_CONN_CIPHERS                                                                       \
    "aes256-gcm@openssh.com,aes128-gcm@openssh.com,chacha20-poly1305@openssh.com,aes256-ctr,"  \
    "aes192-ctr,aes128-ctr,aes256-cbc,aes192-cbc,aes128-cbc,3des-cbc"
#define SSH_CONN_MACS                                                                          \
    "hmac-sha2-256-etm@openssh.com,hmac-sha2-512-etm@openssh.com,hmac-sha2-256,hmac-sha2-512," \
    "hmac-sha1-etm@openssh.com,hmac-sha1"
#define SSH_CONN_EXCHANGES                                                                     \
    "curve25519-sha256,curve25519-sha256@libssh.org,ecdh-sha2-nistp256,ecdh-sha2-nistp384,"    \
    "ecdh-sha2-nistp521,diffie-hellman-group-exchange-sha256,diffie-hellman-group16-sha512,"   \
    "diffie-hellman-group18-sha512,diffie-hellman-group14-sha256,diffie-hellman-group14-sha1," \
    "diffie-hellman-group-exchange-sha1"

struct ssh_conn {
    struct target *target;
    ssh_session session;
    ssh_channel channel;
    uint64_t deadline_ms;
    char key_types[sizeof(SSH_CONN_KEY_TYPES)]; /* not tried yet */
};

static bool ssh_conn_is_cancelled(const struct ssh_conn *c)
{
    const struct target_config *config = &c->target->config;
    return config->is_cancelled && config->is_cancelled(config->arg);
}

/* Waits briefly for the socket. False: give up. */
static bool ssh_conn_wait(const struct ssh_conn *c)
{
    const bool has_output = ssh_get_poll_flags(c->session) & SSH_WRITE_PENDING;
    struct pollfd wanted = {.fd = ssh_get_fd(c->session),
                            .events = has_output ? POLLIN | POLLOUT : POLLIN};
    (void)poll(&wanted, 1, SSH_CONN_POLL_MS);
    return monoclock_ms() < c->deadline_ms && !ssh_conn_is_cancelled(c);
}

static int ssh_conn_fail(const struct ssh_conn *c, int rc, const char *state)
{
    const char *why = ssh_get_error(c->session);
    if (ssh_conn_is_cancelled(c))
        return target_fail(c->target, ERR_STORAGE, NULL, "the transfer was cancelled");
    if (monoclock_ms() >= c->deadline_ms)
        why = "no response in time";
    return target_fail(c->target, rc, NULL, "the SFTP server %.*s %s: %s",
                       SPAN_ARG(c->target->location.server), state,
                       why[0] ? why : "it closed the channel");
}

static void ssh_conn_disconnect(struct ssh_conn *c)
{
    if (c->session)
        ssh_disconnect(c->session); /* frees the channel */
    ssh_free(STEAL(c->session));
    c->channel = NULL;
}

/* ---- Key exchange ------------------------------------------------------------------------ */

static int ssh_conn_exchange_keys(struct ssh_conn *c, const char *address, const char *port)
{
    const struct span name = c->target->location.user;
    CLEANUP(mem_release) char *user = mem_text(name.ptr, name.size);
    const struct {
        enum ssh_options_e option;
        const void *value;
    } options[] = {
        {SSH_OPTIONS_PROCESS_CONFIG, &(bool){false}},
        {SSH_OPTIONS_SSH_DIR, "/dev/null"},
        {SSH_OPTIONS_KNOWNHOSTS, "/dev/null"},
        {SSH_OPTIONS_GLOBAL_KNOWNHOSTS, "/dev/null"},
        {SSH_OPTIONS_HOST, address},
        {SSH_OPTIONS_PORT_STR, port},
        {SSH_OPTIONS_USER, user},
        {SSH_OPTIONS_NODELAY, &(int){1}},
        {SSH_OPTIONS_HOSTKEYS, c->key_types},
        {SSH_OPTIONS_PUBLICKEY_ACCEPTED_TYPES, SSH_CONN_KEY_TYPES},
        {SSH_OPTIONS_KEY_EXCHANGE, SSH_CONN_EXCHANGES},
        {SSH_OPTIONS_CIPHERS_C_S, SSH_CONN_CIPHERS},
        {SSH_OPTIONS_CIPHERS_S_C, SSH_CONN_CIPHERS},
        {SSH_OPTIONS_HMAC_C_S, SSH_CONN_MACS},
        {SSH_OPTIONS_HMAC_S_C, SSH_CONN_MACS},
    };
    int rc = SSH_OK;

    ssh_conn_disconnect(c);
    c->session = ssh_new();
    if (!c->session)
        abort(); /* out of memory */
    c->deadline_ms = monoclock_ms() + SSH_CONN_CONNECT_MS;
    for (size_t i = 0; i < COUNT_OF(options); i++)
        if (ssh_options_set(c->session, options[i].option, options[i].value) < 0)
            return ssh_conn_fail(c, ERR_STORAGE, "cannot be used");
    ssh_set_blocking(c->session, 0);
    do
        rc = ssh_connect(c->session);
    while (rc == SSH_AGAIN && ssh_conn_wait(c));
    if (rc == SSH_OK)
        return 0;
    return ssh_conn_fail(c, ERR_STORAGE,
                         strstr(ssh_get_error(c->session), "no match for method")
                             ? "has no algorithm in common with this client"
                             : "is unreachable");
}

/* Tries the server's addresses until one answers. */
static int ssh_conn_connect(struct ssh_conn *c)
{
    const struct span server = c->target->location.server;
    char text[TARGET_LOCATION_MAX + 1];
    (void)snprintf(text, sizeof(text), "%.*s", SPAN_ARG(server));
    char *host = text + (text[0] == '[');
    char *end = host + strcspn(host, host == text ? ":" : "]");
    const char *port = strchr(end, ':') ? strchr(end, ':') + 1 : "22";
    struct addrinfo *found = NULL;

    *end = '\0';
    int rc = getaddrinfo(host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found);
    if (rc != 0)
        return target_fail(c->target, ERR_STORAGE, NULL,
                           "the SFTP server %.*s is unreachable: %s", SPAN_ARG(server),
                           gai_strerror(rc));
    for (const struct addrinfo *a = found; a; a = a->ai_next) {
        char address[NI_MAXHOST] = "";
        (void)getnameinfo(a->ai_addr, a->ai_addrlen, address, sizeof(address), NULL, 0,
                          NI_NUMERICHOST);
        rc = ssh_conn_exchange_keys(c, address, port);
        if (ssh_get_serverbanner(c->session) || ssh_conn_is_cancelled(c))
            break;
    }
    freeaddrinfo(found);
    return rc;
}

/* Whether the host key is a configured one. Removes its type from those to try. */
static bool ssh_conn_trusts_key(struct ssh_conn *c, char fingerprint[SSH_CONN_FINGERPRINT_SIZE])
{
    const struct target_config *config = &c->target->config;
    ssh_key key = NULL;
    unsigned char *hash = NULL;
    size_t size = 0;
    char *text = NULL;

    if (ssh_get_server_publickey(c->session, &key) == SSH_OK &&
        ssh_get_publickey_hash(key, SSH_PUBLICKEY_HASH_SHA256, &hash, &size) == 0)
        text = ssh_get_fingerprint_hash(SSH_PUBLICKEY_HASH_SHA256, hash, size);
    (void)snprintf(fingerprint, SSH_CONN_FINGERPRINT_SIZE, "%s", text ? text : "unknown");
    /* The server takes the first type that it has, so it lacks the earlier ones. */
    const char *type = ssh_key_type_to_char(ssh_key_type(key));
    const char *used = type ? strstr(c->key_types, type) : NULL;
    const char *rest = used && strchr(used, ',') ? strchr(used, ',') + 1 : "";
    memmove(c->key_types, rest, strlen(rest) + 1);
    ssh_string_free_char(text);
    ssh_clean_pubkey_hash(&hash);
    ssh_key_free(key);
    for (size_t i = 0; i < config->host_key_count; i++)
        if (strcmp(config->host_keys[i], fingerprint) == 0)
            return true;
    return false;
}

static int ssh_conn_verify_server(struct ssh_conn *c)
{
    struct target *t = c->target;
    char first[SSH_CONN_FINGERPRINT_SIZE], other[SSH_CONN_FINGERPRINT_SIZE];
    const int rc = ssh_conn_connect(c);

    if (rc < 0 || ssh_conn_trusts_key(c, first))
        return rc;
    while (t->config.host_key_count && c->key_types[0]) {
        if (ssh_conn_connect(c) == 0) {
            if (ssh_conn_trusts_key(c, other))
                return 0;
        } else if (strstr(ssh_get_error(c->session), "no match for method")) {
            break;
        } else {
            return ERR_STORAGE;
        }
    }
    return target_fail(t, ERR_STORAGE,
                       "compare it with `ssh-keygen -lf` of the server's host keys, then "
                       "give it with --host-key",
                       "the host key of %.*s %s: its fingerprint is %s",
                       SPAN_ARG(t->location.server),
                       t->config.host_key_count ? "has changed" : "is unknown", first);
}

/* ---- Authentication ---------------------------------------------------------------------- */

/* Answers every prompt with the password (RFC 4256). */
static int ssh_conn_answer_prompts(struct ssh_conn *c)
{
    int rc = SSH_AUTH_INFO;
    for (int round = 0; rc == SSH_AUTH_INFO && round < SSH_CONN_PROMPTS_MAX; round++) {
        const int count = round ? ssh_userauth_kbdint_getnprompts(c->session) : 0;
        for (int i = 0; i < count; i++)
            (void)ssh_userauth_kbdint_setanswer(c->session, (unsigned)i,
                                                c->target->config.password);
        do
            rc = ssh_userauth_kbdint(c->session, NULL, NULL);
        while (rc == SSH_AUTH_AGAIN && ssh_conn_wait(c));
    }
    return rc;
}

static bool ssh_conn_may_try(const struct ssh_conn *c, int rc, unsigned method)
{
    return (rc == SSH_AUTH_DENIED || rc == SSH_AUTH_PARTIAL) &&
           ((unsigned)ssh_userauth_list(c->session, NULL) & method);
}

static int ssh_conn_log_in(struct ssh_conn *c)
{
    struct target *t = c->target;
    const char *password = t->config.password;
    const char *text = t->config.private_key + strspn(t->config.private_key, " \t\r\n");
    ssh_key key = NULL;
    int rc = 0;

    /* With an empty passphrase, an encrypted key fails without a prompt. */
    const bool is_key_bad =
        text[0] && ssh_pki_import_privkey_base64(text, "", NULL, NULL, &key);
    c->deadline_ms = monoclock_ms() + SSH_CONN_CONNECT_MS;
    do
        rc = ssh_userauth_none(c->session, NULL);
    while (rc == SSH_AUTH_AGAIN && ssh_conn_wait(c));
    if (key && ssh_conn_may_try(c, rc, SSH_AUTH_METHOD_PUBLICKEY))
        do
            rc = ssh_userauth_publickey(c->session, NULL, key);
        while (rc == SSH_AUTH_AGAIN && ssh_conn_wait(c));
    ssh_key_free(key);
    if (password[0] && ssh_conn_may_try(c, rc, SSH_AUTH_METHOD_PASSWORD))
        do
            rc = ssh_userauth_password(c->session, NULL, password);
        while (rc == SSH_AUTH_AGAIN && ssh_conn_wait(c));
    if (password[0] && ssh_conn_may_try(c, rc, SSH_AUTH_METHOD_INTERACTIVE))
        rc = ssh_conn_answer_prompts(c);
    if (rc == SSH_AUTH_SUCCESS)
        return 0;
    if (rc == SSH_AUTH_AGAIN || rc == SSH_AUTH_ERROR)
        return ssh_conn_fail(c, ERR_STORAGE, "did not complete the login");
    return target_fail(t, ERR_STORAGE,
                       is_key_bad ? "the private key cannot be read; it must have no passphrase"
                                  : "check the password or the private key",
                       "the SFTP server %.*s refused the login of %.*s",
                       SPAN_ARG(t->location.server), SPAN_ARG(t->location.user));
}

/* ---- The channel ------------------------------------------------------------------------- */

static int ssh_conn_start_sftp(struct ssh_conn *c)
{
    int rc = 0;
    c->channel = ssh_channel_new(c->session);
    do
        rc = ssh_channel_open_session(c->channel);
    while (rc == SSH_AGAIN && ssh_conn_wait(c));
    if (rc == SSH_OK)
        do
            rc = ssh_channel_request_subsystem(c->channel, "sftp");
        while (rc == SSH_AGAIN && ssh_conn_wait(c));
    return rc == SSH_OK ? 0 : ssh_conn_fail(c, ERR_STORAGE, "does not start SFTP");
}

int ssh_conn_open(struct target *t, struct ssh_conn **ret_conn)
{
    struct ssh_conn *c = mem_zeroed(1, sizeof(*c));
    *c = (struct ssh_conn){.target = t, .key_types = SSH_CONN_KEY_TYPES};
    int rc = ssh_conn_verify_server(c);
    if (rc == 0)
        rc = ssh_conn_log_in(c);
    if (rc == 0)
        rc = ssh_conn_start_sftp(c);
    if (rc == 0)
        *ret_conn = c;
    else
        ssh_conn_close(c);
    return rc;
}

void ssh_conn_close(struct ssh_conn *c)
{
    if (c)
        ssh_conn_disconnect(c);
    free(c);
}

/* Takes the result of a read or write, and waits if it moved nothing. False: give up. */
static bool ssh_conn_progresses(struct ssh_conn *c, int moved, uint32_t silence_ms)
{
    if (moved > 0)
        c->deadline_ms = monoclock_ms() + silence_ms;
    return moved > 0 || ((moved == 0 || moved == SSH_AGAIN) && ssh_is_connected(c->session) &&
                         ssh_channel_is_open(c->channel) && ssh_conn_wait(c));
}

int ssh_conn_write(struct ssh_conn *c, struct span bytes, uint32_t silence_ms)
{
    c->deadline_ms = monoclock_ms() + silence_ms;
    while (bytes.size > 0) {
        const int moved = ssh_channel_write(c->channel, bytes.ptr, (uint32_t)bytes.size);
        if (!ssh_conn_progresses(c, moved, silence_ms))
            return ssh_conn_fail(c, ERR_TIMEOUT, "is unreachable");
        bytes = span_from(bytes, (size_t)MAX(moved, 0));
    }
    return 0;
}

int ssh_conn_read(struct ssh_conn *c, void *buffer, size_t size, uint32_t silence_ms)
{
    c->deadline_ms = monoclock_ms() + silence_ms;
    for (size_t done = 0; done < size;) {
        const int moved = ssh_channel_read_nonblocking(c->channel, (char *)buffer + done,
                                                       (uint32_t)(size - done), 0);
        if (!ssh_conn_progresses(c, moved, silence_ms))
            return ssh_conn_fail(c, ERR_TIMEOUT, "is unreachable");
        done += (size_t)MAX(moved, 0);
    }
    return 0;
}
