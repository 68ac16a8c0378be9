/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "node/sip/presence/sip_dialog.h"

/* Nodes of different versions exchange these bytes. */
static void record_format(void **state)
{
    const struct span want = SPAN("\4\1\350\7\2\0\0"
                                  "\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\11"
                                  "\5\304\47\1"
                                  "\1c\1t\0\0\0\0\0\0\0\1p\2m\n");
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    struct sip_dialog dialog = {
        .package = SIP_DIALOG_LIST,
        .flags = SIP_DIALOG_FROM_TRUNK,
        .reserved_cseq = 1000,
        .remote_cseq = 2,
        .flow = {.address[15] = 9, .connection = 5, .port = 5060, .transport = SIP_HOP_TCP},
        .call_id = SPAN("c"),
        .remote_tag = SPAN("t"),
        .presentity = SPAN("p"),
        .members = SPAN("m\n")};
    (void)state;
    sip_dialog_pack(&dialog, &bytes);
    assert_true(span_equal(strbuf_span(&bytes), want));

    strbuf_add_text(&bytes, "\3new");
    sip_dialog_unpack(strbuf_span(&bytes), &dialog);
    assert_true(dialog.flow.port == 5060 && span_is(dialog.members, "m\n"));
    for (size_t size = 0; size < want.size; size++) {
        sip_dialog_unpack(span_first(want, size), &dialog);
        assert_int_equal(dialog.members.size, 0);
    }
}

static void stamp_format(void **state)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    struct sip_dialog dialog = {.stamp = {.login_ms = UINT64_C(1) << 42}};
    (void)state;
    sip_dialog_pack(&dialog, &bytes);
    assert_true(span_equal(span_from(strbuf_span(&bytes), bytes.size - 8),
                           SPAN("\0\200\200\200\200\200\200\1")));
    sip_dialog_unpack(strbuf_span(&bytes), &dialog);
    assert_true(dialog.stamp.credentials_index == 0 && dialog.stamp.login_ms == UINT64_C(1)
                                                                                    << 42);
    sip_dialog_unpack(span_first(strbuf_span(&bytes), bytes.size - 8), &dialog);
    assert_int_equal(dialog.stamp.login_ms, 0);
}

static void rates(void **state)
{
    static const struct {
        const char *event, *want;
    } rows[] = {
        {"presence", ""},
        {"presence;max-rate=10", ";max-rate=5"},
        {"presence;max-rate=0.5;min-rate=0.01", ";max-rate=0.5;min-rate=0.01"},
        {"presence;max-rate=0.1;min-rate=1", ";max-rate=0.1;min-rate=0.1"},
        {"presence;min-rate=99", ";min-rate=1"},
        {"presence;max-rate=0.0000000001", ";max-rate=0.000012"},
        {"presence;max-rate=0.0", NULL},
        {"presence;max-rate=100", NULL},
        {"presence;max-rate=1.", NULL},
        {"presence;min-rate", NULL},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(strbuf_done) struct strbuf out = {0};
        struct sip_dialog dialog = {.flags = 0};
        const bool is_good = sip_dialog_read_rates(&dialog, span_text(rows[i].event));
        sip_dialog_add_rates(&dialog, 200, &out);
        if (is_good != (rows[i].want != NULL) || !span_is(strbuf_span(&out), rows[i].want))
            fail_msg("%s: %.*s", rows[i].event, SPAN_ARG(strbuf_span(&out)));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(record_format),
        cmocka_unit_test(stamp_format),
        cmocka_unit_test(rates),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
