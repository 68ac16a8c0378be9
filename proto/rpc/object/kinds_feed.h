/* SPDX-License-Identifier: Apache-2.0 */
/* The kinds for feeds of the compliance record to PostgreSQL (feed.proto). */
#pragma once

#include "proto/rpc/object/object_kind.h"

extern const struct object_kind kinds_feed, kinds_feed_state;
extern const struct object_kind_table kinds_feed_table;
