/* SPDX-License-Identifier: Apache-2.0 */
/* Turns a change of an EndUser into store operations: the stage hook of the kind.
 *
 * A new user gets the fields of its feature group template and an IM address by the setting
 * directory.im_address_scheme; both are written into edit->object. Threads: any. */
#pragma once

#include "cluster/services/object/object_edit.h"

bool directory_change_stage(struct object_edit *edit);
