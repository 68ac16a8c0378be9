/* SPDX-License-Identifier: Apache-2.0 */
/* The message trace that a node keeps for a user until its workers stop. */
#include "base/util/container_of.h"
#include "node/im/message/trace.h"

#include "admin/core/admin_hooks.h"
#include "tests/support/imworld.h"

#define ALICE "alice@" IMWORLD_DOMAIN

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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(steps_are_reported_until_the_workers_stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
