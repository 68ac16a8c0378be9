/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches the health reports that do not arrive. A node whose link port is blocked can still
 * call the others, and the answers return on its own connections. So it learns that they work
 * without it (self_check.h).
 *
 * Threads: the cluster thread. */
#pragma once

#include <stdint.h>

#include "proto/rpc/rpc_call.h"

struct links;
struct loop;
struct node_view;

#define REPORT_POLL_PATH "/presenced.link.v1.ReportService/Get"

/* Asks each linked node whose last report is overdue. The answers go into the view, which must
 * outlive the links. */
void report_poll_look(struct node_view *view, struct links *links, struct loop *loop);

/* The handler of REPORT_POLL_PATH. */
void report_poll_answer(struct rpc_call *call, const ProtobufCMessage *request);
