/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a resource list: it is refused with a reason, or has a bounded number of URIs.
 */
#include <stdint.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "proto/sip/body/resource_lists.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct resource_lists lists;
    const int rc = resource_lists_parse(NULL, span_of(data, size), &arena, &lists);

    if ((rc < 0) != (lists.error != NULL) || lists.count > RESOURCE_LISTS_ENTRIES_MAX)
        abort();
    for (size_t i = 0; i < lists.count; i++)
        if (lists.entries[i].uri.size == 0)
            abort();
    return 0;
}
