/* SPDX-License-Identifier: Apache-2.0 */
/* EPASSoap sessions. A session key is an encrypted token that any node verifies locally; only
 * logout writes to the store. Each handler ends the call. */
#pragma once

#include "node/soap/epas/epas_call.h"

/* Verifies the session-key header into call->session, or sends a fault and returns false. */
bool epas_session_verify(struct epas_call *call, bool allows_application);

void epas_session_login(struct epas_call *call);
void epas_session_logout(struct epas_call *call);
void epas_session_one_time_password(struct epas_call *call);
