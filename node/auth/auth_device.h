/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the device passwords of XMPP clients, and chooses the salts of new ones.
 *
 * PLAIN needs one hash, however many there are. SCRAM names one salt before the client proves
 * anything, so an account's verifiers of one kind share their salt and iteration count.
 *
 * Threads: any, with a view of that thread. Functions return 0 or a store error. */
#pragma once

#include "node/auth/auth_account.h"
#include "presenced/store/v1/store.pb-c.h"

/* Sets ret_id to that of the account's active device password with this text, or to 0. */
int auth_device_match(const struct statedb_view *view, const struct auth_account *account,
                      struct span password, uint64_t *ret_id);

/* Gives a verifier the salt and iteration count of the device passwords, if there are any. */
void auth_device_take_salt(const Store__DevicePasswords *list, struct scram_verifier *verifier);

/* The verifier whose salt and iteration count a new device password must use. */
int auth_device_salt(const struct statedb_view *view, struct span user,
                     enum scram_verifier_kind kind, struct scram_verifier *ret_verifier);
