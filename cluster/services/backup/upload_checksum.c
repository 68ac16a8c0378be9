/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/backup/upload_checksum.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/cluster.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/transfer/file_mark.h"
#include "cluster/transfer/file_remote.h"
#include "replication/log/crc32c.h"

/* The label of a node's copy. If it has no checksum, the field is computed from the content. */
static int checksum_of_copy(const struct upload_census *census, size_t node, const char *id,
                            const struct atomic_cell *is_cancelled,
                            struct file_store_label *ret_label)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    uint32_t crc = 0;
    uint64_t offset = 0;
    do {
        strbuf_clear(&bytes);
        const int rc =
            census->nodes[node].is_missing || atomic_cell_get(is_cancelled)
                ? ERR_CLOSED
                : file_remote_read(cluster_files(census->services->cluster),
                                   census->nodes[node].id, id, offset, ret_label, &bytes);
        if (rc < 0 || ret_label->has_checksum)
            return rc;
        crc = crc32c_add(crc, strbuf_span(&bytes));
        offset += bytes.size;
    } while (offset < ret_label->size);
    ret_label->checksum = crc;
    return 0;
}

int upload_checksum_add(const struct upload_census *census, const char *id, int fd,
                        const struct file_store_label *label,
                        const struct atomic_cell *is_cancelled)
{
    const char *data_dir = census->services->node->data_dir;
    uint32_t crc = 0;
    bool is_disputed = false, is_unsure = false;
    int rc = file_store_sum(fd, 0, label->size, &crc);
    for (size_t i = 1; rc == 0 && i < census->node_count; i++) {
        struct file_store_label other = {0};
        const int other_rc = checksum_of_copy(census, i, id, is_cancelled, &other);
        is_unsure |= other_rc < 0 && other_rc != ERR_NOT_FOUND;
        const bool is_same = file_store_is_same(label, &other);
        if (other_rc < 0 || (!is_same && other.checksum != crc)) /* or another upload's file */
            continue;
        const bool agrees = is_same && other.checksum == crc && other.size == label->size &&
                            strcmp(other.type, label->type) == 0;
        if (other.has_checksum && agrees)
            return file_store_set_checksum(data_dir, span_text(id), *label, crc);
        rc = other.has_checksum ? ERR_CORRUPT : 0;
        is_disputed |= !agrees;
    }
    if (rc == ERR_CORRUPT) {
        file_store_set_aside(data_dir, span_text(id), fd);
        return 0;
    }
    if (is_disputed && file_mark_set(data_dir, FILE_MARK_DISPUTED, span_text(id)) != 0)
        file_mark_report(span_text(id), "it has no checksum, and another node's copy differs");
    if (rc < 0 || is_disputed || is_unsure)
        return rc < 0 ? rc : ERR_UNKNOWN;
    return file_store_set_checksum(data_dir, span_text(id), *label, crc);
}
