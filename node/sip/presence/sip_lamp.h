/* SPDX-License-Identifier: Apache-2.0 */
/* Busy lamps (BLF): watchers of the dialog event package, alone or in a list.
 *
 * A lamp names a user, or a number and so only the calls of that line. sip.blf_watchers lets
 * users watch each other without a roster entry; block lists still apply. sip.blf_pickup adds
 * what a phone needs to pick up a call. For a peer's user, the home's settings decide. */
#pragma once

#include "node/im/hub/watcher.h"
#include "node/sip/core/sip_incoming.h"
#include "proto/sip/body/dialog_info.h"

/* Whether the policy admits the subscriber without a roster entry. */
bool sip_lamp_is_approved(const struct sip_context *context, struct span subscriber,
                          struct span presentity);

/* Applies the current policy to a watcher. Its state may be unknown afterwards. */
void sip_lamp_authorize(const struct sip_context *context, struct watcher *watcher);

/* What the lamp shows of the watcher's state, which must be known. A shared line is idle for a
 * subscriber whom any of its users blocks. */
struct dialog_info_view sip_lamp_view(const struct sip_context *context,
                                      const struct watcher *watcher, struct span line);

struct record;
struct sip_notifier;

/* If the record is the subscription of lamps, passes their users to notifier->lamp_watches. */
void sip_lamp_report(const struct sip_notifier *notifier, const struct record *record);
