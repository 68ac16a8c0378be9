/* SPDX-License-Identifier: Apache-2.0 */
/* The findings of `presencectl check` about phone presence. Threads: any. */
#pragma once

#include "cluster/services/core/check_report.h"

void phone_check_run(struct check_report *c);
