/* SPDX-License-Identifier: Apache-2.0 */
/* ArchiveService handlers (services_context.h): message retention and purging. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_archive_module;
