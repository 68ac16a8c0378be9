/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <unistd.h>

#include "base/net/datagram.h"
#include "base/util/err.h"

enum { BURST = 100 }; /* more than one batch */

struct sockets {
    struct loop *loop;
    struct datagram *sender, *receiver;
    unsigned received_count;
    bool is_refused;
};

static void send_to_port(struct sockets *s, uint16_t port, struct span bytes)
{
    struct sockaddr_storage peer = {0};
    assert_int_equal(uv_ip4_addr("127.0.0.1", port, (struct sockaddr_in *)&peer), 0);
    assert_int_equal(datagram_send(s->sender, &peer, bytes), 0);
}

static void end_when_complete(struct sockets *s)
{
    if (s->received_count < BURST || !s->is_refused)
        return;
    datagram_close(s->sender);
    datagram_close(s->receiver);
    loop_stop(s->loop);
}

static void count_received(struct span bytes, const struct sockaddr_storage *peer, void *arg)
{
    struct sockets *s = arg;
    assert_int_equal(ntohs(((const struct sockaddr_in *)peer)->sin_port),
                     datagram_port(s->sender));
    assert_true(bytes.size == 1 && bytes.ptr[0] == (char)s->received_count);
    s->received_count++;
    end_when_complete(s);
}

static void note_refused(struct span bytes, bool is_closed, void *arg)
{
    struct sockets *s = arg;
    assert_true(span_is(bytes, "lost") && is_closed);
    s->is_refused = true;
    end_when_complete(s);
}

static void a_refusal_loses_no_other_datagram(void **state)
{
    static const char large[DATAGRAM_SIZE_MAX + 1];
    struct sockets s = {.loop = NULL};
    struct datagram *third = NULL;
    struct sockaddr_storage peer = {.ss_family = AF_INET6};
    const struct datagram_events events = {count_received, note_refused, &s};
    (void)state;
    assert_int_equal(loop_new("test", 16, &s.loop), 0);
    assert_int_equal(datagram_open(s.loop, "127.0.0.1", 0, &events, &s.receiver), 0);
    const uint16_t port = datagram_port(s.receiver);
    assert_int_equal(datagram_open(s.loop, "127.0.0.1", 0, &events, &s.sender), 0);
    assert_int_equal(datagram_open(s.loop, "127.0.0.1", port, &events, &third), UV_EADDRINUSE);
    assert_int_equal(datagram_open(s.loop, "localhost", 0, &events, &third), ERR_INVALID);
    assert_int_equal(datagram_send(s.sender, &peer, SPAN("a")), UV_EAFNOSUPPORT);
    assert_int_equal(datagram_send(s.sender, &peer, span_of(large, sizeof(large))),
                     ERR_TOO_BIG);

    /* The receiver holds this port on 127.0.0.1, so nobody has it on all addresses. */
    assert_int_equal(uv_ip4_addr("127.63.0.1", port, (struct sockaddr_in *)&peer), 0);
    assert_int_equal(datagram_send(s.sender, &peer, SPAN("lost")), 0);
    for (int i = 0; i < BURST; i++)
        send_to_port(&s, port, span_of(&(char){(char)i}, 1));
    alarm(120); /* rather than wait for ever */
    loop_run(s.loop);
    loop_free(s.loop);
    assert_true(s.is_refused && s.received_count == BURST);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_refusal_loses_no_other_datagram),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
