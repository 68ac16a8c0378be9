/* SPDX-License-Identifier: Apache-2.0 */
/* Routing of a JID to the local domain, a component or elsewhere. */
#include "tests/support/unit.h"

#include "replication/read/routing.h"
#include "tests/support/store.h"

#define LONGEST                                                                                \
    "a23456789.b23456789.c23456789.d23456789.e23456789.f23456789.g23456789.h23456789."         \
    "i23456789.j23456789.k23456789.l234567"
static_assert(sizeof(LONGEST) - 1 == ROUTING_DOMAIN_MAX, "as long as a domain may be");

static const struct realm_case {
    const char *address, *domain;
    enum routing realm;
} cases[] = {
    {STORE_ALICE, "demo.example", ROUTING_OURS},
    {STORE_ALICE "/desk", "demo.example", ROUTING_OURS},
    {"demo.example", "demo.example", ROUTING_OURS},
    {"x@gate.example", "gate.example", ROUTING_COMPONENT},
    {"gate.example", "gate.example", ROUTING_COMPONENT},
    {"gate.example/a@b/c", "gate.example", ROUTING_COMPONENT},
    {"x@" LONGEST, LONGEST, ROUTING_COMPONENT},
    {"x@" LONGEST "8", LONGEST "8", ROUTING_ELSEWHERE},
    {"x@sub.gate.example", "sub.gate.example", ROUTING_ELSEWHERE},
    {"x@conference.demo.example", "conference.demo.example", ROUTING_ELSEWHERE},
    {"x@", "", ROUTING_ELSEWHERE},
    {"", "", ROUTING_ELSEWHERE},
};

static void each_jid_is_classified(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    store_component(&s, "gate.example");
    store_component(&s, LONGEST);
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct span address = span_text(cases[i].address);
        if (!span_is(routing_domain(address), cases[i].domain))
            fail_msg("domain of %s", cases[i].address);
        if (routing_of(store_view(&s), SPAN("demo.example"), address) != (int)cases[i].realm)
            fail_msg("realm of %s", cases[i].address);
    }
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_jid_is_classified)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
