/* SPDX-License-Identifier: Apache-2.0 */
/* A command on behalf of a call: proposed, waited for, its failures told in words.
 * Admin loop only. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"
#include "proto/rpc/rpc_call.h"

struct admin_api;

/* Proposes; done is called once it is applied here, with the result borrowed, and ends the
 * call. When it was refused or its outcome is unknown the call has been failed instead. */
void admin_propose(struct rpc_call *call, const Store__Command *command,
                   void (*done)(struct rpc_call *call, const Store__Result *result));

/* Proposes without a call. done is called exactly once, possibly before this returns: with 0
 * and the result (borrowed), or with an error of proposal.h and NULL. */
typedef void (*admin_propose_fn)(int rc, const Store__Result *result, void *arg);
void admin_propose_for(struct admin_api *api, const Store__Command *command,
                       admin_propose_fn done, void *arg);

/* Whether such a command was applied; otherwise the call has been failed with the reason. */
bool admin_propose_succeeded(struct rpc_call *call, int rc, const Store__Result *result);
