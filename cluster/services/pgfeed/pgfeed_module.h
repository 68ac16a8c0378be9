/* SPDX-License-Identifier: Apache-2.0 */
/* Feeds of the compliance record to PostgreSQL: their rules, connection test, check and
 * metrics. pgfeed_send.h explains how each row arrives once. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module pgfeed_module;
