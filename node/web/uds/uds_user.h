/* SPDX-License-Identifier: Apache-2.0 */
/* The UDS resources of the authenticated user: user/ID and its subresources. */
#pragma once

#include "node/web/uds/uds_call.h"

void uds_user_get(struct uds_call *call);
void uds_user_put(struct uds_call *call);
void uds_user_policy(struct uds_call *call); /* options/userPolicy */
