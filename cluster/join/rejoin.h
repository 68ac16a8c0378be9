/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the members to replace this node's id by a new one, after it has lost its log. The
 * node's certificate proves who it is; join_server.h has the other side.
 *
 * Threads: any. It blocks, and runs a loop of its own. */
#pragma once

#include "base/util/strbuf.h"
#include "cluster/join/join_client.h"

enum { REJOIN_TIMEOUT_MS = 40000 }; /* for a quorum to answer */

/* Whether data_dir knows of another node. */
bool rejoin_has_members(const char *data_dir);

/* data_dir has the old credentials and the members' addresses. self has the new id and no loop;
 * the new credentials are saved under self.data_dir. waiting() is called after each failed
 * attempt.
 *
 * Returns 0. Otherwise why and hint are set, and it returns ERR_FOREIGN if the node was
 * removed, ERR_DENIED if an administrator must act, or ERR_TIMEOUT. */
int rejoin_run(const char *data_dir, struct join_client_self self,
               void (*waiting)(const char *why), struct strbuf *why, struct strbuf *hint);
