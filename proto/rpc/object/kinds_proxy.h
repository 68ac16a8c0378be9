/* SPDX-License-Identifier: Apache-2.0 */
/* Kinds of configuration objects: the outbound proxy. */
#pragma once

#include "presenced/admin/v1/proxy.pb-c.h"
#include "proto/rpc/object/object_kind.h"

enum { KINDS_PROXY = 230 };

OBJECT_KIND_DECLARE(kinds_proxy, Admin__OutboundProxy);

extern const struct object_kind_table kinds_proxy_table;
