/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/jobs/job_module.h"

const struct admin_module job_module = {0};
