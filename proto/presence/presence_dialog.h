/* SPDX-License-Identifier: Apache-2.0 */
/* One call of a user, as a dialog of the dialog event package (RFC 4235, 3.7.1). Dialogs are
 * part of a presence state (presence_state.h); call_state.h has the rules for changing them. */
#pragma once

#include "base/util/span.h"

enum {
    PRESENCE_DIALOG_MAX = 16, /* in one state; further ones are dropped, ended ones first */
    PRESENCE_DIALOG_TEXTS = 10,
};

/* In the order in which a call advances. Nodes exchange these numbers: never renumber. */
enum presence_dialog_state {
    PRESENCE_DIALOG_TERMINATED,
    PRESENCE_DIALOG_TRYING,
    PRESENCE_DIALOG_PROCEEDING,
    PRESENCE_DIALOG_EARLY,
    PRESENCE_DIALOG_CONFIRMED,
};

enum presence_dialog_direction {
    PRESENCE_DIALOG_UNKNOWN,
    PRESENCE_DIALOG_INITIATOR,
    PRESENCE_DIALOG_RECIPIENT,
};

/* A text that is not known is empty. */
struct presence_dialog {
    union {
        struct {
            struct span id;
            struct span line; /* the directory number */
            struct span call_id, local_tag, remote_tag;
            struct span local_identity, local_target;
            struct span remote_identity, remote_display, remote_target;
        };
        struct span texts[PRESENCE_DIALOG_TEXTS]; /* nodes exchange them in this order */
    };
    enum presence_dialog_state state;
    enum presence_dialog_direction direction;
};
