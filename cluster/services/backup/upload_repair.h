/* SPDX-License-Identifier: Apache-2.0 */
/* Works through this node's lists of uploads that need repair (file_mark.h): it fetches damaged
 * files again, has single ones copied, and adds missing checksums. A list is tried when it or
 * the set of reachable nodes changes, and otherwise with a backoff. `check disk` reports the
 * lists.
 *
 * Only when the set of full nodes has changed, a survey compares all files with those of the
 * other nodes, to find those that this node holds alone. DATA/uploads/.members records the set
 * that was surveyed last. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module upload_repair_module;
