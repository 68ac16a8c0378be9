/* SPDX-License-Identifier: Apache-2.0 */
/* PersonService: what the help desk needs to know about one user. Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_person_module;
