/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/sip/body/rlmi.h"

#define PART(n, type)                                                                          \
    "--T\r\nContent-Transfer-Encoding: binary\r\nContent-ID: <" n ".T@rls.invalid>\r\n"        \
    "Content-Type: " type ";charset=\"UTF-8\"\r\n\r\n"

static void parts_match_their_resources(void **state)
{
    CLEANUP(strbuf_done) struct strbuf body = {0}, type = {0};
    const struct rlmi_resource resources[] = {
        {.uri = SPAN("sip:a@x"), .state = "terminated", .reason = "rejected"},
        {.uri = SPAN("sip:b@x"), .name = SPAN("<B>"), .state = "active", .body = SPAN("<p/>")},
        {.uri = SPAN("sip:c@x")}};
    (void)state;
    rlmi_render(&body, &type,
                &(struct rlmi_list){SPAN("sip:l@x"), 3, true, "a/b", "T", resources, 3, false});
    assert_string_equal(type.data, "multipart/related;type=\"application/rlmi+xml\";"
                                   "start=\"<0.T@rls.invalid>\";boundary=T");
    assert_string_equal(
        body.data,
        PART("0", RLMI_TYPE) "<?xml version=\"1.0\" encoding=\"UTF-8\"?><list xmlns=\"" RLMI_NS
                             "\" uri=\"sip:l@x\" version=\"3\" fullState=\"true\"><resource "
                             "uri=\"sip:a@x\">"
                             "<instance id=\"1\" state=\"terminated\" "
                             "reason=\"rejected\"/></resource>"
                             "<resource uri=\"sip:b@x\"><name>&lt;B&gt;</name><instance "
                             "id=\"1\" state=\"active\" "
                             "cid=\"2.T@rls.invalid\"/></resource><resource "
                             "uri=\"sip:c@x\"/></list>\r\n" PART("2",
                                                                 "a/b") "<p/>\r\n--T--\r\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(parts_match_their_resources)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
