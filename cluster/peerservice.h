/* SPDX-License-Identifier: Apache-2.0 */
/* Peer service: what nodes serve each other on port 7500 beside the messages of their links
 * (links.h): one table of methods. Cluster's thread. */
#pragma once

#include "proto/rpc/rpc_table.h"

extern const struct rpc_table peerservice_table;
