/* SPDX-License-Identifier: Apache-2.0 */
/* Finds problems that would keep a node with a valid node file from starting. Changes nothing.
 * The functions append complete lines to out, and return false if one of them is an error.
 *
 * Threads: blocking; the main thread, before the node starts. */
#pragma once

#include "base/util/strbuf.h"

struct node_config;

/* Certificates, keys and CA files. A restart does not fix these errors. */
bool node_preflight_files(const struct node_config *config, struct strbuf *out);

/* Directories, addresses and ports. Ports in use by the running node itself are not an
 * error. */
bool node_preflight_machine(const struct node_config *config, struct strbuf *out);
