/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "proto/auth/sso/saml_response.h"

static const char good_assertion[] =
    "<Assertion xmlns='urn:oasis:names:tc:SAML:2.0:assertion'><Issuer>idp</Issuer><Subject>"
    "<NameID>n1</NameID><SubjectConfirmation Method='urn:oasis:names:tc:SAML:2.0:cm:bearer'>"
    "<SubjectConfirmationData NotOnOrAfter='1970-01-01T01:00:00.5Z' Recipient='acs' "
    "InResponseTo='_1'/></SubjectConfirmation></Subject>"
    "<Conditions NotBefore='1970-01-01T00:30:00Z'><AudienceRestriction><Audience>other"
    "</Audience><Audience> sp\n</Audience></AudienceRestriction><OneTimeUse/></Conditions>"
    "<AuthnStatement/><AttributeStatement><Attribute Name='uid'><AttributeValue>erin"
    "</AttributeValue></Attribute></AttributeStatement></Assertion>";

static void assertions_are_checked(void **state)
{
    static const struct {
        const char *name, *from, *to; /* replaces the first occurrence */
        int64_t now_s;
        const char *user, *refusal;
    } rows[] = {
        {"first second", "", "", 1740, .user = "erin"},
        {"too early", "", "", 1739, .refusal = "another 61 s"},
        {"last second", "", "", 3659, .user = "erin"},
        {"too late", "", "", 3660, .refusal = "expired 60 s"},
        {"time zone", "30:00Z", "30:00+01:00", 2000, .refusal = "malformed time"},
        {"no expiry", "NotOnOrAfter", "x", 2000, .refusal = "expiry"},
        {"not bearer", "cm:bearer", "cm:holder-of-key", 2000, .refusal = "bearer"},
        {"unsolicited", "InResponseTo", "x", 2000, .refusal = "unsolicited"},
        {"second restriction", "<OneTimeUse/>", "<AudienceRestriction/>", 2000,
         .refusal = "wrong audience"},
        {"unknown condition", "OneTimeUse", "Condition", 2000, .refusal = "unknown condition"},
        {"no authentication", "<AuthnStatement/>", "", 2000, .refusal = "AuthnStatement"},
        {"OID", "'uid'", "'urn:oid:0.9.2342.19200300.100.1.1'", 2000, .user = "erin"},
        {"friendly name", "Name='uid'", "Name='x' FriendlyName='uid'", 2000, .user = "erin"},
        {"comment", "erin", "erin<!-- -->.x", 2000, .user = "erin.x"},
        {"two values", "erin", "erin</AttributeValue><AttributeValue>root", 2000,
         .refusal = "more than one"},
        {"empty value", "erin", "", 2000, .refusal = "empty"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct saml_response_terms terms = {"idp", "sp",          "acs", "_1",
                                                  "uid", rows[i].now_s, 60,    0};
        const char *at = strstr(good_assertion, rows[i].from);
        CLEANUP(strbuf_done) struct strbuf text = {0};
        struct sso_claims claims = {0};
        strbuf_printf(&text, "%.*s%s%s", (int)(at - good_assertion), good_assertion, rows[i].to,
                      at + strlen(rows[i].from));
        const bool is_accepted =
            saml_response_read_assertion(strbuf_span(&text), &terms, &claims);
        if (rows[i].user ? !is_accepted || strcmp(claims.user, rows[i].user) != 0
                         : is_accepted || !strstr(claims.refusal, rows[i].refusal))
            fail_msg("%s: %s%s", rows[i].name, claims.user, claims.refusal);
    }
}

/* As after a pause of a single node's virtual machine, and after a jump. */
static void a_later_system_clock_refuses_nothing(void **state)
{
    static const int64_t times_s[][2] = {{1, 2000}, {2000, 2000000000}};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(times_s); i++) {
        const struct saml_response_terms terms = {"idp", "sp",          "acs", "_1",
                                                  "uid", times_s[i][0], 60,    times_s[i][1]};
        struct sso_claims claims = {0};
        assert_true(saml_response_read_assertion(span_text(good_assertion), &terms, &claims));
    }
}

static void the_name_id_can_name_the_user(void **state)
{
    const struct saml_response_terms terms = {"idp", "sp", "acs", "_1", "NameID", 2000, 0, 0};
    struct sso_claims claims = {0};
    (void)state;
    assert_true(saml_response_read_assertion(span_text(good_assertion), &terms, &claims));
    assert_string_equal(claims.user, "n1");
    assert_string_equal(claims.attributes, "NameID=n1\nuid=erin\n");
}

static void one_signature_is_enough(void **state)
{
    (void)state;
    static const char signature[] =
        "<Signature xmlns='http://www.w3.org/2000/09/xmldsig#'><SignedInfo><SignatureMethod "
        "Algorithm='http://www.w3.org/2001/04/xmldsig-more#rsa-sha256'/></SignedInfo></"
        "Signature>";
    static const struct {
        const char *name, *of_response, *of_assertion, *refusal;
    } rows[] = {
        {"both", signature, signature, ""},
        {"only the response", signature, "", ""},
        {"only the assertion", "", signature, ""},
        {"neither", "", "", "neither the response nor the assertion is signed"},
    };
    const struct saml_response_terms terms = {"idp", "sp", "acs", "_1", "uid", 2000, 0, 0};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(strbuf_done) struct strbuf text = {0};
        struct sso_claims claims = {0};
        strbuf_printf(
            &text,
            "<Response xmlns='urn:oasis:names:tc:SAML:2.0:protocol'>%s<Status>"
            "<StatusCode Value='urn:oasis:names:tc:SAML:2.0:status:Success'/></Status>"
            "<Assertion xmlns='urn:oasis:names:tc:SAML:2.0:assertion'>%s</Assertion>"
            "</Response>",
            rows[i].of_response, rows[i].of_assertion);
        const bool is_accepted = saml_response_inspect(strbuf_span(&text), &terms, &claims);
        if (is_accepted != !rows[i].refusal[0] || strcmp(claims.refusal, rows[i].refusal) != 0)
            fail_msg("%s: %s", rows[i].name, claims.refusal);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(assertions_are_checked),
        cmocka_unit_test(a_later_system_clock_refuses_nothing),
        cmocka_unit_test(the_name_id_can_name_the_user),
        cmocka_unit_test(one_signature_is_enough),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
