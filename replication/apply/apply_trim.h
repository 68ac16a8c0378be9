/* SPDX-License-Identifier: Apache-2.0 */
/* Expiry of temporary rows (feed rows, origin ids, ended sessions) in bounded steps as the log
 * advances. Each kind has a progress row, so a step never scans what earlier steps deleted. */
#pragma once

struct apply;

enum { APPLY_TRIM_EVERY = 64 }; /* log entries between two trims */

void apply_trim(struct apply *a);
