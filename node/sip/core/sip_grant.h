/* SPDX-License-Identifier: Apache-2.0 */
/* Bindings, dialogs and publications as grants (grant.h). Each request that creates or
 * refreshes one is authenticated, and stamps it again. */
#pragma once

#include "cluster/services/grant/grant.h"

struct record;
struct sip_context;
struct sip_incoming;

struct grant_stamp sip_grant_stamp(const struct sip_incoming *request, struct span user);

/* Whether the grant in a record has ended. binding_id: SPAN_NONE for a dialog. */
bool sip_grant_has_ended(const struct sip_context *context, struct span user,
                         struct grant_stamp stamp, struct span binding_id);
