/* SPDX-License-Identifier: Apache-2.0 */
/* Account attributes other than credentials (admin role, search profile), and announcements to
 * all users. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct apply;

void apply_account_user(struct apply *a, const Store__UserUpdate *c);
void apply_account_announce(struct apply *a, const Store__Announce *c);

bool apply_account_is_person(const Store__Person *person);
/* NULL clears the user's profile. A user who does not exist has no attributes. */
void apply_account_person(struct apply *a, struct span user, const Store__Person *person);
