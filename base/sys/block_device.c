/* SPDX-License-Identifier: Apache-2.0 */
#include "base/sys/block_device.h"

#include <dirent.h>
#include <stdio.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"

enum { DEVICE_COUNT_MAX = 256 };

/* cryptsetup also maps dm-verity and dm-integrity devices, which do not encrypt. */
static bool device_is_crypt(const char *folder)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    char uuid[32] = "";

    strbuf_printf(&path, "%s/dm/uuid", folder);
    FILE *file = fopen(path.data, "re");
    if (!file)
        return false;
    const struct span text = span_of(uuid, fread(uuid, 1, sizeof(uuid), file));
    (void)fclose(file);
    return span_has_prefix(text, SPAN("CRYPT-LUKS")) ||
           span_has_prefix(text, SPAN("CRYPT-PLAIN"));
}

/* Appends the folders of the devices that one consists of, each with a NUL. */
static bool device_add_parts(const char *folder, struct strbuf *pending)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    const size_t former_size = pending->size;

    strbuf_printf(&path, "%s/slaves", folder);
    DIR *parts = opendir(path.data);
    for (const struct dirent *e; parts && (e = readdir(parts));) {
        if (e->d_name[0] == '.')
            continue;
        strbuf_printf(pending, "%s/%s", path.data, e->d_name);
        strbuf_add_byte(pending, '\0');
    }
    if (parts)
        (void)closedir(parts);
    return pending->size > former_size;
}

enum block_device_encryption block_device_encryption(const char *sysfs, dev_t device)
{
    CLEANUP(strbuf_done) struct strbuf pending = {0};
    size_t at = 0;

    strbuf_printf(&pending, "%s/dev/block/%u:%u", sysfs, major(device), minor(device));
    if (access(pending.data, F_OK) != 0)
        return BLOCK_DEVICE_UNKNOWN;
    strbuf_add_byte(&pending, '\0');
    for (size_t count = 0; at < pending.size && count < DEVICE_COUNT_MAX; count++) {
        const char *folder = pending.data + at; /* until `pending` grows */
        at += strlen(folder) + 1;
        if (!device_is_crypt(folder) && !device_add_parts(folder, &pending))
            return BLOCK_DEVICE_PLAIN;
    }
    return at < pending.size ? BLOCK_DEVICE_UNKNOWN : BLOCK_DEVICE_ENCRYPTED;
}
