/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the record of a restored cluster (restore_store.proto), and says what it allows.
 *
 * Results live in the arena. Threads: any. */
#pragma once

#include "base/net/egress.h"
#include "base/util/arena.h"
#include "presenced/store/v1/restore_store.pb-c.h"

struct statedb_view;

#define RESTORE_RECORD_CHECKING    STORE__RESTORE_RECORD__STATE__CHECKING
#define RESTORE_RECORD_STANDBY     STORE__RESTORE_RECORD__STATE__STANDBY
#define RESTORE_RECORD_PROVISIONAL STORE__RESTORE_RECORD__STATE__PROVISIONAL
#define RESTORE_RECORD_FINAL       STORE__RESTORE_RECORD__STATE__FINAL
#define RESTORE_RECORD_ISOLATED    STORE__RESTORE_RECORD__STATE__ISOLATED

/* NULL: the cluster was not restored. */
Store__RestoreRecord *restore_record_read(const struct statedb_view *view, struct arena *arena);

/* The ID by which other systems know this cluster: its own, or after restores that of the first
 * cluster. Empty if there is no cluster. */
struct span restore_record_deployment_id(const struct statedb_view *view, struct arena *arena);

/* The policy for egress.h. */
const char *restore_record_refusal(const struct statedb_view *view, enum egress_kind kind);

/* The same for the links to and from one peer, which must also have been asked. */
const char *restore_record_peer_refusal(const struct statedb_view *view, uint64_t peer);

bool restore_record_is_waiting(const Store__RestoreRecord *record, uint64_t peer);

/* Changes the state in memory. After STANDBY, every peer has to be asked again. */
void restore_record_enter(Store__RestoreRecord *record, Store__RestoreRecord__State state,
                          const struct statedb_view *view, struct arena *arena);
