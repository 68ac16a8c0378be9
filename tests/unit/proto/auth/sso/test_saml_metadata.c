/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/auth/sso/saml_metadata.h"
#include "proto/auth/sso/saml_request.h"

enum { NOW_S = 1800000000, DAY_S = 86400 };

static void a_new_key_signs_and_its_certificate_round_trips(void **state)
{
    CLEANUP(strbuf_wipe) struct strbuf key = {0}, certificate = {0}, url = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    struct saml_metadata read;
    (void)state;
    saml_request_make_key(NOW_S, &key, &certificate);
    const struct saml_metadata written = {"urn:a&b",
                                          "https://idp.test/?a=1&b=2",
                                          {certificate.data, certificate.data},
                                          .certificate_count = 2};
    const char *document = saml_metadata_write_provider(&written, &arena);
    assert_null(saml_metadata_parse(span_text(document), &arena, &read));
    assert_string_equal(read.entity_id, written.entity_id);
    assert_string_equal(read.login_url, written.login_url);
    assert_int_equal(read.certificate_count, 2);
    assert_int_equal(read.expires_s, NOW_S + 20LL * 365 * DAY_S);

    struct saml_request request = {"_1",     "urn:sp",      read.login_url, "https://sp.test/",
                                   key.data, .now_s = NOW_S};
    assert_int_equal(saml_request_write_url(&request, &url), 0);
    assert_non_null(strstr(url.data, "?a=1&b=2&SAMLRequest="));
    assert_non_null(strstr(url.data, "rsa-sha256&Signature="));
    request.key = "damaged";
    assert_int_equal(saml_request_write_url(&request, &url), ERR_INVALID);
}

static void a_federation_must_have_one_provider(void **state)
{
    static const char document[] =
        "<EntitiesDescriptor xmlns='urn:oasis:names:tc:SAML:2.0:metadata'>"
        "<EntityDescriptor><IDPSSODescriptor/></EntityDescriptor>"
        "<EntityDescriptor><IDPSSODescriptor/></EntityDescriptor></EntitiesDescriptor>";
    CLEANUP(arena_done) struct arena arena = {0};
    struct saml_metadata read;
    (void)state;
    assert_non_null(
        strstr(saml_metadata_parse(span_text(document), &arena, &read), "more than"));
}

static void the_lifetime_decides_the_next_refresh(void **state)
{
    enum { MOST_S = SAML_METADATA_REFRESH_MAX_S, LEAST_S = SAML_METADATA_REFRESH_MIN_S };
    static const struct {
        const char *outer, *role; /* attributes; NOW_S is 2027-01-15T08:00:00Z */
        uint32_t wait_s;
    } rows[] = {
        {"", "", MOST_S},
        {"cacheDuration='PT1H30M'", "", 5400},
        {"cacheDuration='PT1H'", "cacheDuration='P0Y0M0DT0H10M0.000S'", 600},
        {"cacheDuration='P1M'", "", MOST_S},
        {"cacheDuration='PT0S'", "", LEAST_S},
        {"cacheDuration='P99999999999999999999999Y'", "", MOST_S},
        {"cacheDuration='PT5'", "validUntil='soon'", MOST_S},
        {"validUntil='2027-01-15T09:00:00Z'", "validUntil='2028-01-01T00:00:00Z'", 1800},
        {"validUntil='2027-01-15T09:00:00.5Z'", "cacheDuration='PT5M'", 300},
        {"", "validUntil='2020-01-01T00:00:00Z'", LEAST_S},
    };
    CLEANUP(strbuf_wipe) struct strbuf key = {0}, certificate = {0};
    (void)state;
    saml_request_make_key(NOW_S, &key, &certificate);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        CLEANUP(strbuf_done) struct strbuf document = {0};
        struct saml_metadata read;
        strbuf_printf(
            &document,
            "<EntityDescriptor xmlns='urn:oasis:names:tc:SAML:2.0:metadata' entityID='a' %s>"
            "<IDPSSODescriptor %s><KeyDescriptor><KeyInfo xmlns='" SAML_METADATA_NS_SIGNATURE
            "'>"
            "<X509Data><X509Certificate>%s</X509Certificate></X509Data></KeyInfo>"
            "</KeyDescriptor><SingleSignOnService Location='https://idp.test/' "
            "Binding='urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Redirect'/>"
            "</IDPSSODescriptor></EntityDescriptor>",
            rows[i].outer, rows[i].role, certificate.data);
        assert_null(saml_metadata_parse(strbuf_span(&document), &arena, &read));
        if (saml_metadata_refresh_s(&read, NOW_S) != rows[i].wait_s)
            fail_msg("%s %s", rows[i].outer, rows[i].role);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_key_signs_and_its_certificate_round_trips),
        cmocka_unit_test(the_lifetime_decides_the_next_refresh),
        cmocka_unit_test(a_federation_must_have_one_provider),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
