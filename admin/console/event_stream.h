/* SPDX-License-Identifier: Apache-2.0 */
/* EventService (event.proto): samples the node each second, keeps ten minutes of samples, and
 * streams them with the cluster's status and the names of the changed topics.
 *
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module event_stream_module;
