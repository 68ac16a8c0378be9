/* SPDX-License-Identifier: Apache-2.0 */
/* The presence state of a source that reports dialogs (RFC 4235), and the rules by which a
 * document changes it. A dialog is identified by its ID and its line.
 *
 * Each function that returns a state gives the caller a reference. Pure. */
#pragma once

#include "proto/presence/presence_state.h"

/* PRESENCE_STATE_ON_THE_PHONE for a confirmed dialog or an outgoing call, and
 * PRESENCE_STATE_ALERTING for an incoming call that is not answered yet. */
uint32_t call_state_activities(const struct presence_dialog *dialogs, size_t count);

/* For a source that reports only activities: stores dialogs that have the same activities, and
 * returns their number. */
size_t call_state_of_activities(uint32_t activities, struct presence_dialog ret_dialogs[2]);

/* The dialogs, their activities, and one open tuple for the phone. */
struct presence_state *call_state_new(const struct presence_dialog *dialogs, size_t count);

/* The state after a document; former may be NULL. A partial document changes only the dialogs
 * that it names (RFC 4235, 4.3). A terminated dialog stays terminated if the Call-ID and the
 * remote tag show that it is the same one; otherwise its ID is in use for a new call, as
 * Asterisk has one ID for all calls of an extension. */
struct presence_state *call_state_apply(const struct presence_state *former,
                                        const struct presence_state *update, bool is_partial);

/* The state without the dialogs that `update` names; NULL if it has none of them. The two
 * may be from different phones, so a dialog with another Call-ID stays. */
struct presence_state *call_state_without(const struct presence_state *state,
                                          const struct presence_state *update);

/* For watchers: `next`, followed by the dialogs of `former` (may be NULL) that have ended, as
 * terminated. These stay until a new dialog begins, so a late notification still has them. */
struct presence_state *call_state_with_ended(const struct presence_state *former,
                                             struct presence_state *next);

/* Whether a phone's state reports a call, by an activity or a dialog. "busy" counts as one. */
bool call_state_has_call(const struct presence_state *state);
