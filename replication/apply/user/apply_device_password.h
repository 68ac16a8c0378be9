/* SPDX-License-Identifier: Apache-2.0 */
/* Device passwords: further passwords of a user, each for one device, that open only chat.
 *
 * They are part of the user's row, so they follow a rename and a move. A new password,
 * disabling and a removal end all of them. A session's row names its device password, and ends
 * with it. FAST tokens, push registrations and SIP bindings name it too, and their readers
 * compare. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct apply;

void apply_device_password_change(struct apply *a, const Store__DevicePasswordChange *c);

/* Revokes all of a user's, or, with a resource, the one of that session. */
void apply_device_password_revoke(struct apply *a, char *user, const char *resource);

/* After an ObjectChange: revokes all of the leavers that its operations name. */
void apply_device_password_end_leavers(struct apply *a, const Store__ObjectChange *c);

/* Ends those of softphones, whose digests include the user's name. The caller stores the row.
 */
void apply_device_password_rename(struct apply *a, Store__UserRow *account);
