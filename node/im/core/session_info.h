/* SPDX-License-Identifier: Apache-2.0 */
/* Read-only properties of a session. Threads: the session's worker. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct session;

struct span session_info_id(const struct session *s); /* SESSION_ID_SIZE bytes */

struct span session_info_address(const struct session *s); /* full JID */

uint64_t session_info_safe(const struct session *s); /* the safe count (h) */
/* The safe count, as an n, that any node would report if it resumed the session. */
uint64_t session_info_known(const struct session *s);

uint32_t session_info_resume_window_ms(const struct session *s);
