/* SPDX-License-Identifier: Apache-2.0 */
/* prober: clients that write a history of what a cluster did (prober.h), until SIGTERM or the
 * end of its time.
 *
 *   prober HISTORY SECONDS CLIENTS PAUSE_MS SEED SOCKET...       CLIENTS: of each node */
#include <stdio.h>

#include "base/event/loop.h"
#include "base/util/decimal.h"
#include "tests/blackbox/prober.h"

enum { MAILBOX_CAPACITY = 16, NUMBERS = 4, SOCKETS_AT = 2 + NUMBERS };

struct run {
    struct loop *loop;
    struct prober *prober;
    uv_signal_t signal;
    struct wheel_timer end;
    bool is_over;
};

static void run_stop(struct run *r)
{
    if (r->is_over)
        return;
    r->is_over = true;
    wheel_cancel(loop_wheel(r->loop), &r->end);
    uv_close((uv_handle_t *)&r->signal, NULL);
    prober_stop(r->prober);
    loop_stop(r->loop);
}

static void run_signalled(uv_signal_t *signal, int number)
{
    (void)number;
    run_stop(signal->data);
}

static void run_expired(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    run_stop(arg);
}

int main(int argc, char **argv)
{
    uint64_t numbers[NUMBERS]; /* SECONDS, CLIENTS, PAUSE_MS, SEED */
    struct run r = {.is_over = false};
    bool is_good = argc > SOCKETS_AT;
    for (int i = 0; i < NUMBERS && is_good; i++)
        is_good = decimal_u64(span_text(argv[2 + i]), &numbers[i]) == 0;
    FILE *history = is_good ? fopen(argv[1], "w") : NULL;
    if (!history || loop_new("prober", MAILBOX_CAPACITY, &r.loop) < 0) {
        (void)fputs("usage: prober HISTORY SECONDS CLIENTS PAUSE_MS SEED SOCKET...\n", stderr);
        return 2;
    }
    const struct prober_config config = {.loop = r.loop,
                                         .history = history,
                                         .sockets = (const char *const *)argv + SOCKETS_AT,
                                         .socket_count = (size_t)(argc - SOCKETS_AT),
                                         .clients = (unsigned)numbers[1],
                                         .pause_ms = (unsigned)numbers[2],
                                         .seed = numbers[3]};
    (void)uv_signal_init(loop_uv(r.loop), &r.signal);
    r.signal.data = &r;
    (void)uv_signal_start(&r.signal, run_signalled, SIGTERM);
    r.end = (struct wheel_timer){.expired = run_expired, .arg = &r};
    loop_timer_after(r.loop, &r.end, numbers[0] * 1000);
    r.prober = prober_start(&config);
    loop_run(r.loop);
    prober_free(r.prober);
    loop_free(r.loop);
    return fclose(history) == 0 ? 0 : 1;
}
