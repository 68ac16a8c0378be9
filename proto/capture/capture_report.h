/* SPDX-License-Identifier: Apache-2.0 */
/* What is made of a capture's records: the summary for the operator, and the file that may be
 * sent to others. Pure. */
#pragma once

#include "base/util/arena.h"
#include "presenced/admin/v1/capture.pb-c.h"

enum { CAPTURE_REPORT_PROBLEMS_MAX = 200 };

/* Sorts the capture's records by time, and sets its steps and problems. */
void capture_report_summarize(Admin__Capture *capture, struct arena *arena);

/* Call after that. In the file, nodes have numbers instead of names, and times count from the
 * start. */
char *capture_report_file(const Admin__Capture *capture, const char *version,
                          struct arena *arena);
