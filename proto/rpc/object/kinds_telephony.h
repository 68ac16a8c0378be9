/* SPDX-License-Identifier: Apache-2.0 */
/* Kinds of configuration objects: UC services, service profiles and telephony clusters. */
#pragma once

#include "presenced/admin/v1/telephony.pb-c.h"
#include "proto/rpc/object/object_kind.h"

enum {
    KINDS_TELEPHONY_SERVICE = 20,
    KINDS_TELEPHONY_PROFILE = 21,
    KINDS_TELEPHONY_CLUSTER = 22,
};

extern const struct object_kind kinds_telephony_service;
extern const struct object_kind kinds_telephony_profile;
extern const struct object_kind kinds_telephony_cluster;

extern const struct object_kind_table kinds_telephony_table;
