/* SPDX-License-Identifier: Apache-2.0 */
/* The nicknames that no occupant of any room may have. */
#pragma once

struct apply;

/* Whether it is the server's own nickname, has the mark of a webhook, or imitates either. */
bool apply_nick_is_servers(struct apply *a, const char *nick);
