/* SPDX-License-Identifier: Apache-2.0 */
/* What a link costs: messages of 200 bytes from one node to another, over TLS on loopback, so
 * many in each turn of the sender's loop. Both nodes run on one thread, turn by turn, so the
 * rate is what one core does for both ends.
 *
 *     ninja -C build/release link_bench && build/release/link_bench */
#include "tests/support/unit.h"

#include <time.h>

#include "tests/support/linkworld.h"

enum { MESSAGE_SIZE = 200, UNDERWAY_MAX = 10000, WARM_UP_MS = 300, MEASURED_MS = 3000 };

static double cpu_seconds(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* Sends for so long; returns how many messages came. */
static size_t send_for(struct linkworld *w, int batch, uint64_t ms, size_t *sent)
{
    static const char bytes[MESSAGE_SIZE];
    const struct linkworld_node *receiver = &w->nodes[1];
    const uint64_t end_ms = monoclock_ms() + ms;
    const size_t before = receiver->got_count;
    while (monoclock_ms() < end_ms) {
        for (int i = 0; i < batch && *sent - receiver->got_count < UNDERWAY_MAX; i++, ++*sent)
            assert_int_equal(links_send(w->nodes[0].links, 2, LINK_URGENT, LINK_BATCH_STORE,
                                        span_of(bytes, sizeof(bytes))),
                             0);
        linkworld_turn(w);
    }
    return receiver->got_count - before;
}

static void measure(int batch)
{
    struct linkworld w;
    size_t sent = 0;
    linkworld_open(&w);
    linkworld_introduce(&w, 0, 1);
    LINKWORLD_UNTIL(&w, w.nodes[0].ups == 1);
    w.nodes[2].is_frozen = true; /* it has no part in this */
    (void)send_for(&w, batch, WARM_UP_MS, &sent);
    const double cpu = cpu_seconds();
    const uint64_t began_us = monoclock_us();
    const double messages = (double)send_for(&w, batch, MEASURED_MS, &sent);
    (void)printf("%3d a turn: %8.0f messages/s, %6.3f us of CPU a message\n", batch,
                 messages * 1e6 / (double)(monoclock_us() - began_us),
                 (cpu_seconds() - cpu) * 1e6 / messages);
    linkworld_close(&w);
}

int main(void)
{
    static const int batches[] = {1, 10, 100};
    for (size_t i = 0; i < COUNT_OF(batches); i++)
        measure(batches[i]);
    return 0;
}
