/* SPDX-License-Identifier: Apache-2.0 */
/* Works through this node's lists of uploads that need repair (file_mark.h): it fetches damaged
 * files again, has files copied that only this node or its site has, and adds missing
 * checksums. A list is tried when it or the set of reachable nodes changes, and otherwise with
 * a backoff. `check disk` reports the lists.
 *
 * Only when the set of full nodes or their sites have changed, a survey compares all files with
 * those of the other nodes. It looks at the sites only once all full nodes name one, so that
 * naming them node by node causes no needless copies. DATA/uploads/.members records what was
 * surveyed last. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module upload_repair_module;
