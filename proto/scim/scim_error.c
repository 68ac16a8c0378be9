/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/scim/scim_error.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/util/utf8.h"

bool scim_error_set(struct scim_error *error, int status, const char *type, const char *format,
                    ...)
{
    va_list arguments;

    error->status = status;
    error->type = type;
    va_start(arguments, format);
    (void)vsnprintf(error->detail, sizeof(error->detail), format, arguments);
    va_end(arguments);
    utf8_repair(error->detail);
    return false;
}

json_t *scim_error_document(const struct scim_error *error)
{
    return json_pack("{s:[s],s:o,s:s*,s:s}", "schemas",
                     "urn:ietf:params:scim:api:messages:2.0:Error", "status",
                     json_sprintf("%d", error->status), "scimType", error->type, "detail",
                     error->detail);
}
