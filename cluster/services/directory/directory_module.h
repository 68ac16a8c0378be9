/* SPDX-License-Identifier: Apache-2.0 */
/* The admin module for domains, users and templates. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module directory_module;
