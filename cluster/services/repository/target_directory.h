/* SPDX-License-Identifier: Apache-2.0 */
/* A target (target.h) in the file system. Files are synced, and dropped from the page cache, so
 * that reading one back reads the disk. */
#pragma once

#include "cluster/services/repository/target.h"

extern const struct target_ops target_directory_ops;
