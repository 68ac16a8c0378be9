/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/repository/s3_conn.h"

#include <curl/curl.h>
#include <openssl/evp.h>
#include <uv.h>

#include "base/net/egress.h"
#include "base/sys/entropy.h"
#include "base/sys/monoclock.h"
#include "base/util/backoff.h"
#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/hex.h"
#include "base/util/mem.h"
#include "base/util/utc_time.h"
#include "base/util/utf8.h"
#include "cluster/services/http/http_options.h"
#include "cluster/services/repository/s3_credentials.h"
#include "cluster/services/repository/s3_reply.h"
#include "cluster/services/repository/s3_signature.h"

#define S3_CONN_REGION "us-east-1" /* what servers without regions expect */

enum {
    S3_CONN_CONNECT_S = 20,
    S3_CONN_SILENCE_S = 30,
    S3_CONN_STALL_S = 90, /* on later attempts: the server itself may be slow */
    S3_CONN_BACKOFF_MS = 200,
    S3_CONN_BACKOFF_MAX_MS = 15000,
    S3_CONN_RETRY_MS = 90000, /* no attempt begins later than this after the first failure */
    S3_CONN_DELETE_RETRY_MS = 20000, /* its caller has checked the lease only once */
    S3_CONN_FIRST_ATTEMPTS = 3, /* if a server that has never answered drops the connection */
    S3_CONN_POLL_MS = 20,
};

struct s3_conn {
    CURL *easy;
    bool has_answered;
    struct s3_credentials from_file;
    bool may_await_renewal; /* the server has accepted credentials from the file */
    /* Of the latest attempt. */
    struct arena arena;
    struct strbuf body;
    CURLcode result;
    struct s3_reply_error refusal;
    char error[CURL_ERROR_SIZE];
};

struct s3_conn *s3_conn_new(void)
{
    struct s3_conn *c = mem_zeroed(1, sizeof(*c));
    if (curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK)
        c->easy = curl_easy_init();
    if (!c->easy)
        abort(); /* out of memory */
    return c;
}

void s3_conn_free(struct s3_conn *c)
{
    curl_easy_cleanup(c->easy);
    curl_global_cleanup();
    arena_done(&c->arena);
    strbuf_done(&c->body);
    explicit_bzero(&c->from_file, sizeof(c->from_file));
    free(c);
}

int s3_conn_fail(struct target *t, const struct s3_conn_request *request, int rc,
                 const char *hint, const char *why)
{
    return target_fail(t, rc, hint, "cannot %s %.*s/%s: %s", request->verb,
                       target_name_size(t->config.location), t->config.location, request->path,
                       why);
}

/* ---- One attempt ------------------------------------------------------------------------- */

static bool s3_conn_is_cancelled(const struct target *t)
{
    return egress_refusal(EGRESS_ACT) ||
           (t->config.is_cancelled && t->config.is_cancelled(t->config.arg));
}

static int s3_conn_on_progress(void *arg, curl_off_t to_get, curl_off_t got, curl_off_t to_send,
                               curl_off_t sent)
{
    (void)to_get, (void)got, (void)to_send, (void)sent;
    return s3_conn_is_cancelled(arg);
}

static size_t s3_conn_on_data(const char *bytes, size_t one, size_t size, void *arg)
{
    struct strbuf *body = arg;
    (void)one;
    if (size > S3_CONN_BODY_MAX - body->size)
        return 0;
    strbuf_add(body, span_of(bytes, size));
    return size;
}

static void s3_conn_set_url(CURL *easy, const struct target *t, const struct s3_conn_request *r,
                            struct strbuf *ret_host, struct strbuf *ret_path)
{
    CLEANUP(strbuf_done) struct strbuf url = {0};
    const struct target_location *l = &t->location;
    const struct span default_port = span_text(l->is_plain_http ? ":80" : ":443");
    const size_t omitted = span_has_suffix(l->server, default_port) ? default_port.size : 0;
    if (t->config.is_virtual_host)
        strbuf_printf(ret_host, "%.*s.", SPAN_ARG(l->bucket));
    else
        strbuf_printf(ret_path, "/%.*s", SPAN_ARG(l->bucket));
    strbuf_add(ret_host, span_first(l->server, l->server.size - omitted));
    if (r->key || t->config.is_virtual_host)
        strbuf_printf(ret_path, "/%s", r->key ? r->key : "");
    strbuf_printf(&url, "http%s://%s%s", l->is_plain_http ? "" : "s", ret_host->data,
                  ret_path->data);
    if (r->query)
        strbuf_printf(&url, "?%s", r->query);
    (void)curl_easy_setopt(easy, CURLOPT_URL, url.data);
}

