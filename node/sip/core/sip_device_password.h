/* SPDX-License-Identifier: Apache-2.0 */
/* Checks a digest against the device passwords that a user has made for softphones.
 *
 * Threads: the SIP loop. */
#pragma once

#include "presenced/admin/v1/directory.pb-c.h"
#include "proto/auth/sip_digest.h"

struct sip_incoming;

/* Returns the ID of the user's active device password that the digest proves, or 0.
 * ret_has_any: whether the user has one for SIP, even if it has ended. */
uint64_t sip_device_password_match(struct sip_incoming *request, const Admin__EndUser *user,
                                   const struct sip_digest *digest, bool *ret_has_any);

/* Proposes to record the use of request->device_password, if that is due. */
void sip_device_password_note_use(struct sip_incoming *request);
