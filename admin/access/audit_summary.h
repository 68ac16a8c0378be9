/* SPDX-License-Identifier: Apache-2.0 */
/* An audit record as an English sentence whose subject is the caller: "added the domain
 * example.org", or after a refusal "could not add the domain example.org". It is derived from
 * the record when that is read, so records of earlier releases get one too. Pure. */
#pragma once

#include "base/util/arena.h"
#include "presenced/admin/v1/access.pb-c.h"

char *audit_summary_of(const Admin__AuditRecord *record, struct arena *arena);

/* Whether a method ("UserService/SetRole") has a sentence of its own. The others read as
 * "called METHOD". */
bool audit_summary_knows(const char *method);
