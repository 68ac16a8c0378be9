/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as SAML metadata, as a response and as an assertion: a refusal has its reason, and
 * what is reported is text. */
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "proto/auth/sso/saml_metadata.h"
#include "proto/auth/sso/saml_response.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct saml_response_terms terms = {"idp", "sp", "acs", "_1", "uid", 2000, 60, 0};
    const struct span bytes = span_of(data, size);
    CLEANUP(arena_done) struct arena arena = {0};
    struct sso_claims response = {0}, assertion = {0};
    struct saml_metadata metadata, again;
    if (!saml_metadata_parse(bytes, &arena, &metadata) &&
        saml_metadata_parse(span_text(saml_metadata_write_provider(&metadata, &arena)), &arena,
                            &again))
        abort();
    if (saml_response_inspect(bytes, &terms, &response) == (response.refusal[0] != '\0') ||
        saml_response_read_assertion(bytes, &terms, &assertion) ==
            (assertion.refusal[0] != '\0') ||
        !utf8_is_valid(span_text(response.refusal)) ||
        !utf8_is_valid(span_text(assertion.attributes)))
        abort();
    return 0;
}
