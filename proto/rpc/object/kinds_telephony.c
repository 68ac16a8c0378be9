/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/kinds_telephony.h"

static const struct object_field service_fields[] = {
    {"name", "A unique name.", .max = 50},
    {"host", "The server.", .flags = OBJECT_REQUIRED | OBJECT_COLUMN,
     .format = OBJECT_FORMAT_HOST},
    {"service_type", "The type of service.", .flags = OBJECT_COLUMN,
     .fallback = "IM and Presence"},
    {"product_type", "The product.", .fallback = "Unified CM (IM and Presence)"},
    {"description", "Free text.", .flags = OBJECT_COLUMN},
};

const struct object_kind kinds_telephony_service = {
    .id = KINDS_TELEPHONY_SERVICE,
    .noun = "ucservice",
    .title = "UC service",
    OBJECT_MESSAGES(UcService, uc_service),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_OPERATOR,
    OBJECT_FIELDS(service_fields),
};

static const struct object_field profile_fields[] = {
    {"im_primary", "The UC service that clients try first.", .flags = OBJECT_COLUMN,
     .refers = KINDS_TELEPHONY_SERVICE},
    {"im_secondary", "The UC service that they try next.", .flags = OBJECT_COLUMN,
     .refers = KINDS_TELEPHONY_SERVICE},
    {"im_tertiary", "The UC service that they try last.", .flags = OBJECT_COLUMN,
     .refers = KINDS_TELEPHONY_SERVICE},
    {"is_default", "Whether users without a profile get this one.", .flags = OBJECT_COLUMN,
     .option = "default"},
    {"description", "Free text.", .flags = OBJECT_COLUMN},
};

const struct object_kind kinds_telephony_profile = {
    .id = KINDS_TELEPHONY_PROFILE,
    .noun = "profile",
    .title = "service profile",
    OBJECT_MESSAGES(ServiceProfile, service_profile),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_OPERATOR,
    OBJECT_FIELDS(profile_fields),
};

static const struct object_field cluster_fields[] = {
    {"address", "Its publisher node.", .flags = OBJECT_REQUIRED | OBJECT_COLUMN,
     .format = OBJECT_FORMAT_HOST},
    {"axl_user", "An application user there with AXL rights.", .flags = OBJECT_REQUIRED},
    {"axl_password", "Its password.", .flags = OBJECT_REQUIRED | OBJECT_SECRET},
    {"ca_certificate", "The CA of its certificate, in PEM.", .flags = OBJECT_FILE,
     .max = 65536},
};

const struct object_kind kinds_telephony_cluster = {
    .id = KINDS_TELEPHONY_CLUSTER,
    .noun = "telephony",
    .title = "telephony cluster",
    OBJECT_MESSAGES(TelephonyCluster, telephony_cluster),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(cluster_fields),
};

static const struct object_kind *const telephony_kinds[] = {
    &kinds_telephony_service,
    &kinds_telephony_profile,
    &kinds_telephony_cluster,
};

const struct object_kind_table kinds_telephony_table = OBJECT_KINDS(telephony_kinds);
