/* SPDX-License-Identifier: Apache-2.0 */
/* Lists and searches of SCIM resources (RFC 7644, 3.4.2 and 3.4.3). A filter that requires an
 * id or an indexed value reads only those resources. So does one that requires a user's text
 * in a single-valued attribute, by the directory index. Threads: the admin loop. */
#pragma once

#include "cluster/services/scim/scim_request.h"

/* Ends the request with a page of its type, or of all types if it has none. `parameters` is a
 * SearchRequest. */
void scim_query_run(struct scim_request *r, const json_t *parameters);
