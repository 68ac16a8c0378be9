/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/dial.h"

#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/net/egress.h"
#include "base/net/name_lookup.h"
#include "base/sys/fd_budget.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"

/* The steps of a dial:
 *
 *     start -> next -> (resolved) -> connect -> answered -> finish
 *                ^-- refused, timed out, unreachable -/
 *                        deadline_passed: abandons this address -> next */
struct dial {
    struct loop *loop;
    char *addresses[DIAL_ADDRESSES_MAX]; /* untried from address_index on */
    size_t address_count, address_index;
    struct sockaddr_storage candidates[DIAL_CANDIDATES_MAX]; /* the current name, resolved */
    size_t candidate_count, candidate_index;
    struct sockaddr_storage source; /* AF_UNSPEC: the kernel chooses */
    uint16_t port;
    uint64_t deadline_ms;
    dial_done_fn done; /* NULL once called or cancelled */
    void *arg;
    struct message turn; /* defers the next step */
    struct wheel_timer timer;
    struct name_lookup *lookup;
    uv_poll_t poll;
    int fd;         /* -1: none */
    int rc;         /* the error to report; 0: none yet */
    int held_count; /* references held by turn and poll */
    bool is_polling, is_poll_closing, is_exempt;
};

static void dial_next(struct dial *d);

static void dial_release(struct dial *d)
{
    if (--d->held_count > 0 || d->done)
        return;
    for (size_t i = 0; i < d->address_count; i++)
        free(d->addresses[i]);
    free(d);
}

static void dial_turned(struct message *self, void *owner)
{
    struct dial *d = CONTAINER_OF(self, struct dial, turn);
    (void)owner;
    if (d->done)
        dial_next(d);
    dial_release(d);
}

static void dial_turn_discarded(struct message *self)
{
    struct dial *d = CONTAINER_OF(self, struct dial, turn);
    d->done = NULL;
    dial_release(d);
}

/* Schedules the next attempt after the current callback. */
static void dial_continue(struct dial *d)
{
    d->held_count++;
    loop_later(d->loop, &d->turn);
}

static void dial_poll_closed(uv_handle_t *handle)
{
    struct dial *d = handle->data;
    d->is_poll_closing = false;
    if (d->done)
        dial_next(d);
    dial_release(d);
}

static void dial_stop_polling(struct dial *d)
{
    wheel_cancel(loop_wheel(d->loop), &d->timer);
    name_lookup_cancel(STEAL(d->lookup));
    if (d->is_polling) {
        d->is_poll_closing = true;
        uv_close((uv_handle_t *)&d->poll, dial_poll_closed);
    }
    d->is_polling = false;
}

static void dial_finish(struct dial *d, int result)
{
    const dial_done_fn done = d->done;
    dial_stop_polling(d);
    d->fd = -1;
    d->done = NULL;
    d->held_count++; /* keeps d alive during done() */
    done(result, d->arg);
    dial_release(d);
}

/* Records a failed attempt. Any other error overrides "refused", which is reported only if
 * every address refused. A timeout overrides all errors. */
static void dial_failed(struct dial *d, int rc)
{
    dial_stop_polling(d);
    if (d->fd >= 0)
        (void)close(d->fd);
    d->fd = -1;
    if (d->rc == 0 || d->rc == UV_ECONNREFUSED || rc == ERR_TIMEOUT)
        d->rc = rc;
    if (!d->is_poll_closing) /* otherwise dial_poll_closed() continues */
        dial_continue(d);
}