/* The digest, or nothing if OpenSSL lacks it, as it lacks MD5 in FIPS mode. */
static struct span s3_conn_digest(const char *name, struct span body,
                                  uint8_t ret_digest[EVP_MAX_MD_SIZE])
{
    size_t size = 0;
    const int ok = EVP_Q_digest(NULL, name, NULL, body.ptr, body.size, ret_digest, &size);
    return span_of(ret_digest, ok ? size : 0);
}

static struct curl_slist *s3_conn_signed_headers(const struct s3_signature_request *request)
{
    CLEANUP(strbuf_wipe) struct strbuf line = {0};
    strbuf_add_text(&line, "Authorization: ");
    s3_signature_add(&line, request);
    struct curl_slist *list = curl_slist_append(NULL, line.data);
    for (size_t i = 0; i < request->header_count; i++) {
        strbuf_clear(&line);
        strbuf_printf(&line, "%s: %s", request->headers[i].name, request->headers[i].value);
        if (request->headers[i].value[0])
            list = curl_slist_append(list, line.data);
    }
    return list;
}

/* Sets the URL, and returns the headers. */
static struct curl_slist *s3_conn_prepare(struct s3_conn *c, const struct target *t,
                                          const struct s3_conn_request *r)
{
    CLEANUP(strbuf_done) struct strbuf host = {0}, path = {0}, md5 = {0};
    const struct target_config *config = &t->config;
    const bool has_file = config->credentials_path[0], has_body = !span_is_none(r->body);
    uint8_t digest[EVP_MAX_MD_SIZE];
    char sha256[2 * EVP_MAX_MD_SIZE] = "", now[UTC_TIME_SIZE];
    s3_conn_set_url(c->easy, t, r, &host, &path);
    (void)hex_write(s3_conn_digest("SHA256", r->body, digest), sha256);
    if (has_body)
        base64_encode(&md5, s3_conn_digest("MD5", r->body, digest));
    const struct s3_signature_header headers[] = {
        {"content-md5", strbuf_span(&md5).ptr}, /* a bucket with Object Lock requires it */
        {"content-type", has_body ? "application/octet-stream" : ""},
        {"host", host.data},
        {"if-none-match", r->is_new ? "*" : ""},
        {"x-amz-content-sha256", sha256},
        {"x-amz-date", utc_time_format(monoclock_system_us(), UTC_TIME_BASIC, now)},
        {"x-amz-security-token", c->from_file.token},
        {"x-amz-server-side-encryption", r->begins_object ? config->encryption : ""},
        {"x-amz-server-side-encryption-aws-kms-key-id",
         r->begins_object ? config->kms_key : ""},
    };
    return s3_conn_signed_headers(&(struct s3_signature_request){
        .method = r->method,
        .path = path.data,
        .query = r->query ? r->query : "",
        .headers = headers,
        .header_count = COUNT_OF(headers),
        .time = now,
        .body_hash = sha256,
        .region = config->region[0] ? config->region : S3_CONN_REGION,
        .access_key = has_file ? c->from_file.access_key : config->access_key,
        .secret_key = has_file ? c->from_file.secret_key : config->secret_key});
}

static void s3_conn_set_options(struct s3_conn *c, struct target *t,
                                const struct s3_conn_request *r)
{
    const struct target_config *config = &t->config;
    CURL *easy = c->easy;
    curl_easy_reset(easy); /* keeps the connection */
    http_options_set_policy(
        easy, &(struct http_client_request){.ca = span_text(config->ca),
                                            .allows_http = t->location.is_plain_http,
                                            .keeps_connection = true});
    if (!config->uses_proxy_variables)
        http_options_set_proxy(easy, config->proxy);
    (void)curl_easy_setopt(easy, CURLOPT_USERAGENT, "presenced");
    (void)curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, r->method);
    (void)curl_easy_setopt(easy, CURLOPT_RANGE, r->range);
    (void)curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT, (long)S3_CONN_CONNECT_S);
    (void)curl_easy_setopt(easy, CURLOPT_LOW_SPEED_LIMIT, 1L);
    (void)curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, c->error);
    (void)curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, s3_conn_on_data);
    (void)curl_easy_setopt(easy, CURLOPT_WRITEDATA, &c->body);
    (void)curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, s3_conn_on_progress);
    (void)curl_easy_setopt(easy, CURLOPT_XFERINFODATA, t);
    (void)curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 0L);
    if (span_is_none(r->body))
        return;
    (void)curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, (long)r->body.size);
    (void)curl_easy_setopt(easy, CURLOPT_POSTFIELDS, r->body.ptr);
}

