/* SPDX-License-Identifier: Apache-2.0 */
/* The body of the dialog event package (RFC 4235), reduced to what a busy lamp field shows:
 * idle, ringing or in a call. Remote parties are neither kept nor written. Pure. */
#pragma once

#include "proto/presence/presence_state.h"
#include "proto/sip/body/body_xml.h"

#define DIALOG_INFO_TYPE "application/dialog-info+xml"
#define DIALOG_INFO_NS   "urn:ietf:params:xml:ns:dialog-info"

/* Lives in the arena. */
struct dialog_info {
    struct span entity; /* the URI as written; empty when it is missing */
    /* PRESENCE_STATE_ON_THE_PHONE for a confirmed dialog or an outgoing call, and
     * PRESENCE_STATE_ALERTING for an incoming call that is not answered yet; 0 when idle. */
    uint32_t activities;
    /* The same for presence_state_new(): one open tuple, whose id names the first dialog, so
     * that the publications of concurrent calls do not replace each other. */
    struct presence_state fields;
    const char *error; /* after a failure: one sentence */
};

/* Returns 0, ERR_PROTOCOL (400) or ERR_TOO_BIG (413). parser may be NULL. */
int dialog_info_parse(struct xml_document_parser *parser, struct span body, struct arena *arena,
                      struct dialog_info *ret_info);

/* Appends the full state: one dialog if the activities include a call, otherwise none. version
 * counts the NOTIFY requests of the subscription. */
void dialog_info_render(struct strbuf *out, struct span entity, uint32_t version,
                        uint32_t activities);
