/* SPDX-License-Identifier: Apache-2.0 */
/* A SCIM filter. It is refused with an error, or can be matched. A resource that matches has
 * the userName that the filter requires. */
#include <stdint.h>
#include <stdlib.h>
#include <strings.h>

#include "proto/scim/scim_filter.h"
#include "tests/support/scim_json.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct scim_error error = {0};
    const struct scim_filter *filter =
        scim_filter_parse(&scim_schema_user, span_of(data, size), &arena, &error);

    if (!filter) {
        json_auto_t *document = scim_error_document(&error);
        if (!document || error.status != 400)
            abort();
        return 0;
    }
    json_auto_t *user = scim_json_parse(
        "{'userName':'zoe','active':true,'emails':[{'type':'work','value':'z'}],"
        "'" SCIM_SCHEMA_ENTERPRISE "':{'manager':{'value':'7'}}}");
    const char *name = scim_filter_required(filter, "userName");
    if ((scim_filter_matches(filter, user) && name && strcasecmp(name, "zoe") != 0) ||
        (name && !scim_filter_reads(filter, "userName")))
        abort();
    return 0;
}
