/* SPDX-License-Identifier: Apache-2.0 */
/* Completes an imported account: after a login with the plain password, derives the SCRAM
 * verifiers that it lacks and stores them. The login does not wait, and a failure is retried at
 * a later one.
 *
 * Threads: the service's loop. */
#pragma once

#include "node/auth/auth_state.h"

/* The password has been verified. Does nothing if the account has all kinds. */
void verifier_upgrade_start(struct auth_service *s, const struct auth_account *account,
                            struct span password);
