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

extern const struct object_kind kinds_directory_domain;
extern const struct object_kind kinds_directory_user;
extern const struct object_kind kinds_directory_app_user;
extern const struct object_kind kinds_directory_template;

extern const struct object_kind_table kinds_directory_table;
