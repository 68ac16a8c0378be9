/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/export_upload.h"

#include <unistd.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/cluster.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/transfer/file_remote.h"
#include "proto/archive/transcript.h"

enum { UPLOAD_READ_SIZE = 256 << 10 };

struct upload_source {
    struct upload_census *nodes;
    const char *id;
    size_t node;
    uint64_t offset;
    struct file_store_label label; /* of the copy that was read first */
    struct strbuf bytes;
    struct strbuf reason; /* why a node that may have the file gave none */
};

static void upload_source_done(struct upload_source *s)
{
    strbuf_done(&s->bytes);
    strbuf_done(&s->reason);
}

static int upload_source_read_local(struct upload_source *s, struct file_store_label *ret_label)
{
    int fd = -1;
    const int rc =
        file_store_open(s->nodes->services->node->data_dir, span_text(s->id), ret_label, &fd);

    if (rc < 0)
        return rc;
    const long size =
        file_store_read(s->nodes->services->node->data_dir, span_text(s->id), fd, s->offset,
                        strbuf_reserve(&s->bytes, UPLOAD_READ_SIZE), UPLOAD_READ_SIZE);
    (void)close(fd);
    s->bytes.size = size > 0 ? (size_t)size : 0;
    return size > 0 || (size == 0 && ret_label->size == 0) ? 0 : ERR_CORRUPT;
}

/* Reads the next bytes from the current node, or else from the following ones. */
static bool upload_source_read(struct upload_source *s)
{
    for (; s->node < s->nodes->node_count; s->node++) {
        struct upload_census_node *node = &s->nodes->nodes[s->node];
        struct file_store_label label = {0};
        strbuf_clear(&s->bytes);
        const int rc = node->is_missing ? ERR_CLOSED
                       : s->node == 0
                           ? upload_source_read_local(s, &label)
                           : file_remote_read(cluster_files(s->nodes->services->cluster),
                                              node->id, s->id, s->offset, &label, &s->bytes);
        if (rc == 0 && (s->offset == 0 || file_store_is_same(&label, &s->label))) {
            s->label = label;
            s->offset += s->bytes.size;
            return true;
        }
        node->is_missing = rc == ERR_CLOSED;
        if (rc != ERR_NOT_FOUND)
            strbuf_printf(&s->reason, "%s%s %s", s->reason.size ? ", " : "", node->name,
                          rc == ERR_CLOSED ? "does not answer" : "cannot read its copy");
    }
    return false;
}

bool export_upload_write(struct export_file *file, struct upload_census *nodes, const char *id,
                         const char *name)
{
    CLEANUP(upload_source_done) struct upload_source s = {.nodes = nodes, .id = id};
    CLEANUP(strbuf_done) struct strbuf path = {0}, note = {0};

    strbuf_printf(&path, "files/%s/", id);
    transcript_file_name(span_text(name), &path);
    if (!upload_source_read(&s)) {
        export_file_comment(&note, "Missing: %s (%s)", path.data,
                            s.reason.size ? s.reason.data : "no node of this cluster has it");
        export_file_note(file, strbuf_span(&note));
        return false;
    }
    export_file_begin(file, strbuf_span(&path));
    do
        export_file_add(file, strbuf_span(&s.bytes));
    while (file->rc == 0 && s.offset < s.label.size &&
           export_file_check(file, upload_source_read(&s) ? 0 : ERR_NOT_FOUND));
    export_file_end(file);
    return true;
}
