/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/event/atomic_cell.h"
#include "base/event/lone_job.h"
#include "base/event/loop.h"
#include "base/net/tls_context.h"
#include "base/util/cleanup.h"
#include "cluster/services/http/http_client.h"
#include "cluster/services/http/http_probe.h"
#include "cluster/services/http/httpd.h"
#include "tests/support/testcert.h"

struct row {
    const char *name, *origin, *path;
    enum http_client_outcome outcome;
    int status;
    bool lacks_ca;
};

static const struct row rows[] = {
    {"answered", "https://localhost", "/echo", HTTP_CLIENT_ANSWERED, 200, false},
    {"a redirect is not followed", "https://localhost", "/away", HTTP_CLIENT_ANSWERED, 302,
     false},
    {"another name", "https://127.0.0.1", "/echo", HTTP_CLIENT_UNTRUSTED, 0, false},
    {"another CA", "https://localhost", "/echo", HTTP_CLIENT_UNTRUSTED, 0, true},
    {"plain HTTP", "http://localhost", "/echo", HTTP_CLIENT_UNREACHABLE, 0, false},
    {"too large", "https://localhost", "/large", HTTP_CLIENT_TOO_LARGE, 200, false},
    {"no answer", "https://localhost", "/hang", HTTP_CLIENT_TIMEOUT, 0, false},
    {"a probe needs no CA, and cuts the body", "https://localhost", "/probe",
     HTTP_CLIENT_ANSWERED, 502, true},
    {"cancelled", "https://localhost", "/hang", HTTP_CLIENT_CANCELLED, 0, false},
};

/* Client and server share one loop. */
struct exchange {
    struct loop *loop;
    struct httpd *server;
    struct httpd_request *held;
    struct http_client *client;
    struct wheel_timer end;
    struct http_client_response response;
    struct strbuf body;
    const char *probe_url; /* NULL: the client sends the request */
    struct atomic_cell is_probed;
};

static void serve(struct httpd_request *request)
{
    static const char large[2000] = "";
    struct exchange *x = request->context;
    CLEANUP(strbuf_done) struct strbuf text = {0};
    if (span_is(request->rest, "hang")) {
        x->held = request;
    } else if (span_is(request->rest, "away")) {
        httpd_add_header(request, "location", SPAN("/echo"));
        httpd_reply(request, 302, NULL, SPAN_NONE);
    } else if (span_is(request->rest, "probe")) {
        strbuf_printf(&text, "%01000d", 0);
        httpd_reply(request, 502, NULL, strbuf_span(&text));
    } else if (span_is(request->rest, "large")) {
        httpd_reply(request, 200, NULL, span_of(large, sizeof(large)));
    } else {
        strbuf_printf(&text, "%s %s", http_msg_find(&request->message, "authorization").ptr,
                      request->message.body.data);
        httpd_reply(request, 200, NULL, strbuf_span(&text));
    }
}

static void server_closed(void *arg)
{
    loop_stop(arg);
}

static void end(struct wheel_timer *timer, void *arg)
{
    struct exchange *x = arg;
    if (x->probe_url && !atomic_cell_get(&x->is_probed)) {
        loop_timer_after(x->loop, timer, 10);
        return;
    }
    http_client_free(STEAL(x->client));
    if (x->held)
        httpd_reply_text(x->held, 200, "too late");
    httpd_close(x->server, server_closed, x->loop);
}

static void answered(const struct http_client_response *response, void *arg)
{
    struct exchange *x = arg;
    x->response = *response;
    strbuf_add(&x->body, response->body);
    if (x->client)
        wheel_set(loop_wheel(x->loop), &x->end, 0);
}

static void probe(void *arg)
{
    struct exchange *x = arg;
    const struct http_probe got = http_probe_get(x->probe_url, "127.0.0.1", 600000);
    x->response.status = got.status;
    strbuf_add_text(&x->body, got.body);
    atomic_cell_set(&x->is_probed, true);
}

static void run_row(void **state)
{
    static const struct httpd_route routes[] = {
        {.method = "POST", .path = "/*", .handle = serve},
        {.method = "GET", .path = "/*", .handle = serve},
        {0}};
    const struct row *row = *state;
    struct exchange x = {.end = {.expired = end, .arg = &x}};
    CLEANUP(strbuf_done) struct strbuf url = {0};
    struct testcert cert;
    struct tls_context *tls = NULL;
    char pem[4096];

    testcert_make(&cert, "localhost", 3600);
    FILE *file = fopen(cert.cert_file, "r");
    assert_non_null(file);
    const struct span ca = span_of(pem, fread(pem, 1, sizeof(pem), file));
    (void)fclose(file);
    const struct tls_context_config tls_config = {
        .cert_file = cert.cert_file, .key_file = cert.key_file, .session_id_context = "test"};
    assert_int_equal(tls_context_new(&tls_config, &tls, &url), 0);
    assert_int_equal(loop_new("webclient", 16, &x.loop), 0);
    const struct httpd_mount mount = {"test", routes, &x};
    const struct httpd_config config = {.loop = x.loop,
                                        .address = "127.0.0.1",
                                        .tls = tls,
                                        .mounts = &mount,
                                        .mount_count = 1,
                                        .request_ms = 600000,
                                        .idle_ms = 600000};
    assert_int_equal(httpd_open(&config, &x.server), 0);

    strbuf_printf(&url, "%s:%u%s", row->origin, (unsigned)httpd_port(x.server), row->path);
    const struct http_client_request request = {
        .url = url.data,
        .body = SPAN("hello"),
        .user = "a",
        .password = "b",
        .ca = row->lacks_ca ? SPAN_NONE : ca,
        .timeout_ms = row->outcome == HTTP_CLIENT_TIMEOUT ? 200 : 600000,
        .response_max = 1000};
    x.client = http_client_new(x.loop);
    x.probe_url = strcmp(row->path, "/probe") == 0 ? url.data : NULL;
    struct lone_job *job = x.probe_url ? lone_job_start(probe, &x) : NULL;
    if (!job)
        http_client_send(x.client, &request, answered, &x);
    if (job || row->outcome == HTTP_CLIENT_CANCELLED)
        loop_timer_after(x.loop, &x.end, 50);
    loop_run(x.loop);
    if (job) {
        lone_job_join(job);
        assert_int_equal(x.body.size, 63);
    }

    assert_int_equal(x.response.outcome, row->outcome);
    assert_int_equal(x.response.status, row->status);
    if (row->outcome == HTTP_CLIENT_ANSWERED && row->status == 200)
        assert_string_equal(x.body.data, "Basic YTpi hello");
    strbuf_done(&x.body);
    loop_free(x.loop);
    tls_context_free(tls);
    testcert_remove(&cert);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(rows)];
    /* Every request would fail if the client honoured this. */
    if (setenv("https_proxy", "invalid://", 1) != 0 || unsetenv("no_proxy") != 0 ||
        unsetenv("NO_PROXY") != 0)
        return 1;
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        tests[i] = (struct CMUnitTest){
            .name = rows[i].name, .test_func = run_row, .initial_state = (void *)&rows[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
