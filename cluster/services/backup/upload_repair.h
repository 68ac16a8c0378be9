/* SPDX-License-Identifier: Apache-2.0 */
/* Gives uploaded files their second copy after a restore or the loss of a node. Whenever the
 * set of full nodes has changed and all are up, each node compares its files with theirs, and
 * has those copied that it holds alone. DATA/uploads/.members records the set that was done
 * last. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module upload_repair_module;
