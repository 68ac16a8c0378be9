/* SPDX-License-Identifier: Apache-2.0 */
/* FAST tokens (XEP-0484): login without the password.
 *
 * Each client of a user has a row with two slots. A new token goes into `fresh`; its first use
 * moves it to `current` and invalidates the old one. A client that disconnected before it
 * received the new token can thus still use the old one. All tokens of a user are deleted when
 * the password changes or the account is disabled, revoked or removed. Expired rows are removed
 * incrementally. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct apply;

enum {
    APPLY_TOKEN_KEY_SIZE = 32,
    APPLY_TOKEN_CLIENTS_MAX = 20, /* per user, unless the command sets it */
};

/* TokenPut, TokenUse, TokensRevoke or DevicePasswordChange. */
void apply_token_command(struct apply *a, const Store__Command *c);

/* Deletes all tokens of the user. */
void apply_token_forget(struct apply *a, struct span user);

/* Scans some rows, once per minute of log time, and removes expired tokens. */
void apply_token_trim(struct apply *a);
