/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/tls_psk.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/hmac.h>
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"

#define PSK_IDENTITY "presenced formation 1"

enum { PSK_SIZE = 32 };

static pthread_mutex_t psk_lock = PTHREAD_MUTEX_INITIALIZER;
static uint8_t psk_key[PSK_SIZE];
static bool psk_is_set;

/* key NULL: none. Returns whether that is a change. */
static bool psk_set(const uint8_t *key)
{
    (void)pthread_mutex_lock(&psk_lock);
    const bool is_new = key && (!psk_is_set || memcmp(psk_key, key, PSK_SIZE) != 0);
    psk_is_set = key != NULL;
    if (key)
        memcpy(psk_key, key, PSK_SIZE);
    (void)pthread_mutex_unlock(&psk_lock);
    return is_new;
}

static unsigned psk_get(unsigned char *ret_key, unsigned room)
{
    (void)pthread_mutex_lock(&psk_lock);
    const unsigned size = psk_is_set && room >= PSK_SIZE ? PSK_SIZE : 0;
    memcpy(ret_key, psk_key, size);
    (void)pthread_mutex_unlock(&psk_lock);
    return size;
}

static int psk_derive(struct span text, uint8_t ret_key[PSK_SIZE], struct strbuf *why)
{
    if (span_has_prefix(text, SPAN("\xef\xbb\xbf")))
        text = span_from(text, 3);
    struct span secret = text;
    while (secret.size > 0 && isspace((unsigned char)secret.ptr[0]))
        secret = span_from(secret, 1);
    while (secret.size > 0 && isspace((unsigned char)secret.ptr[secret.size - 1]))
        secret.size--;
    if (span_index(secret, '\0') < secret.size)
        strbuf_add_text(why, "the secret must be UTF-8 text, not UTF-16 or binary");
    else if (secret.size < TLS_PSK_SECRET_MIN || secret.size > TLS_PSK_SECRET_MAX)
        strbuf_printf(
            why, "the secret must have %d to %d characters; `openssl rand -hex 32` makes one",
            (int)TLS_PSK_SECRET_MIN, (int)TLS_PSK_SECRET_MAX);
    else if (HMAC(EVP_sha256(), PSK_IDENTITY, sizeof(PSK_IDENTITY) - 1,
                  (const uint8_t *)secret.ptr, secret.size, ret_key, NULL))
        return 0;
    return ERR_INVALID;
}

int tls_psk_load(const char *file, struct strbuf *why)
{
    char text[2 * TLS_PSK_SECRET_MAX];
    uint8_t key[PSK_SIZE];
    CLEANUP(cleanup_close) const int fd = open(file, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    const ssize_t size = fd < 0 ? -1 : read(fd, text, sizeof(text));
    const int rc = size < 0 ? -errno : psk_derive(span_of(text, (size_t)size), key, why);
    if (size < 0)
        strbuf_add_text(why, strerrordesc_np(-rc));
    const bool is_new = psk_set(rc == 0 ? key : NULL);
    explicit_bzero(text, sizeof(text));
    explicit_bzero(key, sizeof(key));
    return rc < 0 ? rc : is_new;
}

static unsigned psk_offered(SSL *ssl, const char *hint, char *ret_identity,
                            unsigned identity_room, unsigned char *ret_key, unsigned key_room)
{
    (void)ssl, (void)hint;
    (void)snprintf(ret_identity, identity_room, PSK_IDENTITY);
    return psk_get(ret_key, key_room);
}

static unsigned psk_asked(SSL *ssl, const char *identity, unsigned char *ret_key, unsigned room)
{
    (void)ssl;
    return identity && strcmp(identity, PSK_IDENTITY) == 0 ? psk_get(ret_key, room) : 0;
}

void tls_psk_enable(SSL_CTX *ctx, bool is_client)
{
    /* Without tickets and a session cache, only this key can resume a session. */
    (void)SSL_CTX_set_options(ctx, SSL_OP_NO_TICKET);
    if (!is_client) {
        SSL_CTX_set_psk_server_callback(ctx, psk_asked);
        return;
    }
    SSL_CTX_set_psk_client_callback(ctx, psk_offered);
    /* The key's session has no ID context, and a client refuses a session of another. */
    (void)SSL_CTX_set_session_id_context(ctx, (const unsigned char *)"", 0);
    /* These callbacks bind the key to SHA-256; with another hash the server would ignore it. */
    (void)SSL_CTX_set_ciphersuites(ctx, "TLS_AES_128_GCM_SHA256");
}

bool tls_psk_is_proven(const SSL *ssl)
{
    return ssl && SSL_session_reused(ssl) == 1;
}
