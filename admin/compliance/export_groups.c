/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/export_groups.h"

#include <errno.h>
#include <string.h>

#include "base/util/cleanup.h"
#include "base/util/mem.h"

int export_groups_add(struct export_groups *g, const struct export_groups_entry *entry)
{
    g->count++;
    return fwrite(entry, sizeof(*entry), 1, g->file) == 1 ? 0 : -errno;
}

static int groups_compare_entries(const void *left, const void *right)
{
    const struct export_groups_entry *a = left, *b = right;
    const int order = memcmp(a->key, b->key, sizeof(a->key));

    return order ? order : (a->position > b->position) - (a->position < b->position);
}

static int groups_each_of_share(struct export_groups *g, uint64_t share, uint64_t share_count,
                                export_groups_fn each, void *arg)
{
    CLEANUP(mem_release) struct export_groups_entry *entries = NULL;
    size_t count = 0, capacity = 0;
    int rc = fseek(g->file, 0, SEEK_SET) == 0 ? 0 : -errno;

    for (uint64_t i = 0; rc == 0 && i < g->count; i++) {
        uint32_t hash = 0;
        if (count == capacity) {
            capacity += capacity / 2 + 64;
            entries = mem_resized(entries, capacity, sizeof(*entries));
        }
        if (fread_unlocked(&entries[count], sizeof(*entries), 1, g->file) != 1)
            return -EIO;
        memcpy(&hash, entries[count].key + EXPORT_GROUPS_KEY_SIZE - sizeof(hash), sizeof(hash));
        count += hash % share_count == share;
    }
    if (count > 0)
        qsort(entries, count, sizeof(*entries), groups_compare_entries);
    for (size_t first = 0, end = 0; rc == 0 && first < count; first = end) {
        while (end < count &&
               memcmp(entries[end].key, entries[first].key, EXPORT_GROUPS_KEY_SIZE) == 0)
            end++;
        rc = each(&entries[first], end - first, arg);
    }
    return rc;
}

int export_groups_each(struct export_groups *g, export_groups_fn each, void *arg)
{
    const uint64_t share_count = (g->count + g->share - 1) / g->share;
    int rc = 0;

    for (uint64_t share = 0; rc == 0 && share < share_count; share++)
        rc = groups_each_of_share(g, share, share_count, each, arg);
    return rc;
}
