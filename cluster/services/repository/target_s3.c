/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/repository/target_s3.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/repository/s3_conn.h"
#include "cluster/services/repository/s3_reply.h"
#include "proto/http/http_params.h"

enum {
    S3_PART_SIZE = S3_CONN_BODY_MAX,
    S3_PARTS_MAX = 10000, /* S3's own limit */
    S3_PAGES_MAX = 10000, /* of one listing; a page has up to 1,000 entries */
    S3_REGION_MAX = 64,
};

/* One call of target_ops. */
struct s3_call {
    struct target *target;
    struct s3_conn_request request;
    struct s3_conn_response response;
    struct strbuf key, query;
    struct strbuf part;    /* being written or read */
    struct strbuf version; /* an upload's ID, a read object's ETag, or a listing's token */
    struct strbuf parts;   /* the body of CompleteMultipartUpload */
    uint64_t offset;       /* of the next part */
    bool is_over;
};

const char *target_s3_check(const struct target_config *config,
                            const struct target_location *location)
{
    const char *first = location->server.ptr;
    if (config->credentials_path[0] && config->access_key[0])
        return "an S3 target takes an access key or a credentials file, not both";
    if (!config->credentials_path[0] && (!config->access_key[0] || !config->secret_key[0]))
        return "an S3 target needs an access key and a secret key, or a credentials file";
    if (config->kms_key[0] && !span_has_prefix(span_text(config->encryption), SPAN("aws:kms")))
        return "a KMS key needs the encryption aws:kms or aws:kms:dsse";
    if (config->kms_key[strspn(config->kms_key, TARGET_ALPHANUMERIC "-_:/.")])
        return "the KMS key must be a key's ID, alias or ARN";
    for (const char *c = config->access_key; *c; c++)
        if (*c <= ' ' || *c > '~' || *c == ',' || *c == '/')
            return "the access key must be ASCII without spaces, commas or slashes";
    if (strlen(config->region) > S3_REGION_MAX ||
        config->region[strspn(config->region, TARGET_ALPHANUMERIC "-_")])
        return "the region must be a name such as eu-central-1";
    if (config->ca[0] && !strstr(config->ca, "-----BEGIN CERTIFICATE-----"))
        return "the CA is not a PEM certificate";
    if (config->is_virtual_host &&
        (first[0] == '[' || strspn(first, "0123456789.:") == location->server.size))
        return "with the bucket in the host name, the endpoint must be a name, not an address";
    return NULL;
}

/* ---- Requests ---------------------------------------------------------------------------- */

static struct s3_call s3_call_of(struct target *t, const char *verb, const char *path)
{
    struct s3_call c = {.target = t, .request = {.verb = verb, .path = path}};
    const struct span prefix = span_from(t->location.path, 1);
    strbuf_printf(&c.key, "%.*s%s%s", SPAN_ARG(prefix), prefix.size ? "/" : "", path);
    c.request.key = c.key.data;
    return c;
}

/* The key becomes the prefix of the folder's content. */
static struct s3_call s3_call_of_folder(struct target *t, const char *verb, const char *path)
{
    struct s3_call c = s3_call_of(t, verb, path);
    if (c.key.size > 0 && c.key.data[c.key.size - 1] != '/')
        strbuf_add_byte(&c.key, '/');
    c.request.key = NULL;
    return c;
}

static void s3_call_done(struct s3_call *c)
{
    strbuf_done(&c->key);
    strbuf_done(&c->query);
    strbuf_done(&c->part);
    strbuf_done(&c->version);
    strbuf_done(&c->parts);
}

/* Add them in the order of their names. */
static void s3_add_parameter(struct s3_call *c, const char *name, struct span value)
{
    strbuf_printf(&c->query, "%s%s=", c->query.size ? "&" : "", name);
    http_params_encode(&c->query, value);
}

/* Sends the parameters that were added since the last request. */
static int s3_send(struct s3_call *c, const char *method, struct span body)
{
    struct target *t = c->target;
    c->request.method = method;
    c->request.body = body;
    c->request.query = c->query.size ? c->query.data : NULL;
    int rc = s3_conn_send(t->state, t, &c->request, &c->response);
    if (c->request.is_new && c->response.status == 501) { /* it has no conditional writes */
        c->request.is_new = false;
        rc = s3_conn_send(t->state, t, &c->request, &c->response);
    }
    strbuf_clear(&c->query);
    c->request.begins_object = false;
    return rc;
}

static int s3_fail(struct s3_call *c, const char *why)
{
    return s3_conn_fail(c->target, &c->request, ERR_STORAGE, NULL, why);
}

static int s3_fail_protocol(struct s3_call *c)
{
    return s3_conn_fail(c->target, &c->request, ERR_STORAGE,
                        "check that the target names an S3 endpoint",
                        "the server's response is malformed");
}

/* ---- Writing ----------------------------------------------------------------------------- */

/* Sends the request that creates the object. One that exists stays, and is no error: it may be
 * from an attempt whose response was lost, which libcurl repeats without telling. The caller
 * reads it back. */
