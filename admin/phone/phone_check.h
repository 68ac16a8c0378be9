/* SPDX-License-Identifier: Apache-2.0 */
/* The findings of `presencectl check` about phone presence. Threads: any. */
#pragma once

#include "admin/system/admin_check.h"

void phone_check_run(struct admin_check *c);
