/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/repository/s3_reply.h"

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/strbuf.h"
#include "base/util/utf8.h"
#include "proto/xml/xml_document.h"

#define LAST_CHARACTER "\xf4\x8f\xbf\xbf" /* U+10FFFF */

/* NULL unless the body is a document with this root. */
static const struct xml_node *reply_root(struct span body, const char *name,
                                         struct arena *arena)
{
    struct xml_node *root = NULL;
    const char *error = NULL;
    while (body.size > 0 && (body.ptr[0] == ' ' || body.ptr[0] == '\n')) /* keepalives */
        body = span_from(body, 1);
    return xml_document_parse(body, arena, &root, &error) == 0 && xml_node_is(root, name, NULL)
               ? root
               : NULL;
}

static struct span reply_text(const struct xml_node *parent, const char *name,
                              struct arena *arena)
{
    const struct xml_node *child = parent ? xml_node_child(parent, name, NULL) : NULL;
    return span_text(arena_text(arena, child ? xml_node_text(child, arena) : SPAN("")));
}

struct s3_reply_error s3_reply_error(struct span body, struct arena *arena)
{
    const struct xml_node *root = reply_root(body, "Error", arena);
    return (struct s3_reply_error){
        .code = utf8_printable(reply_text(root, "Code", arena).ptr, arena),
        .message = utf8_printable(reply_text(root, "Message", arena).ptr, arena),
        .region = utf8_printable(reply_text(root, "Region", arena).ptr, arena)};
}

static struct s3_reply_page reply_page(const struct xml_node *root, struct arena *arena)
{
    const size_t size = xml_node_child_count(root) * sizeof(struct s3_reply_entry);
    return (struct s3_reply_page){.entries = arena_zeroed(arena, size)};
}

/* Where the next page starts. After a common prefix it skips the keys that have it. */
static struct span reply_after(struct span last, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf after = {0};
    strbuf_add(&after, last);
    if (last.size > 0 && last.ptr[last.size - 1] == '/')
        strbuf_add_text(&after, LAST_CHARACTER);
    return span_text(arena_text(arena, strbuf_span(&after)));
}

int s3_reply_objects(struct span body, struct span prefix, struct span after,
                     struct arena *arena, struct s3_reply_page *ret_page)
{
    const struct xml_node *root = reply_root(body, "ListBucketResult", arena);
    if (!root)
        return ERR_PROTOCOL;
    struct s3_reply_page page = reply_page(root, arena);
    struct span last = SPAN("");
    for (const struct xml_node *n = root->first_child; n; n = n->next) {
        const bool is_object = xml_node_is(n, "Contents", NULL);
        if (!is_object && !xml_node_is(n, "CommonPrefixes", NULL))
            continue;
        struct s3_reply_entry e = {.key = reply_text(n, is_object ? "Key" : "Prefix", arena)};
        if (e.key.size == 0 || !span_has_prefix(e.key, prefix) ||
            (is_object && decimal_u64(reply_text(n, "Size", arena), &e.size) < 0))
            return ERR_PROTOCOL;
        if (span_compare(e.key, last) > 0)
            last = e.key;
        /* An object that is named like the prefix is the folder itself. */
        if (e.key.size > prefix.size && !span_equal(reply_after(e.key, arena), after))
            page.entries[page.count++] = e;
    }
    const struct span truncated = reply_text(root, "IsTruncated", arena);
    if (span_is(truncated, "true"))
        page.next = span_equal(last, prefix) ? last : reply_after(last, arena);
    /* Delete markers can fill a page of a versioned bucket. Only the token leads past them. */
    if (span_is(truncated, "true") && last.size == 0) {
        page.next = span_text(arena_text(arena, after));
        page.token = reply_text(root, "NextContinuationToken", arena);
    }
    *ret_page = page;
    /* A listing that may be incomplete must not be taken for a whole one. */
    return span_is(truncated, "false") || page.token.size > 0 ||
                   span_compare(page.next, after) > 0
               ? 0
               : ERR_PROTOCOL;
}

int s3_reply_uploads(struct span body, struct span prefix, struct arena *arena,
                     struct s3_reply_page *ret_page)
{
    const struct xml_node *root = reply_root(body, "ListMultipartUploadsResult", arena);
    if (!root)
        return ERR_PROTOCOL;
    *ret_page = reply_page(root, arena);
    for (const struct xml_node *n = xml_node_child(root, "Upload", NULL); n;
         n = xml_node_next(n, "Upload", NULL)) {
        const struct s3_reply_entry e = {.key = reply_text(n, "Key", arena),
                                         .upload_id = reply_text(n, "UploadId", arena)};
        if (span_has_prefix(e.key, prefix) && e.upload_id.size > 0)
            ret_page->entries[ret_page->count++] = e;
    }
    return 0;
}

struct span s3_reply_upload_id(struct span body, struct arena *arena)
{
    return reply_text(reply_root(body, "InitiateMultipartUploadResult", arena), "UploadId",
                      arena);
}

bool s3_reply_range(struct span header, uint64_t offset, size_t size, uint64_t *ret_total)
{
    CLEANUP(strbuf_done) struct strbuf start = {0};
    strbuf_add_text(&start, "bytes ");
    strbuf_add_number(&start, offset);
    strbuf_add_byte(&start, '-');
    strbuf_add_number(&start, offset + size - 1);
    strbuf_add_byte(&start, '/');
    return size > 0 && span_has_prefix(header, strbuf_span(&start)) &&
           decimal_u64(span_from(header, start.size), ret_total) == 0 &&
           *ret_total >= offset + size;
}
