/* SPDX-License-Identifier: Apache-2.0 */
/* A file with S3 credentials. Its values must be safe in an HTTP header. */
#include <assert.h>
#include <stdint.h>

#include "cluster/services/repository/s3_credentials.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct s3_credentials c = {0};
    const bool is_valid = s3_credentials_parse(span_of(bytes, size), &c) == NULL;
    assert(is_valid == (c.access_key[0] && c.secret_key[0]));
    assert(!strpbrk(c.access_key, " \r\n") && !strpbrk(c.token, " \r\n"));
    return 0;
}
