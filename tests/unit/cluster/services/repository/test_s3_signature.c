/* SPDX-License-Identifier: Apache-2.0 */
/* AWS Signature Version 4, with the example values of the S3 API reference. */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "cluster/services/repository/s3_signature.h"

#define EMPTY_HASH "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
#define TIME       "20130524T000000Z"

static void a_listing_is_signed_without_its_empty_headers(void **unused)
{
    static const struct s3_signature_header headers[] = {
        {"content-md5", ""},
        {"host", "examplebucket.s3.amazonaws.com"},
        {"x-amz-content-sha256", EMPTY_HASH},
        {"x-amz-date", TIME},
        {"x-amz-security-token", ""}};
    const struct s3_signature_request request = {
        .method = "GET",
        .path = "/",
        .query = "max-keys=2&prefix=J",
        .headers = headers,
        .header_count = COUNT_OF(headers),
        .time = TIME,
        .body_hash = EMPTY_HASH,
        .region = "us-east-1",
        .access_key = "ID",
        .secret_key = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
    CLEANUP(strbuf_done) struct strbuf out = {0};
    (void)unused;
    s3_signature_add(&out, &request);
    assert_string_equal(out.data,
                        "AWS4-HMAC-SHA256 Credential=ID/20130524/us-east-1/s3/aws4_request, "
                        "SignedHeaders=host;x-amz-content-sha256;x-amz-date, Signature="
                        "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_listing_is_signed_without_its_empty_headers)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
