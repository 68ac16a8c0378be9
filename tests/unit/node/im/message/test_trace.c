/* SPDX-License-Identifier: Apache-2.0 */
/* The message trace that a node keeps for a user until its workers stop. */
#include "base/util/container_of.h"
#include "node/im/message/trace.h"

#include "admin/core/admin_hooks.h"
#include "node/im/core/im_worker.h"
#include "tests/support/imworld.h"

#define ALICE "alice@" IMWORLD_DOMAIN
#define BOB   "bob@" IMWORLD_DOMAIN

struct tracer {
    struct admin_hooks_trace ask;
    bool is_answered;
};

static void tracer_answered(struct admin_hooks_trace *ask, void *owner)
{
    (void)owner;
    CONTAINER_OF(ask, struct tracer, ask)->is_answered = true;
}

/* Returns the number of recorded trace steps. */
static size_t tracer_ask(struct imworld *w, const char *user)
{
    struct tracer *t = mem_zeroed(1, sizeof(*t));
    t->ask.home = w->loops[0];
    t->ask.user = user;
    t->ask.answered = tracer_answered;
    assert_int_equal(trace_ask(w->im, &t->ask), 0);
    IMWORLD_UNTIL(w, t->is_answered);
    const size_t count = t->ask.step_count;
    free(t);
    return count;
}

static void steps_are_reported_until_the_workers_stop(void **state)
{
    struct imworld *w = mem_zeroed(1, sizeof(*w));
    struct imclient *alice = mem_zeroed(1, sizeof(*alice));
    (void)state;
    imworld_make(w);
    imclient_bind(alice, w, "alice", "a");
    imclient_say(alice, "bob@" IMWORLD_DOMAIN, "hello");
    IMWORLD_UNTIL(w, tracer_ask(w, ALICE) > 0);
    assert_int_equal(tracer_ask(w, "carol@" IMWORLD_DOMAIN), 0);
    imworld_close_workers(w);
    assert_int_equal(tracer_ask(w, ALICE), 0);
    imworld_remove(w);
    imclient_free(alice);
    free(alice);
    free(w);
}

static void a_new_holder_of_an_address_gets_no_earlier_steps(void **state)
{
    const struct packet sent = {.kind = PACKET_CHAT, .from = SPAN(ALICE "/a"), .to = SPAN(BOB)};
    const struct packet received = {
        .kind = PACKET_CHAT, .from = SPAN(BOB "/b"), .to = SPAN(ALICE "/a")};
    struct imworld *w = mem_zeroed(1, sizeof(*w));
    (void)state;
    imworld_make(w);
    struct im_worker *worker = im_worker_of(w->im, SPAN(ALICE));
    trace_add(worker, TRACE_KEPT, &sent, SPAN("a"));
    trace_add(worker, TRACE_GIVEN, &received, SPAN("a"));
    trace_forget(worker, SPAN("carol@" IMWORLD_DOMAIN));
    assert_int_equal(tracer_ask(w, ALICE), 2);
    trace_forget(worker, SPAN(ALICE));
    assert_int_equal(tracer_ask(w, ALICE), 0);
    trace_forget(worker, SPAN(BOB));
    assert_int_equal(tracer_ask(w, ALICE), 0);
    trace_add(worker, TRACE_GIVEN, &received, SPAN("a"));
    assert_int_equal(tracer_ask(w, ALICE), 1);
    imworld_remove(w);
    free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(steps_are_reported_until_the_workers_stop),
        cmocka_unit_test(a_new_holder_of_an_address_gets_no_earlier_steps),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