static void dial_answered(uv_poll_t *poll, int status, int events)
{
    struct dial *d = poll->data;
    int error = 0;
    socklen_t size = sizeof(error);
    (void)events;
    if (getsockopt(d->fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0)
        error = errno;
    if (error == 0 && status == 0)
        dial_finish(d, d->fd);
    else if (error == ETIMEDOUT)
        dial_failed(d, ERR_TIMEOUT);
    else
        dial_failed(d, error ? -error : status);
}

static void dial_deadline_passed(struct wheel_timer *timer, void *arg)
{
    struct dial *d = arg;
    (void)timer;
    dial_failed(d, ERR_TIMEOUT);
}

static void dial_connect(struct dial *d, const struct sockaddr_storage *to)
{
    const uint64_t now_ms = loop_now_ms(d->loop);
    const uint64_t left_ms = d->deadline_ms > now_ms ? d->deadline_ms - now_ms : 0;
    const uint64_t shares =
        d->candidate_count - d->candidate_index + d->address_count - d->address_index + 1;
    const int on = 1;
    d->fd = socket(to->ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (d->fd < 0 || !fd_budget_admits(d->fd, FD_BUDGET_NODE)) {
        dial_failed(d, d->fd < 0 ? -errno : -EMFILE);
        return;
    }
    (void)setsockopt(d->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    const socklen_t size =
        to->ss_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
    if (d->source.ss_family == to->ss_family) {
        (void)setsockopt(d->fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof(on));
        (void)bind(d->fd, (const struct sockaddr *)&d->source, size);
    }
    if (connect(d->fd, (const struct sockaddr *)to, size) != 0 && errno != EINPROGRESS) {
        dial_failed(d, -errno);
        return;
    }
    int rc = uv_poll_init(loop_uv(d->loop), &d->poll, d->fd);
    if (rc == 0) {
        d->poll.data = d;
        d->is_polling = true;
        d->held_count++;
        rc = uv_poll_start(&d->poll, UV_WRITABLE, dial_answered);
    }
    if (rc < 0)
        dial_failed(d, rc);
    else
        wheel_set(loop_wheel(d->loop), &d->timer, now_ms + left_ms / shares);
}

static bool dial_add_candidate(struct dial *d, const char *address)
{
    struct sockaddr_storage *to = &d->candidates[d->candidate_count];
    const bool is_literal = uv_ip4_addr(address, d->port, (struct sockaddr_in *)to) == 0 ||
                            uv_ip6_addr(address, d->port, (struct sockaddr_in6 *)to) == 0;
    d->candidate_count += is_literal;
    return is_literal;
}

static void dial_resolved(const struct name_lookup_result *result, void *arg)
{
    struct dial *d = arg;
    d->lookup = NULL;
    for (size_t i = 0; i < MIN(result->count, DIAL_CANDIDATES_MAX); i++)
        (void)dial_add_candidate(d, result->addresses[i]);
    if (result->rc < 0)
        dial_failed(d, result->rc);
    else
        dial_next(d);
}

static void dial_look_at(struct dial *d, const char *address)
{
    d->candidate_count = d->candidate_index = 0;
    if (dial_add_candidate(d, address)) {
        dial_next(d);
        return;
    }
    d->lookup = name_lookup_start(d->loop, address, dial_resolved, d);
    wheel_set(loop_wheel(d->loop), &d->timer, d->deadline_ms);
}

static void dial_next(struct dial *d)
{
    if (!d->is_exempt && egress_refusal(EGRESS_ACT))
        dial_finish(d, ERR_DENIED);
    else if (d->rc != 0 && loop_now_ms(d->loop) >= d->deadline_ms)
        dial_finish(d, d->rc);
    else if (d->candidate_index < d->candidate_count)
        dial_connect(d, &d->candidates[d->candidate_index++]);
    else if (d->address_index < d->address_count)
        dial_look_at(d, d->addresses[d->address_index++]);
    else
        dial_finish(d, d->rc ? d->rc : UV_EAI_NONAME);
}

/* Puts IP literals first, because an unresponsive resolver could use up the whole timeout. */
static void dial_take_addresses(struct dial *d, const char *const *addresses, size_t count)
{
    for (int pass = 0; pass < 2; pass++)
        for (size_t i = 0; i < count; i++)
            if (name_lookup_is_literal(addresses[i]) == (pass == 0))
                d->addresses[d->address_count++] = mem_text(addresses[i], strlen(addresses[i]));
}

int dial_start(struct loop *loop, const char *const *addresses, size_t count, uint16_t port,
               uint32_t deadline_ms, dial_done_fn done, void *arg, struct dial **ret_dial)
{
    assert(done);
    if (count == 0 || count > DIAL_ADDRESSES_MAX)
        return ERR_INVALID;
    struct dial *d = mem_zeroed(1, sizeof(*d));
    d->loop = loop;
    dial_take_addresses(d, addresses, count);
    d->port = port;
    d->deadline_ms = loop_now_ms(loop) + deadline_ms;
    d->done = done;
    d->arg = arg;
    d->fd = -1;
    d->timer = (struct wheel_timer){.expired = dial_deadline_passed, .arg = d};
    d->turn = (struct message){.deliver = dial_turned, .discard = dial_turn_discarded};
    dial_continue(d);
    *ret_dial = d;
    return 0;
}

void dial_set_source(struct dial *d, const char *address)
{
    if (uv_ip4_addr(address, 0, (struct sockaddr_in *)&d->source) != 0 &&
        uv_ip6_addr(address, 0, (struct sockaddr_in6 *)&d->source) != 0)
        d->source.ss_family = AF_UNSPEC;
}

void dial_set_exempt(struct dial *d)
{
    d->is_exempt = true;
}

void dial_cancel(struct dial *d)
{
    if (!d)
        return;
    d->held_count++;
    dial_stop_polling(d);
    if (d->fd >= 0)
        (void)close(d->fd);
    d->fd = -1;
    d->done = NULL;
    dial_release(d);
}
