/* SPDX-License-Identifier: Apache-2.0 */
/* What Linux tells about the device below a file system. Threads: any; it reads sysfs. */
#pragma once

#include <sys/types.h>

enum block_device_encryption {
    BLOCK_DEVICE_UNKNOWN, /* no single device, as with Btrfs, ZFS or an overlay */
    BLOCK_DEVICE_PLAIN,
    BLOCK_DEVICE_ENCRYPTED, /* it is a dm-crypt device, or all that it consists of are */
};

/* sysfs: where that is mounted. device: a file's st_dev. */
enum block_device_encryption block_device_encryption(const char *sysfs, dev_t device);
