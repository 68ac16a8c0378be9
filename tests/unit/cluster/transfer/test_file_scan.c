/* SPDX-License-Identifier: Apache-2.0 */
/* A scan over loopback: the whole file arrives, and each way to end calls back once. */
#include "tests/support/unit.h"

#include <stdio.h>

#include "base/net/bytestream.h"
#include "base/net/listener.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/transfer/file_scan.h"
#include "cluster/transfer/file_store.h"
#include "tests/support/tempdir.h"

enum { FILE_SIZE = 5 * FILE_SCAN_PIECE_SIZE + 1 };

static struct scanner {
    enum { ANSWERS, CLOSES, IS_CANCELLED } behavior;
    struct loop *loop;
    struct listener *listener;
    struct bytestream *stream;
    struct file_scan *scan;
    struct strbuf request;
    enum icap_verdict verdict;
    int call_count;
} scanner;

static void scanner_received(struct span bytes, void *arg)
{
    struct scanner *s = arg;

    strbuf_add(&s->request, bytes);
    if (s->behavior == CLOSES)
        bytestream_abort(s->stream);
    else if (s->behavior == IS_CANCELLED && s->scan)
        file_scan_cancel(STEAL(s->scan));
    else if (span_has_suffix(strbuf_span(&s->request), SPAN("\r\n0\r\n\r\n")))
        bytestream_write(s->stream, SPAN("ICAP/1.0 204 No Content\r\n\r\n"));
}

static void scanner_stop(struct scanner *s)
{
    if (s->stream || s->call_count == 0)
        return;
    listener_close(s->listener);
    loop_stop(s->loop);
}

static void scanner_closed(int rc, void *arg)
{
    struct scanner *s = arg;
    (void)rc;
    s->stream = NULL;
    scanner_stop(s);
}

static void scanner_accepted(int fd, const struct sockaddr_storage *peer, void *arg)
{
    static const struct bytestream_events events = {.received = scanner_received,
                                                    .closed = scanner_closed};
    struct scanner *s = arg;
    (void)peer;
    assert_int_equal(bytestream_open(s->loop, fd, &events, s, &s->stream), 0);
}

static void scanned(enum icap_verdict verdict, const char *reason, void *arg)
{
    struct scanner *s = arg;
    (void)reason;
    s->scan = NULL;
    s->verdict = verdict;
    s->call_count++;
    scanner_stop(s);
}

static void run(struct scanner *s, const struct file_store_draft *draft)
{
    char url[64];

    assert_int_equal(loop_new("scan", 4, &s->loop), 0);
    assert_int_equal(
        listener_open(s->loop, "127.0.0.1", 0, NULL, scanner_accepted, s, &s->listener), 0);
    (void)snprintf(url, sizeof(url), "icap://127.0.0.1:%u/av", listener_port(s->listener));
    s->scan = file_scan_start(&(struct file_scan_config){.loop = s->loop,
                                                         .url = url,
                                                         .draft = draft,
                                                         .timeout_ms = 60000,
                                                         .done = scanned,
                                                         .arg = s});
    loop_run(s->loop);
    loop_free(s->loop);
}

static void each_end_is_reported_once(void **state)
{
    const struct file_store_label label = {.size = FILE_SIZE};
    char *content = mem_zeroed(1, FILE_SIZE);
    struct file_store_draft draft;
    struct tempdir folder;
    (void)state;

    tempdir_make(&folder);
    assert_int_equal(file_store_create(folder.path, SPAN("0123456789abcdef0123456789abcdef"),
                                       &label, &draft),
                     0);
    assert_int_equal(file_store_write(&draft, 0, span_of(content, FILE_SIZE)), 0);
    for (unsigned behavior = ANSWERS; behavior <= IS_CANCELLED; behavior++) {
        scanner = (struct scanner){.behavior = behavior};
        run(&scanner, &draft);
        assert_int_equal(scanner.call_count, 1);
        assert_int_equal(scanner.verdict, behavior == ANSWERS ? ICAP_CLEAN : ICAP_FAILED);
        assert_true(behavior != ANSWERS || scanner.request.size > FILE_SIZE);
        strbuf_done(&scanner.request);
    }
    file_store_drop(&draft);
    tempdir_remove(&folder);
    free(content);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_end_is_reported_once)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
