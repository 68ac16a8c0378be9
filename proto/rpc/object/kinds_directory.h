/* SPDX-License-Identifier: Apache-2.0 */
/* Kinds of configuration objects: domains, users and feature group templates. */
#pragma once

#include "presenced/admin/v1/directory.pb-c.h"
#include "proto/rpc/object/object_kind.h"

enum {
    KINDS_DIRECTORY_DOMAIN = 1,
    KINDS_DIRECTORY_USER = 2,
    KINDS_DIRECTORY_APP_USER = 3,
    KINDS_DIRECTORY_TEMPLATE = 4,
};

OBJECT_KIND_DECLARE(kinds_directory_domain, Admin__Domain);
OBJECT_KIND_DECLARE(kinds_directory_user, Admin__EndUser);
OBJECT_KIND_DECLARE(kinds_directory_app_user, Admin__AppUser);
OBJECT_KIND_DECLARE(kinds_directory_template, Admin__FeatureGroupTemplate);

extern const struct object_kind_table kinds_directory_table;