static struct span s3_conn_header(struct s3_conn *c, const char *name)
{
    struct curl_header *header = NULL;
    return curl_easy_header(c->easy, name, 0, CURLH_HEADER, -1, &header) == CURLHE_OK
               ? arena_copy(&c->arena, span_text(header->value))
               : SPAN("");
}

/* Returns whether it succeeded. */
static bool s3_conn_attempt(struct s3_conn *c, struct target *t,
                            const struct s3_conn_request *r, bool is_patient,
                            struct s3_conn_response *response)
{
    long status = 0;
    arena_reset(&c->arena);
    strbuf_clear(&c->body);
    s3_conn_set_options(c, t, r);
    struct curl_slist *headers = s3_conn_prepare(c, t, r);
    (void)curl_easy_setopt(c->easy, CURLOPT_HTTPHEADER, headers);
    (void)curl_easy_setopt(c->easy, CURLOPT_LOW_SPEED_TIME,
                           (long)(is_patient ? S3_CONN_STALL_S : S3_CONN_SILENCE_S));
    c->result =
        s3_conn_is_cancelled(t) ? CURLE_ABORTED_BY_CALLBACK : curl_easy_perform(c->easy);
    (void)curl_easy_setopt(c->easy, CURLOPT_HTTPHEADER, NULL);
    curl_slist_free_all(headers);
    if (c->result == CURLE_OK)
        (void)curl_easy_getinfo(c->easy, CURLINFO_RESPONSE_CODE, &status);
    c->has_answered = c->has_answered || c->result == CURLE_OK;
    /* CompleteMultipartUpload can fail after it has sent the status 200. */
    const bool is_good = status / 100 == 2, may_fail = strcmp(r->method, "POST") == 0;
    c->may_await_renewal = c->may_await_renewal || (is_good && c->from_file.token[0]);
    c->refusal =
        s3_reply_error(is_good && !may_fail ? SPAN("") : strbuf_span(&c->body), &c->arena);
    *response = (struct s3_conn_response){.status = (int)status,
                                          .code = c->refusal.code,
                                          .body = strbuf_span(&c->body),
                                          .etag = s3_conn_header(c, "ETag"),
                                          .content_range = s3_conn_header(c, "Content-Range")};
    return is_good && !c->refusal.code[0];
}

/* ---- Failures ---------------------------------------------------------------------------- */

static bool s3_conn_is_full(const struct s3_conn_response *response)
{
    return response->status == 507 || strstr(response->code, "QuotaExceeded");
}

static bool s3_conn_is_transient(const struct s3_conn *c,
                                 const struct s3_conn_response *response)
{
    static const char *const codes[] = {"SlowDown",
                                        "InternalError",
                                        "BadDigest",
                                        "RequestTimeout",
                                        "ConditionalRequestConflict",
                                        "XAmzContentSHA256Mismatch"};
    if (c->result != CURLE_OK)
        return c->has_answered && c->result != CURLE_ABORTED_BY_CALLBACK &&
               c->result != CURLE_WRITE_ERROR && c->result != CURLE_PEER_FAILED_VERIFICATION;
    if (strcmp(response->code, "ExpiredToken") == 0)
        return c->may_await_renewal;
    for (size_t i = 0; i < COUNT_OF(codes); i++)
        if (strcmp(response->code, codes[i]) == 0)
            return true;
    return response->status == 408 || response->status == 429 || response->status == 500 ||
           (response->status >= 502 && response->status <= 504);
}

static int s3_conn_fail_transport(struct s3_conn *c, struct target *t,
                                  const struct s3_conn_request *r)
{
    const bool is_untrusted =
        c->result == CURLE_PEER_FAILED_VERIFICATION || c->result == CURLE_SSL_CACERT_BADFILE;
    if (c->result == CURLE_ABORTED_BY_CALLBACK)
        return target_fail(t, ERR_STORAGE, NULL, "the transfer was cancelled");
    if (c->result == CURLE_WRITE_ERROR)
        return s3_conn_fail(t, r, ERR_STORAGE, NULL, "the server's response is too large");
    return target_fail(
        t, ERR_STORAGE, is_untrusted ? "give its CA with --ca-certificate" : NULL,
        "the S3 server %.*s is %s: %s", SPAN_ARG(t->location.server),
        is_untrusted ? "not trusted" : "unreachable",
        utf8_printable(c->error[0] ? c->error : curl_easy_strerror(c->result), &c->arena));
}

