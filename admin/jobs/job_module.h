/* SPDX-License-Identifier: Apache-2.0 */
/* The admin module for jobs and bulk administration. */
#pragma once

#include "admin/admin_module.h"

extern const struct admin_module job_module;
