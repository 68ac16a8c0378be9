/* SPDX-License-Identifier: Apache-2.0 */
/* The body of the dialog event package (RFC 4235): the dialogs with their states, and what a
 * phone needs to pick up a call. Pure. */
#pragma once

#include "proto/presence/presence_state.h"
#include "proto/sip/body/body_xml.h"

#define DIALOG_INFO_TYPE "application/dialog-info+xml"
#define DIALOG_INFO_NS   "urn:ietf:params:xml:ns:dialog-info"

/* Lives in the arena. */
struct dialog_info {
    struct span entity; /* the URI as written; empty when it is missing */
    bool is_partial;
    struct presence_dialog *dialogs; /* for call_state_new() */
    size_t count;
    const char *error; /* after a failure: one sentence */
};

/* Returns 0, ERR_PROTOCOL (400) or ERR_TOO_BIG (413). parser may be NULL. line: the number
 * that the document is about, or empty; it is borrowed. States are read in any case. */
int dialog_info_parse(struct xml_document_parser *parser, struct span body, struct span line,
                      struct arena *arena, struct dialog_info *ret_info);

/* The same for a dialog-info element that is parsed already. */
int dialog_info_read_root(const struct xml_node *root, struct span line, struct arena *arena,
                          struct dialog_info *ret_info);

/* What one watcher is shown of some dialogs. */
struct dialog_info_view {
    const struct presence_dialog *dialogs;
    size_t count;
    /* Only the dialogs of this line, and those whose line is unknown. Empty: all. */
    struct span line;
    /* With Call-ID, tags and parties. Without them the ID is hashed, as it is often the
     * Call-ID. */
    bool has_details;
};

/* Appends a document with the full state. version counts the NOTIFY requests of the
 * subscription. */
void dialog_info_render(struct strbuf *out, struct span entity, uint32_t version,
                        const struct dialog_info_view *view);

/* The same without an XML declaration, for use inside another document. */
void dialog_info_render_element(struct strbuf *out, struct span entity, uint32_t version,
                                const struct dialog_info_view *view);

/* A hash of what the view shows, which is the same on all nodes. Never 0. */
uint64_t dialog_info_tag(const struct dialog_info_view *view);
