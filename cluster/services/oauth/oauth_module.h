/* SPDX-License-Identifier: Apache-2.0 */
/* The admin module for OAuth clients, keys and tokens. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module oauth_module;
