/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/export_upload.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/archive/transcript.h"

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

/* Reads the next bytes from the current node, or else from the following ones. */
static bool upload_source_read(struct upload_source *s)
{
    for (; s->node < s->nodes->node_count; s->node++) {
        struct upload_census_node *node = &s->nodes->nodes[s->node];
        struct file_store_label label = {0};
        strbuf_clear(&s->bytes);
        const int rc =
            upload_census_read(s->nodes, s->node, s->id, s->offset, &label, &s->bytes);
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

enum export_upload_outcome export_upload_write(struct export_file *file,
                                               struct upload_census *nodes, const char *id,
                                               const char *name, bool is_used)
{
    CLEANUP(upload_source_done) struct upload_source s = {.nodes = nodes, .id = id};
    CLEANUP(strbuf_done) struct strbuf path = {0}, note = {0};

    strbuf_printf(&path, "files/%s/", id);
    transcript_file_name(span_text(name), &path);
    if (!upload_source_read(&s)) {
        const bool is_unused = !is_used && s.reason.size == 0;
        export_file_comment(&note, "%s: %s (%s)", is_unused ? "Unused upload slot" : "Missing",
                            path.data,
                            s.reason.size ? s.reason.data : "no node of this cluster has it");
        export_file_note(file, strbuf_span(&note));
        return is_unused ? EXPORT_UPLOAD_UNUSED : EXPORT_UPLOAD_MISSING;
    }
    export_file_begin(file, strbuf_span(&path));
    do
        export_file_add(file, strbuf_span(&s.bytes));
    while (file->rc == 0 && s.offset < s.label.size &&
           export_file_check(file, upload_source_read(&s) ? 0 : ERR_NOT_FOUND));
    export_file_end(file);
    return EXPORT_UPLOAD_WRITTEN;
}
