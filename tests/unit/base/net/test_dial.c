/* SPDX-License-Identifier: Apache-2.0 */
/* Real connections on loopback: who answers, who refuses, who says nothing. */
#include "tests/support/unit.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/net/dial.h"
#include "base/net/listener.h"
#include "base/util/err.h"

struct phone {
    struct loop *loop;
    struct listener *listener;
    int result, calls, accepted;
    struct wheel_timer deadline;
};

static void phone_accepted(int fd, const struct sockaddr_storage *peer, void *arg)
{
    struct phone *p = arg;
    (void)peer;
    p->accepted++;
    (void)close(fd);
}

static void phone_hang_up(struct phone *p)
{
    wheel_cancel(loop_wheel(p->loop), &p->deadline);
    listener_close(p->listener);
    loop_stop(p->loop);
}

static void phone_dialed(int result, void *arg)
{
    struct phone *p = arg;
    p->result = result;
    p->calls++;
    phone_hang_up(p);
}

static void phone_waited(struct wheel_timer *t, void *arg)
{
    (void)t;
    phone_hang_up(arg);
}

static void phone_open(struct phone *p)
{
    *p = (struct phone){.deadline = {.expired = phone_waited, .arg = p}};
    assert_int_equal(loop_new("dial", 4, &p->loop), 0);
    loop_set_owner(p->loop, p);
    assert_int_equal(
        listener_open(p->loop, "127.0.0.1", 0, NULL, phone_accepted, p, &p->listener), 0);
}

/* A listener whose queue is full drops what comes: the address is silent. */
static int silent_port(int *fds, uint16_t *ret_port)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(0x7f000002)};
    socklen_t size = sizeof(at);
    fds[0] = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(fds[0], (struct sockaddr *)&at, sizeof(at)), 0);
    assert_int_equal(getsockname(fds[0], (struct sockaddr *)&at, &size), 0);
    assert_int_equal(listen(fds[0], 0), 0);
    int count = 1;
    for (; count < 4; count++) {
        fds[count] = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
        (void)connect(fds[count], (struct sockaddr *)&at, sizeof(at));
    }
    *ret_port = ntohs(at.sin_port);
    return count;
}

struct dial_case {
    const char *name;
    const char *addresses[3];
    enum { PORT_OURS, PORT_SILENT } port;
    int want; /* 0: connected */
};

/* 127.0.0.3 has no listener on any of the ports, 127.0.0.2 the silent one. */
static const struct dial_case cases[] = {
    {"a literal", {"127.0.0.1"}, PORT_OURS, 0},
    {"a name", {"localhost"}, PORT_OURS, 0},
    {"refused", {"127.0.0.3"}, PORT_OURS, UV_ECONNREFUSED},
    {"refused by all", {"127.0.0.3", "127.0.0.4"}, PORT_OURS, UV_ECONNREFUSED},
    {"the second answers", {"127.0.0.3", "127.0.0.1"}, PORT_OURS, 0},
    {"the name comes last", {"no.such.name.invalid", "127.0.0.1"}, PORT_OURS, 0},
    {"silence", {"127.0.0.2"}, PORT_SILENT, ERR_TIMEOUT},
    {"silence outweighs a refusal", {"127.0.0.2", "127.0.0.3"}, PORT_SILENT, ERR_TIMEOUT},
    {"and comes after one", {"127.0.0.3", "127.0.0.2"}, PORT_SILENT, ERR_TIMEOUT},
};

static void dialing(void **state)
{
    const struct dial_case *c = *state;
    struct phone p;
    phone_open(&p);
    int fds[4], count = 0;
    uint16_t port = listener_port(p.listener);
    if (c->port == PORT_SILENT)
        count = silent_port(fds, &port);
    size_t addresses = 0;
    while (addresses < 3 && c->addresses[addresses])
        addresses++;
    struct dial *d = NULL;
    const uint32_t deadline_ms = c->want == ERR_TIMEOUT ? 120 : 10000;
    assert_int_equal(
        dial_start(p.loop, c->addresses, addresses, port, deadline_ms, phone_dialed, &p, &d),
        0);
    assert_int_equal(p.calls, 0);
    loop_run(p.loop);
    assert_int_equal(p.calls, 1);
    if (c->want == 0) {
        assert_true(p.result >= 0);
        (void)close(p.result);
    } else {
        assert_int_equal(p.result, c->want);
    }
    loop_free(p.loop);
    while (count > 0)
        (void)close(fds[--count]);
}

/* At each stage: not begun, resolving, connecting. */
static void cancelled_dials_never_call(void **state)
{
    (void)state;
    struct phone p;
    phone_open(&p);
    int fds[4];
    uint16_t port = 0;
    int count = silent_port(fds, &port);
    static const char *const addresses[] = {"127.0.0.2"};
    struct dial *begun = NULL, *waiting = NULL;
    assert_int_equal(dial_start(p.loop, addresses, 1, port, 50, phone_dialed, &p, &begun), 0);
    dial_cancel(begun);
    dial_cancel(NULL);
    assert_int_equal(dial_start(p.loop, addresses, 1, port, 5000, phone_dialed, &p, &waiting),
                     0);
    (void)uv_run(loop_uv(p.loop), UV_RUN_NOWAIT);
    dial_cancel(waiting);
    loop_timer_after(p.loop, &p.deadline, 80);
    loop_run(p.loop);
    assert_int_equal(p.calls, 0);
    assert_int_equal(dial_start(p.loop, addresses, 0, port, 50, phone_dialed, &p, &begun),
                     ERR_INVALID);
    loop_free(p.loop);
    while (count > 0)
        (void)close(fds[--count]);
}

int main(void)
{
    struct CMUnitTest rows[COUNT_OF(cases) + 1];
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        rows[i] = (struct CMUnitTest){
            .name = cases[i].name, .test_func = dialing, .initial_state = (void *)&cases[i]};
    rows[COUNT_OF(cases)] = (struct CMUnitTest)cmocka_unit_test(cancelled_dials_never_call);
    return cmocka_run_group_tests(rows, NULL, NULL);
}
