/* SPDX-License-Identifier: Apache-2.0 */
/* The kinds for feeds of the compliance record to PostgreSQL (feed.proto). */
#pragma once

#include "presenced/admin/v1/feed.pb-c.h"
#include "proto/rpc/object/object_kind.h"

OBJECT_KIND_DECLARE(kinds_feed, Admin__Feed);
OBJECT_KIND_DECLARE(kinds_feed_state, Admin__FeedState);
extern const struct object_kind_table kinds_feed_table;
