/* SPDX-License-Identifier: Apache-2.0 */
/* Kinds of configuration objects: the company's name, logo and login notice. */
#pragma once

#include "presenced/admin/v1/branding.pb-c.h"
#include "proto/rpc/object/object_kind.h"

enum { KINDS_BRANDING = 235 };

OBJECT_KIND_DECLARE(kinds_branding, Admin__Branding);

extern const struct object_kind_table kinds_branding_table;
