/* SPDX-License-Identifier: Apache-2.0 */
/* A group of alerts from Alertmanager's or Grafana's webhook as plain text.
 *
 * Several alerts begin with their counts by name and state, and their common labels. The alerts
 * follow: firing ones first, and the newest first. If they do not all fit with their details,
 * each gets one line. The text ends with what was left out, also by the sender. Pure. */
#pragma once

#include <jansson.h>

#include "base/util/strbuf.h"

/* group: has a non-empty array `alerts`. message: the sender's own text about them, or empty.
 * Writes at most max bytes, which must be 9,000 or more, to the empty buffer. */
void webhook_alerts_text(const json_t *group, struct span message, size_t max,
                         struct strbuf *out);
