/* SPDX-License-Identifier: Apache-2.0 */
/* MessageService: chat messages from other systems to users, teams and rooms. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_message_module;
