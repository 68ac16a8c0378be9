/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <unistd.h>

#include "base/event/loop.h"
#include "base/net/proxy_reader.h"
#include "base/util/err.h"
#include "base/util/span.h"

struct reading {
    struct loop *loop;
    struct proxy_reader reader;
    int client, fd, family;
    bool is_done;
};

static void reading_done(int fd, const struct sockaddr_storage *peer, void *arg)
{
    struct reading *r = arg;
    assert_false(r->is_done);
    r->is_done = true;
    r->fd = fd;
    r->family = peer->ss_family;
}

static int reading_begin(void **state)
{
    static struct reading r;
    int ends[2];
    r = (struct reading){0};
    assert_int_equal(loop_new("test", 16, &r.loop), 0);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    r.client = ends[0];
    proxy_reader_start(&r.reader, r.loop, ends[1], &(struct sockaddr_storage){0}, reading_done,
                       &r);
    *state = &r;
    return 0;
}

static int reading_end(void **state)
{
    struct reading *r = *state;
    assert_int_equal(r->reader.count, 0);
    (void)close(r->client);
    if (r->fd >= 0)
        (void)close(r->fd);
    loop_stop(r->loop);
    loop_run(r->loop);
    loop_free(r->loop);
    return 0;
}

static void reading_send(struct reading *r, const char *text)
{
    assert_int_equal(write(r->client, text, strlen(text)), strlen(text));
    (void)uv_run(loop_uv(r->loop), UV_RUN_NOWAIT);
}

static void a_split_header_is_taken_and_the_rest_left(void **state)
{
    struct reading *r = *state;
    char rest[16] = "";
    reading_send(r, "PRO");
    reading_send(r, "XY TCP6 ::1 ::1 1 1\r");
    assert_false(r->is_done);
    reading_send(r, "\n<stream>");
    assert_int_equal(r->family, AF_INET6);
    assert_int_equal(read(r->fd, rest, sizeof(rest) - 1), 8);
    assert_string_equal(rest, "<stream>");
}

static void a_missing_header_ends_the_connection(void **state)
{
    struct reading *r = *state;
    reading_send(r, "<stream>");
    assert_int_equal(r->fd, ERR_PROTOCOL);
}

static void a_silent_proxy_times_out(void **state)
{
    struct reading *r = *state;
    wheel_advance(loop_wheel(r->loop), loop_now_ms(r->loop) + 2ULL * PROXY_READER_WAIT_MS);
    assert_int_equal(r->fd, ERR_TIMEOUT);
}

static void cancelling_ends_waiting_connections(void **state)
{
    struct reading *r = *state;
    proxy_reader_cancel(&r->reader);
    assert_int_equal(r->fd, ERR_CLOSED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_split_header_is_taken_and_the_rest_left,
                                        reading_begin, reading_end),
        cmocka_unit_test_setup_teardown(a_missing_header_ends_the_connection, reading_begin,
                                        reading_end),
        cmocka_unit_test_setup_teardown(a_silent_proxy_times_out, reading_begin, reading_end),
        cmocka_unit_test_setup_teardown(cancelling_ends_waiting_connections, reading_begin,
                                        reading_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
