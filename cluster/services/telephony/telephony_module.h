/* SPDX-License-Identifier: Apache-2.0 */
/* The admin module for UC services, service profiles and telephony clusters. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module telephony_module;
