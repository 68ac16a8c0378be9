/* SPDX-License-Identifier: Apache-2.0 */
/* Administrative query of live sessions, passed from worker to worker. */
#pragma once

struct admin_hooks_ask;
struct im;

/* Takes ownership of the request. admin_hooks_answer() returns it after every worker has listed
 * or ended its sessions. Any thread. ERR_FULL, ERR_CLOSED: not accepted. */
int session_query_ask(struct im *im, struct admin_hooks_ask *ask);
