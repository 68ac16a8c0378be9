/* SPDX-License-Identifier: Apache-2.0 */
/* S3 credentials in a file that another program renews. It has one of AWS's formats:
 * - the shared credentials file, whose profile `default` is used;
 * - the JSON of a credential process or of `aws sts assume-role`.
 *
 * Functions return NULL, or what is wrong, and then leave the result unchanged. No error quotes
 * the file, because an administrator can name any path. Threads: any. */
#pragma once

#include "base/util/span.h"

enum { S3_CREDENTIALS_FILE_MAX = 65536, S3_CREDENTIALS_VALUE_SIZE = 8192 };

/* Each is printable ASCII without spaces. A permanent key has an empty token. */
struct s3_credentials {
    char access_key[S3_CREDENTIALS_VALUE_SIZE], secret_key[S3_CREDENTIALS_VALUE_SIZE];
    char token[S3_CREDENTIALS_VALUE_SIZE];
};

/* Pure. */
const char *s3_credentials_parse(struct span text, struct s3_credentials *ret_credentials);

const char *s3_credentials_read(const char *path, struct s3_credentials *ret_credentials);
