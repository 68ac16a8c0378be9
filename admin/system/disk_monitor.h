/* SPDX-License-Identifier: Apache-2.0 */
/* Measures the use of data_dir's file system every minute, and publishes the forecast
 * (disk_forecast.h) as metrics and as the finding disk.forecast. The history is in the file
 * data_dir/disk-history. Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module disk_monitor_module;