static const char *s3_conn_hint(const struct s3_conn_response *response)
{
    static const struct {
        const char *code, *hint;
    } hints[] = {
        {"InvalidAccessKeyId", "check --s3-access-key, or the credentials file"},
        {"ExpiredToken", "renew the file that --s3-credentials-path names"},
        {"SignatureDoesNotMatch", "check the secret key and --s3-region"},
        {"AccessDenied", "the key must be allowed to list, read, write and delete there; "
                         "the bucket's policy may also require --s3-encryption"},
        {"AuthorizationHeaderMalformed", "give the bucket's region with --s3-region"},
        {"PermanentRedirect", "name the endpoint of the bucket's region in the target"},
        {"RequestTimeTooSkewed", "correct the clock of this machine or of the server"},
        {"NoSuchBucket", "create the bucket"},
        {"", "check that the target names an S3 endpoint"},
    };
    for (size_t i = 0; i < COUNT_OF(hints); i++)
        if (strcmp(response->code, hints[i].code) == 0)
            return hints[i].hint;
    return NULL;
}

static int s3_conn_fail_response(const struct s3_conn *c, struct target *t,
                                 const struct s3_conn_request *r,
                                 const struct s3_conn_response *response)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const struct s3_reply_error *e = &c->refusal;
    const bool is_busy = s3_conn_is_transient(c, response);
    strbuf_printf(&why, "the server %s %d%s%s%s%s", is_busy ? "keeps answering" : "answers",
                  response->status, e->code[0] ? " " : "", e->code, e->message[0] ? ": " : "",
                  e->message);
    if (e->region[0])
        strbuf_printf(&why, " (region %s)", e->region);
    if (!s3_conn_is_full(response))
        return s3_conn_fail(
            t, r, r->key && strcmp(e->code, "NoSuchKey") == 0 ? ERR_NOT_FOUND : ERR_STORAGE,
            is_busy && !e->code[0] ? NULL : s3_conn_hint(response), why.data);
    (void)s3_conn_fail(t, r, ERR_NO_SPACE, NULL, why.data);
    return target_fail(t, ERR_NO_SPACE, "free up space there, or keep fewer backups",
                       "the target is full: %s", t->error);
}

/* Between half of the backoff and all of it, but not less than Retry-After. */
static uint64_t s3_conn_delay_ms(const struct s3_conn *c, unsigned failures)
{
    const uint64_t ms = backoff_delay(failures, S3_CONN_BACKOFF_MS, S3_CONN_BACKOFF_MAX_MS);
    curl_off_t after_s = 0;
    uint32_t random = 0;
    entropy_fill(&random, sizeof(random));
    (void)curl_easy_getinfo(c->easy, CURLINFO_RETRY_AFTER, &after_s);
    const uint64_t asked_ms = after_s > 0 ? MIN((uint64_t)after_s, S3_CONN_RETRY_MS) * 1000 : 0;
    return MAX(ms - random % (ms / 2), asked_ms);
}

static int s3_conn_read_credentials(struct s3_conn *c, struct target *t)
{
    const char *path = t->config.credentials_path;
    const char *problem = path[0] ? s3_credentials_read(path, &c->from_file) : NULL;
    if (!problem || c->from_file.access_key[0])
        return 0;
    return target_fail(t, ERR_STORAGE, NULL, "cannot use the S3 credentials file %s: %s", path,
                       problem);
}

int s3_conn_send(struct s3_conn *c, struct target *t, const struct s3_conn_request *request,
                 struct s3_conn_response *ret_response)
{
    const bool is_delete = strcmp(request->method, "DELETE") == 0;
    uint64_t deadline_ms = 0;
    *ret_response = (struct s3_conn_response){.code = ""};
    for (unsigned failures = 0;; failures++) {
        if (s3_conn_read_credentials(c, t) < 0)
            return ERR_STORAGE;
        if (s3_conn_attempt(c, t, request, failures > 0 && !is_delete, ret_response))
            return 0;
        const uint64_t next_ms = monoclock_ms() + s3_conn_delay_ms(c, failures);
        const bool was_dropped = c->result == CURLE_GOT_NOTHING ||
                                 c->result == CURLE_RECV_ERROR || c->result == CURLE_SEND_ERROR;
        const bool is_transient = s3_conn_is_transient(c, ret_response) ||
                                  (was_dropped && failures + 1 < S3_CONN_FIRST_ATTEMPTS);
        if (deadline_ms == 0)
            deadline_ms =
                monoclock_ms() + (is_delete ? S3_CONN_DELETE_RETRY_MS : S3_CONN_RETRY_MS);
        if (!is_transient || next_ms > deadline_ms)
            return c->result == CURLE_OK ? s3_conn_fail_response(c, t, request, ret_response)
                                         : s3_conn_fail_transport(c, t, request);
        while (monoclock_ms() < next_ms && !s3_conn_is_cancelled(t))
            uv_sleep(S3_CONN_POLL_MS);
    }
}
