/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the directory URIs of local users that also name another user at a peer cluster, and
 * the accounts that a peer has too, under another address. In a full mesh, every such pair is
 * found by both of its clusters.
 *
 * Threads: the check thread. */
#pragma once

struct check_report;

void peer_names_check(struct check_report *c);
