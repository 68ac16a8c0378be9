/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a function on another loop's thread. For startup, shutdown and notifications, not for
 * traffic. Threads: any. */
#pragma once

struct loop;

/* Calls fn(arg) asynchronously on the loop's thread. A closed loop drops the call. */
void loop_call_send(struct loop *loop, void (*fn)(void *arg), void *arg);
