/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/sip/sip_txn.h"

static void client_timers(void **state)
{
    static const struct {
        const char *name;
        bool is_reliable, has_provisional;
        const char *want; /* times of retransmissions, then of the timeout */
    } rows[] = {
        {"UDP", false, false, "500 1500 3500 7500 11500 15500 19500 23500 27500 31500 32000 "},
        {"after 100", false, true, "500 4500 8500 12500 16500 20500 24500 28500 32000 "},
        {"TCP", true, false, "32000 "},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(strbuf_done) struct strbuf times = {0};
        struct sip_txn txn = sip_txn_client(rows[i].is_reliable, 0);
        enum sip_txn_action action = SIP_TXN_SEND;
        if (rows[i].has_provisional)
            assert_int_equal(sip_txn_client_step(&txn, SIP_TXN_PROVISIONAL, 1),
                             SIP_TXN_NOTHING);
        while (action == SIP_TXN_SEND) {
            strbuf_printf(&times, "%u ", (unsigned)txn.due_ms);
            action = sip_txn_client_step(&txn, SIP_TXN_TIMER, txn.due_ms);
        }
        assert_int_equal(action, SIP_TXN_TIME_OUT);
        assert_string_equal(times.data, rows[i].want);
        assert_int_equal(sip_txn_client_step(&txn, SIP_TXN_FINAL, 40000), SIP_TXN_NOTHING);
    }
}

static void client_delivers_once(void **state)
{
    struct sip_txn txn = sip_txn_client(false, 0);
    (void)state;
    assert_int_equal(sip_txn_client_step(&txn, SIP_TXN_FINAL, 10), SIP_TXN_DELIVER);
    assert_int_equal(sip_txn_client_step(&txn, SIP_TXN_FINAL, 20), SIP_TXN_NOTHING);
    assert_int_equal(txn.due_ms, 0);
}

static void server_repeats_its_response(void **state)
{
    struct sip_txn txn = sip_txn_server(false, 0);
    (void)state;
    assert_int_equal(sip_txn_server_step(&txn, SIP_TXN_REQUEST, 500), SIP_TXN_NOTHING);
    assert_int_equal(sip_txn_server_step(&txn, SIP_TXN_FINAL, 600), SIP_TXN_SEND);
    assert_int_equal(sip_txn_server_step(&txn, SIP_TXN_FINAL, 700), SIP_TXN_NOTHING);
    assert_int_equal(sip_txn_server_step(&txn, SIP_TXN_TIMER, 32599), SIP_TXN_NOTHING);
    assert_int_equal(sip_txn_server_step(&txn, SIP_TXN_REQUEST, 32599), SIP_TXN_SEND);
    sip_txn_server_step(&txn, SIP_TXN_TIMER, 32600);
    assert_int_equal(txn.state, SIP_TXN_TERMINATED);

    txn = sip_txn_server(true, 0);
    assert_int_equal(sip_txn_server_step(&txn, SIP_TXN_FINAL, 1), SIP_TXN_SEND);
    assert_int_equal(txn.state, SIP_TXN_TERMINATED);
    txn = sip_txn_server(false, 0);
    assert_int_equal(sip_txn_server_step(&txn, SIP_TXN_FINAL, 32000), SIP_TXN_NOTHING);
}

static bool is_same_transaction(const char *branch, struct span call_id)
{
    CLEANUP(strbuf_done) struct strbuf one = {0}, other = {0};
    struct sip_msg request = {.via.branch = span_text(branch), .call_id = SPAN("c1")};
    sip_txn_key(&one, &request);
    request.call_id = call_id;
    sip_txn_key(&other, &request);
    return span_equal(strbuf_span(&one), strbuf_span(&other));
}

static void keys(void **state)
{
    (void)state;
    assert_true(is_same_transaction("z9hG4bK1", SPAN("c2")));
    assert_true(is_same_transaction(NULL, SPAN("c1")));
    assert_false(is_same_transaction(NULL, SPAN("c2")));
    assert_false(is_same_transaction("z9hG4bK", SPAN("c2"))); /* RFC 4475, 3.2.1 */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(client_timers),
        cmocka_unit_test(client_delivers_once),
        cmocka_unit_test(server_repeats_its_response),
        cmocka_unit_test(keys),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