static int s3_create(struct s3_call *c, const char *method, struct span body)
{
    c->request.is_new = true;
    c->request.begins_object = c->offset == 0;
    const int rc = s3_send(c, method, body);
    const bool is_done =
        c->response.status == 412 || strcmp(c->response.code, "NoSuchUpload") == 0;
    c->request.is_new = false;
    return is_done ? 0 : rc;
}

static int s3_begin_upload(struct s3_call *c)
{
    CLEANUP(arena_done) struct arena arena = {0};
    s3_add_parameter(c, "uploads", SPAN(""));
    c->request.begins_object = true;
    const int rc = s3_send(c, "POST", SPAN(""));
    if (rc < 0)
        return rc;
    strbuf_add(&c->version, s3_reply_upload_id(c->response.body, &arena));
    strbuf_add_text(&c->parts, "<CompleteMultipartUpload "
                               "xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">");
    return c->version.size > 0 ? 0 : s3_fail_protocol(c);
}

static int s3_send_part(struct s3_call *c)
{
    const uint64_t number = 1 + c->offset / S3_PART_SIZE;
    if (number > S3_PARTS_MAX)
        return s3_fail(c, "the file is too large");
    int rc = number == 1 ? s3_begin_upload(c) : 0;
    if (rc < 0)
        return rc;
    strbuf_printf(&c->query, "partNumber=%" PRIu64, number);
    s3_add_parameter(c, "uploadId", strbuf_span(&c->version));
    rc = s3_send(c, "PUT", strbuf_span(&c->part));
    if (rc < 0)
        return rc;
    const struct span etag = c->response.etag;
    if (etag.size == 0 || MIN(span_index(etag, '<'), span_index(etag, '&')) < etag.size)
        return s3_fail_protocol(c);
    strbuf_printf(&c->parts,
                  "<Part><ETag>%.*s</ETag><PartNumber>%" PRIu64 "</PartNumber></Part>",
                  SPAN_ARG(etag), number);
    c->offset += c->part.size;
    strbuf_clear(&c->part);
    return 0;
}

static int s3_write(struct s3_call *c, target_source_fn source, void *arg)
{
    struct span pending = SPAN("");
    int rc = 0;
    while ((rc = pending.size ? 0 : source(&pending, arg)) == 0 && pending.size > 0) {
        rc = c->part.size == S3_PART_SIZE ? s3_send_part(c) : 0;
        if (rc < 0)
            return rc;
        const struct span next = span_first(pending, S3_PART_SIZE - c->part.size);
        strbuf_add(&c->part, next);
        pending = span_from(pending, next.size);
    }
    if (rc == 0 && c->offset == 0)
        return s3_create(c, "PUT", strbuf_span(&c->part));
    rc = rc < 0 ? rc : s3_send_part(c);
    if (rc < 0)
        return rc;
    strbuf_add_text(&c->parts, "</CompleteMultipartUpload>");
    s3_add_parameter(c, "uploadId", strbuf_span(&c->version));
    return s3_create(c, "POST", strbuf_span(&c->parts));
}

static int s3_abort_upload(struct s3_call *c, struct span id)
{
    s3_add_parameter(c, "uploadId", id);
    const int rc = s3_send(c, "DELETE", SPAN_NONE);
    return strcmp(c->response.code, "NoSuchUpload") == 0 ? 0 : rc;
}

static int s3_put(struct target *t, const char *path, target_source_fn source, void *arg)
{
    CLEANUP(s3_call_done) struct s3_call c = s3_call_of(t, "write", path);
    const int rc = s3_write(&c, source, arg);
    /* A server that does not answer, or fails, would use up the time for retries again. */
    if (rc < 0 && c.version.size > 0 && c.response.status > 0 &&
        (c.response.status < 500 || rc == ERR_NO_SPACE)) {
        struct target copy = *t; /* so that the first error stays */
        c.target = &copy;
        (void)s3_abort_upload(&c, strbuf_span(&c.version));
    }
    return rc;
}

static int s3_remove_unfinished(struct target *t, const char *path)
{
    CLEANUP(s3_call_done)
    struct s3_call c = s3_call_of_folder(t, "delete unfinished uploads in", path);
    CLEANUP(arena_done) struct arena arena = {0};
    struct s3_reply_page page = {0};
    s3_add_parameter(&c, "prefix", strbuf_span(&c.key));
    s3_add_parameter(&c, "uploads", SPAN(""));
    int rc = s3_send(&c, "GET", SPAN_NONE);
    if (c.response.status == 501 || strcmp(c.response.code, "NoSuchUpload") == 0)
        return 0;
    if (rc == 0 && s3_reply_uploads(c.response.body, strbuf_span(&c.key), &arena, &page) < 0)
        return s3_fail_protocol(&c);
    for (size_t i = 0; rc == 0 && i < page.count; i++) {
        c.request.key = page.entries[i].key.ptr;
        if (target_is_plain_path(page.entries[i].key))
            rc = s3_abort_upload(&c, page.entries[i].upload_id);
    }
    return rc;
}

/* ---- Reading ----------------------------------------------------------------------------- */

/* A target_source_fn that reads an object. */
static int s3_read_part(struct span *ret_bytes, void *arg)
{
    struct s3_call *c = arg;
    const struct s3_conn_response *response = &c->response;
    char range[sizeof("18446744073709551615-18446744073709551615")];
    uint64_t total = 0;
    *ret_bytes = SPAN("");
    if (c->is_over)
        return 0;
    (void)snprintf(range, sizeof(range), "%" PRIu64 "-%" PRIu64, c->offset,
                   c->offset + S3_PART_SIZE - 1);
    c->request.range = range;
    const int rc = s3_send(c, "GET", SPAN_NONE);
    c->request.range = NULL;
    if (rc < 0) /* an empty object has no range */
        return response->status == 416 && c->offset == 0 ? 0 : rc;
    if (c->offset == 0)
        strbuf_add(&c->version, response->etag);
    if (!span_equal(response->etag, strbuf_span(&c->version)))
        return s3_fail(c, "it was replaced meanwhile");
    if ((response->status != 200 || c->offset > 0) &&
        !s3_reply_range(response->content_range, c->offset, response->body.size, &total))
        return s3_fail_protocol(c);
    strbuf_clear(&c->part); /* the response ends with the connection's next request */
    strbuf_add(&c->part, response->body);
    c->offset += c->part.size;
    c->is_over = c->offset >= total;
    *ret_bytes = strbuf_span(&c->part);
    return 0;
}

static int s3_get(struct target *t, const char *path, target_sink_fn sink, void *arg)
{
    CLEANUP(s3_call_done) struct s3_call c = s3_call_of(t, "read", path);
    struct span bytes = SPAN("");
    int rc = 0;
    while (rc == 0 && (rc = s3_read_part(&bytes, &c)) == 0 && bytes.size > 0)
        rc = sink(bytes, arg);
    return rc;
}

static int s3_list_page(struct s3_call *c, struct strbuf *after, target_entry_fn each,
                        void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct span prefix = strbuf_span(&c->key);
    struct s3_reply_page page = {0};
    if (c->version.size > 0)
        s3_add_parameter(c, "continuation-token", strbuf_span(&c->version));
    s3_add_parameter(c, "delimiter", SPAN("/"));
    s3_add_parameter(c, "list-type", SPAN("2"));
    s3_add_parameter(c, "prefix", prefix);
    if (after->size > 0)
        s3_add_parameter(c, "start-after", strbuf_span(after));
    int rc = s3_send(c, "GET", SPAN_NONE);
    if (rc == 0 &&
        s3_reply_objects(c->response.body, prefix, strbuf_span(after), &arena, &page) < 0)
        return s3_fail_protocol(c);
    for (size_t i = 0; rc == 0 && i < page.count; i++) {
        const struct span rest = span_from(page.entries[i].key, prefix.size);
        const struct span name = span_first(rest, span_index(rest, '/'));
        if (name.size > 0 && name.ptr[0] != '.')
            rc = each(name, page.entries[i].size, arg);
    }
    strbuf_clear(&c->version);
    if (page.token.size > 0)
        strbuf_add(&c->version, page.token);
    strbuf_clear(after);
    c->is_over = span_is_none(page.next);
    if (!c->is_over)
        strbuf_add(after, page.next);
    return rc;
}

static int s3_list(struct target *t, const char *path, target_entry_fn each, void *arg)
{
    CLEANUP(s3_call_done) struct s3_call c = s3_call_of_folder(t, "list", path);
    CLEANUP(strbuf_done) struct strbuf after = {0};
    int rc = 0;
    for (unsigned pages = 0; rc == 0 && !c.is_over; pages++)
        rc = pages < S3_PAGES_MAX ? s3_list_page(&c, &after, each, arg)
                                  : s3_fail(&c, "it has too many files");
    return rc;
}

/* ---- The rest ---------------------------------------------------------------------------- */

static int s3_remove(struct target *t, const char *path)
{
    CLEANUP(s3_call_done) struct s3_call c = s3_call_of(t, "delete", path);
    const int rc = s3_send(&c, "DELETE", SPAN_NONE);
    return rc == ERR_NOT_FOUND ? 0 : rc; /* most servers do not tell */
}

static int s3_rename(struct target *t, const char *from, const char *to)
{
    CLEANUP(s3_call_done) struct s3_call reader = s3_call_of(t, "read", from);
    const int rc = s3_put(t, to, s3_read_part, &reader);
    return rc < 0 ? rc : s3_remove(t, from);
}

static void s3_close(struct target *t)
{
    s3_conn_free(t->state);
}

int target_s3_open(struct target *t)
{
    static const struct target_ops ops = {.put = s3_put,
                                          .get = s3_get,
                                          .list = s3_list,
                                          .rename = s3_rename,
                                          .remove = s3_remove,
                                          .remove_unfinished = s3_remove_unfinished,
                                          .close = s3_close,
                                          .has_atomic_put = true};
    const char *problem = target_s3_check(&t->config, &t->location);
    if (problem)
        return target_fail(t, ERR_INVALID, NULL, "%s", problem);
    t->ops = &ops;
    t->state = s3_conn_new();
    return 0;
}
