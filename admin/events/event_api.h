/* SPDX-License-Identifier: Apache-2.0 */
/* NamedEventService (presence.proto): admits readers (event_reader.h), and serves them from a
 * timer. Shortly after the last reader of presence has left, the node stops following presence.
 *
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module event_api_module;
