/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/soap/soap_envelope.h"

#define V11(content) "<s:Envelope xmlns:s='" SOAP_ENVELOPE_NS_11 "'>" content "</s:Envelope>"
#define V12(content) "<s:Envelope xmlns:s='" SOAP_ENVELOPE_NS_12 "'>" content "</s:Envelope>"
#define BODY         "<s:Body> <op/> </s:Body>"

static void envelopes_are_judged(void **state)
{
    static const struct {
        const char *text;
        enum soap_envelope_version version;
        int fault; /* -1: none */
    } rows[] = {
        {V11(BODY), SOAP_ENVELOPE_11, -1},
        {V12("<s:Header><h/></s:Header>" BODY), SOAP_ENVELOPE_12, -1},
        {V11("<s:Header><h xmlns='urn:ours' s:mustUnderstand='1'/></s:Header>" BODY),
         SOAP_ENVELOPE_11, -1},
        {V11("<s:Header><h s:mustUnderstand='1' s:actor='urn:proxy'/></s:Header>" BODY),
         SOAP_ENVELOPE_11, -1},
        {V12("<s:Header><h s:mustUnderstand='true'/></s:Header>" BODY), SOAP_ENVELOPE_12,
         SOAP_ENVELOPE_MUST_UNDERSTAND},
        {V11("<s:Body/>"), SOAP_ENVELOPE_11, SOAP_ENVELOPE_SENDER},
        {V11(BODY BODY), SOAP_ENVELOPE_11, SOAP_ENVELOPE_SENDER},
        {V11("<Body><op/></Body>"), SOAP_ENVELOPE_11, SOAP_ENVELOPE_SENDER},
        {"<Envelope/>", SOAP_ENVELOPE_12, SOAP_ENVELOPE_VERSION_MISMATCH},
        {"{}", SOAP_ENVELOPE_12, SOAP_ENVELOPE_SENDER},
    };
    CLEANUP(arena_done) struct arena arena = {0};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct soap_envelope e;
        const int rc = soap_envelope_parse(span_text(rows[i].text), SOAP_ENVELOPE_12,
                                           "urn:ours", &arena, &e);
        assert_int_equal(e.version, rows[i].version);
        assert_int_equal(rc < 0 ? (int)e.fault : -1, rows[i].fault);
        assert_true(rc < 0 ? e.error != NULL
                           : xml_node_is(e.operation, "op", NULL) &&
                                 span_is_none(soap_envelope_fault_reason(&e)));
    }
}

static void faults_read_back(void **state)
{
    (void)state;
    for (int version = SOAP_ENVELOPE_11; version <= SOAP_ENVELOPE_12; version++) {
        CLEANUP(arena_done) struct arena arena = {0};
        CLEANUP(xml_builder_done) struct xml_builder b = {0};
        struct soap_envelope e;
        assert_int_equal(soap_envelope_write_fault(&b, (enum soap_envelope_version)version,
                                                   SOAP_ENVELOPE_SENDER, "a < b", SPAN("<d/>")),
                         version == SOAP_ENVELOPE_11 ? 500 : 400);
        assert_int_equal(
            soap_envelope_parse(xml_builder_finish(&b), SOAP_ENVELOPE_11, NULL, &arena, &e), 0);
        assert_int_equal(e.version, version);
        assert_string_equal(soap_envelope_fault_reason(&e).ptr, "a < b");
        assert_non_null(xml_node_child(
            e.operation, version == SOAP_ENVELOPE_11 ? "detail" : "Detail", NULL));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(envelopes_are_judged),
        cmocka_unit_test(faults_read_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
