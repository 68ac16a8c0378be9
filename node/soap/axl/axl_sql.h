/* SPDX-License-Identifier: Apache-2.0 */
/* executeSQLQuery: read-only SQL on a copy of the tables that the query names.
 *
 * Threads: the services loop. */
#pragma once

#include "node/soap/axl/axl_call.h"

extern const struct axl_operation axl_sql_operations[];
