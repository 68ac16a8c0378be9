/* SPDX-License-Identifier: Apache-2.0 */
/* The component handshake (XEP-0114, 3): the hex SHA-1 of the stream id and the secret. The
 * server therefore needs the secret in plain text. Pure. */
#pragma once

#include "base/util/span.h"

enum { COMPONENT_PROOF_SIZE = 40 };

void component_proof_make(struct span stream_id, struct span secret,
                          char ret_proof[COMPONENT_PROOF_SIZE]);
