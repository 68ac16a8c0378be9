/* SPDX-License-Identifier: Apache-2.0 */
/* The probe service on a real replica: what is written is read, and only where it is on. */
#include "admin/system/admin_probe.h"

#include "presenced/admin/v1/probe.pb-c.h"
#include "tests/support/adminbench.h"

static const struct probe_case {
    const char *method, *key, *value, *expected;
    enum rpc_status status;
    const char *is; /* value, number, how many values, "refused" */
} probes[] = {
    {"Get", "a", "", "", RPC_STATUS_OK, "|0|0|"},
    {"Put", "a", "one", "", RPC_STATUS_OK, "|0|0|"},
    {"Get", "a", "", "", RPC_STATUS_OK, "one|0|0|"},
    {"Swap", "a", "two", "three", RPC_STATUS_OK, "one|0|0|refused"},
    {"Swap", "a", "two", "one", RPC_STATUS_OK, "|0|0|"},
    {"Append", "a", "x", "", RPC_STATUS_OK, "|1|0|"},
    {"Append", "a", "y", "", RPC_STATUS_OK, "|2|0|"},
    {"List", "a", "", "", RPC_STATUS_OK, "|2|2|"},
    {"Add", "a", "", "", RPC_STATUS_OK, "|7|0|"},
    {"Count", "a", "", "", RPC_STATUS_OK, "|7|0|"},
    {"Remove", "a", "", "", RPC_STATUS_OK, "|0|0|"},
    {"Count", "a", "", "", RPC_STATUS_OK, "|0|0|"},
    {"Put", "", "", "", RPC_STATUS_INVALID_ARGUMENT, ""},
};

static void ask(const struct adminbench *b, const struct probe_case *c, struct strbuf *out)
{
    char method[64];
    Admin__ProbeRequest request = ADMIN__PROBE_REQUEST__INIT;
    (void)snprintf(method, sizeof(method), "ProbeService/%s", c->method);
    request.key = (char *)c->key;
    request.value = (ProtobufCBinaryData){strlen(c->value), (uint8_t *)c->value};
    request.expected = (ProtobufCBinaryData){strlen(c->expected), (uint8_t *)c->expected};
    request.amount = 7;
    struct arena arena = {0};
    const Admin__ProbeState *state = NULL;
    const enum rpc_status status =
        adminbench_take(b, RPC_ROLE_ANYONE, method, &request.base,
                        &admin__probe_state__descriptor, &arena, &state);
    strbuf_clear(out);
    if (status != c->status)
        fail_msg("%s %s: status %d", c->method, c->key, (int)status);
    if (state)
        strbuf_printf(out, "%.*s|%u|%zu|%s", (int)state->value.len,
                      state->value.len ? (const char *)state->value.data : "",
                      (unsigned)state->number, state->n_values,
                      state->is_refused ? "refused" : "");
    arena_done(&arena);
}

static void what_is_written_is_read(void **state)
{
    const struct adminbench *b = *state;
    struct strbuf is = {0};
    const struct probe_case off = {.method = "Put",
                                   .key = "a",
                                   .value = "",
                                   .expected = "",
                                   .status = RPC_STATUS_FAILED_PRECONDITION};
    ask(b, &off, &is);
    b->node->probe.is_enabled = true;
    for (size_t i = 0; i < COUNT_OF(probes); i++) {
        ask(b, &probes[i], &is);
        if (!span_is(strbuf_span(&is), probes[i].is))
            fail_msg("row %zu: %s", i, is.data);
    }
    strbuf_done(&is);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(what_is_written_is_read, adminbench_open,
                                        adminbench_close),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
