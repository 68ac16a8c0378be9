/* SPDX-License-Identifier: Apache-2.0 */
/* A target (target.h) on an SFTP server, through libcurl. All calls share one connection. No
 * credential is sent before the server's host key has matched a configured fingerprint. */
#pragma once

#include "cluster/services/repository/target.h"

/* Sets t->ops and t->state. The first call connects. */
int target_sftp_open(struct target *t);

/* Whether the text has the form of a fingerprint. Pure. */
bool target_sftp_is_fingerprint(const char *text);

/* Reads a line of a listing, which servers format like `ls -l` (draft-ietf-secsh-filexfer-02,
 * section 7). The name is its last word. Other formats give TARGET_SIZE_UNKNOWN. Pure. */
void target_sftp_parse_entry(struct span line, struct span *ret_name, uint64_t *ret_size);
