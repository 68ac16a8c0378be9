/* SPDX-License-Identifier: Apache-2.0 */
/* Owner requests to a room (muc#owner: XEP-0045, 10.1, 10.2 and 10.9). */
#pragma once

#include "proto/xmpp/core/stanza_error.h"
#include "proto/xmpp/muc/muc_config.h"

enum muc_owner_kind {
    MUC_OWNER_FORM,      /* get the configuration form */
    MUC_OWNER_CONFIGURE, /* set the options; an empty form creates an instant room (10.1.2) */
    MUC_OWNER_CANCEL,    /* cancels a new room (10.1.3); otherwise no effect */
    MUC_OWNER_DESTROY,
};

struct muc_owner {
    enum muc_owner_kind kind;
    struct muc_config config;      /* for CONFIGURE */
    struct span alternate, reason; /* for DESTROY, or SPAN_NONE; alternate is prepared */
};

/* Reads the payload of an IQ. Returns 0; or ERR_PROTOCOL and the condition to answer. */
int muc_owner_parse(const struct xml_node *payload, bool is_set, struct arena *arena,
                    struct muc_owner *ret_owner, enum stanza_error_condition *ret_condition);

/* `<query/>` with the form. */
struct xml_node *muc_owner_form(struct arena *arena, const struct muc_config *config);
